#include "routes/spooled_form.h"

#include "base/descriptors.h"
#include "base/id_source.h"
#include "routes/append_to_file.h"
#include "server/server_context.h"
#include "server/staging_budget.h"

namespace kalamdb::server {
namespace {

class SpooledForm final : public BodyReader {
 public:
  SpooledForm(const Exchange& x, Forwarder* forwarder, ForwardedRequest request, Response no_room)
      : forwarder_(forwarder),
        log_(x.context->deps.log),
        staging_(x.context->staging),
        user_(x.identity.user),
        path_(x.context->temp_directory + "/upload-" + RandomHex32()),
        no_room_(std::move(no_room)),
        request_(std::move(request)) {}
  ~SpooledForm() override {
    unlink(path_.c_str());
    staging_->Give(user_, &bytes_);
  }

  std::optional<Response> Read(std::string_view bytes) override {
    Status written = staging_->Take(user_, bytes.size(), &bytes_);
    if (written.ok()) written = AppendToFile(path_, bytes);
    if (written.ok()) return std::nullopt;
    return Refusal(written);
  }

  void Finish(const std::shared_ptr<ReplyChannel>& channel) override {
    const FileDescriptor file(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.open() && bytes_ != 0) return channel->Complete(Refusal(ErrnoError("read", path_)));
    request_.http.file = {file.fd(), bytes_};
    request_.arrived = std::chrono::steady_clock::now();
    const workers::WorkerPool::Pause pause(workers::kPausedByStorages);
    forwarder_->Ask(std::move(request_), channel.get());
  }

 private:
  [[nodiscard]] Response Refusal(const Status& status) const {
    const bool is_full = status.code() == ErrorCode::kUnavailable;
    log_->Repeated(is_full ? LogLevel::kWarn : LogLevel::kError, "files", "upload: {}",
                   status.message());
    return no_room_;
  }

  Forwarder* const forwarder_;
  Logger* const log_;
  const std::shared_ptr<StagingBudget> staging_;
  const std::string user_, path_;
  const Response no_room_;
  ForwardedRequest request_;
  uint64_t bytes_ = 0;  // in the file, and taken from staging_
};

}  // namespace

std::unique_ptr<BodyReader> MakeSpooledForm(const Exchange& exchange, Forwarder* forwarder,
                                            ForwardedRequest request, Response no_room) {
  return std::make_unique<SpooledForm>(exchange, forwarder, std::move(request), std::move(no_room));
}

}  // namespace kalamdb::server
