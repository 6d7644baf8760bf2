#include "shard/owner_fences.h"

#include <fmt/format.h>

#include <algorithm>

namespace kalamdb::shard {
namespace {

bool StoresNewVersion(const RowWrite& w) {
  switch (w.op) {
    case WriteOp::kInsert:
    case WriteOp::kInsertGenerated:
    case WriteOp::kUpdate:
    case WriteOp::kDelete:
    case WriteOp::kMutate:
    case WriteOp::kStreamInsert:
      return true;
    case WriteOp::kErase:
    case WriteOp::kMoveToSegment:
    case WriteOp::kEnterIndexes:
    case WriteOp::kStreamDelete:
    case WriteOp::kStreamEvict:
      break;
  }
  return false;
}

}  // namespace

Status OwnerFences::Check(const RowCommand& rows) {
  std::erase_if(owners_, [](const auto& fence) { return fence.expired(); });
  const bool fenced = std::ranges::any_of(owners_, [&](const auto& fence) {
    const std::shared_ptr<const std::string> owner = fence.lock();
    return owner != nullptr && *owner == rows.owner;
  });
  if (!fenced || std::ranges::none_of(rows.writes, StoresNewVersion)) return {};
  return {ErrorCode::kUnavailable,
          fmt::format("the rows of '{}' are being erased; retry", rows.owner)};
}

}  // namespace kalamdb::shard
