// Which part of a table a predicate needs: one key, some keys, a part of an index, a range of keys
// or of _seq, or all of it.
#include <algorithm>
#include <utility>

#include "scan/bounds.h"
#include "scan/index_range.h"
#include "scan/matching_rows.h"
#include "scan/scan.h"

namespace kalamdb::query {
namespace {

using expr::Expr;
using expr::ExprPtr;
using expr::Node;

// More keys than this are a scan with a predicate.
constexpr size_t kMaxKeys = 32 << 10;
// The search for probes compares the indexes at most so often.
constexpr size_t kMaxProbeSearches = 32;
// Of lists and alternatives; of single values and ranges.
constexpr size_t kMaxProbeSets = 3, kMaxProbedIndexes = 2;

bool IsCallOf(const Expr& e, std::string_view name) {
  return e.node() == Node::kCall && e.name() == name;
}

// Whether `e` is `x = ANY (array)`, with one array for all rows.
bool IsInArray(const Expr& e) { return IsCallOf(e, "= any") && e.args()[1]->same_for_all_rows(); }

bool MayBeList(const Expr& e) { return IsInArray(e) || IsCallOf(e, "in") || IsCallOf(e, "or"); }

// The only values that a condition allows for one column or index expression.
struct List {
  std::optional<size_t> subject;  // as Bounds::ordinal
  std::vector<ExprPtr> values;
};

struct Comparison {
  std::string_view op;  // with the column on the left
  size_t column;        // as Bounds::ordinal
  ExprPtr value;
};

std::string_view Mirrored(std::string_view op) {
  if (op == "<") return ">";
  if (op == "<=") return ">=";
  if (op == ">") return "<";
  if (op == ">=") return "<=";
  return op;
}

class PathChooser {
 public:
  PathChooser(const catalog::TableInfo& table, bool with_deleted)
      : table_(table),
        schema_(*table.schema),
        pk_(table.kind == TableKind::kStream ? std::nullopt : table.schema->primary_key()),
        with_deleted_(with_deleted) {
    for (const catalog::IndexInfo& index : table.indexes) {
      for (const catalog::StoredExpr& term : index.terms) {
        // No expression has the empty fingerprint.
        terms_.push_back(term.expr == nullptr
                             ? Term{"", nullptr}
                             : Term{expr::FingerprintOf(*term.expr), &term.expr->type()});
      }
    }
  }

  AccessPath Choose(const ExprPtr& predicate) {
    takes_prefixes_ = false;
    Read(predicate);
    const Bounds* const key = pk_ ? Find(*pk_) : nullptr;
    AccessPath path;
    if (key != nullptr && key->equal != nullptr) {
      path.kind = AccessPath::Kind::kPoint;
      path.keys.push_back(key->equal);
      path.exact = conjuncts_.size() == 1;
      return path;
    }
    if (!keys_.empty()) {
      path.kind = AccessPath::Kind::kKeys;
      path.keys = std::move(keys_);
      path.exact = conjuncts_.size() == 1;
      return path;
    }
    // A range of keys needs no look-up for each row. IS NULL and prefixes often hold for most rows.
    // So such indexes are left to the probes of a long walk.
    const bool key_range = key != nullptr && key->bounded();
    const bool ordered =
        FindIndex(key, &path) && (path.equalities() != 0 || (!key_range && path.null_keys == 0));
    if (!ordered) path = {};
    const bool one_row = ordered && NamesOneEntry(table_, path);
    if (!one_row && key_array_) return {.kind = AccessPath::Kind::kKeyArray};
    if (!one_row && FindWords(&path)) return path;
    if (ordered) {
      Complete(&path);
      const bool open = path.lower == nullptr && path.upper == nullptr && !path.has_list;
      AccessPath narrower;
      if (!one_row && open && AddKeysets() && FindIndex(Find(*pk_), &narrower) &&
          FixesSameColumns(table_, path, narrower)) {
        Complete(&narrower);
        return narrower;
      }
      return path;
    }
    const Bounds* const seq = Find(schema_.seq_ordinal());
    const Bounds* const range = key_range ? key : seq;
    if (range != nullptr && range->bounded()) {
      path.kind = range == key ? AccessPath::Kind::kKeyRange : AccessPath::Kind::kSeqRange;
      range->SetRange(&path);
    }
    if (path.kind == AccessPath::Kind::kSeqRange) return path;
    path.has_probes = !FindProbeSets(1).empty();
    path.awaits_prefix = key_pattern_;
    return path;
  }

  AccessPath KeyRangeOf(const ExprPtr& predicate) {
    Read(predicate);
    AccessPath path = {.kind = AccessPath::Kind::kKeyRange};
    if (const Bounds* const key = Find(*pk_)) key->SetRange(&path);
    return path;
  }

  std::vector<ProbeSet> ProbeSetsOf(const ExprPtr& predicate, const AccessPath& walked) {
    if (predicate == nullptr || !pk_) return {};
    Read(predicate);
    if (const Bounds* const key = Find(*pk_); key && key->equal) keys_ = {key->equal};
    if (!keys_.empty()) return {{Probe{{.kind = AccessPath::Kind::kKeys}, std::move(keys_)}}};
    std::vector<AccessPath> paths;
    for (size_t i = 0; i < table_.indexes.size(); ++i) {
      AccessPath path;
      if (!FindIndex(Find(*pk_), &path, i)) continue;
      const bool is_walked = walked.kind == path.kind && walked.index == i &&
                             walked.keys.size() >= path.keys.size() &&
                             (walked.lower != nullptr || path.lower == nullptr);
      if (!is_walked) paths.push_back(std::move(path));
    }
    std::ranges::stable_sort(paths, std::greater(),
                             [](const AccessPath& p) { return p.equalities(); });
    paths.resize(std::min(paths.size(), kMaxProbedIndexes));
    std::vector<ProbeSet> sets = FindProbeSets(kMaxProbeSets);
    for (AccessPath& path : paths) sets.push_back({Probe{std::move(path)}});
    return sets;
  }

  std::optional<Probe> ListOf(const ExprPtr& predicate, const AccessPath& path) {
    if (predicate != nullptr) Read(predicate);
    Probe one;  // an array of one element was read as an equality
    if (FindIndex(Find(*pk_), &one.path, path.index) && one.path.keys.size() > path.keys.size())
      return one;
    return FindList(path);
  }

  std::vector<AccessPath> IndexPathsOf(const ExprPtr& predicate) {
    if (predicate != nullptr) Read(predicate);
    AddKeysets();
    std::vector<AccessPath> paths;
    for (size_t i = 0; i < table_.indexes.size(); ++i) {
      if (!table_.indexes[i].orders_rows() || !HasAll(table_.indexes[i])) continue;
      AccessPath path = {.kind = AccessPath::Kind::kIndex, .index = i};
      if (FindIndex(Find(*pk_), &path, i)) Complete(&path);
      paths.push_back(std::move(path));
    }
    return paths;
  }

 private:
  void Read(const ExprPtr& predicate) {
    const size_t first = conjuncts_.size();
    expr::SplitConjuncts(predicate, &conjuncts_);
    for (size_t i = first; i < conjuncts_.size(); ++i) AddConjunct(*conjuncts_[i]);
  }

  // For a path of FindIndex that a scan is to walk.
  void Complete(AccessPath* path) {
    path->exact = conjuncts_.size() == path->equalities() && equalities_ == conjuncts_.size();
    path->has_list = !path->exact && FindList(*path).has_value();
  }

  // The column or expression that `e` is, perhaps under casts that lose nothing.
  [[nodiscard]] std::optional<size_t> Subject(const Expr& e) const {
    for (const Expr* at = &e; at != nullptr && at->uses_columns(); at = UnderCast(*at)) {
      if (at->node() == Node::kColumn) return at->index();
      if (terms_.empty()) continue;
      const std::string fingerprint = expr::FingerprintOf(*at);
      const auto term = std::find_if(terms_.begin(), terms_.end(),
                                     [&](const Term& t) { return t.fingerprint == fingerprint; });
      if (term != terms_.end()) {
        return schema_.size() + static_cast<size_t>(term - terms_.begin());
      }
    }
    return std::nullopt;
  }
  [[nodiscard]] const DataType& TypeOf(size_t subject) const {
    return subject < schema_.size() ? schema_.column(subject).type
                                    : *terms_[subject - schema_.size()].type;
  }

  [[nodiscard]] std::optional<Comparison> AsComparison(const Expr& e) const {
    if (e.node() != Node::kCall || e.args().size() != 2) return std::nullopt;
    const std::string_view op = e.name();
    if (op != "=" && op != "<" && op != "<=" && op != ">" && op != ">=") return std::nullopt;
    if (const auto left = Subject(*e.args()[0])) return Comparison{op, *left, e.args()[1]};
    if (const auto right = Subject(*e.args()[1])) {
      return Comparison{Mirrored(op), *right, e.args()[0]};
    }
    return std::nullopt;
  }

  void AddConjunct(const Expr& e) {
    if (std::optional<Comparison> c = AsComparison(e)) {
      c->value = AsKey(TypeOf(c->column), c->value);
      if (c->value == nullptr) return;
      Bounds& bounds = Of(c->column);
      if (c->op == "=" && bounds.equal == nullptr) ++equalities_;
      bounds.Add(c->op, c->value);
      return;
    }
    if (e.node() != Node::kCall || e.args().empty()) return;
    if (e.name() == "in" || e.name() == "or") {
      if (e.args().size() < 2) return;
      List keys{pk_};
      if (pk_ && keys_.empty() && AddToList(e, &keys)) keys_ = std::move(keys.values);
      return;
    }
    const std::optional<size_t> subject = Subject(*e.args()[0]);
    if (!subject) return;
    if (subject == pk_ && IsInArray(e)) key_array_ = true;
    if (e.name() == "is null") Of(*subject).is_null = true;
    if (e.name() == "like" || e.name() == "starts_with") AddPattern(e, *subject);
    if (e.name() != "between" || e.args().size() != 3) return;
    const ExprPtr lower = AsKey(TypeOf(*subject), e.args()[1]);
    const ExprPtr upper = AsKey(TypeOf(*subject), e.args()[2]);
    if (lower == nullptr || upper == nullptr) return;
    Of(*subject).Add(">=", lower);
    Of(*subject).Add("<=", upper);
  }

  // `x < a OR (x = b AND ...)` is how applications ask for the page behind a row, and what a
  // comparison of rows becomes. It bounds x, but usually leaves most rows: it may narrow an index
  // that is read anyway, and is no reason to read one. False: there is no such condition.
  bool AddKeysets() {
    bool found = false;
    for (const ExprPtr& conjunct : conjuncts_) found |= AddKeyset(*conjunct);
    return found;
  }
  bool AddKeyset(const Expr& e) {
    if (!IsCallOf(e, "or") || e.args().size() != 2) return false;
    const bool swapped = IsCallOf(*e.args()[0], "and");
    const std::optional<Comparison> range = AsComparison(*e.args()[swapped ? 1 : 0]);
    const Expr& ties = *e.args()[swapped ? 0 : 1];
    if (!range || range->op == "=" || !IsCallOf(ties, "and")) return false;
    const std::optional<Comparison> tie = AsComparison(*ties.args()[0]);
    if (!tie || tie->op != "=" || tie->column != range->column) return false;
    // A call could fail, although OR would never reach it.
    const auto is_call = [](const Expr& part) { return part.node() == Node::kCall; };
    const DataType& type = TypeOf(range->column);
    const ExprPtr a = AsKey(type, range->value), b = AsKey(type, tie->value);
    if (a == nullptr || b == nullptr || a->type() != b->type() || expr::HasNode(*a, is_call) ||
        expr::HasNode(*b, is_call)) {
      return false;
    }
    // They may be two parameters, so only a run knows that they are equal.
    const bool below = range->op[0] == '<';
    const Result<ExprPtr> wider = expr::MakeCall(below ? "greatest" : "least", {a, b});
    const ExprPtr bound = wider.ok() ? AsKey(type, *wider) : nullptr;
    if (bound != nullptr) Of(range->column).Add(below ? "<=" : ">=", bound);
    return bound != nullptr;
  }

  void AddPattern(const Expr& e, size_t subject) {
    if (TypeOf(subject).kind != TypeKind::kText) return;
    if (subject == pk_ && e.args()[1]->same_for_all_rows()) key_pattern_ = true;
    const std::string_view prefix = expr::RequiredPrefix(e);
    if (takes_prefixes_ && !prefix.empty()) Of(subject).AddPrefix(prefix);
  }

  // Whether `e` allows listed values only (=, IN, and these joined by OR), and for the list's
  // subject if it has one; appends them.
  bool AddToList(const Expr& e, List* list) const {
    if (IsCallOf(e, "or")) {
      return std::ranges::all_of(e.args(), [&](const ExprPtr& a) { return AddToList(*a, list); });
    }
    const auto is_about = [list](std::optional<size_t> subject) {
      if (!list->subject) list->subject = subject;
      return subject && subject == list->subject;
    };
    const auto add = [&](const ExprPtr& value) {
      ExprPtr key = AsKey(TypeOf(*list->subject), value);
      if (list->values.size() == kMaxKeys || key == nullptr) return false;
      list->values.push_back(std::move(key));
      return true;
    };
    if (IsCallOf(e, "in")) {
      return is_about(Subject(*e.args()[0])) &&
             std::all_of(e.args().begin() + 1, e.args().end(), add);
    }
    const std::optional<Comparison> c = AsComparison(e);
    return c && c->op == "=" && is_about(c->column) && add(c->value);
  }

  std::vector<ProbeSet> FindProbeSets(size_t most) {
    std::vector<ProbeSet> sets;
    if (with_deleted_ || !pk_ || table_.indexes.empty()) return sets;
    for (size_t i = 0; i < conjuncts_.size() && sets.size() < most; ++i) {
      if (ProbeSet probes; ProbeConjunct(*conjuncts_[i], &probes))
        sets.push_back(std::move(probes));
    }
    return sets;
  }

  std::optional<Probe> FindList(const AccessPath& path) {
    const size_t next = path.keys.size();
    if (next == table_.indexes[path.index].columns.size()) return std::nullopt;
    for (const ExprPtr& conjunct : conjuncts_) {
      if (!MayBeList(*conjunct)) continue;
      if (++searches_ > kMaxProbeSearches) break;
      std::optional<Probe> probe = ProbeList(*conjunct, path.index);
      if (probe && probe->path.keys.size() > next && probe->path.keys[next] == nullptr)
        return probe;
    }
    return std::nullopt;
  }

  // The probe for `e`, if that is a list and the key or an index serves it.
  std::optional<Probe> ProbeList(const Expr& e, std::optional<size_t> only_index = std::nullopt) {
    Probe probe{.path = {.kind = AccessPath::Kind::kKeys}, .awaits_array = IsInArray(e)};
    List list;
    if (probe.awaits_array) list.subject = Subject(*e.args()[0]);
    if (probe.awaits_array ? !list.subject : !AddToList(e, &list)) return std::nullopt;
    probe.values = std::move(list.values);
    const size_t subject = *list.subject;
    if (subject == pk_ && !only_index) return probe;
    // It stands for each value of the list. Its address tells it from the other keys of the path.
    const ExprPtr each = expr::MakeColumn(subject, TypeOf(subject));
    const Bounds before = std::exchange(Of(subject), Bounds{subject, each, each, each});
    const bool found = FindIndex(subject == pk_ ? nullptr : Find(*pk_), &probe.path, only_index);
    Of(subject) = before;
    if (!found || !std::ranges::contains(probe.path.keys, each)) return std::nullopt;
    std::ranges::replace(probe.path.keys, each, ExprPtr());
    return probe;
  }

  // These two append to `probes`, or return false and leave it unchanged.
  bool ProbeConjunct(const Expr& e, ProbeSet* probes) {
    if (!MayBeList(e) || ++searches_ > kMaxProbeSearches) return false;
    if (std::optional<Probe> list = ProbeList(e)) {
      probes->push_back(std::move(*list));
      return true;
    }
    const size_t known = probes->size();
    const auto probe = [&](const ExprPtr& branch) { return ProbeBranch(branch, probes); };
    if (IsCallOf(e, "or") && std::ranges::all_of(e.args(), probe)) return true;
    probes->resize(known);
    return false;
  }

  // One side of an OR, together with the conjuncts around that.
  bool ProbeBranch(const ExprPtr& branch, ProbeSet* probes) {
    if (++searches_ > kMaxProbeSearches) return false;
    const size_t around = conjuncts_.size();
    std::vector<Bounds> bounds = bounds_;
    Read(branch);
    const Bounds* const key = Find(*pk_);
    AccessPath path;
    bool found = true;
    if (key != nullptr && key->equal != nullptr) {
      probes->push_back({{.kind = AccessPath::Kind::kKeys}, {key->equal}});
    } else if (FindIndex(key, &path)) {
      probes->push_back({std::move(path)});
    } else {
      found = false;
      for (size_t i = around; i < conjuncts_.size() && !found; ++i) {
        found = ProbeConjunct(*conjuncts_[i], probes);
      }
    }
    bounds_ = std::move(bounds);
    conjuncts_.resize(around);
    fingerprints_.resize(std::min(around, fingerprints_.size()));
    return found;
  }

  // Whether every row that the predicate takes is in the index.
  [[nodiscard]] bool HasAll(const catalog::IndexInfo& index) const {
    if (index.condition.text.empty()) return true;
    std::vector<ExprPtr> wanted;
    expr::SplitConjuncts(index.condition.expr, &wanted);
    return std::all_of(wanted.begin(), wanted.end(), [this](const ExprPtr& condition) {
      // A comparison with a value is never true for NULL.
      if (IsCallOf(*condition, "is not null")) {
        const std::optional<size_t> subject = Subject(*condition->args()[0]);
        const Bounds* const bounds = subject ? Find(*subject) : nullptr;
        if (bounds != nullptr && bounds->bounded()) return true;
      }
      while (fingerprints_.size() < conjuncts_.size()) {
        fingerprints_.push_back(expr::FingerprintOf(*conjuncts_[fingerprints_.size()]));
      }
      return std::ranges::contains(fingerprints_, expr::FingerprintOf(*condition));
    });
  }

  // The index that narrows the rows down the most: by its number of columns with one value, then by
  // a range of the next. Behind its columns an index has the primary key.
  bool FindIndex(const Bounds* key, AccessPath* path,
                 std::optional<size_t> only = std::nullopt) const {
    if (with_deleted_) return false;  // indexes have no deleted rows
    size_t best = 0, first_term = schema_.size();
    for (size_t i = 0; i < table_.indexes.size(); ++i) {
      const catalog::IndexInfo& index = table_.indexes[i];
      size_t term = std::exchange(first_term, first_term + index.terms.size());
      if (only.value_or(i) != i || !index.orders_rows() || !HasAll(index)) continue;
      AccessPath found;
      found.kind = AccessPath::Kind::kIndex;
      found.index = i;
      const Bounds* next = nullptr;
      for (const uint32_t id : index.columns) {
        const std::optional<size_t> subject = id == 0 ? Same(term++) : schema_.FindById(id);
        next = subject ? Find(*subject) : nullptr;
        if (next == nullptr || (next->equal == nullptr && !next->is_null)) break;
        if (next->equal == nullptr) found.null_keys |= 1U << found.keys.size();
        const DataType& type = TypeOf(*subject);
        found.keys.push_back(next->equal != nullptr
                                 ? next->equal
                                 : expr::MakeConstant(Value(Datum::Null(type.kind)), type));
        next = nullptr;
      }
      if (found.keys.size() == index.columns.size() && !index.unique) next = key;
      const bool ranged = next != nullptr && next->bounded();
      if (ranged) next->SetRange(&found);
      // An index that is led by NULL alone is the last choice.
      const size_t worth =
          found.null_keys != 0 && found.equalities() == 0
              ? 1
              : 8 * found.equalities() + 4 * NamesOneEntry(table_, found) + 2 * ranged;
      if (worth <= best) continue;
      best = worth;
      *path = std::move(found);
    }
    return best != 0;
  }

  // On any other path each row would have to be stemmed.
  bool FindWords(AccessPath* path) const {
    for (size_t i = 0; i < table_.indexes.size() && !with_deleted_; ++i) {
      const catalog::IndexInfo& index = table_.indexes[i];
      if (index.method != IndexMethod::kText || !index.readable() || !HasAll(index)) continue;
      for (const ExprPtr& conjunct : conjuncts_) {
        ExprPtr query = QueryToMatch(index, *conjunct);
        if (query == nullptr) continue;
        *path = {};
        path->kind = AccessPath::Kind::kWords;
        path->index = i;
        path->keys.push_back(std::move(query));
        return true;
      }
    }
    return false;
  }

  // Several indexes may use the same expression: the first one stands for all.
  [[nodiscard]] std::optional<size_t> Same(size_t subject) const {
    const std::string& fingerprint = terms_[subject - schema_.size()].fingerprint;
    const auto first = std::find_if(terms_.begin(), terms_.end(),
                                    [&](const Term& t) { return t.fingerprint == fingerprint; });
    return schema_.size() + static_cast<size_t>(first - terms_.begin());
  }

  Bounds& Of(size_t ordinal) {
    for (Bounds& known : bounds_) {
      if (known.ordinal == ordinal) return known;
    }
    return bounds_.emplace_back(Bounds{ordinal, nullptr, nullptr, nullptr});
  }
  [[nodiscard]] const Bounds* Find(size_t ordinal) const {
    const auto found = std::find_if(bounds_.begin(), bounds_.end(),
                                    [&](const Bounds& b) { return b.ordinal == ordinal; });
    return found == bounds_.end() ? nullptr : &*found;
  }

  const catalog::TableInfo& table_;
  const Schema& schema_;
  const std::optional<size_t> pk_;
  const bool with_deleted_;
  struct Term {
    std::string fingerprint;
    const DataType* type;
  };
  std::vector<Term> terms_;  // of all indexes, in their order
  std::vector<ExprPtr> conjuncts_;
  mutable std::vector<std::string> fingerprints_;  // of the conjuncts, made when they are needed
  std::vector<Bounds> bounds_;
  std::vector<ExprPtr> keys_;   // the only ones that a conjunct allows
  bool key_array_ = false;      // a conjunct compares the key with the elements of an array
  bool key_pattern_ = false;    // a conjunct matches the key with a pattern
  bool takes_prefixes_ = true;  // of patterns, as bounds
  size_t equalities_ = 0;       // conjuncts that give a column its value
  size_t searches_ = 0;         // for probes
};

}  // namespace

AccessPath ChooseAccessPath(const catalog::TableInfo& table, const ExprPtr& predicate,
                            bool with_deleted) {
  return predicate == nullptr ? AccessPath() : PathChooser(table, with_deleted).Choose(predicate);
}

std::vector<ProbeSet> ChooseProbes(const catalog::TableInfo& table, const ExprPtr& predicate,
                                   const AccessPath& walked) {
  return PathChooser(table, false).ProbeSetsOf(predicate, walked);
}

std::optional<Probe> ChooseList(const catalog::TableInfo& table, const AccessPath& path,
                                const ExprPtr& predicate) {
  return PathChooser(table, false).ListOf(predicate, path);
}

AccessPath Probe::PathOf(size_t search) const {
  AccessPath one = path;
  if (!values.empty()) std::ranges::replace(one.keys, ExprPtr(), values[search]);
  return one;
}

AccessPath ChooseKeyRange(const catalog::TableInfo& table, const ExprPtr& predicate) {
  return PathChooser(table, false).KeyRangeOf(predicate);
}

bool FixesSameColumns(const catalog::TableInfo& table, const AccessPath& path,
                      const AccessPath& other) {
  if (path.index == other.index) return true;
  const auto fixed = [&](const AccessPath& of) {
    return std::span(table.indexes[of.index].columns).first(of.keys.size());
  };
  // 0 stands for any expression.
  const auto is_shared = [&](uint32_t id) {
    return id != 0 && std::ranges::contains(fixed(other), id);
  };
  return table.indexes[path.index].condition.text.empty() &&
         std::ranges::all_of(fixed(path), is_shared);
}

std::vector<AccessPath> ChooseIndexPaths(const catalog::TableInfo& table,
                                         const ExprPtr& predicate) {
  return PathChooser(table, false).IndexPathsOf(predicate);
}

std::vector<size_t> IndexOrder(const catalog::TableInfo& table, const AccessPath& path) {
  const Schema& schema = *table.schema;
  const std::vector<uint32_t>& columns = table.indexes[path.index].columns;
  std::vector<size_t> order;
  for (size_t i = path.keys.size(); i < columns.size(); ++i) {
    if (columns[i] == 0) return order;
    order.push_back(*schema.FindById(columns[i]));
  }
  order.push_back(*schema.primary_key());
  return order;
}

}  // namespace kalamdb::query
