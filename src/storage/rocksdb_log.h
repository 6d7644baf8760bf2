// What RocksDB has to say, in the server's log. Internal to this room.
//
// Its own log file ends the process when the disk is full (an assertion in Debian's build).
#pragma once

#include <rocksdb/env.h>

#include <cstdarg>
#include <cstdio>
#include <string_view>

#include "base/logging.h"

namespace kalamdb::storage {

class RocksDbLog final : public rocksdb::Logger {
 public:
  // `log` may be null.
  explicit RocksDbLog(kalamdb::Logger* log)
      : Logger(rocksdb::InfoLogLevel::WARN_LEVEL), log_(log) {}

  using Logger::Logv;
  void Logv(rocksdb::InfoLogLevel level, const char* format, va_list arguments) override {
    if (log_ == nullptr || level < rocksdb::InfoLogLevel::WARN_LEVEL ||
        level >= rocksdb::InfoLogLevel::HEADER_LEVEL) {
      return;
    }
    // RocksDB warns at each copy of the store, because two of its parts hold back file deletions.
    if (std::string_view(format).contains("File Deletions")) return;
    char text[kMaxText];
    if (std::vsnprintf(text, sizeof text, format, arguments) > 0) {
      log_->Repeated(kalamdb::LogLevel::kWarn, "rocksdb", "{}", text);
    }
  }
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
  void LogHeader(const char* /*format*/, va_list /*arguments*/) override {}

 private:
  static constexpr size_t kMaxText = 1024;
  kalamdb::Logger* const log_;
};

}  // namespace kalamdb::storage
