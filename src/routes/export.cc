// GET /v1/exports/{account}/{export}: the archive of EXPORT USER DATA.
#include <cstdio>

#include "backup/user_export.h"
#include "base/percent.h"
#include "engine/file_service.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/reply_channel.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

constexpr size_t kPieceBytes = 128 << 10;

using File = std::unique_ptr<FILE, int (*)(FILE*)>;

void Send(ReplyChannel* channel, File file, const std::string& name) {
  Response head{200, "application/zip", {}, {}};
  head.headers = fmt::format("content-disposition: attachment; filename=\"{}\"\r\n", name);
  if (!channel->Begin(std::move(head))) return;
  std::string piece(kPieceBytes, '\0');
  while (const size_t size = std::fread(piece.data(), 1, piece.size(), file.get())) {
    if (!channel->Write(piece.substr(0, size))) return;
  }
  std::ferror(file.get()) == 0 ? channel->End() : channel->BreakOff();
}

class ExportRoute final : public Route {
 public:
  explicit ExportRoute(const engine::FileService* files) : files_(files) {}

  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }

  void Handle(Exchange* x) const override {
    const std::string_view rest = x->head.path().substr(kExportPath.size());
    const size_t slash = rest.find('/');
    const auto user = PercentDecoded(rest.substr(0, slash));
    const auto id =
        slash == std::string_view::npos ? std::nullopt : PercentDecoded(rest.substr(slash + 1));
    if (!IsName(user) || !IsName(id)) {
      return x->Answer(
          EnvelopeError(*x, 400, "INVALID_INPUT", "Expected: /v1/exports/<user>/<export id>"));
    }
    const Response refusal =
        EnvelopeError(*x, 403, "PERMISSION_DENIED", "This export belongs to somebody else");
    if (*user != x->identity.user && !IsAdmin(x->identity.role))
      return x->Answer(Response(refusal));
    if (files_ == nullptr) return x->Answer(NotThere());
    const std::string path = backup::ExportPath(x->context->data, {*user, *id});
    const engine::FileReader reader{x->identity, x->client.ToString()};
    const auto send = [files = files_, path, name = *id, reader, owner = *user,
                       refusal](const std::shared_ptr<ReplyChannel>& channel) {
      if (!files->CheckMayActAs(reader, owner).ok()) return channel->Complete(Response(refusal));
      File file(path.empty() ? nullptr : std::fopen(path.c_str(), "rbe"), std::fclose);
      if (file == nullptr) return channel->Complete(NotThere());
      Send(channel.get(), std::move(file), FileName(name));
    };
    x->ExpectLongAnswer();
    x->DeferTo(&x->context->deps.workers->downloads, {x->identity.user, send});
  }

 private:
  static bool IsName(const std::optional<std::string>& name) {
    return name && !name->empty() &&
           name->find_first_of(std::string_view("/\\\0", 3)) == name->npos &&
           name->find("..") == name->npos;
  }
  static Response NotThere() {
    return Response::Json(404, R"({"error":"Export not found","code":"EXPORT_NOT_FOUND"})");
  }
  // A name that a header can hold, whatever the account is called.
  static std::string FileName(const std::string& id) {
    std::string name;
    for (const char c : id) name += c > ' ' && c < 127 && c != '"' ? c : '_';
    return name + ".zip";
  }

  const engine::FileService* const files_;
};

}  // namespace

void AddExportRoute(Router* router, const engine::FileService* files) {
  router->AddPrefix(net::Method::kGet, std::string(kExportPath),
                    std::make_unique<ExportRoute>(files));
}

}  // namespace kalamdb::server
