#include "config/section.h"

#include <fmt/format.h>

namespace kalamdb::config {

namespace {

std::string_view TypeWord(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::table:
      return "a section";
    case toml::node_type::array:
      return "a list";
    case toml::node_type::string:
      return "a string";
    case toml::node_type::integer:
      return "an integer";
    case toml::node_type::floating_point:
      return "a number with a fraction";
    case toml::node_type::boolean:
      return "a boolean";
    default:
      return "a date or time";
  }
}

}  // namespace

void Section::ListUnread(std::vector<std::string>* names) const {
  if (table_ == nullptr) return;
  for (const auto& [key, node] : *table_) {
    const std::string name = FullName(key.str());
    // A key in quotes may hold a dot, and is then not the option that it looks like.
    if (!notes_->read.contains(name) || key.str().contains('.')) {
      names->push_back(name);
    } else if (notes_->entered.contains(name)) {
      Section(node.as_table(), name, notes_).ListUnread(names);
      if (!node.is_array()) continue;
      for (const toml::node& item : *node.as_array()) {
        Section(item.as_table(), name, notes_).ListUnread(names);
      }
    }
  }
}

bool Section::Has(std::string_view key) const { return table_ != nullptr && table_->contains(key); }

Section Section::Sub(std::string_view key) {
  const toml::node* node = Find(key);
  if (node != nullptr && !node->is_table()) {
    WrongType(key, "a section", *node);
    node = nullptr;
  }
  if (node != nullptr) notes_->entered.insert(FullName(key));
  return {node == nullptr ? nullptr : node->as_table(), FullName(key), notes_};
}

void Section::Require(std::string_view key) {
  if (table_ == nullptr || Has(key)) return;
  notes_->Fail(path_.empty() ? fmt::format("missing section [{}]", key)
                             : fmt::format("missing key `{}` in section [{}]", key, path_));
}

void Section::Get(std::string_view key, bool* out) {
  const toml::node* node = Find(key);
  if (node == nullptr) return;
  const auto* value = node->as_boolean();
  if (value == nullptr) return WrongType(key, "a boolean", *node);
  *out = value->get();
}

void Section::Get(std::string_view key, std::string* out) {
  const toml::node* node = Find(key);
  if (node == nullptr) return;
  const auto* value = node->as_string();
  if (value == nullptr) return WrongType(key, "a string", *node);
  if (value->get().contains('\0')) {
    return WrongType(key, "a string without NUL", *node);
  }
  *out = value->get();
}

void Section::Get(std::string_view key, std::vector<std::string>* out) {
  const toml::node* node = Find(key);
  if (node == nullptr) return;
  const toml::array* list = node->as_array();
  if (list == nullptr) return WrongType(key, "a list of strings", *node);
  std::vector<std::string> items;
  items.reserve(list->size());
  for (const toml::node& item : *list) {
    const auto* text = item.as_string();
    if (text == nullptr) return WrongType(key, "a list of strings", item);
    items.push_back(text->get());
  }
  *out = std::move(items);
}

std::string Section::TextOf(std::string_view key) {
  const toml::node* node = Find(key);
  if (node == nullptr) return {};
  if (const auto* text = node->as_string()) return text->get();
  if (const auto* number = node->as_integer()) return std::to_string(number->get());
  if (const auto* on = node->as_boolean()) return on->get() ? "true" : "false";
  if (const auto* table = node->as_table(); table != nullptr && table->empty()) return {};
  return std::string(TypeWord(*node));
}

const toml::node* Section::Find(std::string_view key) {
  const toml::node* const node = table_ == nullptr ? nullptr : table_->get(key);
  if (node != nullptr) notes_->read.insert(FullName(key));
  return node;
}

bool Section::Integer(std::string_view key, int64_t least, int64_t most, int64_t* out) {
  const toml::node* node = Find(key);
  if (node == nullptr) return false;
  const auto* value = node->as_integer();
  if (value == nullptr) {
    WrongType(key, "an integer", *node);
    return false;
  }
  if (value->get() < least || value->get() > most) {
    notes_->Fail(fmt::format("{}: {} is out of range ({} to {}) at line {}", FullName(key),
                             value->get(), least, most, node->source().begin.line));
    return false;
  }
  *out = value->get();
  return true;
}

void Section::WrongType(std::string_view key, std::string_view expected, const toml::node& node) {
  notes_->Fail(fmt::format("{}: expected {}, found {} at line {}", FullName(key), expected,
                           TypeWord(node), node.source().begin.line));
}

std::string Section::FullName(std::string_view key) const {
  return path_.empty() ? std::string(key) : fmt::format("{}.{}", path_, key);
}

}  // namespace kalamdb::config
