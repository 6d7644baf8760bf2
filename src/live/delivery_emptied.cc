// Tells a subscriber which of its rows went with a TRUNCATE.
#include "live/delivery.h"

namespace kalamdb::live {

void Delivery::Empty(RowSubscription& s, SubscriptionQueryPtr before, storage::SnapshotPtr rows,
                     int64_t offered) {
  // If an earlier TRUNCATE is still being reported, the client has seen no rows since that one.
  if (s.emptied == nullptr) {
    s.emptied = std::make_unique<RowSubscription::Emptied>(
        RowSubscription::Emptied{std::move(before), std::move(rows)});
  }
  FallBehind(s, offered);
}

void Delivery::ReadEmptied(const RowSubscriptionPtr& s) {
  PageRequest page;
  page.purpose = PagePurpose::kEmptied;
  page.known_until = s->delivered;
  pages_.Start(s, std::move(page), s->emptied->rows);
}

// No page of the new table is sent before the client is told that the old rows are gone, because
// `delivered` determines which old rows it may hold.
void Delivery::PageBehindEmptied(const RowSubscriptionPtr& s, PagePurpose purpose) {
  if (purpose == PagePurpose::kCatchUp) {
    ReadEmptied(s);
    return;
  }
  Page page;
  if (purpose != PagePurpose::kRepeat) {
    // The pages end here, and the rest is caught up.
    page.last_seq = s->delivered;
    page.has_more = page.rest_one_by_one = true;
  }
  FinishPage(s, std::move(page), purpose);
}

void Delivery::FinishEmptied(RowSubscription& s, const Result<Page>& page) {
  if (page.ok()) {
    for (const PageRow& row : page->rows) SendRow(s, row);
  }
  if (!page.ok() || page->too_many_deletes || page->horizon != 0) {
    frames()->AskToReload(
        s.id, "The table was emptied, and more is gone than is reported row by row; reload");
  }
  // What the table has got since is caught up next.
  s.emptied.reset();
  outbox()->NotifyWhenDrained();
}

}  // namespace kalamdb::live
