// The subscribers of one owner's part of one table on one I/O thread.
//
//   Feed -> Shape (one distinct filter and projection: evaluated once a change, encoded once)
//              -> RowSubscription, RowSubscription, ...
//
// All subscribers of a shape are bound to one version of the table. The thread may lag behind DDL,
// so a new subscriber can be ahead of the others, and equal ordinals then mean other columns.
//
// A shape whose filter demands `column = constant` is found through an index by that value, so that
// a change costs as much as the shapes that it concerns, however many there are.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/send_memory.h"
#include "live/row_subscription.h"
#include "shard/change_set.h"

namespace kalamdb::live {

class ChangeSink {
 public:
  virtual ~ChangeSink() = default;
  // `body` is the change without what names its receiver (live_protocol/server_messages.h), shared
  // by all receivers of one shape and serialization.
  virtual void Deliver(RowSubscription& subscription, int64_t seq, const SharedBytes& body) = 0;
  // The subscription has missed the changes after `offered`: it reads them from storage, on a
  // worker.
  virtual void LeaveToWorker(RowSubscription& subscription, int64_t offered) = 0;
  // Likewise, but on whatever thread suits the rows.
  virtual void LeaveForLater(RowSubscription& subscription, int64_t offered) = 0;
  // Asked between two changes: the rest waits for another call.
  [[nodiscard]] virtual bool SliceOver() const = 0;
  // Whether the changes were committed long ago. The filters then share one budget.
  [[nodiscard]] virtual bool IsLate() const = 0;
  // Counts the bodies. While it is full, large changes are left for later.
  [[nodiscard]] virtual SendMemory& memory() const = 0;
};

struct FilterFailure {
  RowSubscription* subscription;
  Status why;
};

class Feed {
 public:
  void Add(RowSubscription* subscription);
  void Remove(RowSubscription* subscription);
  [[nodiscard]] bool empty() const { return shapes_.empty(); }
  // `table` replaced the version that the queries were bound to, with equal columns.
  void Rebind(const catalog::TablePtr& table);
  // Evaluates and encodes the changes from `*next` on for the shapes that they may concern. Handles
  // at least one, and stops when the sink's slice is over; `*next` is then the first one left. A
  // subscription whose filter fails on a new row misses that change and is added to `failures`
  // once. kCorruption: a row cannot be read; neither it nor the later ones were delivered.
  Status Distribute(const shard::ChangeSet& changes, size_t* next, ChangeSink& sink,
                    std::vector<FilterFailure>* failures);
  [[nodiscard]] std::vector<RowSubscription*> Subscribers() const;
  // Every change up to this _seq was offered to the subscribers that existed at the time.
  [[nodiscard]] int64_t offered() const { return offered_; }

 private:
  class Distribution;
  struct Shape {
    SubscriptionQueryPtr query;
    SharedBytes sql;                            // of the first subscriber
    size_t projection = 0;                      // shapes with equal columns share encodings
    std::vector<RowSubscription*> subscribers;  // each knows its place
    bool costly = false;                        // its filter was too much for this thread

    void Add(RowSubscription* s);
    void Remove(RowSubscription* s);
    [[nodiscard]] bool Has(const RowSubscription* s) const;
    // Whether all of them read from storage at the moment.
    [[nodiscard]] bool IsBehind() const;
  };
  struct EqualityIndex {
    size_t column;
    std::unordered_map<std::string, std::vector<Shape*>> by_value;
  };

  struct Projection {
    bool all_columns = false;
    bool masks_secrets = false;
    bool hides_old_values = false;
    std::vector<uint16_t> columns;
    size_t shapes = 0;  // 0: the place is free
  };

  std::vector<Shape*>* IndexSlot(const SubscriptionQuery& query);
  size_t UseProjection(const SubscriptionQuery& query);

  // By fingerprint; the view is of the shape's own query. Only DDL makes several of one.
  using Shapes = std::unordered_multimap<std::string_view, std::unique_ptr<Shape>>;
  Shapes shapes_;
  std::vector<Projection> projections_;
  std::vector<Shape*> unindexed_;
  std::vector<EqualityIndex> indexes_;
  int64_t offered_ = 0;
};

}  // namespace kalamdb::live
