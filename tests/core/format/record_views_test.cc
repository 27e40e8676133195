#include "format/record_views.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "format/record.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr ViewedBatch kBatch = {nullptr, 1000, 50'000};

// Returns five records with the even offsets 1000 to 1008, as compaction may leave them.
std::string EvenRecords(bool with_headers = false) {
  const std::vector<Header> headers = {{"trace", "7"}};
  std::string bytes;
  for (int32_t i = 0; i < 5; ++i) {
    const std::string value(static_cast<std::size_t>(i), 'v');
    ProducerRecord record = {.key = "k", .value = value};
    if (with_headers) record.headers = headers;
    bytes += Encode(record, 3 * i, 2 * i);
  }
  return bytes;
}

struct Viewed {
  std::vector<int64_t> offsets;
  std::size_t left_bytes = 0;
  absl::Status status;
};

Viewed View(std::string_view bytes, const OffsetRange& range, std::size_t room = 10) {
  std::vector<RecordView> views(room);
  RecordView* end = views.data() + room;
  Viewed viewed;
  viewed.status = ViewRecords(kBatch, range, &bytes, views.data(), &end);
  for (const RecordView* view = views.data(); view != end; ++view) {
    const int64_t number = (view->offset() - 1000) / 2;
    CHECK(view->key() == "k");
    CHECK(view->value().size() == static_cast<std::size_t>(number));
    CHECK(view->timestamp() == absl::FromUnixMillis(50'000 + 3 * number));
    viewed.offsets.push_back(view->offset());
  }
  viewed.left_bytes = bytes.size();
  return viewed;
}

}  // namespace

TEST_CASE("ViewRecords returns all records of a batch with their offsets", "[format]") {
  const Viewed all = View(EvenRecords(), {0, INT64_MAX});
  CHECK(all.status.ok());
  CHECK(all.offsets == std::vector<int64_t>{1000, 1002, 1004, 1006, 1008});
  CHECK(all.left_bytes == 0);
}

TEST_CASE("ViewRecords respects the offset range and the output capacity", "[format]") {
  const std::string bytes = EvenRecords(/*with_headers=*/GENERATE(false, true));
  CHECK(View(bytes, {1001, 1006}).offsets == std::vector<int64_t>{1002, 1004});
  CHECK(View(bytes, {1001, 1006}).left_bytes == 0);
  CHECK(View(bytes, {1009, 2000}).offsets.empty());
  CHECK(View(bytes, {0, 1000}).offsets.empty());
  const Viewed two = View(bytes, {1003, 2000}, 2);
  CHECK(two.offsets == std::vector<int64_t>{1004, 1006});
  CHECK(View(std::string_view(bytes).substr(bytes.size() - two.left_bytes), {0, 2000}).offsets ==
        std::vector<int64_t>{1008});
}

TEST_CASE("ViewRecords returns the records before a corrupt one", "[format]") {
  const std::string bytes = EvenRecords();
  const Viewed cut = View(std::string_view(bytes).substr(0, bytes.size() - 1), {0, INT64_MAX});
  CHECK(IsCorruption(cut.status));
  CHECK(cut.offsets == std::vector<int64_t>{1000, 1002, 1004, 1006});
}

}  // namespace eventlog::inline v1::internal
