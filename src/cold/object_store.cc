#include "cold/object_store.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <filesystem>

#include "base/ascii.h"
#include "base/durable_file.h"
#include "base/json_text.h"
#include "base/local_files.h"
#include "base/whole_number.h"
#include "cold/checksum.h"
#include "cold/object_answer.h"
#include "http/percent.h"
#include "http/web_client.h"

namespace kalamdb::cold {
namespace {

// Of lists and errors; a list names 1000 objects at most.
constexpr size_t kMaxAnswerBytes = 4 << 20;
constexpr size_t kIdleHandles = 2;
constexpr size_t kMostListed = 100'000;
constexpr size_t kMostPages = 1000;  // of one list
constexpr size_t kRemovedInRound = 1000;
// A request may take the time of a stall, and as long as its file takes at this speed.
constexpr uint64_t kSlowestBytesPerSecond = 16 << 10;
constexpr size_t kReasonBytes = 200;

Status EndlessList() { return StorageError("an object store lists without an end"); }

struct CloseFile {
  void operator()(FILE* file) const { std::fclose(file); }
};
using File = std::unique_ptr<FILE, CloseFile>;

// A store may quote the request in its error, and our errors go to logs and to system.jobs.
std::string WithoutSecrets(std::string_view text, const BucketSettings& settings) {
  std::string out(text);
  for (const std::string* secret : {&settings.session_token, &settings.secret_key}) {
    if (!secret->empty()) out.resize(std::min(out.size(), out.find(*secret)));
  }
  return out;
}

}  // namespace

struct ObjectStore::Request {
  const char* method = "GET";
  std::string url;
  FILE* upload = nullptr;
  uint64_t upload_bytes = 0;
  std::string upload_hash = "UNSIGNED-PAYLOAD";  // the store refuses bytes with another SHA-256
  bool only_if_absent = false;
  FILE* download = nullptr;        // where the body of a good answer goes; null: to `answer`
  const FileRead* read = nullptr;  // instead of `download`
  uint64_t most_bytes = 0;         // of either
  std::string answer;

  // --- while it runs
  const CurlLibrary* curl = nullptr;
  CURL* handle = nullptr;
  const StopToken* stop = nullptr;
  Status stopped;
  long status = 0;  // of the answer, once it has ended
  uint64_t received = 0;
  size_t header_bytes = 0;
  bool has_etag = false;
  std::optional<uint64_t> content_length;
  std::optional<uint64_t> range_begin, object_bytes;  // of the header Content-Range

  // Only such a request can find its object missing; a PUT or a listing cannot.
  [[nodiscard]] bool NeedsObject() const {
    return download != nullptr || read != nullptr || std::string_view(method) == "DELETE";
  }
  // A proxy may answer 200 for a store that it does not reach, so the status alone proves nothing.
  // A store sends an ETag with each object that it takes or gives.
  [[nodiscard]] bool IsConfirmed() const {
    if (download != nullptr || read != nullptr) return AnswersWithObject(status);
    if (status / 100 != 2) return false;
    if (upload != nullptr) return has_etag;
    return std::string_view(method) != "DELETE" || answer.empty();
  }
  // Whether the body has the bytes that were asked for, as far as the head tells.
  [[nodiscard]] bool AnswersWithObject(long code) const {
    if (read == nullptr) return code == 200 && has_etag;
    if (code == 206) {
      return range_begin == read->offset &&
             object_bytes.value_or(read->file_bytes) == read->file_bytes;
    }
    // A store may answer a range with the whole file, which is fine if that was asked for.
    return code == 200 && has_etag && read->offset == 0 &&
           content_length.value_or(read->length) == read->length;
  }

  // libcurl's callbacks: the value that they return continues the transfer or aborts it.
  static size_t Take(char* data, size_t, size_t size, void* self) {
    auto* r = static_cast<Request*>(self);
    long status = 0;
    r->curl->easy_getinfo(r->handle, CURLINFO_RESPONSE_CODE, &status);
    if (r->download != nullptr && r->AnswersWithObject(status)) {
      r->received += size;
      return r->received > r->most_bytes ? 0 : std::fwrite(data, 1, size, r->download);
    }
    if (r->read != nullptr && r->AnswersWithObject(status)) {
      r->received += size;
      if (r->received > r->most_bytes) return 0;
      try {
        r->stopped = r->read->take({data, size});
      } catch (const std::exception&) {
        return 0;
      }
      return r->stopped.ok() ? size : 0;
    }
    if (r->answer.size() + size > kMaxAnswerBytes) return 0;
    try {
      r->answer.append(data, size);
    } catch (const std::exception&) {
      return 0;
    }
    return size;
  }
  static size_t TakeHeader(char* data, size_t, size_t size, void* self) {
    auto* r = static_cast<Request*>(self);
    if ((r->header_bytes += size) > kMostAnswerHeaderBytes) return 0;
    const std::string_view line(data, size);
    const std::string_view name = line.substr(0, line.find(':'));
    if (EqualsIgnoreCase(name, "etag")) r->has_etag = true;
    if (EqualsIgnoreCase(name, "content-length")) {
      r->content_length = ParseWhole<uint64_t>(Trim(line.substr(line.find(':') + 1)));
    }
    if (EqualsIgnoreCase(name, "content-range")) {  // bytes 5-9/100
      const std::string_view range = line.substr(line.rfind(' ') + 1);
      r->range_begin = ParseWhole<uint64_t>(range.substr(0, range.find('-')));
      r->object_bytes = ParseWhole<uint64_t>(Trim(range.substr(range.find('/') + 1)));
    }
    return size;
  }
  static int OnProgress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto* r = static_cast<Request*>(self);
    if (r->stop != nullptr && r->stopped.ok()) r->stopped = r->stop->Check();
    return r->stopped.ok() ? 0 : 1;
  }
};

// A handle for the time of one request.
class ObjectStore::Lease {
 public:
  explicit Lease(ObjectStore* store) : store_(store) {
    std::lock_guard lock(store->mutex_);
    if (!store->idle_.empty()) {
      handle_ = store->idle_.back();
      store->idle_.pop_back();
    }
  }
  ~Lease() {
    if (handle_ == nullptr) return;
    store_->curl_->easy_reset(handle_);  // its connections stay
    std::lock_guard lock(store_->mutex_);
    if (store_->idle_.size() < kIdleHandles) {
      store_->idle_.push_back(handle_);
    } else {
      store_->curl_->easy_cleanup(handle_);
    }
  }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  CURL* get() {
    if (handle_ == nullptr) handle_ = store_->curl_->easy_init();
    return handle_;
  }

 private:
  ObjectStore* const store_;
  CURL* handle_ = nullptr;
};

ObjectStore::~ObjectStore() {
  for (CURL* handle : idle_) curl_->easy_cleanup(handle);
}

std::string ObjectStore::UrlOf(std::string_view path) const {
  std::string url = settings_.endpoint + "/";
  AppendPercentEncoded(settings_.bucket, false, &url);
  if (!path.empty()) {
    url += "/";
    AppendPercentEncoded(settings_.prefix, true, &url);
    AppendPercentEncoded(path, true, &url);
  }
  return url;
}

Status ObjectStore::Perform(Request* request, const StopToken* stop) {
  Lease lease(this);
  CURL* const handle = lease.get();
  if (handle == nullptr) return LimitExceeded("no memory for a request to an object store");
  request->curl = curl_.get();
  request->handle = handle;
  request->stop = stop;
  const auto set = [&](CURLoption option, auto value) {
    curl_->easy_setopt(handle, option, value);
  };
  // libcurl signs for the payload that this names, and computes none of its own.
  curl_slist* headers =
      curl_->slist_append(nullptr, ("x-amz-content-sha256: " + request->upload_hash).c_str());
  if (!settings_.session_token.empty()) {
    headers =
        curl_->slist_append(headers, ("x-amz-security-token: " + settings_.session_token).c_str());
  }
  if (request->only_if_absent) headers = curl_->slist_append(headers, "If-None-Match: *");
  const std::string signer = fmt::format("aws:amz:{}:s3", settings_.region);
  char reason[CURL_ERROR_SIZE] = "";
  set(CURLOPT_URL, request->url.c_str());
  set(CURLOPT_CUSTOMREQUEST, request->method);
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_AWS_SIGV4, signer.c_str());
  set(CURLOPT_USERNAME, settings_.access_key.c_str());
  set(CURLOPT_PASSWORD, settings_.secret_key.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_ERRORBUFFER, reason);
  set(CURLOPT_CONNECTTIMEOUT, static_cast<long>(settings_.connect_seconds));
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(settings_.stall_seconds));
  set(CURLOPT_WRITEFUNCTION, &Request::Take);
  set(CURLOPT_WRITEDATA, request);
  set(CURLOPT_HEADERFUNCTION, &Request::TakeHeader);
  set(CURLOPT_HEADERDATA, request);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &Request::OnProgress);
  set(CURLOPT_XFERINFODATA, request);
  if (request->upload != nullptr) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_READDATA, request->upload);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request->upload_bytes));
  }
  if (const FileRead* read = request->read) {
    set(CURLOPT_RANGE, fmt::format("{}-{}", read->offset, read->offset + read->length - 1).c_str());
  } else {
    // A store that answers byte by byte must not hold a job for ever. Reads have no such limit,
    // because a client sets their pace.
    const uint64_t bytes = request->upload_bytes + request->most_bytes;
    set(CURLOPT_TIMEOUT,
        static_cast<long>(settings_.request_seconds() + bytes / kSlowestBytesPerSecond));
  }
  const CURLcode done = curl_->easy_perform(handle);
  curl_->easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &request->status);
  const long status = request->status;
  curl_->slist_free_all(headers);
  KDB_RETURN_IF_ERROR(request->stopped);
  const std::string endpoint = WithoutUserInfo(settings_.endpoint);
  if (request->received > request->most_bytes) {
    return StorageError(fmt::format("{} sends more than the file has", endpoint));
  }
  if (done != CURLE_OK) {
    long sent_bytes = 0;
    curl_->easy_getinfo(handle, CURLINFO_REQUEST_SIZE, &sent_bytes);
    return {
        ErrorCode::kStorage,
        fmt::format("{}: {}", endpoint, reason[0] != '\0' ? reason : curl_->easy_strerror(done)),
        sent_bytes == 0 ? Reason::kNothingStored : Reason::kNone};
  }
  if (request->IsConfirmed()) return {};
  const Result<ObjectAnswer> answer = ParseObjectAnswer(request->answer);
  const std::string why =
      answer.ok() && !answer->code.empty()
          ? ToValidUtf8(WithoutSecrets(answer->code + ": " + answer->text, settings_)
                            .substr(0, kReasonBytes))
          : "no reason";
  const std::string message = fmt::format("{} answered {} ({})", endpoint, status, why);
  // A missing bucket and a proxy without a route answer 404 too, and say nothing about the object.
  const bool missing = status == 404 && answer.ok() && answer->code == "NoSuchKey";
  if (missing && request->NeedsObject()) return NotFound(message);
  const bool bad_name =
      status == 414 ||
      (status == 400 && answer.ok() &&
       (answer->code == "KeyTooLongError" || answer->code.ends_with("InvalidObjectName")));
  if (bad_name) return {ErrorCode::kStorage, message, Reason::kNameRefused};
  return {ErrorCode::kStorage, message, status / 100 == 4 ? Reason::kNothingStored : Reason::kNone};
}

Status ObjectStore::Upload(Request* request, const std::string& path, const std::string& local_file,
                           const StopToken* stop) {
  const File file(std::fopen(local_file.c_str(), "rbe"));
  std::error_code error(errno, std::generic_category());
  if (file == nullptr) return FileError("read", local_file, error);
  request->method = "PUT";
  request->url = UrlOf(path);
  request->upload = file.get();
  request->upload_bytes = std::filesystem::file_size(local_file, error);
  if (error) return FileError("read", local_file, error);
  KDB_ASSIGN_OR_RETURN(const Digest hash, Sha256OfFile(local_file));
  request->upload_hash = HexEncode(AsBytes(hash));
  return Perform(request, stop);
}

Status ObjectStore::Put(const std::string& path, const std::string& local_file,
                        const StopToken* stop) {
  Request request;
  return Upload(&request, path, local_file, stop);
}

Status ObjectStore::PutNew(const std::string& path, const std::string& local_file,
                           const StopToken* stop) {
  Request request;
  request.only_if_absent = true;
  const Status put = Upload(&request, path, local_file, stop);
  if (request.status == 412) return AlreadyExists(std::string(put.message()));
  // Stores without conditional writes ignore the header, or refuse it in one of these ways.
  const bool unsupported = request.status == 501 || request.status == 400;
  return unsupported ? Put(path, local_file, stop) : put;
}

Status ObjectStore::Get(const std::string& path, const std::string& local_file, uint64_t most_bytes,
                        const StopToken* stop) {
  File file(std::fopen(local_file.c_str(), "wbe"));
  const std::error_code error(errno, std::generic_category());
  if (file == nullptr) return FileError("write", local_file, error);
  Request request;
  request.url = UrlOf(path);
  request.download = file.get();
  request.most_bytes = most_bytes;
  KDB_RETURN_IF_ERROR(Perform(&request, stop));
  if (std::fclose(file.release()) == 0) return {};
  return ErrnoError("write", local_file);
}

Status ObjectStore::Read(const std::string& path, const FileRead& read, const StopToken* stop) {
  Request request;
  request.url = UrlOf(path);
  request.read = &read;
  request.most_bytes = read.length;
  KDB_RETURN_IF_ERROR(Perform(&request, stop));
  if (request.received == read.length) return {};
  return StorageError(
      fmt::format("{} sends less than the file has", WithoutUserInfo(settings_.endpoint)));
}

Status ObjectStore::Remove(const std::string& path, const StopToken* stop) {
  Request request;
  request.method = "DELETE";
  request.url = UrlOf(path);
  const Status done = Perform(&request, stop);
  return done.code() == ErrorCode::kNotFound ? Status() : done;
}

// Each round deletes the first objects, so a directory may hold more than one list can name.
// Other jobs wait for the caller. So a call takes about as long as one request may, however many
// objects the store lists, and the job's next attempt goes on.
Status ObjectStore::RemoveAll(const std::string& directory, const StopToken* stop) {
  const std::chrono::seconds most(settings_.request_seconds());
  const auto began = std::chrono::steady_clock::now();
  KDB_ASSIGN_OR_RETURN(Listing listed, ListFirst(directory, kRemovedInRound, stop));
  while (!listed.paths.empty()) {
    for (const std::string& path : listed.paths) {
      KDB_RETURN_IF_ERROR(Remove(path, stop));
      if (std::chrono::steady_clock::now() - began < most) continue;
      return StorageError(fmt::format("{} lists more objects than it deletes in {} seconds",
                                      WithoutUserInfo(settings_.endpoint), most.count()));
    }
    // An erasure relies on this, and a proxy can confirm a DELETE that never arrived.
    KDB_ASSIGN_OR_RETURN(Listing left, ListFirst(directory, kRemovedInRound, stop));
    std::ranges::sort(left.paths);
    for (const std::string& path : listed.paths) {
      if (!std::ranges::binary_search(left.paths, path)) continue;
      return StorageError(fmt::format("{} still lists an object that it has confirmed to delete",
                                      WithoutUserInfo(settings_.endpoint)));
    }
    listed = std::move(left);
  }
  return {};
}

Result<std::vector<std::string>> ObjectStore::List(const std::string& directory,
                                                   const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(Listing listed, ListFirst(directory, kMostListed, stop));
  if (!listed.whole) return EndlessList();
  return std::move(listed.paths);
}

Result<ObjectStore::Listing> ObjectStore::ListFirst(const std::string& directory, size_t enough,
                                                    const StopToken* stop) {
  std::vector<std::string> paths;
  std::string next;
  constexpr size_t kMostListedBytes = 32 << 20;
  size_t pages = 0, listed_bytes = 0;
  const std::string prefix = settings_.prefix + directory + "/";
  do {
    // In this order: libcurl signs the query as it is, the store sorts it.
    std::string query;
    if (!next.empty()) {
      query = "continuation-token=";
      AppendPercentEncoded(next, false, &query);
      query += "&";
    }
    query += "list-type=2&prefix=";
    AppendPercentEncoded(prefix, false, &query);
    Request request;
    request.url = UrlOf("") + "?" + query;
    KDB_RETURN_IF_ERROR(Perform(&request, stop));
    Result<ObjectAnswer> answer = ParseObjectAnswer(request.answer);
    if (!answer.ok() || !answer->is_list) {
      return StorageError(
          fmt::format("{} answered no list of objects", WithoutUserInfo(settings_.endpoint)));
    }
    for (const std::string& key : answer->keys) {
      // Callers delete what is listed.
      if (!key.starts_with(prefix) || (key + "/").find("/../") != std::string::npos) {
        return StorageError("an object store lists objects that it was not asked for");
      }
      listed_bytes += key.size();
      paths.push_back(key.substr(settings_.prefix.size()));
    }
    if (answer->truncated && answer->next.empty()) {
      return StorageError("an object store lists in parts, but not as ListObjectsV2 does");
    }
    next = std::move(answer->next);
    if (listed_bytes > kMostListedBytes || ++pages > kMostPages) return EndlessList();
  } while (!next.empty() && paths.size() < enough);
  return Listing{std::move(paths), next.empty()};
}

}  // namespace kalamdb::cold
