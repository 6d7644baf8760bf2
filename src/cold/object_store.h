// A storage in a bucket that speaks the S3 protocol.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "cold/file_store.h"
#include "http/curl_library.h"

namespace kalamdb::cold {

struct BucketSettings {
  std::string endpoint;  // "https://s3.eu-central-1.amazonaws.com"; the bucket follows in the path
  std::string bucket;
  std::string prefix;  // of all keys; empty, or ends in '/'
  std::string region;
  std::string access_key, secret_key, session_token;
  uint64_t connect_seconds = 10;
  uint64_t stall_seconds = 60;  // a transfer in which nothing moves for so long has failed
  // The time that a request without a file may take.
  [[nodiscard]] uint64_t request_seconds() const { return connect_seconds + stall_seconds; }
};

class ObjectStore final : public FileStore {
 public:
  ObjectStore(std::shared_ptr<const CurlLibrary> curl, BucketSettings settings)
      : curl_(std::move(curl)), settings_(std::move(settings)) {}
  ~ObjectStore() override;

  Status Put(const std::string& path, const std::string& local_file,
             const StopToken* stop) override;
  Status PutNew(const std::string& path, const std::string& local_file,
                const StopToken* stop) override;
  Status Get(const std::string& path, const std::string& local_file, uint64_t most_bytes,
             const StopToken* stop) override;
  Status Read(const std::string& path, const FileRead& read, const StopToken* stop) override;
  Status Remove(const std::string& path, const StopToken* stop) override;
  Status RemoveAll(const std::string& directory, const StopToken* stop) override;
  Result<std::vector<std::string>> List(const std::string& directory,
                                        const StopToken* stop) override;
  Status Sync() override { return {}; }  // an answered PUT is durable

 private:
  struct Request;
  class Lease;
  struct Listing {
    std::vector<std::string> paths;
    bool whole = false;
  };

  // Reads pages of the directory's list until it has `enough` paths.
  Result<Listing> ListFirst(const std::string& directory, size_t enough, const StopToken* stop);
  // OK if the answer confirms the request; kNotFound if the store says that it has no such object.
  Status Perform(Request* request, const StopToken* stop);
  // Performs `request` as a PUT of the file.
  Status Upload(Request* request, const std::string& path, const std::string& local_file,
                const StopToken* stop);
  [[nodiscard]] std::string UrlOf(std::string_view path) const;

  const std::shared_ptr<const CurlLibrary> curl_;
  const BucketSettings settings_;
  std::mutex mutex_;
  std::vector<CURL*> idle_;  // handles with open connections
};

}  // namespace kalamdb::cold
