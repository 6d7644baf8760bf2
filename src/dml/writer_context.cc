#include "dml/writer_context.h"
#include "scan/scan.h"

namespace kalamdb::query {

expr::EvalFrame WriterContext::Frame(Arena* arena) const {
  RunContext run{.user = user, .role = role, .params = params, .now_micros = now_micros};
  run.work = run_work != nullptr ? run_work : &writer_work;
  run.sequences = sequences;
  return MakeFrame(ids, memory, run, arena);
}

}  // namespace kalamdb::query
