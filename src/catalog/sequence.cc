#include "catalog/sequence.h"

#include "base/bytes.h"

namespace kalamdb::catalog {
namespace {

constexpr char kSequenceRecordVersion = 1;

}  // namespace

std::string EncodeSequence(const SequenceInfo& s) {
  std::string out(1, kSequenceRecordVersion);
  for (const std::string* text : {&s.ns, &s.name, &s.created_by}) AppendLengthPrefixed(&out, *text);
  out.push_back(static_cast<char>(s.type));
  for (const int64_t number : {s.counter, s.first, s.start, s.increment, s.min, s.max}) {
    AppendFixed<int64_t>(&out, number);
  }
  return out;
}

Result<SequenceInfo> DecodeSequence(std::string_view record) {
  ByteReader in(record);
  const bool known = in.Byte() == kSequenceRecordVersion;
  SequenceInfo s;
  for (std::string* text : {&s.ns, &s.name, &s.created_by}) *text = in.LengthPrefixed();
  s.type = static_cast<TypeKind>(in.Byte());
  for (int64_t* number : {&s.counter, &s.first, &s.start, &s.increment, &s.min, &s.max}) {
    *number = in.Fixed<int64_t>();
  }
  if (!known || !in.ok()) return Corruption("the record of a sequence is damaged");
  return s;
}

}  // namespace kalamdb::catalog
