#include "cli/job_wait.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>

#include "cli/terminal.h"
#include "client/json.h"

namespace kalamdb::cli {
namespace {

Status AwaitJob(Context* context, const std::string& id) {
  constexpr int kLongestPauseMillis = 1000;
  InterruptSignal interrupt;
  for (int pause = 20;; pause = std::min(2 * pause, kLongestPauseMillis)) {
    KDB_ASSIGN_OR_RETURN(
        const client::SqlReply reply,
        context->session->Query("SELECT status, message FROM system.jobs WHERE job_id = $1",
                                {boost::json::string(id)}));
    const std::string status = reply.results.empty() ? "" : reply.results[0].Text(0, 0);
    if (status.empty()) return NotFound(fmt::format("job {} is not in system.jobs", id));
    const std::string message = reply.results[0].Text(0, 1);
    if (status == "completed" || status == "skipped") {
      const Result<boost::json::value> result = client::ParseJson(message);
      const bool wrapped = result.ok() && result->is_object();
      context->output.PrintNote(wrapped ? client::StringMember(result->get_object(), "message")
                                        : message);
      return {};
    }
    if (status == "failed" || status == "cancelled") {
      return ExecutionError(fmt::format("job {} {}: {}", id, status, message));
    }
    pollfd signalled{interrupt.fd(), POLLIN, 0};
    if (poll(&signalled, 1, pause) > 0 && interrupt.Take()) {
      return ExecutionError(fmt::format("job {0} goes on; KILL JOB '{0}' ends it", id));
    }
  }
}

}  // namespace

Result<bool> AwaitOpenJobs(Context* context, std::string_view type) {
  KDB_ASSIGN_OR_RETURN(
      const client::SqlReply open,
      context->session->Execute("SELECT job_id FROM system.jobs WHERE job_type = $1 AND status IN "
                                "('queued', 'running', 'retrying')",
                                {boost::json::string(type)}));
  if (!open.ok() || open.results.empty()) return false;
  const client::SqlResult& jobs = open.results[0];
  for (size_t i = 0; jobs.rows() != nullptr && i < jobs.rows()->size(); ++i) {
    KDB_RETURN_IF_ERROR(AwaitJob(context, jobs.Text(i, 0)));
  }
  return true;
}

Status RunAndAwaitJobs(Context* context, std::string_view sql) {
  KDB_ASSIGN_OR_RETURN(const client::SqlReply reply, Execute(context, sql));
  KDB_RETURN_IF_ERROR(context->output.Print(reply));
  for (const client::SqlResult& result : reply.results) {
    for (const std::string& id : result.job_ids) KDB_RETURN_IF_ERROR(AwaitJob(context, id));
  }
  return {};
}

}  // namespace kalamdb::cli
