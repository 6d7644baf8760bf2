#include "build.h"

namespace kalamdb::expr::test {
namespace {

struct Case {
  const char* text;
  const char* pattern;
  bool matches;
};

TEST(Like, MatchesTheWholeTextByCharacters) {
  const Case cases[] = {
      {"abc", "abc", true},
      {"abc", "ab", false},
      {"abc", "a_c", true},
      {"añc", "a_c", true},
      {"añc", "a__c", false},
      {"abc", "%", true},
      {"", "%", true},
      {"", "", true},
      {"", "_", false},
      {"abc", "", false},
      {"abcabc", "%abc", true},
      {"aXbXc", "a%b%c", true},
      {"ab", "%ab%", true},
      {"abc", "abc%", true},
      {"abc", "%bc%d", false},
      {"mississippi", "m%iss%ip_i", true},
      {"ab", "_%_", true},
      {"a", "_%_", false},
      {"aab", "a%ab", true},
      {"ab", "ab%ab", false},
      {"日本語", "日_語", true},
      {"日本語", "%本%", true},
      {"日本語", "___", true},
      {"日本語", "__", false},
      {"ABC", "abc", false},
      {"xaybzc", "%a_b_c", true},
      {"xaybzcd", "%a_b_c", false},
      {"aaaa", "%a_a%", true},
      {"a\nb", "a%b", true},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(ValueOf("like", Text(c.text), Text(c.pattern)), c.matches ? "true" : "false")
        << c.text << " LIKE " << c.pattern;
    // Once more with a pattern that is known only when the row is.
    const Row row({Value::Text(c.text), Value::Text(c.pattern)});
    EXPECT_EQ(Eval(Call("like", Column(0, TypeKind::kText), Column(1, TypeKind::kText)), row),
              c.matches ? "true" : "false");
  }
}

TEST(Like, EscapesWithABackslashOrWhatIsAskedFor) {
  EXPECT_EQ(ValueOf("like", Text("a%c"), Text("a\\%c")), "true");
  EXPECT_EQ(ValueOf("like", Text("abc"), Text("a\\%c")), "false");
  EXPECT_EQ(ValueOf("like", Text("a%c"), Text("a!%c"), Text("!")), "true");
  EXPECT_EQ(ValueOf("like", Text("a!c"), Text("a!!c"), Text("!")), "true");
  EXPECT_EQ(ValueOf("like", Text("a%c"), Text("aé%c"), Text("é")), "true");
  EXPECT_EQ(ValueOf("like", Text("a\\b"), Text("a\\b"), Text("")), "true");
  // Nothing stands behind the last one: an error for texts that get so far.
  EXPECT_EQ(ValueOf("like", Text("a"), Text("a\\")), "false");
  EXPECT_EQ(ValueOf("like", Text("ab"), Text("a\\")),
            "error: LIKE pattern must not end with escape character");
  (void)Refused("like", Text("a"), Text("a"), Text("!!"));
  EXPECT_EQ(ValueOf("like", Text("a"), Text("a"), Null()), "NULL");
}

TEST(Like, IsUnknownForNull) {
  EXPECT_EQ(ValueOf("like", Null(), Text("a%")), "NULL");
  EXPECT_EQ(ValueOf("like", Text("a"), Null()), "NULL");
}

TEST(Like, IlikeIgnoresCaseBeyondAscii) {
  EXPECT_EQ(ValueOf("ilike", Text("ÀB"), Text("àb")), "true");
  EXPECT_EQ(ValueOf("ilike", Text("Привет"), Text("%ИВЕ_")), "true");
  EXPECT_EQ(ValueOf("ilike", Text("ABC"), Text("a%C")), "true");
  EXPECT_EQ(ValueOf("ilike", Text("abd"), Text("A_C")), "false");
}

TEST(Like, BytesThatAreNoTextNeverCrash) {
  EXPECT_EQ(ValueOf("like", Text("\xff\xfe"), Text("__")), "true");
  EXPECT_EQ(ValueOf("like", Text("\xc3"), Text("_")), "true");
  EXPECT_EQ(ValueOf("ilike", Text("\xe2\x82"), Text("%")), "true");
}

TEST(Like, ManyPercentSignsAreNoWork) {
  std::string pattern;
  for (int i = 0; i < 200; ++i) pattern += "%a";
  EXPECT_EQ(ValueOf("like", Text(std::string(100'000, 'a')), Text(pattern + "b%")), "false");
}

TEST(Regex, AnswersAsPostgreSql) {
  const Case cases[] = {
      {"abc", "b", true},
      {"abc", "^b", false},
      {"a1", "\\d", true},
      {"éa", "^.a$", true},
      {"foo.bar", "o\\.b", true},
      {"line1\nline2", "1.l", true},
      {"ab", "(?i)AB", true},
      {"word boundary", "\\ybound", true},
      {"aaa", "^a{3}$", true},
      {"aaa", "^a{2}$", false},
      {"a]b", "[]]", true},
      {"x1", "[\\d]", true},
      {"ab", "a(?:b|c)", true},
      {"abc", "a.*?c", true},
      {"a<b", "a\\<b", true},
      {"", "^$", true},
      {"tab\t", "\\s", true},
      // A newline is a character like any other, and $ is the end alone.
      {"a\n", "^a$", false},
      {"a\nb", "a.b", true},
      {"a\nb", "^b", false},
      {"a\n", "a\\Z", false},
      // \b is a backspace, \y a boundary, \m and \M the ends of a word.
      {"a b", "\\bb", false},
      {"a\bb", "a\\bb", true},
      {"foo bar", "\\mbar\\M", true},
      {"foobar", "\\mbar", false},
      {"foobar", "[[:<:]]bar", false},
      {"foo bar", "foo[[:>:]]", true},
      // Letters, digits and cases are Unicode's.
      {"é", "^\\w$", true},
      {"é", "^[[:alpha:]]$", true},
      {"日本", "^..$", true},
      {"ÀB", "(?i)àb", true},
      {"АБВ", "[а-в]", false},
      {"x", "a|ab|x", true},
      {"a{b", "a{b", true},
      {"a{,2}", "a{,2}", true},
      {"a-b", "[a\\-]-[b-]", true},
      {"a^b", "[\\^]", true},
      {"]", "^[^]]$", false},
      {"a[b", "a[[]b", true},
      {"a]b", "a[[.].]]b", true},
      {"a.b", "a[[...]]b", true},
      {"\x41", "\\x41", true},
      {"é", "\\u00e9", true},
      {"abab", "^(ab)\\1$", true},
      {"abac", "^(ab)\\1$", false},
      {"foobar", "foo(?=bar)", true},
      {"foobaz", "foo(?!bar)", true},
      {"foobar", "(?<=foo)bar", true},
      {"a#b c", "a#b c", true},
      {"", "a*", true},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(ValueOf("~", Text(c.text), Text(c.pattern)), c.matches ? "true" : "false")
        << c.pattern;
    EXPECT_EQ(ValueOf("!~", Text(c.text), Text(c.pattern)), c.matches ? "false" : "true")
        << c.pattern;
  }
  EXPECT_EQ(ValueOf("~*", Text("ABC"), Text("b")), "true");
  EXPECT_EQ(ValueOf("!~*", Text("ABC"), Text("b")), "false");
  EXPECT_EQ(ValueOf("~", Null(), Text("b")), "NULL");
}

TEST(Regex, SimilarToMatchesTheWholeTextWithItsOwnWildcards) {
  const Case cases[] = {
      {"abc", "a%", true},   {"abc", "%(b|d)%", true}, {"abc", "b", false},
      {"aXc", "a_c", true},  {"a.c", "a.c", true},     {"abc", "a.c", false},
      {"aaa", "a{3}", true}, {"a%", "a\\%", true},     {"ab", "a\\%", false},
      {"b", "[a-c]", true},  {"ac", "a(b|c)", true},   {"a\n", "a", false},
      {"a\nb", "a_b", true}, {"a^$b", "a^$b", true},   {"aab", "a+b", true},
      {"xay", "a|x%", true},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(ValueOf("similar to", Text(c.text), Text(c.pattern)), c.matches ? "true" : "false")
        << c.pattern;
  }
}

TEST(Regex, RefusesWhatPostgreSqlDoesNotKnow) {
  for (const char* pattern :
       {"(",     "a)",    "a**",  "a++",    "*a",  "(*ACCEPT)", "(+a)", "a|*",           "(?R)",
        "(?>a)", "(?#a)", "\\Qa", "\\p{L}", "\\2", "(a)\\2",    "[a",   "[[:nothing:]]", "a{3,2}",
        "a{1",   "\\xg",  "\\",   "(?x)a"}) {
    const Status refused = Refused("~", Text("a"), Text(pattern));
    EXPECT_TRUE(refused.message().starts_with("invalid regular expression: ")) << pattern;
  }
}

TEST(Regex, RefusesWhatItCannotBound) {
  (void)Refused("~", Text("a"), Text("((a{200}){200}){200}"));
  (void)Refused("~", Text("a"), Text("a{99999}"));
  (void)Refused("~", Text("a"), Text(std::string(5000, 'a')));
}

TEST(Regex, APatternMayComeWithTheRow) {
  const ExprPtr matches = Call("~", Text("abc"), Column(0, TypeKind::kText));
  EXPECT_EQ(Eval(matches, Row({Value::Text("^a")})), "true");
  EXPECT_EQ(Eval(matches, Row({Value::Text("^b")})), "false");
  EXPECT_TRUE(Eval(matches, Row({Value::Text("(")})).starts_with("error: invalid regular"));
}

TEST(Regex, LettersAreUnicodesDigitsAreNot) {
  EXPECT_EQ(ValueOf("~", Text("é"), Text("^\\w[[:alpha:]]?$")), "true");
  EXPECT_EQ(ValueOf("~", Text("٣"), Text("\\d|[[:digit:]]")), "false");
  EXPECT_EQ(ValueOf("~", Text("\u00a0"), Text("\\s|[[:space:]]")), "false");
  EXPECT_EQ(ValueOf("~", Text("a\nb"), Text("a.b")), "true");
}

// As PostgreSQL 15 answers.
TEST(RegexFunctions, FindTheLeftmostAndOfThoseTheLongest) {
  EXPECT_EQ(ValueOf("regexp_replace", Text("foobar"), Text("foo|foobar"), Text("X")), "X");
  EXPECT_EQ(ValueOf("regexp_replace", Text("aXbXc"), Text("a.*?X"), Text("")), "bXc");
  EXPECT_EQ(ValueOf("regexp_substr", Text("xaab"), Text("a|ab|aab")), "aab");
  EXPECT_EQ(ValueOf("regexp_substr", Text("abc"), Text("z")), "NULL");
  EXPECT_EQ(ValueOf("substring", Text("foobar"), Text("o(.)b")), "o");
  EXPECT_EQ(ValueOf("substring", Text("foobar"), Text("o.b")), "oob");
}

TEST(RegexFunctions, ReplaceWithGroups) {
  EXPECT_EQ(ValueOf("regexp_replace", Text("abc"), Text("[a-c]+"), Text("<\\&>")), "<abc>");
  EXPECT_EQ(
      ValueOf("regexp_replace", Text("two\nlines"), Text("(.)(.)"), Text("\\2\\1"), Text("g")),
      "wt\noilens");
  EXPECT_EQ(ValueOf("regexp_replace", Text("aaa"), Text("A"), Text("b"), Text("i")), "baa");
  EXPECT_EQ(ValueOf("regexp_replace", Text("abc"), Text(""), Text("-"), Text("g")), "-a-b-c-");
}

TEST(RegexFunctions, CountAndSplit) {
  EXPECT_EQ(ValueOf("regexp_count", Text("Hällo Wörld"), Text("\\w+")), "2");
  EXPECT_EQ(ValueOf("regexp_count", Text("abc"), Text("")), "4");
  EXPECT_EQ(ValueOf("regexp split", Text("a, b,c"), Text(",\\s*")), R"(["a","b","c"])");
  EXPECT_EQ(ValueOf("regexp split", Text("abc"), Text("")), R"(["a","b","c"])");
  EXPECT_EQ(ValueOf("regexp split", Text(""), Text(",")), R"([""])");
}

}  // namespace
}  // namespace kalamdb::expr::test
