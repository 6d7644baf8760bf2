// Reading a resource is the tool `query`; subscribing to one is a thread with TableChanges.
#include "mcp/resources.h"

#include <fmt/format.h>

#include <atomic>
#include <thread>
#include <vector>

#include "client/json.h"
#include "http/percent.h"
#include "mcp/json_rpc.h"
#include "mcp/table_changes.h"
#include "mcp/tool.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

constexpr std::string_view kTableUri = "kalam://table/";
constexpr std::string_view kQueryUri = "kalam://query/";
constexpr std::string_view kJsonType = "application/json";
constexpr size_t kMaxUriBytes = 16384;
constexpr int kResourceRows = 1000;
constexpr size_t kResourcesOfPage = 200;
// A busy table makes one notification in this time, not one for each row.
constexpr std::chrono::milliseconds kBetweenNotifications{100};
constexpr std::chrono::seconds kBetweenLooksAtToken{1};

}  // namespace

Result<std::string> QueryOfResource(std::string_view uri) {
  const bool table = uri.starts_with(kTableUri);
  if (uri.size() <= kMaxUriBytes && (table || uri.starts_with(kQueryUri))) {
    const std::optional<std::string> text =
        PercentDecoded(uri.substr(table ? kTableUri.size() : kQueryUri.size()));
    if (text && !text->empty()) return table ? "SELECT * FROM " + QuotedTable(*text) : *text;
  }
  return NotFound(fmt::format("Unknown resource: use {}namespace.table or {}<percent-encoded SQL>.",
                              kTableUri, kQueryUri));
}

Result<json::object> ListResources(Account* account, const std::string& cursor, int stop) {
  KDB_ASSIGN_OR_RETURN(const std::set<std::string> names, TableNames(account, stop));
  json::object page;
  json::array resources;
  for (auto next = names.lower_bound(cursor); next != names.end(); ++next) {
    const std::string& name = *next;
    if (resources.size() == kResourcesOfPage) {
      page["nextCursor"] = name;
      break;
    }
    std::string uri(kTableUri);
    AppendPercentEncoded(name, /*keep_slashes=*/false, &uri);
    resources.push_back(json::object{{"uri", uri}, {"name", name}, {"mimeType", kJsonType}});
  }
  page["resources"] = std::move(resources);
  return page;
}

json::object ListResourceTemplates() {
  json::array templates;
  const auto add = [&](std::string_view prefix, const char* variable, const char* description) {
    templates.push_back(json::object{{"uriTemplate", fmt::format("{}{{{}}}", prefix, variable)},
                                     {"name", variable},
                                     {"description", description},
                                     {"mimeType", kJsonType}});
  };
  add(kTableUri, "table", "The first rows of namespace.table.");
  add(kQueryUri, "sql",
      "The rows of a query. You can subscribe to SELECT ... FROM namespace.table [WHERE ...].");
  return {{"resourceTemplates", std::move(templates)}};
}

Result<json::object> ReadResource(Account* account, std::string_view uri, int stop) {
  KDB_ASSIGN_OR_RETURN(const std::string sql, QueryOfResource(uri));
  KDB_ASSIGN_OR_RETURN(
      const json::object rows,
      CallTool(account, "query", {{"sql", sql}, {"max_rows", kResourceRows}}, stop));
  json::array contents;
  contents.push_back(
      json::object{{"uri", uri}, {"mimeType", kJsonType}, {"text", client::CompactJson(rows)}});
  return json::object{{"contents", std::move(contents)}};
}

struct Subscriptions::Watch {
  Watch(Account* account, std::string sql, Quota::Slot taken, std::unique_ptr<Signal> signal)
      : slot(std::move(taken)),
        stop(std::move(signal)),
        table(account, std::move(sql), std::nullopt, stop->fd()) {}
  ~Watch() {
    stop->Raise();
    if (thread.joinable()) thread.join();
  }

  Quota::Slot slot;
  std::unique_ptr<Signal> stop;
  TableChanges table;
  std::atomic<bool> ended{false};  // by an error; its thread finishes
  std::thread thread;
};

Subscriptions::Subscriptions(Account* account, json::value listen_id, std::unique_ptr<Signal> news)
    : account_(*account), listen_id_(std::move(listen_id)), news_(std::move(news)) {}

Result<std::unique_ptr<Subscriptions>> Subscriptions::Make(Account* account,
                                                           json::value listen_id) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<Signal> news, Signal::Make());
  return std::unique_ptr<Subscriptions>(
      new Subscriptions(account, std::move(listen_id), std::move(news)));
}

// The threads use the other members.
Subscriptions::~Subscriptions() { watches_.clear(); }

Status Subscriptions::Add(const std::string& uri) {
  KDB_ASSIGN_OR_RETURN(std::string sql, QueryOfResource(uri));
  RemoveEnded();
  Quota::Slot slot = account_.service().watches()->Take(account_.user());
  if (slot == nullptr) {
    return LimitExceeded(fmt::format("Too many subscriptions: {} for each user, {} in all.",
                                     Service::kWatchesOfUser, Service::kWatches));
  }
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<Signal> stop, Signal::Make());
  auto watch = std::make_unique<Watch>(&account_, std::move(sql), std::move(slot), std::move(stop));
  KDB_RETURN_IF_ERROR(watch->table.Start());
  try {
    watch->thread = std::thread([this, uri, its = watch.get()] { Follow(uri, its); });
  } catch (const std::system_error& e) {
    return {ErrorCode::kUnavailable, e.what()};
  }
  // An earlier watch of this URI ends after the lock is released: its thread may want the lock.
  const std::lock_guard lock(mutex_);
  watches_[uri].swap(watch);
  return {};
}

void Subscriptions::Remove(const std::string& uri) {
  {
    decltype(watches_)::node_type watch;
    const std::lock_guard lock(mutex_);
    watch = watches_.extract(uri);
  }
  const std::lock_guard lock(mutex_);
  changed_.erase(uri);
}

void Subscriptions::RemoveEnded() {
  std::vector<decltype(watches_)::node_type> ended;  // destroyed after the lock is released
  const std::lock_guard lock(mutex_);
  for (auto next = watches_.begin(); next != watches_.end();) {
    const auto watch = next++;
    if (watch->second->ended) ended.push_back(watches_.extract(watch));
  }
}

void Subscriptions::Follow(const std::string& uri, Watch* watch) {
  const int stop = watch->stop->fd();
  for (;;) {
    // Read first: the token may be replaced right after it was refused.
    const std::string token = account_.token();
    const Result<std::optional<Step>> step = watch->table.Next(client::kNoDeadline);
    if (!step.ok() && watch->stop->raised()) return;
    const bool awaits_token = step.code() == ErrorCode::kUnauthorized && listen_id_.is_null();
    const bool ends = !step.ok() && !awaits_token;
    // Other sessions of the account must not wait for this one to remove the watch.
    if (ends) watch->slot = nullptr;
    watch->ended = ends;
    // An error is news too: the client learns what it is when it reads the resource.
    Note(uri, !step.ok());
    if (step.ok()) continue;
    if (!awaits_token) return;
    while (account_.token() == token) {
      if (!PauseUntil(client::In(kBetweenLooksAtToken), stop)) return;
    }
  }
}

void Subscriptions::Note(const std::string& uri, bool ended) {
  const std::lock_guard lock(mutex_);
  ended_ |= ended && !listen_id_.is_null();
  if (changed_.insert(uri).second || ended) news_->Raise();
}

void Subscriptions::Deliver(const Sender& send, int stop, std::chrono::seconds silence) {
  for (;;) {
    const Awaited what = Await(stop, news_->fd(), client::In(silence));
    if (what == Awaited::kFirst || (what == Awaited::kDeadline && !send({}))) return;
    std::set<std::string> changed;
    bool ended = false;
    {
      const std::lock_guard lock(mutex_);
      news_->Clear();
      changed.swap(changed_);
      ended = ended_;
    }
    for (const std::string& uri : changed) {
      if (send(Notification("notifications/resources/updated", {{"uri", uri}}, listen_id_)))
        continue;
      // The next stream of this session gets them.
      for (const std::string& kept : changed) Note(kept, false);
      return;
    }
    if (ended || !PauseUntil(client::In(kBetweenNotifications), stop)) return;
  }
}

}  // namespace kalamdb::mcp
