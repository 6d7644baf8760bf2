// Typed reading of one TOML table: wrong types and numbers out of range are errors. Private to this
// room.
#pragma once

#include <toml++/toml.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/status.h"

namespace kalamdb::config {

template <typename T>
inline constexpr bool kIsNumber = std::is_integral_v<T> && !std::is_same_v<T, bool>;

// What was noticed while a file and the environment were read.
struct Notes {
  Status error;                   // the first one
  std::set<std::string> given;    // options that the file sets
  std::set<std::string> read;     // full names of the keys and sections that were asked for
  std::set<std::string> entered;  // of the sections whose keys were asked for
  void Fail(std::string message) {
    if (error.ok()) error = Status(ErrorCode::kInvalidInput, std::move(message));
  }
};

class Section {
 public:
  // `table` null: the section is absent, every key keeps its default.
  Section(const toml::table* table, std::string path, Notes* notes)
      : table_(table), path_(std::move(path)), notes_(notes) {}

  [[nodiscard]] bool Has(std::string_view key) const;
  [[nodiscard]] Section Sub(std::string_view key);
  // Fails the load when the section is there and the key is not.
  void Require(std::string_view key);

  void Get(std::string_view key, bool* out);
  void Get(std::string_view key, std::string* out);
  void Get(std::string_view key, std::vector<std::string>* out);
  template <typename T>
  void GetNumber(std::string_view key, T* out, int64_t least, int64_t most) {
    using Limits = std::numeric_limits<T>;
    if (std::cmp_less(Limits::max(), most)) most = static_cast<int64_t>(Limits::max());
    int64_t value = 0;
    if (Integer(key, std::max<int64_t>(least, Limits::min()), most, &value)) {
      *out = static_cast<T>(value);
    }
  }
  // A value of any type as text; empty: the key is missing.
  std::string TextOf(std::string_view key);
  // Reads each table of an array of them.
  template <typename Read>
  void ForEach(std::string_view key, const Read& read) {
    const toml::node* node = Find(key);
    if (node == nullptr) return;
    const toml::array* const tables = node->as_array();
    if (tables == nullptr || (!tables->empty() && !tables->is_homogeneous<toml::table>())) {
      return WrongType(key, "a list of sections", *node);
    }
    notes_->entered.insert(FullName(key));
    for (const toml::node& table : *tables) read(Section(table.as_table(), FullName(key), notes_));
  }

  // Adds the full names of the keys and sections in it that nobody has asked for.
  void ListUnread(std::vector<std::string>* names) const;
  [[nodiscard]] std::string FullName(std::string_view key) const;

 private:
  const toml::node* Find(std::string_view key);
  bool Integer(std::string_view key, int64_t least, int64_t most, int64_t* out);
  void WrongType(std::string_view key, std::string_view expected, const toml::node& node);

  const toml::table* table_;
  std::string path_;
  Notes* notes_;
};

}  // namespace kalamdb::config
