// The canonical bytes of an expression: a preorder walk in which everything of variable length
// carries its length, so that no two expressions have the same bytes.
#include <map>

#include "base/bytes.h"
#include "base/sha256.h"
#include "expr/node.h"
#include "types/datum_codec.h"

namespace kalamdb::expr {
namespace {

// All of the node but its operands.
void AppendNode(const Expr& expr, std::string* out) {
  out->push_back(static_cast<char>(expr.node()));
  AppendTypeKey(out, expr.type());
  switch (expr.node()) {
    case Node::kConstant:
      AppendDatum(out, expr.constant().datum());
      return;
    case Node::kParam:
    case Node::kColumn:
    case Node::kExcluded:
      AppendVarint(out, expr.index());
      return;
    case Node::kCall:
    case Node::kCast:
    case Node::kCase:
    case Node::kLookUp:
      break;
  }
  AppendLengthPrefixed(out, expr.name());
  AppendVarint(out, expr.args().size());
}

// A large expression is written as a digest, because nodes share operands: each of the thousands of
// comparisons of `x < ANY (...)` would repeat `x`. `known` has the digests that were computed.
constexpr uint64_t kLargeExpressionBytes = 4 << 10;
void AppendTree(const Expr& expr, std::map<const Expr*, Digest>* known, std::string* out) {
  if (expr.bytes() < kLargeExpressionBytes) {
    AppendNode(expr, out);
    for (const ExprPtr& arg : expr.args()) AppendTree(*arg, known, out);
    return;
  }
  auto digest = known->find(&expr);
  if (digest == known->end()) {
    Sha256Stream hash;
    std::string part;
    AppendNode(expr, &part);
    hash.Add(part.data(), part.size());
    for (const ExprPtr& arg : expr.args()) {
      part.clear();
      AppendTree(*arg, known, &part);
      hash.Add(part.data(), part.size());
    }
    digest = known->emplace(&expr, hash.Finish()).first;
  }
  out->push_back('\xff');  // no Node has this number
  out->append(AsBytes(digest->second));
}

}  // namespace

void AppendFingerprint(const Expr& expr, std::string* out) {
  std::map<const Expr*, Digest> known;
  AppendTree(expr, &known, out);
}

std::string FingerprintOf(const Expr& expr) {
  std::string bytes;
  AppendFingerprint(expr, &bytes);
  return bytes;
}

}  // namespace kalamdb::expr
