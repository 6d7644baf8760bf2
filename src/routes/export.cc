// GET /v1/exports/{account}/{export}: the archive of EXPORT USER DATA.
#include <cstdio>

#include "backup/user_export.h"
#include "engine/file_service.h"
#include "http/percent.h"
#include "routes/download_conditions.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/reply_channel.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

using File = std::unique_ptr<FILE, int (*)(FILE*)>;

void Send(ReplyChannel* channel, FILE* file, net::ByteRange part, Response head) {
  head.length = part.length;
  if (!channel->Begin(std::move(head))) return;
  if (fseeko(file, static_cast<off_t>(part.offset), SEEK_SET) != 0) return channel->BreakOff();
  for (uint64_t left = part.length; left != 0;) {
    std::string piece(std::min<uint64_t>(left, ReplyChannel::kFileBound), '\0');
    if (std::fread(piece.data(), piece.size(), 1, file) != 1) return channel->BreakOff();
    left -= piece.size();
    if (!channel->Write(std::move(piece))) return;
  }
  channel->End();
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
    if (*user != x->identity.user) {
      if (!IsAdmin(x->identity.role)) return x->Answer(Response(refusal));
      // It writes to the audit log, as EXECUTE AS USER does.
      if (auto too_many = RequireStatementRate(*x)) return x->Answer(std::move(*too_many));
    }
    if (files_ == nullptr) return x->Answer(NotThere());
    const engine::FileReader reader{x->identity, x->client.ToString()};
    const auto send = [files = files_, data = x->context->data, reader, refusal,
                       exported = backup::ExportOfUser{*user, *id},
                       conditions = DownloadConditions(x->head)](
                          const std::shared_ptr<ReplyChannel>& channel) {
      if (!files->CheckMayActAs(reader, exported.user).ok())
        return channel->Complete(Response(refusal));
      const std::optional<backup::WholeZip> archive = backup::FindExport(data, exported);
      const File file(archive ? std::fopen(archive->path.c_str(), "rbe") : nullptr, std::fclose);
      if (file == nullptr) return channel->Complete(NotThere());
      Response head = Response::Empty(200);
      head.headers = "cache-control: private, no-cache\r\n";
      const auto part = conditions.Choose(archive->size, archive->version, &head);
      if (!part) return channel->Complete(std::move(head));
      head.content_type = "application/zip";
      head.headers += fmt::format("content-disposition: attachment; filename=\"{}\"\r\n",
                                  FileName(exported.id));
      Send(channel.get(), file.get(), *part, std::move(head));
    };
    x->ExpectLongAnswer();
    x->DeferTo(x->context->deps.workers->DownloadsOf(x->identity.role), {x->identity.user, send});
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
