// The part of an HTTP connection that concerns a cluster: who may answer a request, and how the
// connection passes from one server of a node to the next (docs/decisions/031).
#include "server/http_connection.h"
#include "server/protection.h"
#include "server/router.h"
#include "server/server_context.h"

namespace kalamdb::server {

void HttpConnection::AnswerAsLeader(Exchange* x) {
  const ServerDeps& deps = x->context->deps;
  if (deps.leader_router == nullptr || x->route == nullptr || !x->route->traits.forwards) return;
  admitted_ = deps.cluster->Admit(x->forwarded);
  if (admitted_) x->route = deps.leader_router->Find(x->head.method, x->head.path());
}

void HttpConnection::BecomeRelayedSession(const RelayedClient& client) {
  if (node_only_) return OnAnswer(NoFreeConnection());  // its socket is one of the few for nodes
  loop_->context()->deps.postgres->BeginRelayed(loop_, HandOver(), client);
}

void HttpConnection::Park() {
  if (pending_ && pending_->exchange.stream != nullptr) {
    // What has arrived of it does not pass to the next server.
    if (state_ != State::kEnding) Fail(NotLeader(pending_->exchange));
    pending_.reset();
    if (FlushAnswers()) ChooseWait();
    return;
  }
  ParkedConnection parked{HandOver(), peer_};
  parked.output = std::move(queue_);
  parked.ending = state_ == State::kEnding;
  parked.account = std::move(account_);
  parked.from_node = from_node_;
  parked.handled_before = handled_before_;
  if (pending_ && pending_->reading_body()) {
    parked.input = std::move(pending_->head_bytes);
    if (pending_->chunked) {
      parked.chunked.emplace(*pending_->chunked);
      parked.body = std::move(pending_->body);
    } else {
      parked.input += pending_->body;
    }
  }
  if (pending_) parked.input += pending_->bytes;
  loop_->Park(std::move(parked));
}

void HttpConnection::Resume(IoLoop* loop, ParkedConnection parked) {
  if (loop->context()->changes_role()) return loop->Park(std::move(parked));
  HttpConnection* const c = Accept(loop, std::move(parked.transport), parked.peer);
  if (c == nullptr) return;
  c->Guard([&] {
    c->queue_ = std::move(parked.output);
    if (parked.ending) c->state_ = State::kEnding;
    c->account_ = std::move(parked.account);
    c->from_node_ = parked.from_node;
    if (c->from_node_) c->ReleaseAddressSlot();
    c->handled_before_ = parked.handled_before;
    std::string_view input = parked.input;
    if (parked.chunked && !parked.ending) {
      const size_t head = net::FindHeadEnd(input, 0);
      loop->driver = c;
      const size_t used = c->BeginRequest(input.substr(0, head), head);
      loop->driver = nullptr;
      // It waits for the issuer of its token, and would be begun anew without its body.
      if (used == 0) return c->Close();
      input.remove_prefix(head);
      if (c->pending_ && c->pending_->reading_body()) {
        c->pending_->chunked.emplace(*parked.chunked);
        c->pending_->body = std::move(parked.body);
      }
    }
    if (c->FlushAnswers() && (c->queue_.empty() || c->Flush())) c->Drive(input);
  });
}

}  // namespace kalamdb::server
