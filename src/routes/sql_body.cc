// Fields of a SQL request and the binding of JSON values to parameters.
#include "routes/sql_body.h"

#include "base/ascii.h"
#include "base/ids.h"
#include "routes/json_visit.h"
#include "sql/parser.h"

namespace kalamdb::server {

namespace {

using Kind = JsonItem::Kind;

// Most statements have no more; their parameters are moved once.
constexpr size_t kUsualParams = 4;

// Of a number's spelling: from its first digit to the last that is not 0, without the point.
std::string SignificantDigits(std::string_view number) {
  std::string digits(number.substr(0, number.find('e')));
  std::erase_if(digits, [](char c) { return c == '-' || c == '.'; });
  return digits.erase(digits.find_last_not_of('0') + 1);
}

// A whole number that a DOUBLE would round counts as a text of its digits: rounded, it could be the
// key of another row.
Datum NumberOf(const JsonItem& item) {
  const bool is_rounded =
      item.text.find_first_of(".eE") == std::string_view::npos &&
      SignificantDigits(item.text) != SignificantDigits(fmt::format("{}", item.real));
  return is_rounded ? Datum::Text(item.text) : Datum::Real(TypeKind::kDouble, item.real);
}

class ParamsReader {
 public:
  Status Add(const JsonItem& item, std::vector<Value>* params) {
    ++count_;
    switch (item.kind) {
      case Kind::kArray:
      case Kind::kObject:
        return Status(ErrorCode::kInvalidParameter,
                      fmt::format("Parameter ${} invalid: {} parameters not yet supported", count_,
                                  item.kind == Kind::kArray ? "Array" : "Object"));
      default:
        break;
    }
    if (count_ > kMaxReadParams) return Status::Ok();
    if (params->empty()) params->reserve(kUsualParams);
    switch (item.kind) {
      case Kind::kBool:
        params->emplace_back(Datum::Bool(item.boolean));
        break;
      case Kind::kInt:
        params->emplace_back(Datum::BigInt(item.integer));
        break;
      case Kind::kDouble:
        params->emplace_back(NumberOf(item));
        break;
      case Kind::kString:
        params->emplace_back(Datum::Text(item.text));
        break;
      default:
        params->emplace_back(Datum::Null());
    }
    return Status::Ok();
  }
  [[nodiscard]] Status Finish() const {
    if (count_ <= kMaxReadParams) return Status::Ok();
    return Status(ErrorCode::kParameterBinding,
                  fmt::format("Parameter count exceeded: got {}; the limit is "
                              "execution.max_parameters, and never more than {}",
                              count_, kMaxReadParams));
  }

 private:
  size_t count_ = 0;
};

Status CheckBody(engine::SqlRequest* body, bool has_namespace) {
  if (has_namespace) {
    if (const std::string_view why = BadIdReason(body->ns); !why.empty()) {
      return Status(ErrorCode::kInvalidInput, fmt::format("Invalid namespace_id: {}", why));
    }
  }
  KDB_RETURN_IF_ERROR(sql::CheckSqlLength(body->sql));
  body->has_params = !body->params.empty();
  return Status::Ok();
}

class SqlJson final : public JsonVisitor {
 public:
  explicit SqlJson(engine::SqlRequest* out) : out_(out) {}

  Status Field(std::string_view key, const JsonItem& item) override {
    if (key == "sql") {
      KDB_RETURN_IF_ERROR(Once(&has_sql_, key));
      if (item.kind != Kind::kString) return WrongType(key, "a string");
      out_->sql = item.text;
    } else if (key == "params") {
      KDB_RETURN_IF_ERROR(Once(&has_params_, key));
      if (item.kind != Kind::kArray && item.kind != Kind::kNull) return WrongType(key, "an array");
    } else if (key == "namespace_id") {
      KDB_RETURN_IF_ERROR(Once(&seen_namespace_, key));
      if (item.kind == Kind::kNull) return Status::Ok();
      if (item.kind != Kind::kString) return WrongType(key, "a string");
      has_namespace_ = true;
      out_->ns = item.text;
    } else if (key == "atomic") {
      KDB_RETURN_IF_ERROR(Once(&seen_atomic_, key));
      if (item.kind != Kind::kBool) return WrongType(key, "true or false");
      out_->atomic = item.boolean;
    } else if (key == "read_only") {
      KDB_RETURN_IF_ERROR(Once(&seen_read_only_, key));
      if (item.kind != Kind::kBool) return WrongType(key, "true or false");
      out_->read_only = item.boolean;
    } else if (key == "transaction") {
      KDB_RETURN_IF_ERROR(Once(&seen_transaction_, key));
      if (item.kind == Kind::kNull) return Status::Ok();
      if (item.kind != Kind::kString || item.text.empty()) {
        return WrongType(key, "\"begin\" or the id of a transaction");
      }
      out_->begins_transaction = item.text == "begin";
      if (!out_->begins_transaction) out_->transaction = item.text;
    } else if (MeansReadOnly(key)) {
      // Other unknown fields are ignored, but this sender relies on a protection.
      return Status(ErrorCode::kInvalidInput, fmt::format("field `{}` is called `read_only`", key));
    }
    return Status::Ok();
  }
  Status Element(std::string_view key, const JsonItem& item) override {
    return key == "params" ? params_.Add(item, &out_->params) : Status::Ok();
  }
  Status Finish() {
    if (!has_sql_) return Status(ErrorCode::kInvalidInput, "missing field `sql`");
    KDB_RETURN_IF_ERROR(params_.Finish());
    return CheckBody(out_, has_namespace_);
  }

 private:
  static Status Once(bool* seen, std::string_view key) {
    if (*seen) return Status(ErrorCode::kInvalidInput, fmt::format("duplicate field `{}`", key));
    *seen = true;
    return Status::Ok();
  }
  static Status WrongType(std::string_view key, std::string_view wanted) {
    return Status(ErrorCode::kInvalidInput, fmt::format("field `{}` must be {}", key, wanted));
  }

  engine::SqlRequest* const out_;
  ParamsReader params_;
  bool has_sql_ = false, has_params_ = false, seen_namespace_ = false, has_namespace_ = false;
  bool seen_atomic_ = false, seen_read_only_ = false, seen_transaction_ = false;
};

class ParamsJson final : public JsonVisitor {
 public:
  explicit ParamsJson(engine::SqlRequest* out) : out_(out) {}
  Status Field(std::string_view, const JsonItem&) override { return Status::Ok(); }
  Status Element(std::string_view, const JsonItem& item) override {
    return params_.Add(item, &out_->params);
  }
  [[nodiscard]] Status Finish() const { return params_.Finish(); }

 private:
  engine::SqlRequest* const out_;
  ParamsReader params_;
};

}  // namespace

bool MeansReadOnly(std::string_view field) {
  std::string letters = AsciiLower(field);
  std::erase_if(letters, [](char c) { return c == '_' || c == '-'; });
  return letters == "readonly";
}

Status ParseSqlJson(std::string_view body, engine::SqlRequest* out) {
  SqlJson reader(out);
  if (Status s = VisitJsonObject(body, &reader); !s.ok()) {
    if (s.code() != ErrorCode::kInvalidInput) return s;
    return Status(ErrorCode::kInvalidInput, fmt::format("Invalid JSON payload: {}", s.message()));
  }
  return reader.Finish();
}

Status ParseSqlFields(SqlFields fields, engine::SqlRequest* out) {
  out->sql = std::move(fields.sql);
  out->ns = fields.ns.value_or("");
  if (IsBlank(out->sql)) return Status(ErrorCode::kEmptySql, "SQL statement is required");
  if (fields.params) {
    ParamsJson reader(out);
    if (Status s = VisitJsonArray(*fields.params, &reader); !s.ok()) {
      if (s.code() != ErrorCode::kInvalidInput) return s;
      return Status(ErrorCode::kInvalidParameter, fmt::format("Invalid params: {}", s.message()));
    }
    KDB_RETURN_IF_ERROR(reader.Finish());
  }
  return CheckBody(out, fields.ns.has_value());
}

std::string_view BodyErrorCode(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidParameter:
      return "INVALID_PARAMETER";
    case ErrorCode::kParameterBinding:
      return "SQL_EXECUTION_ERROR";
    case ErrorCode::kInvalidSql:
      return "INVALID_SQL";
    case ErrorCode::kEmptySql:
      return "EMPTY_SQL";
    default:
      return "INVALID_INPUT";
  }
}

}  // namespace kalamdb::server
