// What the answers of live queries need of the server.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/send_memory.h"
#include "binder/context.h"
#include "config/config.h"

namespace kalamdb::query {
class AnalyticalEngine;
}

namespace kalamdb::live {

struct AnswerDeps {
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;
  query::Sources sources;
  SendMemory* send_memory = nullptr;
  // Runs the query of an answer on a worker; false when the queue is full. One job of a queue runs
  // at a time.
  std::function<bool(const std::string& queue, std::function<void()>)> run_answer;
  // Asked by workers. Empty, or null: the server has no such engine.
  std::function<query::AnalyticalEngine*()> analytics;
  // Called for every change, every run and every message except heartbeats, so that the server
  // knows that it is not idle. May be empty.
  std::function<void()> on_activity;
};

}  // namespace kalamdb::live
