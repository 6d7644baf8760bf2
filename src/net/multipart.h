// multipart/form-data (RFC 7578), read as it arrives.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::net {

struct FormPart {
  std::string name;
  std::optional<std::string> file_name;
  std::string content_type;  // empty: none given
};

// An error of a call ends the reading.
class FormVisitor {
 public:
  virtual Status BeginPart(const FormPart& part) = 0;
  // Any number of times; never empty.
  virtual Status Content(std::string_view bytes) = 0;
  virtual Status EndPart() = 0;

 protected:
  ~FormVisitor() = default;
};

// Holds at most the headers of a part between two calls. Its own errors are kInvalidInput: no
// boundary, a cut-off body, malformed headers of a part, too many parts.
class MultipartReader {
 public:
  static constexpr size_t kMaxHeaderBytes = 8192;  // of one part

  MultipartReader(std::string_view content_type, size_t most_parts);
  // Not again after an error.
  Status Feed(std::string_view bytes, FormVisitor* visitor);
  // The body has ended.
  [[nodiscard]] Status Finish() const;

 private:
  enum class State : uint8_t { kPreamble, kBoundaryLine, kHeaders, kContent, kEpilogue };

  // Each takes what it can from the front of `in`. False: it needs more bytes.
  Result<bool> ReadContent(std::string_view* in, FormVisitor* visitor);
  Result<bool> ReadBoundaryLine(std::string_view* in);
  Result<bool> ReadHeaders(std::string_view* in, FormVisitor* visitor);

  std::string delimiter_;  // empty: there is no boundary
  size_t parts_left_;
  State state_ = State::kPreamble;
  // A delimiter begins with a line end, also in the first line of the body.
  std::string held_ = "\r\n";
  // Bytes at the front that ended the headers. The delimiter behind an empty part may begin with
  // them.
  size_t not_content_ = 0;
};

}  // namespace kalamdb::net
