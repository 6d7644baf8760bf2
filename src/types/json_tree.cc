#include "types/json_tree.h"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_stack.hpp>

namespace kalamdb {
namespace {

// The events of boost::json::basic_parser.
class TreeBuilder {
 public:
  using Error = boost::json::error_code;
  using Text = boost::json::string_view;
  static constexpr size_t max_object_size = boost::json::object::max_size();
  static constexpr size_t max_array_size = boost::json::array::max_size();
  static constexpr size_t max_key_size = boost::json::string::max_size();
  static constexpr size_t max_string_size = boost::json::string::max_size();

  boost::json::value Take() { return stack_.release(); }

  bool on_document_begin(Error&) { return stack_.reset(), true; }
  bool on_document_end(Error&) { return true; }
  bool on_object_begin(Error&) { return true; }
  bool on_object_end(size_t n, Error&) { return stack_.push_object(n), true; }
  bool on_array_begin(Error&) { return true; }
  bool on_array_end(size_t n, Error&) { return stack_.push_array(n), true; }
  bool on_key_part(Text s, size_t, Error&) { return stack_.push_chars(s), true; }
  bool on_key(Text s, size_t, Error&) { return stack_.push_key(s), true; }
  bool on_string_part(Text s, size_t, Error&) { return stack_.push_chars(s), true; }
  bool on_string(Text s, size_t, Error&) { return stack_.push_string(s), true; }
  // The document lies in one piece, so numbers have no parts.
  bool on_number_part(Text, Error&) { return true; }
  bool on_int64(int64_t i, Text, Error&) { return stack_.push_int64(i), true; }
  bool on_uint64(uint64_t u, Text, Error&) { return stack_.push_uint64(u), true; }
  bool on_double(double d, Text s, Error&) { return stack_.push_double(ExactDouble(s, d)), true; }
  bool on_bool(bool b, Error&) { return stack_.push_bool(b), true; }
  bool on_null(Error&) { return stack_.push_null(), true; }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }

 private:
  boost::json::value_stack stack_;
};

}  // namespace

Result<boost::json::value> ParseJsonTree(std::string_view text, size_t max_depth) {
  boost::json::parse_options options;
  options.max_depth = max_depth;
  boost::json::basic_parser<TreeBuilder> parser(options);
  boost::json::error_code error;
  const size_t used = parser.write_some(false, text.data(), text.size(), error);
  if (!error && used < text.size()) error = boost::json::error::extra_data;
  if (error) return Status(ErrorCode::kInvalidInput, error.message());
  return parser.handler().Take();
}

Result<std::string> StorableJson(const boost::json::value& tree) {
  std::string text = boost::json::serialize(tree);
  boost::json::error_code error;
  boost::json::parse(text, error);
  if (!error) return text;
  return Status(ErrorCode::kInvalidInput, "the JSON has too large a number, or too many levels");
}

}  // namespace kalamdb
