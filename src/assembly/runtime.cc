#include "assembly/runtime.h"

#include "base/process_memory.h"
#include "server/http_server.h"
#include "server/io_loop.h"
#include "topics/broker.h"

namespace kalamdb::server {

Status Runtime::Open(std::function<void()> shed_caches) {
  KDB_ASSIGN_OR_RETURN(activity, ActivityMonitor::Create());
  KDB_ASSIGN_OR_RETURN(files, ShareOutFiles(RaiseOpenFileLimit(), config));
  server_stop.WatchServer(&stopping);
  workers = std::make_unique<workers::Workers>(config, topics::Broker::kWorkers, log);
  if (config.memory.budget != 0) {
    memory_guard = std::make_unique<MemoryGuard>(
        config.memory.budget, [this, shed = std::move(shed_caches)](bool caches) {
          (void)workers->admin.TryRun("", [&shed, caches] { caches ? shed() : ReturnFreeHeap(); });
        });
  }
  statement_memory = std::make_unique<MemoryBudget>(config.execution.memory_limit);
  filter_memory = std::make_unique<MemoryBudget>(config.memory.live_filter_bytes);
  request_memory = std::make_shared<MemoryBudget>(config.performance.max_request_memory_bytes);
  send_memory = std::make_unique<SendMemory>(config.websocket.max_unsent_bytes);
  return {};
}

void Runtime::CallAfter(int64_t millis, std::function<void()> call) {
  serving.wait(nullptr);  // a request may come before HttpServer::Start has returned
  serving.load()->loop(0)->CallAfter(millis, std::move(call));
}

}  // namespace kalamdb::server
