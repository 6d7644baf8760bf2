#include "routes/sql_form.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "base/id_source.h"
#include "base/json_text.h"
#include "base/sha256.h"
#include "engine/file_service.h"
#include "net/multipart.h"
#include "routes/append_to_file.h"
#include "routes/json_answer.h"
#include "routes/media_types.h"
#include "routes/sql_body.h"
#include "server/bearer.h"
#include "server/error_reply.h"
#include "server/route.h"
#include "server/server_context.h"
#include "server/staging_budget.h"

namespace kalamdb::server {
namespace {

constexpr std::string_view kFilePart = "file:";
// The most parts that a form may have in addition to its files.
constexpr size_t kMaxFormParts = 128;

class SqlForm final : public BodyReader, private net::FormVisitor {
 public:
  SqlForm(ServerContext* context, const engine::FileService* service, std::string_view content_type,
          engine::SqlRequest caller, int64_t started_micros, size_t most_text,
          int64_t token_expires_seconds)
      : context_(context),
        service_(service),
        limits_(context->config.files),
        staging_(context->staging),
        started_micros_(started_micros),
        token_expires_seconds_(token_expires_seconds),
        most_text_(most_text),
        request_(std::move(caller)),
        parts_(content_type, kMaxFormParts + limits_.max_files_per_request),
        memory_(context->request_memory.ShareFor(request_.user, request_.role)) {}
  ~SqlForm() override { DeleteStaged(); }

  std::optional<Response> Read(std::string_view bytes) override {
    other_bytes_ += bytes.size();
    Status status = parts_.Feed(bytes, this);
    if (status.ok() && other_bytes_ > most_text_) status = TooMuchText();
    if (status.ok() && !files_.empty()) {
      status = engine::CheckAccount(context_->deps.users, request_);
    }
    if (status.ok()) return std::nullopt;
    return Refusal(status);
  }

  void Finish(const std::shared_ptr<ReplyChannel>& channel) override {
    Result<cold::Uploads::Hold> hold = Prepare();
    DeleteStaged();
    if (!hold.ok()) return channel->Complete(Refusal(hold.status()));
    auto answer = std::make_shared<JsonAnswer>(channel, request_.role, &context_->temp_directory);
    answer->Hold(std::move(memory_), hold.Take());
    request_.arrived_micros = context_->deps.clock->MonotonicMicros();
    context_->deps.sql->Execute(std::move(request_), std::move(answer));
  }

 private:
  // --- the parts
  Status BeginPart(const net::FormPart& part) override {
    if (part.name.starts_with(kFilePart)) return BeginFile(part);
    if (part.name == "transaction") return NotImplemented("A form cannot be part of a transaction");
    if (MeansReadOnly(part.name) || part.name == "atomic")
      return NotImplemented(fmt::format("A form cannot be {}", part.name));
    if (!IsOneOf(part.name, {"sql", "params", "namespace_id"})) return {};
    if (!seen_fields_.insert(part.name).second)
      return {ErrorCode::kInvalidInput, fmt::format("duplicate field `{}`", part.name)};
    field_ = part.name == "sql"      ? &fields_.sql
             : part.name == "params" ? &fields_.params.emplace()
                                     : &fields_.ns.emplace();
    return {};
  }

  Status Content(std::string_view bytes) override {
    if (file_ != nullptr) return AddToFile(bytes);
    if (field_ == nullptr) return {};
    if (memory_.bytes() + bytes.size() > most_text_) return TooMuchText();
    if (!memory_.Resize(memory_.bytes() + bytes.size())) {
      return {ErrorCode::kUnavailable, kNoRequestMemory};
    }
    field_->append(bytes);
    return {};
  }

  Status EndPart() override {
    field_ = nullptr;
    cold::StagedFile* const file = std::exchange(file_, nullptr);
    if (file == nullptr) return {};
    file->ref.sha256 = AsBytes(hash_->Finish());
    if (HasNoType(file->ref)) {
      const std::string_view guessed = GuessMediaType(first_bytes_, file->ref.name);
      // A guess must not make the server refuse a file whose stated type is allowed.
      if (file->ref.mime.empty() || IsAllowedMediaType(guessed, limits_.allowed_mime_types)) {
        file->ref.mime = guessed;
      }
    }
    return CheckType(file->ref);
  }

  // Browsers and curl send the general type when they know none.
  static bool HasNoType(const FileRef& ref) {
    return ref.mime.empty() || ref.mime == "application/octet-stream";
  }

  Status BeginFile(const net::FormPart& part) {
    if (service_ == nullptr) return NotImplemented("This server stores no files");
    if (++file_parts_ > limits_.max_files_per_request) {
      return Fault("TOO_MANY_FILES", fmt::format("Too many files: maximum {} allowed",
                                                 limits_.max_files_per_request));
    }
    if (file_parts_ == 1) KDB_RETURN_IF_ERROR(CheckAhead());
    const std::string name = part.name.substr(kFilePart.size());
    FileRef ref;
    ref.name = ToValidUtf8(part.file_name.value_or(name));
    ref.mime = ToValidUtf8(part.content_type);
    if (std::max(name.size(), ref.name.size()) > kMaxFileNameBytes ||
        ref.mime.size() > kMaxMimeBytes) {
      return {ErrorCode::kInvalidInput,
              fmt::format("The name of a file has at most {} bytes, and its type {}",
                          kMaxFileNameBytes, kMaxMimeBytes)};
    }
    if (!HasNoType(ref)) KDB_RETURN_IF_ERROR(CheckType(ref));
    file_ = &files_[name];
    if (!file_->path.empty()) unlink(file_->path.c_str());  // the last part of a name counts
    *file_ = {context_->temp_directory + "/upload-" + RandomHex32(), std::move(ref)};
    hash_.emplace();
    first_bytes_.clear();
    return AppendToFile(file_->path, {});
  }

  Status AddToFile(std::string_view bytes) {
    other_bytes_ -= bytes.size();
    FileRef& ref = file_->ref;
    ref.size += bytes.size();
    if (ref.size > limits_.max_size_bytes) {
      return Fault("FILE_TOO_LARGE", fmt::format("File '{}' exceeds maximum size of {} bytes",
                                                 ref.name, limits_.max_size_bytes));
    }
    KDB_RETURN_IF_ERROR(TakeRoom(bytes.size()));
    first_bytes_ += bytes.substr(0, kMagicBytes - first_bytes_.size());
    hash_->Add(bytes.data(), bytes.size());
    return AppendToFile(file_->path, bytes);
  }

  Status TakeRoom(uint64_t bytes) {
    if (staged_bytes_ + bytes > staging_->account_limit()) {  // another try would fail too
      return Fault("FILE_TOO_LARGE",
                   fmt::format("The files of a form have at most {} bytes together",
                               staging_->account_limit()));
    }
    return staging_->Take(request_.user, bytes, &staged_bytes_);
  }

  Status CheckType(const FileRef& ref) {
    if (IsAllowedMediaType(ref.mime, limits_.allowed_mime_types)) return {};
    return Fault(
        "INVALID_MIME_TYPE",
        fmt::format("File '{}' has the type '{}', which is not allowed", ref.name, ref.mime));
  }

  // If the statement comes before its files, this checks the right to write before any file is
  // kept. A long statement is not worth one more parse.
  Status CheckAhead() {
    if (fields_.sql.empty() || fields_.sql.size() > workers::Workers::kLongText) return {};
    engine::SqlRequest request = request_;
    KDB_RETURN_IF_ERROR(ParseFields(fields_, &request));
    KDB_ASSIGN_OR_RETURN(const auto placeholders, sql::FindFilePlaceholders(request.sql));
    const Status status = service_->CheckUpload(request, placeholders);
    // A later part may name the namespace, or the user of EXECUTE AS.
    const bool open = (status.code() == ErrorCode::kTableNotFound && !fields_.ns) ||
                      (status.code() == ErrorCode::kParameterBinding && !fields_.params);
    return open ? Status() : status;
  }

  // --- the end
  Status ParseFields(SqlFields fields, engine::SqlRequest* request) {
    const Status status = ParseSqlFields(std::move(fields), request);
    return status.ok() ? status : Fault(BodyErrorCode(status.code()), status.message());
  }

  // Completes `request_`.
  Result<cold::Uploads::Hold> Prepare() {
    KDB_RETURN_IF_ERROR(parts_.Finish());
    KDB_RETURN_IF_ERROR(ParseFields(std::move(fields_), &request_));
    KDB_ASSIGN_OR_RETURN(const auto placeholders, sql::FindFilePlaceholders(request_.sql));
    for (const sql::FilePlaceholder& placeholder : placeholders) {
      if (files_.contains(placeholder.name)) continue;
      return Fault("MISSING_FILE", fmt::format("The form has no part 'file:{}'", placeholder.name));
    }
    if (files_.empty()) {
      if (!IsLongExpired(token_expires_seconds_, *context_->deps.clock))
        return cold::Uploads::Hold();
      token_expired_ = true;
      return Unauthorized("the token has expired while the request arrived");
    }
    for (const auto& file : files_) {
      if (std::ranges::contains(placeholders, file.first, &sql::FilePlaceholder::name)) continue;
      return Fault("EXTRA_FILE", fmt::format("The statement has no FILE(\"{}\")", file.first));
    }
    return service_->Store(&request_, placeholders, &files_);
  }

  void DeleteStaged() {
    for (const auto& [name, file] : files_) unlink(file.path.c_str());
    files_.clear();
    if (staged_bytes_ != 0) staging_->Give(request_.user, &staged_bytes_);
  }

  // --- refusals
  // Makes an error that has its own code in the answer. `code` must be a static string.
  Status Fault(std::string_view code, std::string_view message) {
    fault_code_ = code;
    return {ErrorCode::kInvalidInput, message};
  }

  [[nodiscard]] Status TooMuchText() const {
    return {ErrorCode::kInvalidInput,
            DescribeBodyFault(BodyFault::kTooLarge, most_text_) + ", without its files"};
  }

  [[nodiscard]] Response Refusal(const Status& status) const {
    const ServerDeps& deps = context_->deps;
    if (IsOurFault(status.code()))
      deps.log->Repeated(LogLevel::kError, "files", "upload: {}", status.message());
    engine::Failure failure;
    failure.status = status;
    ErrorReply reply = MakeErrorReply(failure, request_.role);
    if (status.code() == ErrorCode::kTableNotFound) reply.code = "TABLE_NOT_FOUND";
    if (!fault_code_.empty()) reply.code = fault_code_;
    if (token_expired_) reply = TokenErrorReply(auth::AuthFailure::kExpired);
    const int64_t took = deps.clock->MonotonicMicros() - started_micros_;
    return ErrorResponse(reply, static_cast<double>(took) / 1000.0);
  }

  ServerContext* const context_;
  const engine::FileService* const service_;
  const FilesSection& limits_;
  const std::shared_ptr<StagingBudget> staging_;
  const int64_t started_micros_;
  const int64_t token_expires_seconds_;
  const size_t most_text_;
  engine::SqlRequest request_;
  net::MultipartReader parts_;
  SqlFields fields_;
  MemoryShare memory_;  // of fields_
  engine::StagedFiles files_;
  uint64_t file_parts_ = 0;
  uint64_t staged_bytes_ = 0;  // taken from staging_
  uint64_t other_bytes_ = 0;   // the bytes of the body so far, without the content of files
  std::string_view fault_code_;
  bool token_expired_ = false;
  // The current part is written to one of these. If both are null, it is skipped.
  std::string* field_ = nullptr;
  std::set<std::string> seen_fields_;
  cold::StagedFile* file_ = nullptr;
  std::optional<Sha256Stream> hash_;  // of file_
  std::string first_bytes_;           // of file_
};

}  // namespace

std::unique_ptr<BodyReader> MakeSqlFormReader(ServerContext* context,
                                              const engine::FileService* service,
                                              std::string_view content_type,
                                              engine::SqlRequest caller, int64_t started_micros,
                                              size_t most_text, int64_t token_expires_seconds) {
  return std::make_unique<SqlForm>(context, service, content_type, std::move(caller),
                                   started_micros, most_text, token_expires_seconds);
}

}  // namespace kalamdb::server
