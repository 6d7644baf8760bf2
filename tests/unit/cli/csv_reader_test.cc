// What is a row and what is a field.
#include "console/csv_reader.h"

#include <gtest/gtest.h>

#include <sstream>

namespace kalamdb::console {
namespace {

// Rows as text: fields in brackets, NULL as -.
std::string Read(const std::string& text) {
  std::istringstream in(text);
  CsvReader reader(&in);
  std::string out;
  CsvRow row;
  for (;;) {
    const Result<bool> more = reader.Next(&row);
    if (!more.ok()) return out + std::string(more.status().message());
    if (!*more) return out;
    for (const std::optional<std::string>& field : row) {
      out += field ? "[" + *field + "]" : "-";
    }
    out += '\n';
  }
}

TEST(CsvReader, SplitsRowsAndFields) {
  EXPECT_EQ(Read("id,name\n1,Ann\n"), "[id][name]\n[1][Ann]\n");
  EXPECT_EQ(Read("a\r\nb"), "[a]\n[b]\n");
  EXPECT_EQ(Read("\xef\xbb\xbf"
                 "a,b"),
            "[a][b]\n");
  EXPECT_EQ(Read(""), "");
}

TEST(CsvReader, TellsNullFromAnEmptyText) {
  EXPECT_EQ(Read(",\"\",\n"), "-[]-\n");
  EXPECT_EQ(Read("\r\n"), "-\n");
}

TEST(CsvReader, TakesWhatQuotesHold) {
  EXPECT_EQ(Read("\"a,b\",\"say \"\"hi\"\"\"\r\n\"1\n2\",x\"y\n"),
            "[a,b][say \"hi\"]\n[1\n2][x\"y]\n");
}

TEST(CsvReader, NamesTheLineOfWhatItCannotRead) {
  EXPECT_EQ(Read("\"1\n2\"\n\"a\"b\n"), "[1\n2]\nline 3: text behind a closing quote");
  EXPECT_EQ(Read("a\n\"b\n"), "[a]\nline 2: a quote is not closed");
  EXPECT_EQ(Read(std::string(CsvReader::kMaxRowBytes + 2, 'x')),
            "line 1: the row is longer than 1 MiB");
}

}  // namespace
}  // namespace kalamdb::console
