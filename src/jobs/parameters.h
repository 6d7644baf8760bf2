// The parameters of a job: a JSON object that is written when the job is asked for.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::jobs {

// Writes the members in the order of the calls.
class Parameters {
 public:
  Parameters& Text(std::string_view name, std::string_view value);
  Parameters& Number(std::string_view name, uint64_t value) {
    return Json(name, std::to_string(value));
  }
  Parameters& Json(std::string_view name, std::string_view json);
  [[nodiscard]] std::string Finish() const { return "{" + members_ + "}"; }

 private:
  std::string members_;
};

// `parameters`: JobContext::parameters. kCorruption when there is no such member of this kind.
Result<std::string> TextParameter(std::string_view parameters, std::string_view name);
Result<uint64_t> NumberParameter(std::string_view parameters, std::string_view name);

}  // namespace kalamdb::jobs
