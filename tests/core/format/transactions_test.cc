#include "format/transactions.h"

#include <string>

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

// Simulates a partition that receives single-record batches and transaction markers.
struct History {
  PartitionTransactions transactions;
  int64_t end = 0;

  BatchHeader Add(int64_t producer_id, uint16_t attributes, const std::string& body = "") {
    BatchHeader header;
    header.base_offset = end++;
    header.writer = {producer_id, 0};
    header.attributes = attributes;
    transactions.Note(header, body);
    return header;
  }
  BatchHeader Send(int64_t producer_id) { return Add(producer_id, kTransactional); }
  void End(int64_t producer_id, bool commits) {
    Add(producer_id, kTransactional | kControlBatch, EncodeMarker(commits, 3));
  }
};

}  // namespace

TEST_CASE("a transaction is open until its marker", "[format]") {
  History history;
  CHECK(history.transactions.first_open() == PartitionTransactions::kNoneOpen);
  history.Send(1);  // 0
  history.Send(2);  // 1
  history.Send(1);  // 2
  CHECK(history.transactions.first_open() == 0);
  history.End(1, /*commits=*/true);
  CHECK(history.transactions.first_open() == 1);
  history.End(3, /*commits=*/false);  // producer 3 has no records in this partition
  history.End(2, /*commits=*/false);
  CHECK(history.transactions.first_open() == PartitionTransactions::kNoneOpen);
  CHECK((history.transactions.aborted == std::vector<AbortedTransaction>{{2, 1, 5, 6}}));
}

TEST_CASE("IsAborted identifies the batches of aborted transactions", "[format]") {
  History history;
  const BatchHeader aborted = history.Send(1);  // 0
  const BatchHeader other = history.Send(2);    // 1
  CHECK_FALSE(history.transactions.IsAborted(aborted));
  history.End(1, /*commits=*/false);          // 2
  const BatchHeader later = history.Send(1);  // 3
  history.End(1, /*commits=*/true);           // 4
  const BatchHeader last = history.Send(2);   // 5
  history.End(2, /*commits=*/false);          // 6
  const PartitionTransactions& known = history.transactions;
  CHECK(known.IsAborted(aborted));
  CHECK(known.IsAborted(other));
  CHECK(known.IsAborted(last));
  CHECK_FALSE(known.IsAborted(later));
  BatchHeader plain = other;
  plain.attributes = 0;
  CHECK_FALSE(known.IsAborted(plain));
  CHECK(known.AbortedIn(0, 1).size() == 1);
  CHECK(known.AbortedIn(1, 2).size() == 2);
  CHECK(known.AbortedIn(3, 5).size() == 1);
  CHECK(known.AbortedIn(7, 9).empty());
}

TEST_CASE("ForgetBelow drops aborted transactions below the log start offset", "[format]") {
  PartitionTransactions transactions = FixtureTransactions();
  transactions.ForgetBelow(30);
  CHECK(transactions.aborted.size() == 2);
  transactions.ForgetBelow(31);
  CHECK(transactions.aborted.size() == 1);
  transactions.ForgetBelow(100);
  CHECK(transactions.aborted.empty());
  CHECK(transactions.open.size() == 2);
}

TEST_CASE("a partition's transaction state round-trips", "[format]") {
  const std::string bytes = EncodePartitionTransactions(FixtureTransactions());
  const auto decoded = DecodePartitionTransactions(bytes);
  REQUIRE(decoded.ok());
  CHECK((*decoded == FixtureTransactions()));
  RequireTruncationsAreDetected(
      bytes, [](std::string_view cut) { return DecodePartitionTransactions(cut).status(); });
}

TEST_CASE("a malformed transaction marker does not commit", "[format]") {
  const std::string marker = EncodeMarker(/*commits=*/true, 3);
  CHECK(IsCommit(marker));
  CHECK_FALSE(IsCommit(marker.substr(0, marker.size() - 1)));
  CHECK_FALSE(IsCommit(Encode({.value = "no key"}, 0, 0)));
}

TEST_CASE("every truncation of a transaction's partition list is detected", "[format]") {
  for (const uint16_t version : {uint16_t{1}, uint16_t{2}}) {
    std::string value = Le(uint32_t{2});
    for (const int32_t partition : {3, 4}) {
      AppendString(&value, "orders");
      value += Le(partition) + Le(int64_t{100}) + (version == 2 ? Le(int32_t{9}) : "");
    }
    ByteReader whole(value);
    CHECK(ReadTransactionEnds(&whole, version).at(1).partition == 4);
    for (std::size_t size = 0; size < value.size(); ++size) {
      ByteReader truncated(std::string_view(value).substr(0, size));
      ReadTransactionEnds(&truncated, version);
      CHECK_FALSE(truncated.ok());
    }
  }
}

}  // namespace eventlog::inline v1::internal
