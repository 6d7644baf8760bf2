// One message a line on standard output; what people need to know beside it goes where it does no
// harm (Output::PrintNote).
#include "cli/consume.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/whole_number.h"
#include "cli/command_words.h"
#include "cli/connect.h"
#include "cli/terminal.h"
#include "client/json.h"
#include "client/mistakes.h"
#include "client/topic_consumer.h"
#include "console/display_width.h"

namespace kalamdb::cli {
namespace {

using console::OutputFormat;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint32_t kBatchMessages = 100;
constexpr seconds kPollWait{30};
constexpr int64_t kMaxPartitions = 4096;  // whatever a server says
// Between any two polls, so that they and their acknowledgements stay below what a server allows
// one address.
constexpr milliseconds kLeastPause{12};
constexpr int kMaxErrors = 3;
// Between polls of a server that does not hold them, and after an error.
constexpr milliseconds kPause{1'000};

void ReportFailure(std::string_view line) { PrintDiagnostic(fmt::format("❌ {}", line)); }

std::string CsvCell(std::string_view text) {
  if (text.find_first_of(",\"\r\n") == std::string_view::npos) return std::string(text);
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"') out += '"';
    out += c;
  }
  return out + "\"";
}

bool IsPermanent(ErrorCode code) {
  return code == ErrorCode::kInvalidInput || code == ErrorCode::kUnauthorized ||
         code == ErrorCode::kPermissionDenied || code == ErrorCode::kNotImplemented;
}

class Consumer {
 public:
  Consumer(Context* context, const ConsumeOptions& options, client::TopicStart start)
      : context_(context),
        options_(options),
        start_(start),
        group_(options.group.empty() ? fmt::format("kalam-{}-{}", getpid(), NowNanos())
                                     : options.group),
        consumer_(context->session.get(), options.topic, group_, options.group.empty()) {}

  Status Run() {
    Announce();
    const int of_shell = context_->interrupt();
    context_->session->SetInterrupt(interrupt_.fd());
    const Status status = Loop();
    // What follows is waited for, with the request's timeout.
    context_->session->SetInterrupt(-1);
    const bool acknowledged = Finish();
    context_->session->SetInterrupt(of_shell);
    return status.ok() && !acknowledged ? Output::Reported() : status;
  }

 private:
  struct Partition {
    int64_t number;
    client::TopicStart start;
    std::optional<int64_t> printed;  // the highest offset that is not acknowledged yet
  };

  static int64_t NowNanos() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
  }

  void Announce() const {
    const Output& output = context_->output;
    output.PrintNote(fmt::format("Consuming from topic: {}", options_.topic));
    if (options_.group.empty()) {
      PrintDiagnostic("Warning: no --group: nothing is remembered of what has been read");
    } else {
      output.PrintNote(fmt::format("Consumer group: {}", options_.group));
    }
    output.PrintNote(fmt::format("Starting from: {}", options_.from));
    if (options_.limit) output.PrintNote(fmt::format("Limit: {} messages", *options_.limit));
    if (options_.timeout.count() > 0) {
      output.PrintNote(
          fmt::format("Timeout: {}s", static_cast<double>(options_.timeout.count()) / 1000));
    }
    output.PrintNote("Press Ctrl+C to stop...");
    if (output.format() == OutputFormat::kCsv) PrintLine("offset,operation,payload");
  }

  Status Loop() {
    const client::Deadline end =
        options_.timeout.count() > 0 ? client::In(options_.timeout) : client::kNoDeadline;
    int errors = 0;
    bool answered = false;
    size_t turn = 0, empty_in_a_row = 0;
    while (!options_.limit || consumed_ < *options_.limit) {
      const auto left = std::chrono::ceil<seconds>(end - client::Clock::now());
      if (left.count() <= 0) {
        context_->output.PrintNote("⏱️  Timeout reached");
        return errors == 0 ? Status::Ok() : Output::Reported();
      }
      const uint64_t wanted = options_.limit ? *options_.limit - consumed_ : kBatchMessages;
      const auto begun = client::Clock::now();
      // The first answer tells how many partitions there are. With several, none is waited for.
      seconds wait = kPollWait;
      if (partitions_.size() > 1 || (!answered && reads_all_)) wait = seconds(0);
      // A new group must begin in all partitions at one moment, which a restart does not forget.
      const bool begins = !answered && reads_all_ && !options_.group.empty();
      const Partition asked = partitions_[turn];
      const Result<client::TopicBatch> batch = AcknowledgeAndPoll(
          asked.start, static_cast<uint32_t>(std::min<uint64_t>(wanted, kBatchMessages)),
          std::min(wait, left), begins ? client::TopicConsumer::kAnyPartition : asked.number);
      if (interrupt_.Take()) return Status::Ok();
      if (!batch.ok()) {
        if (IsPermanent(batch.code())) return batch.status();
        ReportFailure(batch.status().message());
        if (++errors >= kMaxErrors) {
          ReportFailure("Too many consecutive errors. Exiting.");
          return Output::Reported();
        }
        if (Interrupted(std::min(end, client::In(kPause)))) return Status::Ok();
        continue;
      }
      errors = 0;
      const bool first = !std::exchange(answered, true);
      while (reads_all_ && std::ssize(partitions_) < std::min(batch->partitions, kMaxPartitions)) {
        partitions_.push_back({std::ssize(partitions_), start_, std::nullopt});
      }
      for (const client::TopicMessage& message : batch->messages) {
        const auto from = begins ? static_cast<size_t>(message.partition) : turn;
        if (from >= partitions_.size())
          return Status(ErrorCode::kInvalidInput,
                        "the server sent a message of an unknown partition");
        KDB_RETURN_IF_ERROR(Print(message, &partitions_[from]));
      }
      if (begins) continue;
      // After a restart, a group would take a later offset for its beginning, and skip what is open.
      if (options_.group.empty())
        partitions_[turn].start = {client::TopicStart::Kind::kOffset, batch->next_offset};
      turn = (turn + 1) % partitions_.size();
      empty_in_a_row = batch->messages.empty() && !first ? empty_in_a_row + 1 : 0;
      const bool all_empty = empty_in_a_row == partitions_.size();
      if (all_empty) empty_in_a_row = 0;
      if (Interrupted(std::min(end, begun + (all_empty ? kPause : kLeastPause))))
        return Status::Ok();
    }
    return Status::Ok();
  }

  Result<client::TopicBatch> AcknowledgeAndPoll(const client::TopicStart& start, uint32_t limit,
                                                seconds wait, int64_t partition) {
    if (!options_.group.empty()) KDB_RETURN_IF_ERROR(Acknowledge());
    return consumer_.Poll(start, limit, wait, partition);
  }

  // Everything that was printed.
  Status Acknowledge() {
    KDB_RETURN_IF_ERROR(WriteStandardOutput(""));
    for (Partition& partition : partitions_) {
      if (!partition.printed) continue;
      KDB_RETURN_IF_ERROR(consumer_.Acknowledge(*partition.printed, partition.number));
      partition.printed.reset();
    }
    return {};
  }

  // Ctrl+C before `until`.
  bool Interrupted(client::Deadline until) {
    for (;;) {
      const auto left = std::chrono::ceil<milliseconds>(until - client::Clock::now()).count();
      if (left <= 0) return interrupt_.Take();
      pollfd entry{interrupt_.fd(), POLLIN, 0};
      if (poll(&entry, 1, static_cast<int>(left)) > 0 && interrupt_.Take()) return true;
    }
  }

  Status Print(const client::TopicMessage& message, Partition* partition) {
    ++consumed_;
    last_offset_ = message.offset;
    partition->printed = std::max(partition->printed.value_or(0), message.offset);
    const std::string operation = AsciiUpper(message.op);
    const Result<boost::json::value> document = client::ParseJson(message.payload);
    const std::string payload = document.ok()
                                    ? client::CompactJson(*document)
                                    : client::CompactJson(boost::json::string_view(
                                          message.payload.data(), message.payload.size()));
    const bool several = partitions_.size() > 1;
    std::string line;
    switch (context_->output.format()) {
      case OutputFormat::kTable:
        line = console::Printable(fmt::format(
            "[{}offset={}] {}: {}", several ? fmt::format("partition={} ", partition->number) : "",
            message.offset, operation, payload));
        break;
      case OutputFormat::kJson:
      case OutputFormat::kJsonLines:
        line = fmt::format(R"({{{}"offset":{},"operation":"{}","payload":{}}})",
                           several ? fmt::format(R"("partition":{},)", partition->number) : "",
                           message.offset, operation, payload);
        break;
      case OutputFormat::kCsv:
        line = fmt::format("{},{},{}", message.offset, CsvCell(operation), CsvCell(payload));
        break;
    }
    return WriteStandardOutput(line + "\n");
  }

  // False: the last acknowledgement has failed.
  bool Finish() {
    bool acknowledged = true;
    const Output& output = context_->output;
    if (!options_.group.empty()) {
      std::string line = "Committing offsets... ";
      if (!last_offset_) {
        line += "none, as no message came";
      } else if (const Status status = Acknowledge(); status.ok()) {
        line += fmt::format("✓ Committed offset: {}", *last_offset_);
      } else {
        line += fmt::format("✗ Failed: {}", status.message());
        acknowledged = false;
      }
      output.PrintNote(line);
    }
    const double took = std::chrono::duration<double>(client::Clock::now() - begun_).count();
    output.PrintNote(fmt::format("Consumed {} message(s). Last offset: {}. Duration: {:.2f}s",
                                 consumed_, last_offset_ ? std::to_string(*last_offset_) : "none",
                                 took));
    return acknowledged;
  }

  Context* context_;
  const ConsumeOptions& options_;
  const client::TopicStart start_;
  // An offset is of one partition.
  const bool reads_all_ = !options_.partition && start_.kind != client::TopicStart::Kind::kOffset;
  std::string group_;
  client::TopicConsumer consumer_;
  std::vector<Partition> partitions_{{options_.partition.value_or(0), start_, std::nullopt}};
  InterruptSignal interrupt_;
  client::Clock::time_point begun_ = client::Clock::now();
  uint64_t consumed_ = 0;
  std::optional<int64_t> last_offset_;
};

Result<uint64_t> Number(std::string_view option, std::string_view text) {
  const uint64_t value = ParseWhole<uint64_t>(text).value_or(UINT64_MAX);
  if (value > 1'000'000'000) {
    return client::ParseError(
        fmt::format("Invalid {} value: {}. Use a whole number", option, text));
  }
  return value;
}

}  // namespace

Result<ConsumeOptions> ParseConsume(std::string_view arguments) {
  ConsumeOptions options;
  arguments = client::WithoutSemicolon(arguments);
  for (std::string_view word = TakeWord(&arguments); !word.empty(); word = TakeWord(&arguments)) {
    if (word.substr(0, 2) != "--") {
      if (!options.topic.empty()) {
        return client::ParseError(fmt::format("\\consume takes one topic, not also {}", word));
      }
      options.topic = word;
      continue;
    }
    if (word != "--group" && word != "--partition" && word != "--from" && word != "--limit" &&
        word != "--timeout") {
      return client::ParseError(fmt::format("Unknown option for \\consume: {}", word));
    }
    const std::string_view value = TakeWord(&arguments);
    if (value.empty()) return client::ParseError(fmt::format("{} requires a value", word));
    if (word == "--group") {
      options.group = value;
    } else if (word == "--partition") {
      KDB_ASSIGN_OR_RETURN(const uint64_t partition, Number(word, value));
      options.partition = static_cast<uint32_t>(partition);
    } else if (word == "--from") {
      options.from = value;
    } else if (word == "--limit") {
      KDB_ASSIGN_OR_RETURN(options.limit, Number(word, value));
    } else {
      KDB_ASSIGN_OR_RETURN(const uint64_t wait, Number(word, value));
      options.timeout = seconds(wait);
    }
  }
  if (options.topic.empty()) return client::ParseError("\\consume requires a topic");
  return options;
}

Status RunConsume(Context* context, const ConsumeOptions& options) {
  if (options.topic.empty()) {
    return client::ConfigurationError("--topic is required for consume mode");
  }
  const Result<client::TopicStart> start = client::TopicStart::Parse(options.from);
  if (!start.ok()) {
    return client::ParseError(
        fmt::format("Invalid --from value: {}. Use earliest, latest or an offset", options.from));
  }
  if (context->session == nullptr) KDB_RETURN_IF_ERROR(Authenticate(context));
  return WithDiagnostics(*context, Consumer(context, options, *start).Run());
}

}  // namespace kalamdb::cli
