#include "partition/key_table.h"

#include <algorithm>
#include <map>
#include <random>

#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::KeyTable;

// Reference model of a KeyTable: maps each offset to its key hash.
using Model = std::map<int64_t, uint64_t>;

int64_t FindInModel(const Model& model, uint64_t hash, int64_t before) {
  for (auto at = model.lower_bound(before); at != model.begin();) {
    --at;
    if (at->second == hash) return at->first;
  }
  return -1;
}

TEST_CASE("KeyTable matches a reference model under random adds and removals", "[partition]") {
  std::mt19937 random(GENERATE(range(1u, 9u)));
  const auto below = [&random](int64_t end) { return static_cast<int64_t>(random()) % end; };
  const int64_t first = below(3) == 0 ? 0 : 1000;
  KeyTable table(first);
  Model model;
  int64_t end = first;
  for (int step = 0; step < 3000; ++step) {
    const auto hash = static_cast<uint64_t>(below(40) * 64);  // these collide in the hash table
    switch (below(40)) {
      case 0: {
        end = std::max(end - below(20), table.begin());
        table.TruncateTo(end);
        model.erase(model.lower_bound(end), model.end());
        break;
      }
      case 1: {
        const int64_t begin = table.begin() + below(60);
        table.ForgetBelow(std::min(begin, end));
        model.erase(model.begin(), model.lower_bound(std::min(begin, end)));
        CHECK(table.begin() >= std::min(begin, end));
        break;
      }
      default:
        end += below(3);  // records without keys
        table.Add(hash, end, static_cast<std::size_t>(end) % 1000);
        model[end++] = hash;
    }
    const int64_t before = end - below(50);
    REQUIRE(table.FindBelow(hash, end).offset == FindInModel(model, hash, end));
    const KeyTable::Found found = table.FindBelow(hash, before);
    REQUIRE(found.offset == FindInModel(model, hash, before));
    REQUIRE(static_cast<int64_t>(found.position) == (found.offset < 0 ? 0 : found.offset % 1000));
    const int64_t from = before - below(400);
    std::vector<int64_t> all;
    for (int64_t next = before; table.FindAll(hash, from, next, 2, &all);) next = all.back();
    std::vector<int64_t> expected;
    for (int64_t at = found.offset; at >= std::max<int64_t>(from, 0);
         at = FindInModel(model, hash, at)) {
      expected.push_back(at);
    }
    REQUIRE(all == expected);
  }
}

TEST_CASE("KeyTable::AddAll appends the records of a newer table", "[partition]") {
  KeyTable older(5);
  older.Add(1, 5, 50);
  older.Add(2, 6, 60);
  KeyTable newer(7);
  newer.Add(1, 9, 90);
  older.AddAll(newer);
  CHECK(older.FindBelow(1, 10).offset == 9);
  CHECK(older.FindBelow(1, 10).position == 90);
  CHECK(older.FindBelow(1, 9).offset == 5);
  CHECK(older.FindBelow(2, 10).offset == 6);
  CHECK(older.FindBelow(3, 10).offset == -1);
  CHECK(KeyTable(0).FindBelow(1, 10).offset == -1);
}

}  // namespace
}  // namespace eventlog::test
