#include "replication/entry_chain.h"

#include <cstdint>

#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::EntryChain;
using internal::EntryId;
using internal::ReplicatedEntry;

EntryChain ChainOf(const std::vector<EntryId>& names) {
  EntryChain chain;
  for (const EntryId& name : names) chain.Append({name, internal::EntryBody("body")});
  return chain;
}

TEST_CASE("EntryChain looks up entries, predecessors and epoch ends by ID", "[replication]") {
  const EntryChain chain = ChainOf({{1, 0}, {1, 1}, {1, 2}, {3, 0}, {3, 1}});
  CHECK(chain.last() == EntryId{3, 1});
  CHECK(chain.Has({}));
  CHECK(chain.Has({1, 2}));
  CHECK_FALSE(chain.Has({2, 0}));
  CHECK(chain.Before({1, 0}) == EntryId());
  CHECK(chain.Before({3, 0}) == EntryId{1, 2});
  CHECK(chain.NewestUpTo({1, 7}) == EntryId{1, 2});
  CHECK(chain.NewestUpTo({3, 0}) == EntryId{3, 0});
  CHECK(chain.NewestUpTo({2, 5}) == EntryId());
  CHECK(chain.EpochEnds({1, 1}) == std::vector<EntryId>{{1, 2}, {3, 1}});
  CHECK(chain.EpochEnds({3, 1}).empty());
}

TEST_CASE("EntryChain returns entries up to a size limit, but always at least one",
          "[replication]") {
  const EntryChain chain = ChainOf({{1, 0}, {1, 1}, {1, 2}});
  CHECK(chain.EntriesAfter({}, 0) ==
        std::vector<ReplicatedEntry>{{{1, 0}, internal::EntryBody("body")}});
  CHECK(chain.EntriesAfter({}, 2 * (sizeof(ReplicatedEntry) + 4)).size() == 2);
  CHECK(chain.EntriesAfter({1, 1}, SIZE_MAX) ==
        std::vector<ReplicatedEntry>{{{1, 2}, internal::EntryBody("body")}});
  CHECK(chain.EntriesAfter({1, 2}, SIZE_MAX).empty());
}

TEST_CASE("EntryChain accepts new entries after its tail is truncated", "[replication]") {
  EntryChain chain = ChainOf({{1, 0}, {1, 1}, {1, 2}});
  chain.TruncateAfter({1, 0});
  CHECK(chain.last() == EntryId{1, 0});
  chain.Append({{2, 0}});
  CHECK(chain.Before({2, 0}) == EntryId{1, 0});
  chain.TruncateAfter({});
  CHECK(chain.last() == EntryId());
}

}  // namespace
}  // namespace eventlog::test
