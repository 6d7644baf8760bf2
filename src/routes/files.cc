// GET /v1/files/{namespace}/{table}/{folder}/{file}: an uploaded file, whole or in part
// (docs/files.md).
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/json_text.h"
#include "engine/file_service.h"
#include "http/percent.h"
#include "routes/download_conditions.h"
#include "routes/media_types.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/error_reply.h"
#include "server/reply_channel.h"
#include "server/server_context.h"

namespace kalamdb::server {
namespace {

// An uploaded file must not run scripts, because the page for administrators has the same origin. A
// browser must ask again before it uses a cached copy, because rights can change.
constexpr std::string_view kFileHeaders =
    "cache-control: private, no-cache\r\n"
    "content-security-policy: sandbox; default-src 'none'\r\nx-content-type-options: nosniff\r\n";

// `path`: behind the prefix.
std::optional<engine::FileAddress> ParseFileAddress(std::string_view path) {
  engine::FileAddress address;
  for (std::string* part : {&address.ns, &address.table, &address.folder, &address.name}) {
    const size_t slash = part == &address.name ? path.size() : path.find('/');
    if (slash == std::string_view::npos) return std::nullopt;
    std::optional<std::string> text = PercentDecoded(path.substr(0, slash));
    if (!text || !BadIdReason(*text).empty()) return std::nullopt;
    *part = std::move(*text);
    path.remove_prefix(std::min(slash + 1, path.size()));
  }
  if (!IsFileFolderName(address.folder)) return std::nullopt;
  address.ns = AsciiLower(address.ns);
  address.table = AsciiLower(address.table);
  return address;
}

// Runs on a worker.
struct Download {
  const engine::FileService* files;
  Logger* log;
  engine::FileReader reader;
  engine::FileAddress address;
  DownloadConditions conditions;

  void Answer(ReplyChannel* channel) const {
    const Result<cold::Upload> file = files->Find(reader, address);
    if (!file.ok()) return channel->Complete(Refusal(file.status()));
    Response head = Response::Empty(200);
    head.headers = kFileHeaders;
    const auto part = conditions.Choose(file->size, HexEncode(file->key.sha256), &head);
    if (!part) return channel->Complete(std::move(head));
    const std::string_view name = file->name().substr(file->name().find('/') + 1);
    const std::string_view type = HarmlessMediaType(name);
    head.content_type = type.empty() ? "application/octet-stream" : type;
    head.headers += fmt::format("content-disposition: {}; filename=\"{}\"\r\n",
                                type.empty() ? "attachment" : "inline", name);
    Send(*file, *part, std::move(head), channel);
  }

  // The head is sent with the first bytes, so an earlier error can still get its own status.
  void Send(const cold::Upload& file, net::ByteRange bytes, Response head,
            ReplyChannel* channel) const {
    if (bytes.length == 0) return channel->Complete(std::move(head));
    head.length = bytes.length;
    bool began = false;
    const auto take = [&](std::string_view piece) {
      const bool taken = (std::exchange(began, true) || channel->Begin(head)) &&
                         channel->Write(std::string(piece));
      return taken ? Status() : Status(ErrorCode::kUnavailable, "client gone");
    };
    const Status sent =
        files->Read(file, {bytes.offset, bytes.length, file.size, take}, channel->client_gone());
    if (sent.ok()) return channel->End();
    if (sent.code() != ErrorCode::kUnavailable) {
      log->Warn("files", "download from '{}': {}", file.storage_id, sent.message());
    }
    began ? channel->BreakOff() : channel->Complete(Refusal(sent));
  }

  [[nodiscard]] Response Refusal(const Status& status) const {
    if (status.code() == ErrorCode::kNotFound) {
      return Response::Json(404, R"({"error":"File not found","code":"FILE_NOT_FOUND"})");
    }
    if (status.code() == ErrorCode::kTableNotFound) {
      std::string body = "{\"error\":";
      AppendJsonString(&body, status.message());
      return Response::Json(404, body + "}");
    }
    return ErrorResponse(status, reader.identity.role);
  }
};

class FileRoute final : public Route {
 public:
  FileRoute(const engine::FileService* files, size_t prefix_bytes)
      : files_(files), prefix_bytes_(prefix_bytes) {}

  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }

  void Handle(Exchange* x) const override {
    const ServerDeps& deps = x->context->deps;
    const net::RequestHead& head = x->head;
    std::optional<engine::FileAddress> address =
        ParseFileAddress(head.path().substr(prefix_bytes_));
    if (!address) return x->Answer(EnvelopeError(*x, 400, "INVALID_INPUT", "Invalid file path"));
    if (files_ == nullptr) return x->Answer(Response::Empty(404));
    if (fmt::format("&{}", head.query()).contains("&user_id=")) {
      address->user = QueryParameter(head.query(), "user_id").value_or("");
      // It writes to the audit log, as EXECUTE AS USER does.
      if (auto refusal = RequireStatementRate(*x)) return x->Answer(std::move(*refusal));
    }
    Download download{files_,
                      deps.log,
                      {x->identity, x->client.ToString()},
                      std::move(*address),
                      DownloadConditions(head)};
    x->ExpectLongAnswer();
    x->DeferTo(
        deps.workers->DownloadsOf(x->identity.role),
        {x->identity.user, [download](const auto& channel) { download.Answer(channel.get()); }});
  }

 private:
  const engine::FileService* const files_;
  const size_t prefix_bytes_;
};

}  // namespace

void AddFileRoutes(Router* router, const engine::FileService* files) {
  for (const std::string_view prefix : kFilePaths) {
    router->AddPrefix(net::Method::kGet, std::string(prefix),
                      std::make_unique<FileRoute>(files, prefix.size()));
  }
}

}  // namespace kalamdb::server
