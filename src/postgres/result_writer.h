// The results of a statement on their way to a client of PostgreSQL's protocol.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/memory_share.h"
#include "engine/answer.h"
#include "postgres/transaction_keeper.h"

namespace kalamdb::postgres {

// Carries a statement's results to the connection that waits for them. One thread at a time.
class Outlet {
 public:
  virtual ~Outlet() = default;
  // Sends the whole result at once.
  virtual void Complete(std::string bytes) = 0;
  // Sends a part instead, and blocks while the client does not read. False: the client is gone.
  virtual bool Write(std::string bytes, StopToken* stop) = 0;
  virtual void End(std::string bytes) = 0;
  // As engine::Answer::Resume.
  virtual void Resume(std::function<void()> rest) { rest(); }
  // Set when the client has gone, or has asked for the statement to be cancelled.
  [[nodiscard]] virtual const std::atomic<bool>* gone() const = 0;
};

// How rows are written.
class RowFormat {
 public:
  virtual ~RowFormat() = default;
  virtual void Begin(std::string* out, const std::vector<query::ResultColumn>& columns) = 0;
  // After an error, `out` must not be sent.
  virtual Status Row(std::string* out, std::span<const Datum> cells) = 0;
  virtual void End(std::string* /*out*/) {}
  // Whether a result that the server has cut is an error, and not only worth a warning.
  [[nodiscard]] virtual bool is_export() const { return false; }
};

// As 'T' and 'D' messages, or the latter alone.
class RowMessages final : public RowFormat {
 public:
  explicit RowMessages(std::vector<int16_t> formats, bool describes)
      : formats_(std::move(formats)), describes_(describes) {}
  void Begin(std::string* out, const std::vector<query::ResultColumn>& columns) override;
  Status Row(std::string* out, std::span<const Datum> cells) override;

 private:
  const std::vector<int16_t> formats_;
  const bool describes_;
  std::vector<DataType> types_;
};

// 'T'
void AppendRowDescription(std::string* out, const std::vector<query::ResultColumn>& columns,
                          const std::vector<int16_t>& formats);
// 'C'
void AppendComplete(std::string* out, std::string_view tag);

// What a client relies on when it reads rows by an earlier description: the type of each column,
// and a hash of its name.
using Signature = std::vector<int32_t>;
Signature SignatureOf(const std::vector<query::ResultColumn>& columns);
size_t BytesOf(const std::vector<query::ResultColumn>& columns);

// The result of a client that fetches a few rows at a time.
struct KeptRows {
  std::vector<query::ResultColumn> columns;
  std::string messages;  // 'D'
  size_t sent = 0;       // bytes of them
  MemoryShare memory;
};

// What its session learns of a statement that has ended.
struct Outcome {
  bool failed = false;
  uint64_t rows = 0;
  // Of a request that describes.
  std::vector<DataType> parameters;
  std::vector<query::ResultColumn> columns;
  std::unique_ptr<KeptRows> kept;
  Signature signature;  // with Options::notes_signature
  std::string tag;      // with Options::keeps_tag
};

class ResultWriter final : public engine::Answer {
 public:
  struct Options {
    std::string tag;  // of the statement; empty: the client hears of it only if it fails
    std::optional<size_t> before;       // see Statement; nothing: the client did not write it
    std::unique_ptr<RowFormat> format;  // null: only the columns are wanted
    Signature promised;                 // what the client was told before, if anything
    bool notes_signature = false;
    bool keeps_tag = false;                     // the session sends CommandComplete itself
    bool owes_bind_complete = false;            // it goes before all else, unless the plan is stale
    bool tells_no_data = false;                 // 'n' is owed if there are no rows
    bool tells_message = false;                 // what the engine says in words is a notice
    Role reader = Role::kAnonymous;             // of errors
    std::shared_ptr<MemoryBudget> keeps_in;     // not null: rows go to Outcome::kept
    std::shared_ptr<TransactionKeeper> keeper;  // null: outside of blocks
    // Called on any thread when the statement has succeeded, even if its session has ended.
    std::function<void()> on_success;
  };
  explicit ResultWriter(Options options) : options_(std::move(options)) {}
  ~ResultWriter() override;
  // Before it is given to the engine.
  void set_outlet(std::unique_ptr<Outlet> outlet) { outlet_ = std::move(outlet); }

  // Valid once the outlet has told the connection that the result is complete.
  [[nodiscard]] Outcome& outcome() { return outcome_; }

  void Start(engine::Pace pace, StopToken* stop) override;
  [[nodiscard]] Status Accepts(const std::vector<query::ResultColumn>& columns) const override;
  Status Begin(const std::vector<query::ResultColumn>& columns) override;
  Status Row(std::span<const Datum> cells) override;
  void EndRows(std::string_view as_user, bool truncated) override;
  void Changed(query::DmlKind kind, uint64_t rows, std::string_view as_user) override;
  void Message(const query::Report& report, std::string_view as_user) override;
  void Takes(std::vector<DataType> parameters) override;
  // Hexadecimal digits; the escapes of COPY.
  [[nodiscard]] Growth growth() const override { return {2, 2}; }
  void Resume(std::function<void()> rest) override { outlet_->Resume(std::move(rest)); }
  void End(const engine::Ending& ending) override;
  void Fail(const engine::Failure& failure, const engine::Ending& ending) override;
  [[nodiscard]] const std::atomic<bool>* gone() const override { return outlet_->gone(); }

 private:
  // Of a statement without rows.
  void Complete(std::string_view tag);
  void SendTag(std::string_view tag);
  // Empties body_, for sending.
  std::string TakeBody();
  // Counts what body_ holds as kept rows.
  Status Keep();

  Options options_;
  std::unique_ptr<Outlet> outlet_;
  Outcome outcome_;
  engine::Pace pace_ = engine::Pace::kAtOnce;
  StopToken* stop_ = nullptr;
  std::string body_;
  bool streaming_ = false;
  size_t column_bytes_ = 0;
};

}  // namespace kalamdb::postgres
