#include "cold/object_answer.h"

#include <expat.h>

#include <memory>

#include "base/ascii.h"

namespace kalamdb::cold {
namespace {

// ListBucketResult, Contents, Key: an answer is no deeper than a few elements.
constexpr size_t kMaxDepth = 16;

struct Reader {
  XML_Parser parser = nullptr;
  std::vector<std::string> open;  // names of the elements around the text
  ObjectAnswer answer;
  std::string truncated;

  // Where the text of the innermost element belongs; null: nowhere.
  std::string* Target() {
    const std::string& name = open.back();
    const std::string_view around = open.size() > 1 ? open[open.size() - 2] : std::string_view();
    if (name == "Key" && around == "Contents") return &answer.keys.back();
    if (name == "NextContinuationToken") return &answer.next;
    if (name == "IsTruncated") return &truncated;
    if (around != "Error") return nullptr;
    if (name == "Code") return &answer.code;
    return name == "Message" ? &answer.text : nullptr;
  }
};

// Expat is C: no exception may pass through it. The only possible exception is a failed allocation;
// the parser then stops and the answer counts as damaged.
template <typename Step>
void Guarded(void* data, const Step& step) {
  auto* reader = static_cast<Reader*>(data);
  try {
    step(reader);
  } catch (const std::exception&) {
    XML_StopParser(reader->parser, XML_FALSE);
  }
}

void Begin(void* data, const XML_Char* name, const XML_Char**) {
  Guarded(data, [&](Reader* reader) {
    reader->open.emplace_back(name);
    if (reader->open.size() > kMaxDepth) XML_StopParser(reader->parser, XML_FALSE);
    if (reader->open.size() == 1) reader->answer.is_list = reader->open[0] == "ListBucketResult";
    if (reader->open.back() == "Contents") reader->answer.keys.emplace_back();
  });
}

void End(void* data, const XML_Char*) {
  Guarded(data, [](Reader* reader) { reader->open.pop_back(); });
}

void Text(void* data, const XML_Char* text, int size) {
  Guarded(data, [&](Reader* reader) {
    if (reader->open.empty()) return;
    if (std::string* to = reader->Target()) to->append(text, static_cast<size_t>(size));
  });
}

// No store sends a document type. Its entities could make a text a hundred times as long.
void RefuseDocumentType(void* data, const XML_Char*, const XML_Char*, const XML_Char*, int) {
  XML_StopParser(static_cast<Reader*>(data)->parser, XML_FALSE);
}

}  // namespace

Result<ObjectAnswer> ParseObjectAnswer(std::string_view xml) {
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
      XML_ParserCreate("UTF-8"), XML_ParserFree);
  if (parser == nullptr) return LimitExceeded("no memory for the answer of an object store");
  Reader reader;
  reader.parser = parser.get();
  XML_SetUserData(parser.get(), &reader);
  XML_SetElementHandler(parser.get(), Begin, End);
  XML_SetCharacterDataHandler(parser.get(), Text);
  XML_SetStartDoctypeDeclHandler(parser.get(), RefuseDocumentType);
  if (XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), 1) != XML_STATUS_OK) {
    return Corruption("an object store answered what is no XML");
  }
  reader.answer.truncated = !reader.truncated.empty() && Trim(reader.truncated) != "false";
  return std::move(reader.answer);
}

}  // namespace kalamdb::cold
