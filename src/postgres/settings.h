// The settings of a session. A change makes a new object, so statements on other threads keep
// theirs, and a transaction goes back to an older one.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/translator.h"

namespace kalamdb::postgres {

// Its statements are translated with these values (translation.h).
class Settings final : public engine::Translator {
 public:
  using Entries = std::vector<std::pair<std::string, std::string>>;
  // Of all names and values that a session has set.
  static constexpr size_t kMostBytes = 4096;

  // `process`: the number by which the client knows its session.
  explicit Settings(uint32_t process) : process_(process) {}

  // kNotFound: no such setting. kInvalidParameter, kNotImplemented: this server has no such value.
  Status Set(std::string_view name, std::string_view value);
  [[nodiscard]] Result<std::string> Get(std::string_view name) const;
  [[nodiscard]] Entries All() const;
  // Whether such a value is accepted, because drivers set it unasked, and has no effect.
  static bool Ignores(std::string_view name, std::string_view value);
  // Appends an 'S' message for each reported setting that differs from `before`; for all if it is
  // null.
  void Report(const Settings* before, std::string* out) const;

  [[nodiscard]] uint32_t process() const { return process_; }
  // Of unqualified names: the first of search_path.
  [[nodiscard]] const std::string& ns() const { return ns_; }
  [[nodiscard]] bool read_only() const { return read_only_; }
  void set_read_only(bool read_only) { read_only_ = read_only; }
  [[nodiscard]] uint32_t timeout_millis() const { return timeout_millis_; }
  [[nodiscard]] bool copies_in_parts() const { return *Get("copy_in_parts") == "on"; }

  Result<Use> Translate(const Input& input, sql::Statement* statement) const override;

 private:
  Status Keep(std::string name, std::string value);

  Entries changed_;
  std::string ns_ = "public";
  uint32_t process_;
  uint32_t timeout_millis_ = 0;
  bool read_only_ = false;
};
using SettingsPtr = std::shared_ptr<const Settings>;

}  // namespace kalamdb::postgres
