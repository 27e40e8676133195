// Objects of a backup store whose checksums are valid, but whose contents are not.
#include "continuous_backup/object_format.h"

#include <string>

#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("a restore point with a negative number is corrupt", "[once]") {
  PointHeader h = {.number = 2, .start = 1, .keep_ms = 1, .generation = 1, .base = {2, 2}};
  const auto check = [&h](auto* field, int value) {
    REQUIRE(DecodePointHeader(EncodePoint(h, "")).ok());
    const auto valid = std::exchange(*field, value);
    CHECK(absl::IsDataLoss(DecodePointHeader(EncodePoint(h, "")).status()));
    *field = valid;
  };
  for (int64_t* field : {&h.number, &h.previous, &h.start, &h.time_ms, &h.interval_ms, &h.keep_ms,
                         &h.checkpoint_point, &h.base.point, &h.base.first_point,
                         &h.base.manifest.bytes, &h.restore_bytes, &h.catalog_point,
                         &h.unchanged_until_ms, &h.ordered_from, &h.steady_ms, &h.downtime_ms}) {
    check(field, -1);
  }
  check(&h.generation, -1);
  check(&h.leader_epoch, -1);
  check(&h.base.point, 0);
}

TEST_CASE("a truncated or inconsistent manifest is corrupt", "[once]") {
  Manifest manifest = {.changes = {CatalogFile(), Checkpoint(), {{{1, 0}, "batches"}}}};
  SegmentPiece& piece = manifest.segments[{{1, 0}}][0] = {.bytes = 9, .chunk = {.bytes = 9}};
  const auto is_corrupt = [](const std::string& bytes) {
    return absl::IsDataLoss(DecodeManifest(bytes).status());
  };
  const std::string valid = EncodeManifest(manifest);
  REQUIRE(DecodeManifest(valid).status() == absl::OkStatus());
  for (std::size_t size = 0; size < valid.size(); ++size) {
    const std::string prefix = valid.substr(0, size);
    CHECK(is_corrupt(prefix) == (prefix != EncodeManifest({manifest.changes})));
  }
  for (int64_t* field : {&piece.bytes, &piece.end_offset, &piece.header_position,
                         &piece.chunk.bytes, &piece.chunk_position}) {
    const int64_t before = std::exchange(*field, -1);
    CHECK(is_corrupt(EncodeManifest(manifest)));
    *field = before;
  }
  CHECK(is_corrupt(EncodeManifest({})));
  CHECK(is_corrupt(EncodeManifest({.changes = {CatalogFile()}})));
  CHECK(is_corrupt(EncodeManifest({manifest.changes, {{{{1, 0}}, {}}}})));
  CHECK(is_corrupt(EncodeManifest({manifest.changes, {{{{1, 0}, {-1}}, {{0, piece}}}}})));
}

}  // namespace
}  // namespace eventlog::internal
