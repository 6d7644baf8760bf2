#include "dml/writer_context.h"

namespace kalamdb::query {

expr::EvalFrame WriterContext::Frame(Arena* arena) const {
  expr::EvalFrame frame;
  frame.params = params;
  frame.user = user;
  frame.role = role;
  frame.now_micros = now_micros;
  frame.ids = ids;
  frame.sequences = sequences;
  frame.arena = arena;
  frame.work = run_work != nullptr ? run_work : &writer_work;
  return frame;
}

}  // namespace kalamdb::query
