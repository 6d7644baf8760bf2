// What evaluating may cost: every function ends soon, or the meter ends it.
#include <ctime>

#include "../base/sized.h"
#include "base/characters.h"
#include "build.h"
#include "expr/functions.h"

namespace kalamdb::expr::test {
namespace {

// Processor time of this thread: what others do on the machine does not count.
double CpuSeconds() {
  timespec t{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) * 1e-9;
}

std::string Repeated(std::string_view what, size_t bytes) {
  std::string out;
  while (out.size() < bytes) out += what;
  return out;
}

class Work : public testing::Test {
 protected:
  static constexpr size_t kLong = 128 << 10;
  // More than enough for reading a few long texts, nothing beside their product.
  static constexpr uint64_t kBudget = 8 << 20;
  // Under sanitizers, on a slow machine: several times what is needed, a small part of what a
  // product takes.
  static constexpr double kMostSeconds = 5;

  // Texts that make searching, matching, trimming and walking as expensive as they can be.
  static std::vector<Value> Expensive() {
    std::vector<Value> values;
    values.push_back(Value::Text(std::string(kLong, 'a')));
    values.push_back(Value::Text(std::string(kLong / 2, 'a') + "b"));
    values.push_back(Value::Text(Repeated("é", kLong) + "è"));
    values.push_back(Value::Text("%_" + std::string(kLong / 2, 'a') + "b%"));
    values.push_back(Value::Text("[" + Repeated("0,", kLong) + "1]"));
    values.push_back(
        Value::Text(Repeated("[", 500) + Repeated("0,", kLong) + "0" + std::string(500, ']')));
    values.push_back(Value::Text("{" + Repeated("0,", 1000) + "0}"));
    values.push_back(Value::Text(Repeated("%1$s", 40'000)));
    values.push_back(Value::Text("(a*)*b"));
    values.push_back(Value::Text("[^x]+ay"));
    values.emplace_back(Datum::BigInt(kLong));
    return values;
  }

  void Try(std::string_view name, const std::vector<size_t>& picks) {
    std::vector<ExprPtr> args;
    for (size_t i : picks) args.push_back(MakeColumn(i, Of(values_[i].datum().kind)));
    Result<ExprPtr> made = MakeCall(name, args);
    if (made.code() == ErrorCode::kNeedsAnalytics) {
      // Patterns have to be constants.
      for (size_t i = 1; i < args.size(); ++i)
        args[i] = MakeConstant(values_[picks[i]], args[i]->type());
      made = MakeCall(name, args);
    }
    if (!made.ok()) return;
    ++tried_;
    WorkMeter meter(nullptr, kBudget, ErrorCode::kNeedsWorker, "too much");
    Arena arena;
    EvalFrame frame;
    frame.row = &row_;
    frame.arena = &arena;
    frame.work = &meter;
    const double begin = CpuSeconds();
    (void)(*made)->Eval(frame);
    EXPECT_LT(CpuSeconds() - begin, kMostSeconds) << name << testing::PrintToString(picks);
    EXPECT_LE(arena.bytes(), kMaxArenaBytes) << name;
    if (frame.error.code() == ErrorCode::kNeedsWorker) ++stopped_;
  }
  void TryAll(std::string_view name, int min, int max) {
    const size_t n = values_.size(), step = Sized(31, 11);  // of the third operand
    for (size_t a = 0; a < n && max >= 1; ++a) {
      if (min <= 1) Try(name, {a});
      for (size_t b = 0; b < n && max >= 2; ++b) {
        if (min <= 2) Try(name, {a, b});
        for (size_t c = (a + b) % step; c < n && max >= 3; c += step) Try(name, {a, b, c});
      }
    }
  }

  const std::vector<Value> values_ = Expensive();
  const Row row_{values_};
  size_t tried_ = 0, stopped_ = 0;
};

TEST_F(Work, OfEveryFunctionIsSmallOrEnded) {
  for (const FunctionInfo& f : AllFunctions()) {
    if (f.row_engine && f.kind == FunctionKind::kScalar) {
      TryAll(f.name, f.min_args, f.max_args < 0 ? 3 : std::min(f.max_args, 3));
    }
  }
  EXPECT_GT(tried_, 2'000U);
  EXPECT_GT(stopped_, 10U);
}

TEST_F(Work, OfEveryOperatorIsSmallOrEnded) {
  for (std::string_view op : {"=", "<", "is distinct from", "in", "between", "like", "ilike",
                              "similar to", "~", "~*", "->", "->>", "?", "@>", "#>", "#>>", "||"}) {
    TryAll(op, 1, 3);
  }
  EXPECT_GT(tried_, 500U);
  EXPECT_GT(stopped_, 10U);
}

TEST_F(Work, IsPaidForBeforeItIsDone) {
  const ExprPtr hay = Call("repeat", Text("a"), Int(16'000'000));
  const ExprPtr expensive[] = {
      Call("strpos", hay, Text("b")),
      Call("lpad", Text("a"), Int(16'000'000)),
      Call("replace", Call("repeat", Text("a"), Int(1000)), Text("a"),
           Call("repeat", Text("b"), Int(16'000))),
  };
  for (const ExprPtr& e : expensive) {
    WorkMeter meter(nullptr, 1 << 20, ErrorCode::kNeedsWorker, "too much");
    Evaluation run;
    run.frame.work = &meter;
    EXPECT_EQ(run.Run(*e), "error: too much");
    EXPECT_LT(run.arena.bytes(), size_t{1} << 20);
    // Folding is evaluating.
    WorkMeter again(nullptr, 1 << 20, ErrorCode::kNeedsWorker, "too much");
    run.frame.work = &again;
    run.frame.error = {};
    EXPECT_EQ(Fold(e, run.frame, false).code(), ErrorCode::kNeedsWorker);
  }
}

TEST_F(Work, EndsWhenTheStatementDoes) {
  const std::atomic<bool> gone = true;
  StopToken stop;
  stop.WatchClient(&gone);
  const ExprPtr matching = Call("~", Column(0, TypeKind::kText), Text("a+x?[^a]"));
  WorkMeter meter(&stop);
  Evaluation run;
  run.frame.row = &row_;
  run.frame.work = &meter;
  EXPECT_TRUE(run.Run(*matching).starts_with("error: "));
  EXPECT_EQ(run.frame.error.code(), stop.Check().code());
}

TEST_F(Work, OfBackReferencesThatFailIsPaidFor) {
  const Row row({Value::Text(std::string(50'000, 'a') + "b" + std::string(1'000, 'a'))});
  WorkMeter meter(nullptr, 1 << 24, ErrorCode::kNeedsWorker, "too much");
  Evaluation run;
  run.frame.row = &row;
  run.frame.work = &meter;
  const ExprPtr e = Call("~", Column(0, TypeKind::kText), Text("^(a*b)(?:(?!\\1).)*$"));
  EXPECT_EQ(run.Run(*e), "error: too much");
}

TEST(ComputedText, OfOneRowIsBounded) {
  std::vector<ExprPtr> lengths;
  for (int i = 0; i < 1000; ++i) {
    lengths.push_back(Call("length", Call("repeat", Column(0, TypeKind::kText), Int(16 << 20))));
  }
  const Result<ExprPtr> greatest = MakeCall("greatest", lengths);
  ASSERT_TRUE(greatest.ok());
  const Row row({Value::Text("a")});
  Evaluation run;
  run.frame.row = &row;
  EXPECT_EQ(run.Run(**greatest), "error: Expressions make more than 32 MiB of text for one row");
  EXPECT_EQ(run.frame.error.code(), ErrorCode::kLimit);
  EXPECT_LE(run.arena.bytes(), kMaxArenaBytes);
}

TEST(ComputedText, OfTranslateIsRefusedWhileItGrows) {
  constexpr size_t kChars = 1 << 20;
  std::string different;
  for (uint32_t c = 0x10000; c < 0x20000; ++c) AppendUtf8(&different, c);
  const Row row({Value::Text(std::string(kChars, 'a')), Value::Text(different)});
  for (const ExprPtr& e : {Call("translate", Column(0, TypeKind::kText), Text("a"), Text("😀")),
                           Call("translate", Text("a"), Column(1, TypeKind::kText), Text(""))}) {
    MemoryBudget budget(1 << 20);
    WorkMeter meter(nullptr);
    Evaluation run;
    run.arena.set_budget(&budget);
    run.frame.row = &row;
    run.frame.work = &meter;
    EXPECT_TRUE(run.Run(*e).starts_with("error: "));
    EXPECT_LT(meter.spent(), 8 * kChars) << "half of what all characters cost";
  }
}

// The units of a call whose first argument is `text`.
template <typename... More>
uint64_t UnitsOf(std::string_view function, const std::string& text, More... more) {
  const Row row({Value::Text(text)});
  WorkMeter meter(nullptr);
  Evaluation run;
  run.frame.row = &row;
  run.frame.work = &meter;
  EXPECT_FALSE(
      run.Run(*Call(function, Column(0, TypeKind::kText), more...)).starts_with("error: "));
  return meter.spent();
}

TEST(Units, OfManyMatchesGrowWithTheText) {
  const auto units = [](size_t bytes) {
    return UnitsOf("regexp_count", Repeated("words ", bytes), Text(" "));
  };
  EXPECT_LT(units(24'000), 5 * units(6'000));
}

TEST(Units, OfANestedArrayCountEachLevel) {
  const std::string flat = "[" + Repeated("0,", 100'000) + "0]";
  const std::string nested = std::string(200, '[') + flat + std::string(200, ']');
  for (const char* function : {"{}", "[]"})
    EXPECT_GT(UnitsOf(function, nested), UnitsOf(function, flat) + 100 * flat.size()) << function;
}

TEST(ComputedText, OfConstantsIsBoundedTogether) {
  std::vector<ExprPtr> items = {Column(0, TypeKind::kText)};
  for (int i = 0; i < 20; ++i) items.push_back(Call("repeat", Text("a"), Int((16 << 20) - i)));
  const Result<ExprPtr> greatest = MakeCall("greatest", items);
  ASSERT_TRUE(greatest.ok());
  Evaluation run;
  EXPECT_EQ(Fold(*greatest, run.frame, false).status().message(),
            "Constant expressions make more than 32 MiB of text");
}

TEST(Expression, ThatDoublesAtEachLevelIsRefused) {
  ExprPtr e = Call("is null", Column(0, TypeKind::kText));
  Status refused;
  int levels = 0;
  for (; refused.ok() && levels < 100; ++levels) {
    Result<ExprPtr> doubled = MakeCall("=", {e, e});
    refused = doubled.status();
    if (doubled.ok()) e = *doubled;
  }
  EXPECT_EQ(refused.message(), "Expression has more than 262144 parts");
  EXPECT_LT(levels, 20);
}

TEST(In, FindsAmongManyValuesOfAnyKind) {
  std::vector<ExprPtr> items = {Column(0, TypeKind::kBigInt)};
  for (int i = 0; i < 200; ++i) items.push_back(Big((i * 7919) % 1000));
  const Result<ExprPtr> in = MakeCall("in", items);
  ASSERT_TRUE(in.ok());
  for (int64_t v = -1; v <= 1000; ++v) {
    bool there = false;
    for (int i = 0; i < 200; ++i) there = there || v == (i * 7919) % 1000;
    EXPECT_EQ(Eval(*in, Row({Value(Datum::BigInt(v))})), there ? "true" : "false") << v;
  }
  items.push_back(Typed("5000", TypeKind::kBigInt));
  items.push_back(MakeConstant(Value(Datum::Null(TypeKind::kBigInt)), Of(TypeKind::kBigInt)));
  const Result<ExprPtr> with_null = MakeCall("in", items);
  ASSERT_TRUE(with_null.ok());
  EXPECT_EQ(Eval(*with_null, Row({Value(Datum::BigInt(5000))})), "true");
  EXPECT_EQ(Eval(*with_null, Row({Value(Datum::BigInt(-1))})), "NULL");
}

}  // namespace
}  // namespace kalamdb::expr::test
