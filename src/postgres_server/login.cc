// A connection of PostgreSQL's wire until its client is known: encryption, start-up, password.
#include "auth/login_reporter.h"
#include "postgres_server/connection.h"
#include "postgres_server/relay.h"
#include "server/file_budget.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

using auth::AuthFailure;
using postgres::MessageWriter;

constexpr std::string_view kMechanism = "SCRAM-SHA-256";
constexpr std::string_view kIoError = "58030";

// 'R', with what the client is asked for.
constexpr int kAskPassword = 3, kAskMechanism = 10, kContinue = 11, kFinal = 12;

// Whether the database name is the default that clients send when the user gave none.
bool NamesNoDatabase(const postgres::StartUp& start) {
  const std::string& name = start.database;
  return name.empty() || name == "kalam" || name == "postgres" || name == start.user;
}

std::string TooManyWrongPasswords(int wait_seconds) {
  return fmt::format("too many wrong passwords; try again in {} s", wait_seconds);
}

// Removes from `bytes` what the socket has taken.
void SendAtOnce(net::Transport* transport, std::string* bytes) {
  const iovec piece{bytes->data(), bytes->size()};
  const ssize_t sent = transport->Send(&piece, 1);
  if (sent > 0) bytes->erase(0, static_cast<size_t>(sent));
}

}  // namespace

void PostgresConnection::OnGreeting(std::string_view body) {
  using Kind = postgres::StartUp::Kind;
  Result<postgres::StartUp> start = postgres::ReadStartUp(body);
  if (!start.ok()) return Refuse(postgres::kProtocolViolation, start.status().message());
  ServerContext& context = *loop_->context();
  if (start->kind == Kind::kSession && context.deps.tls != nullptr && !has_private_line()) {
    return Refuse("28000", "this server takes encrypted connections only", "Use sslmode=require.");
  }
  if (context.deps.follows && (start->kind == Kind::kSession || start->kind == Kind::kCancel)) {
    login_ = std::make_shared<Login>();
    login_->start.kind = start->kind;
    AppendBigEndian32(&login_->greeting, static_cast<uint32_t>(sizeof(uint32_t) + body.size()));
    login_->greeting += body;
    return FindLeader();
  }
  switch (start->kind) {
    case Kind::kCancel:
      // No answer, whether there was such a statement or not.
      sessions_->Cancel({start->process, start->secret});
      phase_ = Phase::kEnding;
      return;
    case Kind::kEncryptGss:
      loop_->answers() += 'N';
      return;
    case Kind::kEncrypt: {
      std::unique_ptr<net::TlsSession> tls =
          context.deps.tls == nullptr || encrypted() ? nullptr : context.deps.tls->Accept(fd());
      if (tls == nullptr) {
        loop_->answers() += 'N';
        return;
      }
      if (SendNow("S") != 1) return Close();
      return Encrypt(std::move(tls));
    }
    case Kind::kSession:
      return BeginLogin(start.Take());
  }
}

void PostgresConnection::BeginLogin(postgres::StartUp start) {
  constexpr int32_t kMajor = 3;
  loop_->CountRequest();
  if (start.version >> 16 != kMajor) {
    return Refuse(postgres::kNotSupported, "unsupported frontend protocol: this server has 3.0");
  }
  if ((start.version & 0xffff) != 0 || !start.unknown_options.empty()) {
    MessageWriter message(&loop_->answers(), 'v');
    message.Int32(kMajor << 16).Int32(static_cast<int64_t>(start.unknown_options.size()));
    for (const std::string& option : start.unknown_options) message.Text(option);
  }
  login_ = std::make_shared<Login>();
  Login& login = *login_;
  login.start = std::move(start);
  login.attempt.user = login.start.user;
  login.attempt.network = peer_.Network().ToString();
  login.attempt.local = line_ == Line::kDirect && peer_.loopback();
  login.attempt.connects = true;
  AskForPassword();
}

void PostgresConnection::FindLeader() {
  ServerContext& context = *loop_->context();
  const bool cancels = login_->start.kind == postgres::StartUp::Kind::kCancel;
  if (!(cancels ? context.AllowRelayedCancel(peer_) : context.AllowLogin(peer_)))
    return WaitForTurn(&PostgresConnection::FindLeader);
  const bool is_full = sessions_->RoomForRelay(context) != PostgresSessions::Room::kAnybody;
  loop_->CountRequest();
  phase_ = Phase::kChecking;
  DisarmRead();
  const auto connect = [login = login_, &deps = context.deps, cancels,
                        client = RelayedClient{peer_, has_private_line(), is_full},
                        since = std::chrono::steady_clock::now()] {
    login->link = ConnectToLeader(deps.cluster, client, since, deps.stopping);
    // The sender of such a request need not wait, so its connection may be closed by now.
    if (cancels && login->link->ok()) SendAtOnce(&(*login->link)->transport, &login->greeting);
  };
  if (!RunOn(&context.deps.workers->anonymous_forwards, {ClientKey({}, peer_), connect}))
    WaitForTurn(&PostgresConnection::FindLeader);
}

// Clients that know several nodes try the next one after kCannotConnect.
void PostgresConnection::Relay(Login* login) {
  ServerContext& context = *loop_->context();
  Result<LeaderLink>& link = *login->link;
  if (!link.ok()) {
    return Refuse(postgres::kCannotConnect,
                  fmt::format("this node of the cluster cannot reach its leader: {}",
                              link.status().message()));
  }
  if (!context.serves()) return Refuse(postgres::kCannotConnect, postgres::kEndedByAdministrator);
  if (!FlushAnswers()) return;
  if (blocked()) return Close();  // the client has not read the answer to its first message
  const bool counted = std::exchange(counted_, false);
  BeginRelay(sessions_, loop_, {Release(), peer_, counted}, link.Take(), login->greeting, kept_);
}

// A pool opens all its connections at once, and drivers do not try again.
void PostgresConnection::WaitForTurn(void (PostgresConnection::*step)()) {
  constexpr int kMostWaits = 100;
  constexpr int64_t kWaitMillis = 50;
  if (++login_->waits > kMostWaits) {
    return Refuse(postgres::kTooManyConnections, "too many logins; try again");
  }
  login_->retry = step;
  phase_ = Phase::kChecking;
  DisarmRead();
  loop_->PostAfter(kWaitMillis, [channel = Defer()] { channel->Complete({}); });
}

void PostgresConnection::AskForPassword() {
  ServerContext& context = *loop_->context();
  if (!context.AllowLogin(peer_)) return WaitForTurn(&PostgresConnection::AskForPassword);
  Login& login = *login_;
  if (login.waits != 0) ArmRead(DeadlineClass::kFirstByte);
  login.scram = context.deps.authenticator->BeginScram(login.start.user, has_private_line());
  MessageWriter ask(&loop_->answers(), 'R');
  if (login.scram) {
    ask.Int32(kAskMechanism).Text(kMechanism).Byte('\0');
    phase_ = Phase::kChallenge;
  } else {
    ask.Int32(kAskPassword);
    phase_ = Phase::kPassword;
  }
}

void PostgresConnection::OnLoginMessage(std::string_view body) {
  postgres::MessageReader in(body);
  Login& login = *login_;
  switch (phase_) {
    case Phase::kPassword:
      login.attempt.password = in.Text();
      if (!in.ok() || !in.empty()) break;
      return Compare();
    case Phase::kChallenge: {
      const std::string_view mechanism = in.Text();
      const int32_t size = in.Int32();
      const std::string_view first = in.Bytes(size < 0 ? 0 : static_cast<size_t>(size));
      if (!in.ok() || !in.empty() || mechanism != kMechanism) break;
      const Result<std::string> challenge = login.scram->Challenge(first);
      if (!challenge.ok()) break;
      MessageWriter(&loop_->answers(), 'R').Int32(kContinue).Raw(*challenge);
      phase_ = Phase::kProof;
      return;
    }
    default:
      if (!login.scram->ReadAnswer(body).ok()) break;
      login.attempt.proof = &*login.scram;
      return Compare();
  }
  Refuse(postgres::kProtocolViolation, "malformed answer to the request for a password");
}

void PostgresConnection::Compare() {
  const ServerDeps& deps = loop_->context()->deps;
  Login& login = *login_;
  const auth::LoginOutlook ahead = deps.authenticator->LookAhead(login.attempt);
  if (ahead.wait_seconds != 0) {
    return Refuse(postgres::kInvalidPassword, TooManyWrongPasswords(ahead.wait_seconds));
  }
  phase_ = Phase::kChecking;
  DisarmRead();
  const auto compare = [work = login_, &deps, ip = peer_.ToString()] {
    work->result = deps.authenticator->Login(work->attempt);
    deps.logins().Outcome(work->result, ip);
  };
  if (!RunOn(deps.workers->PasswordsOf(ahead.known), {ahead.share, compare}))
    WaitForTurn(&PostgresConnection::Compare);
}

void PostgresConnection::FinishLogin() {
  if (const auto step = std::exchange(login_->retry, nullptr)) return (this->*step)();
  const std::shared_ptr<Login> login = std::exchange(login_, nullptr);
  if (login->link) return Relay(login.get());
  const auth::LoginResult& result = login->result;
  switch (result.failure) {
    case AuthFailure::kNone:
      return OpenSession(login.get());
    case AuthFailure::kTooMany:
      return Refuse(postgres::kInvalidPassword, TooManyWrongPasswords(result.wait_seconds));
    case AuthFailure::kSetupRequired:
      return Refuse("28000", "this server is not set up: root has no password yet");
    case AuthFailure::kBackend:
      return Refuse(kIoError, "accounts cannot be read");
    default:
      return Refuse(
          postgres::kInvalidPassword,
          fmt::format("password authentication failed for user \"{}\"", login->start.user),
          has_private_line()
              ? std::string_view()
              : "A password that was set before this server had [postgres] is good over "
                "TLS only, until it is set again.");
  }
}

void PostgresConnection::OpenSession(Login* login) {
  ServerContext& context = *loop_->context();
  const ServerDeps& deps = context.deps;
  const auth::User& user = *login->result.user;
  access_ = user.oldest_access;
  if (login->scram)
    MessageWriter(&loop_->answers(), 'R').Int32(kFinal).Raw(login->scram->ServerFinalMessage());
  postgres::StartUp& start = login->start;
  const auto ns = deps.catalog->FindNamespace(start.database);
  if (!ns.ok()) return Refuse(kIoError, "namespaces cannot be read");
  if (ns->has_value()) {
    start.settings.emplace(start.settings.begin(), "search_path", start.database);
  } else if (!NamesNoDatabase(start)) {
    return Refuse(postgres::kNoSuchDatabase,
                  fmt::format("database \"{}\" does not exist", start.database),
                  "A database is a namespace here; \"kalam\" is always there.");
  }
  if (!IsAdmin(user.role) && context.MemoryIsShort())
    return Refuse(postgres::kTooManyConnections, MemoryGuard::Refusal().message());
  if (!IsAdmin(user.role) && follower_is_full_)
    return Refuse(postgres::kCannotConnect, kNodeIsFull);
  postgres::Account account{user.id, user.role};
  const size_t most = context.max_websockets -
                      std::min(context.max_websockets, context.websockets.load()) +
                      (IsAdmin(user.role) ? kSocketsForAdmins : 0);
  const std::optional<CancelKey> key =
      sessions_->Add(loop_, this, most, line_ != Line::kDirect, &account);
  if (!key)
    return Refuse(postgres::kTooManyConnections, "too many sessions (performance.max_connections)");
  process_ = key->process;
  auto settings = std::make_shared<postgres::Settings>(process_);
  for (const auto& [name, value] : start.settings) {
    if (const Status set = settings->Set(name, value); !set.ok())
      return Refuse(postgres::kBadValue, set.message());
  }
  memory_ = {};  // it is the account's from here on
  session_ =
      std::make_unique<postgres::Session>(this, deps.sql, std::move(account), std::move(settings));
  phase_ = Phase::kOpen;
  // A change during the login has reached only the sessions that had a place.
  revoked_ = AccountChanged();
  session_->Open(key->secret, start.settings);
}

}  // namespace kalamdb::server
