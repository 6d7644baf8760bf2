// The page under /ui, and the client library for pages of others. Nothing here needs a token: it is
// the same for everybody.
#include <map>
#include <memory>
#include <mutex>

#include "http/inflate.h"
#include "routes/assets.h"
#include "routes/routers.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

// Administrators look at text that others wrote: no script, style sheet or connection comes from
// anywhere else. Browsers write attributes with styles into text that is edited.
std::string PageHeaders() {
  return fmt::format(
      "content-security-policy: default-src 'none'; script-src 'self'; style-src 'self' '{}'; "
      "style-src-attr 'unsafe-inline'; img-src 'self' data: blob:; frame-src blob:; connect-src "
      "'self'; base-uri 'none'; "
      "form-action 'none'; frame-ancestors 'none'\r\n"
      "referrer-policy: no-referrer\r\n",
      StyleDigest());
}
constexpr size_t kMostUnpacked = 16 << 20;

class WebRoute : public Route {
 public:
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 0; }
};

// The bodies that connections are sending. Each is in memory once, however many clients leave it
// unread. Thread-safe.
class SharedBodies {
 public:
  using Body = std::shared_ptr<const std::string>;

  // `gzip`: Asset::gzip.
  Body Packed(std::string_view gzip) {
    const Key key{gzip.data(), false};
    if (Body body = Find(key)) return body;
    return Share(key, std::string(gzip));
  }
  // Null: the asset is damaged.
  Body Unpacked(std::string_view gzip) {
    const Key key{gzip.data(), true};
    if (Body body = Find(key)) return body;
    std::string bytes;
    if (InflateGzip(gzip, kMostUnpacked, &bytes) != InflateOutcome::kOk) return nullptr;
    return Share(key, std::move(bytes));
  }

 private:
  using Key = std::pair<const char*, bool>;  // the asset, and whether it is unpacked

  Body Find(Key key) {
    const std::lock_guard lock(mutex_);
    return bodies_[key].lock();
  }

  // Another thread may have made the same body since Find: the first one stays.
  Body Share(Key key, std::string bytes) {
    const std::lock_guard lock(mutex_);
    Body body = bodies_[key].lock();
    if (body == nullptr)
      bodies_[key] = body = std::make_shared<const std::string>(std::move(bytes));
    return body;
  }

  std::mutex mutex_;
  std::map<Key, std::weak_ptr<const std::string>> bodies_;
};

class AssetRoute final : public WebRoute {
 public:
  void Handle(Exchange* x) const override {
    const std::string_view path = x->head.path();
    std::optional<Asset> asset = FindAsset(path);
    const bool page = path == "/ui" || path.starts_with("/ui/");
    // Addresses within the page are for its script.
    if (!asset && page && !path.contains('.')) {
      asset = FindAsset("/ui/index.html");
    }
    if (!asset) return x->Answer(Response::Empty(404));
    Response response = Response::Text(200, {});
    response.content_type = asset->type;
    // Vite puts a digest into these names.
    const bool fixed = asset->path.starts_with("/ui/assets/");
    response.headers = fmt::format(
        "etag: {}\r\ncache-control: {}\r\nvary: accept-encoding\r\nx-content-type-options: "
        "nosniff\r\n{}",
        asset->etag, fixed ? "public, max-age=31536000, immutable" : "no-cache",
        page ? PageHeaders() : std::string());
    if (net::ListHasToken(x->head.value(net::Header::kIfNoneMatch), asset->etag)) {
      response.status = 304;
    } else if (net::AcceptsGzip(x->head)) {
      response.headers += "content-encoding: gzip\r\n";
      response.shared_body = bodies_->Packed(asset->gzip);
    } else {
      return AnswerUnpacked(x, std::move(response), asset->gzip);
    }
    x->Answer(std::move(response));
  }

 private:
  // For the few clients that do not unpack: on a worker, for it takes a while.
  void AnswerUnpacked(Exchange* x, Response response, std::string_view packed) const {
    x->AnswerFrom(&x->context->deps.workers->downloads, x->network_queue(),
                  [response, packed, bodies = bodies_]() mutable {
                    response.shared_body = bodies->Unpacked(packed);
                    return response.shared_body != nullptr ? std::move(response)
                                                           : Response::Empty(500);
                  });
  }

  const std::shared_ptr<SharedBodies> bodies_ = std::make_shared<SharedBodies>();
};

class FrontRoute final : public WebRoute {
 public:
  void Handle(Exchange* x) const override {
    Response response = Response::Empty(302);
    response.headers = "location: /ui/\r\n";
    x->Answer(std::move(response));
  }
};

}  // namespace

void AddWebRoutes(Router* router) {
  router->Add(net::Method::kGet, "/", std::make_unique<FrontRoute>());
  for (const char* path : {"/kalam.js", "/kalam.d.ts", "/react.js", "/ui"}) {
    router->Add(net::Method::kGet, path, std::make_unique<AssetRoute>());
  }
  router->AddPrefix(net::Method::kGet, "/ui/", std::make_unique<AssetRoute>());
}

}  // namespace kalamdb::server
