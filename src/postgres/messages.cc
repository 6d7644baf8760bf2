#include "postgres/messages.h"

#include "base/json_text.h"

namespace kalamdb::postgres {

namespace {

constexpr int32_t kEncrypt = 80877103;
constexpr int32_t kEncryptGss = 80877104;
constexpr int32_t kCancel = 80877102;

Status Malformed(std::string_view what) {
  return {ErrorCode::kInvalidInput, "malformed " + std::string(what) + " message"};
}

// A count, and as many numbers.
template <typename Number, typename Read>
std::vector<Number> ReadList(MessageReader* in, const Read& read) {
  std::vector<Number> list;
  for (auto n = static_cast<uint16_t>(in->Int16()); n > 0 && in->ok(); --n) list.push_back(read());
  return list;
}

bool AreFormats(const std::vector<int16_t>& formats) {
  for (const int16_t format : formats) {
    if (format != 0 && format != 1) return false;
  }
  return true;
}

}  // namespace

std::string_view MessageReader::Bytes(size_t n) {
  ok_ = ok_ && n <= rest_.size();
  if (!ok_) return {};
  const std::string_view bytes = rest_.substr(0, n);
  rest_.remove_prefix(n);
  return bytes;
}

char MessageReader::Byte() {
  const std::string_view b = Bytes(1);
  return ok_ ? b[0] : '\0';
}

int16_t MessageReader::Int16() {
  const std::string_view b = Bytes(2);
  return ok_ ? static_cast<int16_t>(std::byteswap(LoadFixed<uint16_t>(b.data()))) : int16_t{0};
}

int32_t MessageReader::Int32() {
  const std::string_view b = Bytes(4);
  return ok_ ? static_cast<int32_t>(LoadBigEndian32(b.data())) : 0;
}

std::string_view MessageReader::Text() {
  const size_t end = rest_.find('\0');
  ok_ = ok_ && end != std::string_view::npos;
  if (!ok_) return {};
  const std::string_view text = rest_.substr(0, end);
  rest_.remove_prefix(end + 1);
  return text;
}

std::optional<std::string_view> MessageReader::Field() {
  const int32_t size = Int32();
  if (size == -1) return std::nullopt;
  return Bytes(static_cast<uint32_t>(size));
}

namespace {

// "-c name=value --other=value"; a backslash keeps the character behind it.
void ReadOptions(std::string_view options, StartUp* start) {
  for (size_t i = 0; i < options.size(); ++i) {
    std::string word;
    for (; i < options.size() && options[i] != ' '; ++i) {
      word += options[options[i] == '\\' && i + 1 < options.size() ? ++i : i];
    }
    if (word.starts_with("-c") || word.starts_with("--")) word.erase(0, 2);
    const size_t equals = word.find('=');
    if (!word.empty())
      start->settings.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
}

}  // namespace

Result<StartUp> ReadStartUp(std::string_view body) {
  MessageReader in(body);
  StartUp start;
  start.version = in.Int32();
  switch (start.version) {
    case kEncrypt:
      start.kind = StartUp::Kind::kEncrypt;
      break;
    case kEncryptGss:
      start.kind = StartUp::Kind::kEncryptGss;
      break;
    case kCancel:
      start.kind = StartUp::Kind::kCancel;
      start.process = static_cast<uint32_t>(in.Int32());
      start.secret = static_cast<uint32_t>(in.Int32());
      break;
    default:
      for (std::string_view name = in.Text(); in.ok() && !name.empty(); name = in.Text()) {
        const std::string_view value = in.Text();
        if (name == "user") {
          start.user = value;
        } else if (name == "database") {
          start.database = value;
        } else if (name == "options") {
          ReadOptions(value, &start);
        } else if (name.starts_with("_pq_.")) {
          start.unknown_options.emplace_back(name);
        } else {
          start.settings.emplace_back(name, value);
        }
      }
  }
  if (!in.ok() || !in.empty() ||
      (start.kind == StartUp::Kind::kSession && !IsValidUtf8(body.substr(4))))
    return Malformed("start-up");
  return start;
}

Result<Parse> ReadParse(std::string_view body) {
  MessageReader in(body);
  Parse parse;
  parse.name = in.Text();
  parse.sql = in.Text();
  parse.types = ReadList<int32_t>(&in, [&] { return in.Int32(); });
  if (!in.ok() || !in.empty()) return Malformed("Parse");
  return parse;
}

Result<Bind> ReadBind(std::string_view body) {
  MessageReader in(body);
  Bind bind;
  bind.portal = in.Text();
  bind.statement = in.Text();
  bind.formats = ReadList<int16_t>(&in, [&] { return in.Int16(); });
  bind.values = ReadList<Bind::Value>(&in, [&] { return in.Field(); });
  bind.result_formats = ReadList<int16_t>(&in, [&] { return in.Int16(); });
  const bool counts = bind.formats.size() <= 1 || bind.formats.size() == bind.values.size();
  if (!in.ok() || !in.empty() || !counts || !AreFormats(bind.formats) ||
      !AreFormats(bind.result_formats)) {
    return Malformed("Bind");
  }
  return bind;
}

std::optional<Target> ReadTarget(MessageReader* in) {
  const Target target{in->Byte(), in->Text()};
  const bool valid = in->ok() && in->empty() && (target.kind == 'S' || target.kind == 'P');
  return valid ? std::optional(target) : std::nullopt;
}

Sync LookForSync(std::string_view unread) {
  constexpr int kMostBetween = 4;
  constexpr uint32_t kMostLength = 128;
  MessageReader in(unread);
  bool flushes = false;
  for (int between = 0; between <= kMostBetween; ++between) {
    const char type = in.Byte();
    const auto length = static_cast<uint32_t>(in.Int32());
    if (!in.ok()) return flushes ? Sync::kDoesNot : Sync::kNotKnownYet;
    if (type == 'S' && length == sizeof length) return Sync::kComesNext;
    if ((type != 'H' && type != 'C') || length < sizeof length || length > kMostLength) break;
    flushes = flushes || type == 'H';
    MessageReader body(in.Bytes(length - sizeof length));
    // A malformed message ends the session, and nothing may be committed before that.
    if (in.ok() && type == 'C' && !ReadTarget(&body)) break;
  }
  return Sync::kDoesNot;
}

bool IsBinary(const std::vector<int16_t>& formats, size_t i) {
  if (formats.empty()) return false;
  return (formats.size() == 1 ? formats[0] : i < formats.size() ? formats[i] : int16_t{0}) == 1;
}

}  // namespace kalamdb::postgres
