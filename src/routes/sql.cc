// POST /v1/api/sql: token, rate, body; the statement itself is the engine's.
#include "http/inflate.h"
#include "routes/json_answer.h"
#include "routes/routers.h"
#include "routes/sql_body.h"
#include "routes/sql_form.h"
#include "server/bearer.h"
#include "server/error_reply.h"
#include "server/protection.h"
#include "server/reply_channel.h"
#include "server/server_context.h"
#include "system/node_query.h"

namespace kalamdb::server {

namespace {

constexpr size_t kMaxJsonBody = 2097152;

// A longer form is read while it arrives.
constexpr size_t kMostFormCollected = 64 << 10;

// Longer bodies, compressed ones and forms are read by a worker.
constexpr size_t kReadAtOnce = 32 << 10;

engine::SqlRequest CallerOf(const Exchange& x) {
  return {.user = x.identity.user,
          .role = x.identity.role,
          .oldest_access = x.identity.oldest_access,
          .client_ip = x.client.ToString()};
}

class SqlRoute final : public Route {
 public:
  explicit SqlRoute(const engine::FileService* files)
      : Route({.unpacks = true, .takes_files = true, .runs_once = true}), files_(files) {}

  std::optional<Response> Admit(Exchange* x) const override {
    if (auto refusal = RequireBearer(x)) return refusal;
    return RequireStatementRate(*x);
  }

  std::shared_ptr<BodyStream> OpenStream(Exchange* x) const override {
    const net::RequestHead& head = x->head;
    if (!MayUpload(*x)) return nullptr;
    const size_t limit = BodyLimit(*x);
    if (!head.chunked && head.content_length <= std::min(limit, kMostFormCollected)) return nullptr;
    Response busy = RefuseBody(*x, BodyFault::kNoMemory);
    return std::make_shared<BodyStream>(
        MakeSqlFormReader(x->context, files_, head.value(net::Header::kContentType), CallerOf(*x),
                          x->started_micros, limit, x->token_expires_seconds),
        &x->context->deps.workers->uploads, x->identity.user, MemoryFor(*x), std::move(busy));
  }

  [[nodiscard]] size_t body_limit(const net::RequestHead& head) const override {
    // The protection layer has its own, configured bound for bodies with a length.
    return net::HasFormBody(head) ? kMaxFormBytes : kMaxJsonBody;
  }

  void Handle(Exchange* x) const override {
    if (x->stream != nullptr) return x->stream->Finish(x->Defer());
    PendingSqlRequest asked(*x);
    if (net::HasFormBody(x->head)) {
      asked.form = x->head.value(net::Header::kContentType);
    } else if (!net::HasJsonBody(x->head)) {
      return x->Answer(
          EnvelopeError(*x, 400, "INVALID_INPUT", "Content-Type must be application/json"));
    }
    const net::BodyEncoding encoding = net::EncodingOf(x->head, x->body);
    if (encoding == net::BodyEncoding::kUnknown) {
      return x->Answer(RefuseBody(*x, BodyFault::kBadEncoding));
    }
    const bool packed = encoding == net::BodyEncoding::kGzip;
    asked.limit = BodyLimit(*x);
    const std::string_view body = x->body;
    const bool form = !asked.form.empty();
    if (!packed && !form && body.size() <= kReadAtOnce) {
      asked.channel = x->Defer();
      return Read(std::move(asked), body);
    }
    // Unpacking and reading a long body would hold up the thread's other connections.
    const ServerDeps& deps = asked.context->deps;
    // The time that files take to be stored is not the statement's.
    if (!form) asked.request.arrived_micros = deps.clock->MonotonicMicros();
    auto read = [this, asked = std::move(asked), packed,
                 copy = std::string(body)](const std::shared_ptr<ReplyChannel>& channel) mutable {
      asked.channel = channel;
      packed ? Unpack(std::move(asked), copy) : Read(std::move(asked), copy);
    };
    x->DeferTo(form ? &deps.workers->uploads : &deps.workers->statements,
               {x->identity.user, std::move(read), body.size(), "reading a request"});
  }

 private:
  // A request on its way to the engine.
  struct PendingSqlRequest {
    explicit PendingSqlRequest(const Exchange& x)
        : context(x.context), started_micros(x.started_micros), request(CallerOf(x)) {}

    ServerContext* context;
    int64_t started_micros;
    std::string form;  // its Content-Type; empty: the body is JSON
    size_t limit = 0;  // of the plain body
    engine::SqlRequest request;
    std::shared_ptr<ReplyChannel> channel;
  };

  static void Refuse(const PendingSqlRequest& asked, int status, std::string_view code,
                     std::string message) {
    ErrorReply reply;
    reply.http_status = status;
    reply.code = code;
    reply.message = std::move(message);
    const int64_t took = asked.context->deps.clock->MonotonicMicros() - asked.started_micros;
    asked.channel->Complete(ErrorResponse(reply, static_cast<double>(took) / 1000.0));
  }

  void Unpack(PendingSqlRequest&& asked, std::string_view body) const {
    std::string plain;
    const InflateOutcome outcome = InflateGzip(body, asked.limit, &plain);
    if (outcome != InflateOutcome::kOk) {
      const bool large = outcome == InflateOutcome::kTooLarge;
      return Refuse(
          asked, 400, "INVALID_INPUT",
          DescribeBodyFault(large ? BodyFault::kTooLarge : BodyFault::kBadEncoding, asked.limit));
    }
    MemoryShare memory =
        asked.context->request_memory.ShareFor(asked.request.user, asked.request.role);
    if (!memory.Resize(plain.size())) {
      return Refuse(asked, 503, "INTERNAL_ERROR", kNoRequestMemory);
    }
    Read(std::move(asked), plain, std::move(memory));
  }

  // `memory`: of the body, until the answer is made.
  void Read(PendingSqlRequest&& asked, std::string_view text, MemoryShare memory = {}) const {
    if (!asked.form.empty()) return ReadForm(std::move(asked), text);
    const Status status = ParseSqlJson(text, &asked.request);
    if (!status.ok()) {
      return Refuse(asked, 400, BodyErrorCode(status.code()), std::string(status.message()));
    }
    auto answer = std::make_shared<JsonAnswer>(std::move(asked.channel), asked.request.role,
                                               &asked.context->temp_directory);
    answer->Hold(std::move(memory));
    asked.context->deps.sql->Execute(std::move(asked.request), std::move(answer));
  }

  void ReadForm(PendingSqlRequest&& asked, std::string_view text) const {
    std::unique_ptr<BodyReader> reader =
        MakeSqlFormReader(asked.context, files_, asked.form, std::move(asked.request),
                          asked.started_micros, asked.limit);
    std::optional<Response> refusal = reader->Read(text);
    if (!refusal) return reader->Finish(asked.channel);
    reader.reset();
    asked.channel->Complete(std::move(*refusal));
  }

  const engine::FileService* const files_;
};

}  // namespace

bool AnswerNodeQuery(Exchange* x) {
  if (!IsAdmin(x->identity.role) || x->body.size() > kReadAtOnce || !net::HasJsonBody(x->head) ||
      net::EncodingOf(x->head, x->body) != net::BodyEncoding::kPlain) {
    return false;
  }
  engine::SqlRequest request = CallerOf(*x);
  if (!ParseSqlJson(x->body, &request).ok() || request.begins_transaction ||
      !request.transaction.empty() || !system::IsNodeQuery(request.sql)) {
    return false;
  }
  if (auto refusal = RequireStatementRate(*x)) {
    x->Answer(std::move(*refusal));
    return true;
  }
  request.read_only = true;  // it may call nextval
  ServerContext* const context = x->context;
  auto answer = std::make_shared<JsonAnswer>(x->Defer(), request.role, &context->temp_directory);
  context->deps.sql->Execute(std::move(request), std::move(answer));
  return true;
}

void AddSqlRoute(Router* router, const engine::FileService* files) {
  router->Add(net::Method::kPost, kSqlPath, std::make_unique<SqlRoute>(files));
}

}  // namespace kalamdb::server
