#include "postgres_server/connection.h"

#include <utility>

#include "postgres/errors.h"
#include "server/input_turn.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

constexpr size_t kLengthBytes = 4;
constexpr size_t kHeadBytes = 1 + kLengthBytes;
// The limit for a client that is not authenticated yet.
constexpr size_t kMaxLoginMessage = postgres::kMaxStartUp;
// Bytes that may wait without being counted.
constexpr size_t kSmallPgMessage = 4096;
// Messages and steps of the session that one statement takes at most.
constexpr int kStepsOfStatement = 10;
// A notification costs as much of the account's rate as one statement for so many listeners.
constexpr size_t kListenersPerStatement = 8;

constexpr std::string_view kAccountWasChanged = "the account was changed: log in again";
constexpr std::string_view kLeadsNoMore = "this node does not lead the cluster any more";

// The results of a statement on their way back. Where they are dropped, the connection ends.
class ChannelOutlet final : public postgres::Outlet {
 public:
  explicit ChannelOutlet(std::shared_ptr<ReplyChannel> channel) : channel_(std::move(channel)) {}
  ~ChannelOutlet() override { channel_->BreakOff(); }
  ChannelOutlet(const ChannelOutlet&) = delete;
  ChannelOutlet& operator=(const ChannelOutlet&) = delete;

  void Complete(std::string bytes) override { channel_->Complete(Plain(std::move(bytes))); }
  bool Write(std::string bytes, StopToken* stop) override {
    if (!std::exchange(begun_, true) && !channel_->Begin(Plain({}))) return false;
    return channel_->Write(std::move(bytes), stop);
  }
  void End(std::string bytes) override {
    if (bytes.empty() || channel_->Write(std::move(bytes))) channel_->End();
  }
  void Resume(std::function<void()> rest) override { channel_->Resume(std::move(rest)); }
  [[nodiscard]] const std::atomic<bool>* gone() const override { return &channel_->client_gone(); }

 private:
  static Response Plain(std::string bytes) { return {200, {}, std::move(bytes), {}}; }

  const std::shared_ptr<ReplyChannel> channel_;
  bool begun_ = false;
};

}  // namespace

void PostgresConnection::Begin(PostgresSessions* sessions, IoLoop* loop, net::Transport transport,
                               const IpAddress& peer, bool crowded) {
  const AddressSlot slot = TakeAddressSlot(loop, peer);
  auto* c =
      new PostgresConnection(sessions, loop, std::move(transport), peer);  // the loop's reference
  c->counted_ = slot.counted;
  if (!c->Open()) return;
  if (crowded || slot.refused ||
      loop->context()->clients->addresses.BanSeconds(peer, IoLoop::NowMillis()) != 0) {
    c->Refuse(postgres::kTooManyConnections, "too many connections");
    if (c->FlushAnswers()) c->ChooseWait();
    return;
  }
  c->ArmRead(DeadlineClass::kFirstByte);
  c->WaitReadable();
}

// The follower has applied the limits for the client's address.
void PostgresConnection::BeginRelayed(PostgresSessions* sessions, IoLoop* loop,
                                      net::Transport transport, const RelayedClient& client) {
  auto* c = new PostgresConnection(sessions, loop, std::move(transport), client.address);
  net::KeepAlive(c->fd());
  c->line_ = client.has_private_line ? Line::kRelayedPrivately : Line::kRelayed;
  c->follower_is_full_ = client.follower_is_full;
  if (!c->Open(/*handed_over=*/true)) return;
  c->ArmRead(DeadlineClass::kFirstByte);
  c->queue_.Append(
      "HTTP/1.1 101 Switching Protocols\r\nupgrade: postgresql\r\nconnection: Upgrade\r\n\r\n");
  if (c->Flush()) c->ChooseWait();
}

PostgresConnection::PostgresConnection(PostgresSessions* sessions, IoLoop* loop,
                                       net::Transport transport, const IpAddress& peer)
    : AnsweredStream(loop, std::move(transport), peer), sessions_(sessions) {
  send_class_ = DeadlineClass::kSocketSlow;
}

PostgresConnection::~PostgresConnection() = default;

void PostgresConnection::OnReadable() {
  const ssize_t n = Receive(loop_->scratch(), IoLoop::kScratchBytes);
  if (n < 0) return Close();
  if (n == 0) return WaitReadable();
  const std::string_view in(loop_->scratch(), static_cast<size_t>(n));
  if (kept_.empty()) return Drive(in);
  kept_.append(in);
  Drive({});
}

// Nothing is read while so much is kept for later, so no read finds the end of the input.
void PostgresConnection::OnPeerEnded() {
  if (channel_ != nullptr && kept_.size() >= kSmallPgMessage) Close();
}

void PostgresConnection::Drive(std::string_view in) {
  const Hold alive(this);
  loop_->driver = this;
  std::string kept = std::exchange(kept_, {});
  const bool new_bytes = kept.empty();
  const std::string_view all = new_bytes ? in : std::string_view(kept);
  const std::string_view rest = Consume(all);
  loop_->driver = nullptr;
  if (!closed() && !rest.empty()) {
    if (new_bytes) {
      kept_.assign(rest);
    } else {
      if (rest.size() != kept.size()) kept.erase(0, kept.size() - rest.size());
      kept_ = std::move(kept);
      if (kept_.size() < kept_.capacity() / 4) kept_.shrink_to_fit();
    }
  }
  SendAnswers();
}

std::string_view PostgresConnection::Consume(std::string_view in) {
  InputTurn turn(loop_->context()->deps.clock);
  for (int steps = 1; !closed() && phase_ != Phase::kEnding && phase_ != Phase::kChecking &&
                      !blocked() && !yielded();
       ++steps) {
    const bool wrote_much = loop_->answers().size() >= kFlushAnswersAt;
    if (wrote_much && !FlushAnswers()) break;
    if (session_ != nullptr && session_->busy()) break;
    if (wrote_much || (steps > kStepsOfStatement && turn.Over())) {
      Yield();
      break;
    }
    if (session_ != nullptr && session_->Step()) continue;
    const std::optional<size_t> used = ReadMessage(in);
    if (!used) break;
    in.remove_prefix(*used);
  }
  return closed() || phase_ == Phase::kEnding ? std::string_view() : in;
}

std::optional<size_t> PostgresConnection::ReadMessage(std::string_view in) {
  const bool greeting = phase_ == Phase::kGreeting;
  const size_t head = greeting ? kLengthBytes : kHeadBytes;
  if (in.size() < head) return std::nullopt;
  const uint32_t length = LoadBigEndian32(in.data() + head - kLengthBytes);
  const size_t most = phase_ == Phase::kOpen
                          ? loop_->context()->config.security.max_request_body_size
                          : kMaxLoginMessage;
  if (length < kLengthBytes || length > most) {
    // Another protocol, most likely.
    Refuse(postgres::kProtocolViolation,
           fmt::format("invalid length of a message ({}; the most is {}{})", length, most,
                       phase_ == Phase::kOpen ? ", security.max_request_body_size" : ""));
    return in.size();
  }
  const size_t size = head - kLengthBytes + length;
  if (in.size() < size) return std::nullopt;
  const std::string_view body = in.substr(head, size - head);
  if (greeting) {
    // A client must wait for the answer. Plain bytes that it sent ahead could be mistaken for
    // encrypted ones.
    if (in.size() > size) {
      Refuse(postgres::kProtocolViolation, "unexpected data behind the start-up message");
    } else {
      OnGreeting(body);
    }
  } else if (phase_ == Phase::kOpen) {
    if (session_->NeedsMoreThan(in)) return std::nullopt;
    // The session answers some statements itself, such as FETCH. A revoked session still gets the
    // answer to the Sync behind its last statement.
    const bool checks = in[0] == 'Q' || in[0] == 'E' || (revoked_ && in[0] != 'S');
    const std::string_view why = checks ? ReasonToDisconnect() : std::string_view();
    if (!why.empty()) {
      Refuse(postgres::kAdminShutdown, why);
    } else if (!session_->OnMessage(in[0], body, in)) {
      return 0;
    }
  } else if (in[0] == 'p') {
    OnLoginMessage(body);
  } else {
    Refuse(postgres::kProtocolViolation, "expected the client to prove who it is");
  }
  return size;
}

std::string_view PostgresConnection::ReasonToDisconnect() const {
  const ServerDeps& deps = loop_->context()->deps;
  if (deps.cluster != nullptr && !deps.cluster->HoldsLeaderLease()) return kLeadsNoMore;
  return AccountChanged() ? kAccountWasChanged : std::string_view();
}

bool PostgresConnection::AccountChanged() const {
  if (revoked_) return true;
  const postgres::Account& account = session_->account();
  const Result<auth::AccountState> state = loop_->context()->deps.users->FindState(account.user);
  return !state.ok() || !state->StillAdmits(account.role, access_);
}

void PostgresConnection::CheckAccount() {
  if (phase_ != Phase::kOpen || !AccountChanged()) return;
  revoked_ = true;
  if (session_->busy()) return;  // an error must not land in the middle of a result
  Refuse(postgres::kAdminShutdown, kAccountWasChanged);
  // The socket stays until the client has read the error, but the place is free at once.
  channels_ = nullptr;
  session_ = nullptr;
  LeavePlace();
  if (FlushAnswers()) ChooseWait();
}

Status PostgresConnection::Admit(size_t statements) {
  ServerContext& context = *loop_->context();
  if (const std::string_view why = ReasonToDisconnect(); !why.empty()) {
    Refuse(postgres::kAdminShutdown, why);
    return Unauthorized(std::string(why));
  }
  for (size_t i = 0; i < statements; ++i) {
    if (!context.AllowStatement(session_->account().user)) return context.TooManyStatements();
  }
  return {};
}

void PostgresConnection::Run(engine::SqlRequest request,
                             std::shared_ptr<postgres::ResultWriter> writer) {
  if (const std::string_view why = ReasonToDisconnect(); !why.empty())
    return Refuse(postgres::kAdminShutdown, why);
  ServerContext& context = *loop_->context();
  // Drivers do not retry after a rate-limit error, so their statements wait instead.
  if (context.unread_answers.HoldsTooMuch(request.user, request.role) ||
      !context.AllowStatement(request.user)) {
    throttled_ = std::make_unique<Throttled>(Throttled{std::move(request), std::move(writer)});
    return sessions_->ResumeLater(process_);
  }
  if (context.deps.cluster != nullptr) {
    admitted_ = context.deps.cluster->Admit(std::nullopt);
    if (!admitted_) return Refuse(postgres::kAdminShutdown, kLeadsNoMore);
  }
  loop_->CountRequest();
  request.arrived_micros = std::exchange(arrived_micros_, 0);
  request.client_ip = peer_.ToString();
  request.oldest_access = access_;
  writer->set_outlet(std::make_unique<ChannelOutlet>(Defer()));
  context.deps.sql->Execute(std::move(request), std::move(writer));
}

void PostgresConnection::Resume() {
  const std::unique_ptr<Throttled> waited = std::move(throttled_);
  if (waited == nullptr || phase_ != Phase::kOpen) return;
  if (waited->cancelled) {
    session_->OnFinished({ErrorCode::kTimeout, std::string(postgres::kCancelledByUser)});
    return Drive({});
  }
  Run(std::move(waited->request), std::move(waited->writer));
  if (FlushAnswers()) ChooseWait();
}

void PostgresConnection::Compute(size_t bytes, std::function<void()> work) {
  arrived_micros_ = loop_->context()->deps.clock->MonotonicMicros();
  if (RunOn(&loop_->context()->deps.workers->statements,
            {session_->account().user, std::move(work), bytes}))
    return;
  session_->OnFinished({ErrorCode::kUnavailable, "too many long messages are waiting; retry"});
}

bool PostgresConnection::RunOn(workers::WorkerPool* pool, workers::Job job) {
  job.run = [run = std::move(job.run), channel = Defer()] {
    ChannelOutlet outlet(channel);  // ends the connection should `run` throw
    run();
    outlet.Complete({});
  };
  if (pool->Submit(std::move(job)) == workers::WorkerPool::Admission::kTaken) return true;
  DropChannel();
  return false;
}

std::shared_ptr<ReplyChannel> PostgresConnection::Defer() {
  channel_ =
      std::make_shared<ReplyChannel>(loop_->shared_from_this(), this, AnswerContext(), false);
  return channel_;
}

void PostgresConnection::CancelStatement() {
  if (phase_ != Phase::kOpen) return;
  session_->Cancel();
  if (throttled_ != nullptr) throttled_->cancelled = true;
  if (channel_ != nullptr) channel_->ClientEnded();
}

void PostgresConnection::OnAnswer(Response&& response) {
  if (closed() || channel_ == nullptr) return;
  DropChannel();
  loop_->answers() += response.body;
  OnFinished();
}

void PostgresConnection::OnFinished() {
  ReleaseAdmission();
  if (phase_ == Phase::kChecking) {
    FinishLogin();
  } else if (session_ != nullptr) {
    session_->OnFinished({});
  }
  if (loop_->driver != this) Drive({});
}

void PostgresConnection::OnStreamBegin(const Response&) {
  in_result_ = true;
  if (channels_ != nullptr) channels_->OnResultBegin();
}

void PostgresConnection::OnStreamChunks(std::vector<std::string> chunks, bool end, bool broken) {
  if (closed() || channel_ == nullptr) return;
  if (broken) return Close();
  const Hold alive(this);
  for (std::string& chunk : chunks) queue_.AppendOwned(std::move(chunk));
  if (end) in_result_ = false;
  if (end && channels_ != nullptr) channels_->OnResultEnd();
  channel_->SetUnsent(queue_.bytes());
  if (!Flush() || !end) return;
  DropChannel();
  OnFinished();
}

void PostgresConnection::ChooseWait() {
  if (closed() || lingering()) return;
  if (session_ != nullptr) ChargeUnread(session_->account().user);
  if (phase_ == Phase::kEnding) {
    channels_ = nullptr;
    if (!blocked()) Linger();
    return;
  }
  const size_t held = kept_.capacity() > kSmallPgMessage ? kept_.capacity() : 0;
  if (memory_.bytes() == 0 && held != 0) {
    memory_ = session_ != nullptr ? MemoryShare(session_->account().memory)
                                  : loop_->context()->request_memory.ShareFor(peer_);
  }
  if (!memory_.Resize(held)) {
    std::string().swap(kept_);
    Refuse("53200", "too many large messages at once; try again");
    if (FlushAnswers()) ChooseWait();
    return;
  }
  if (phase_ == Phase::kOpen && !loop_->context()->serves() && !session_->busy()) {
    return OnShutdown();
  }
  if (phase_ == Phase::kOpen && revoked_ && !session_->busy() && !yielded() && !blocked()) {
    Refuse(postgres::kAdminShutdown, kAccountWasChanged);
    if (FlushAnswers()) ChooseWait();
    return;
  }
  // While it cannot go on it reads a little, to learn whether the client has gone.
  const bool waits = blocked() || yielded() || phase_ == Phase::kChecking ||
                     (session_ != nullptr && session_->busy());
  if (!waits || blocked()) arrived_micros_ = 0;  // the time of the client does not count
  if (!waits || kept_.size() < kSmallPgMessage) WaitReadable();
  if (peer_ended()) OnPeerEnded();
}

void PostgresConnection::OnDrained() {
  if (channels_ != nullptr) channels_->OnDrained(/*was_blocked=*/true);
}

void PostgresConnection::FlushTurn() {
  if (lingering() || !Flush()) return;
  if (channels_ != nullptr && phase_ == Phase::kOpen) {
    if (!blocked()) channels_->OnDrained(/*was_blocked=*/false);
    if (std::optional<Status> outcome = channels_->TakeOutcome())
      session_->OnFinished(std::move(*outcome));
    // A revoked session gets the rest of its result first; ChooseWait then ends it.
    if (!channels_->end_reason().empty() && !(channel_ != nullptr && AccountChanged()))
      Refuse(postgres::kAdminShutdown, channels_->end_reason());
  }
  Drive({});
}

void PostgresConnection::OnReadDeadline(DeadlineClass) { Close(); }

void PostgresConnection::LeavePlace() {
  if (process_ == 0) return;
  sessions_->Remove(std::exchange(process_, 0));
  // So that a quiet step gives its memory back.
  if (ActivityMonitor* const activity = loop_->context()->deps.activity) activity->Touch();
}

void PostgresConnection::OnClose() {
  DropChannel();
  ReleaseAdmission();
  LeavePlace();
  ReleaseCounts();
  channels_ = nullptr;
}

void PostgresConnection::OnShutdown() {
  if (phase_ == Phase::kEnding || (session_ != nullptr && session_->busy())) return;
  // After kCannotConnect a client tries the next server that it knows.
  Refuse(session_ != nullptr ? postgres::kAdminShutdown : postgres::kCannotConnect,
         postgres::kEndedByAdministrator);
  if (FlushAnswers()) ChooseWait();
}

void PostgresConnection::Refuse(std::string_view state, std::string_view message,
                                std::string_view hint) {
  phase_ = Phase::kEnding;
  // The client would take the error for a part of a row. It sees only that the result breaks off.
  if (in_result_) return DropChannel();
  postgres::AppendError(&loop_->answers(),
                        {.severity = "FATAL", .state = state, .message = message, .hint = hint});
}

void PostgresConnection::Listen(const std::string& channel) {
  if (Status refused = Admit(1); !refused.ok()) return session_->OnFinished(std::move(refused));
  if (channels_ == nullptr)
    channels_ = std::make_unique<PostgresChannels>(loop_, this, &queue_, &session_->account(),
                                                   peer_.ToString());
  channels_->Listen(channel);
  sessions_->SetListening(process_, channels_->has_names());
}

void PostgresConnection::Unlisten(const std::string& channel) {
  if (channels_ == nullptr) return;
  channel.empty() ? channels_.reset() : channels_->Unlisten(channel);
  sessions_->SetListening(process_, channels_ != nullptr && channels_->has_names());
}

Status PostgresConnection::AdmitDelivery(size_t notifications) {
  const size_t listeners = sessions_->Listeners(process_);
  const size_t price = notifications * listeners / kListenersPerStatement;
  // On credit, because the price of one commit may exceed what the account can ever save up.
  ServerContext& context = *loop_->context();
  const bool admitted = price == 0 || context.clients->statements.AllowOnCredit(
                                          session_->account().user, price, IoLoop::NowMillis());
  return admitted ? Status() : context.TooManyStatements();
}

postgres::Host::Publisher PostgresConnection::publisher() {
  return sessions_->PublisherOf(process_);
}

void PostgresConnection::OnNotification(const std::string& channel,
                                        std::shared_ptr<const std::string> message) {
  if (channels_ == nullptr || phase_ == Phase::kEnding) return;
  const std::string_view why = ReasonToDisconnect();
  // An error must not land in the middle of a result. The session ends after that.
  const bool sends_result = channel_ != nullptr;
  if (why.empty() || (sends_result && !AccountChanged())) {
    return channels_->Offer(channel, std::move(message));
  }
  if (sends_result) return;
  Refuse(postgres::kAdminShutdown, why);
  if (FlushAnswers()) ChooseWait();
}

}  // namespace kalamdb::server
