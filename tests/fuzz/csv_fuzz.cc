// Files that \copy reads: every row is found or refused, and what is written comes back the same.
#include <cstdint>
#include <cstdlib>
#include <sstream>
#include <string>

#include "console/csv_reader.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using kalamdb::console::CsvReader;
  using kalamdb::console::CsvRow;
  std::istringstream in(std::string(reinterpret_cast<const char*>(data), size));
  CsvReader reader(&in);
  CsvRow row;
  for (;;) {
    const auto more = reader.Next(&row);
    if (!more.ok() || !*more) return 0;
    std::string text;
    for (const auto& field : row) {
      if (!text.empty() || &field != &row.front()) text += ',';
      if (!field) continue;
      text += '"';
      for (const char c : *field) text.append(c == '"' ? 2 : 1, c);
      text += '"';
    }
    if (text.size() > CsvReader::kMaxRowBytes / 2) continue;
    std::istringstream again(text + "\n");
    CsvReader second(&again);
    CsvRow same;
    const auto read = second.Next(&same);
    if (!read.ok() || !*read || same != row) std::abort();
  }
}
