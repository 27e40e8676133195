#include "inspect/verify_report.h"

#include <string>

#include "format/catalog_file.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

TEST_CASE("MessageWithout strips the leading path from an error message", "[inspect]") {
  CHECK(MessageWithout("a/b", absl::DataLossError("a/b: too short")) == "too short");
  CHECK(MessageWithout("a/b", absl::DataLossError("too short")) == "too short");
}

TEST_CASE("DecodeOrReport adds a finding for a missing or undecodable file", "[inspect]") {
  VerifyReport report;
  const auto decoded = [&](const absl::StatusOr<std::string>& bytes) {
    return DecodeOrReport("f", "the catalog", bytes, internal::DecodeCatalog, &report);
  };
  CHECK(decoded(internal::EncodeCatalog({}))->has_value());
  CHECK(report.damage.empty());
  CHECK_FALSE(decoded(absl::NotFoundError(""))->has_value());
  CHECK_FALSE(decoded("abc")->has_value());
  REQUIRE(report.damage.size() == 2);
  CHECK(report.damage[0].what == "the catalog is missing");
  CHECK(report.damage[1].end_position == 3);
  CHECK(absl::IsPermissionDenied(decoded(absl::PermissionDeniedError("")).status()));
  CHECK(report.damage.size() == 2);
}

}  // namespace
}  // namespace eventlog::inspect
