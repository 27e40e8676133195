#include "inspect/current_catalog.h"

#include <string>

#include "catalog/catalog_writer.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

using internal::CatalogChange;

internal::CatalogTopic TopicWithId(int32_t id) {
  return {.id = id, .uuid = {}, .name = std::string(200, 't') + std::to_string(id), .configs = {}};
}

// A catalog that is large enough for appended changes, and a reader that has read it.
struct LargeCatalog {
  LargeCatalog() {
    for (int32_t id = 1; id <= 200; ++id) {
      REQUIRE(ApplyCatalogChange({.topics = {TopicWithId(id)}}, &expected));
    }
    REQUIRE(writer.Replace(expected).ok());
    REQUIRE(current.Refresh().ok());
    REQUIRE_FALSE(current.TakeChanges().has_value());
  }
  void Append(const CatalogChange& change) {
    REQUIRE(writer.Add(change).value());
    REQUIRE(ApplyCatalogChange(change, &expected));
  }

  MemoryFileSystem files;
  internal::CatalogFile expected;
  internal::CatalogWriter writer{&files, "/catalog"};
  CurrentCatalog current{&files, "/catalog"};
};

TEST_CASE_METHOD(LargeCatalog, "CurrentCatalog reads only the appended changes", "[inspect]") {
  Append({.topics = {TopicWithId(201)}});
  Append({.removed_id = 7});
  REQUIRE(current.Refresh().ok());
  CHECK(current.contents() == expected);
  CHECK(current.TakeChanges().value().size() == 2);
  const int64_t version = current.version();
  REQUIRE(current.Refresh().ok());
  CHECK(current.version() == version);
  CHECK(current.TakeChanges().value().empty());
}

TEST_CASE_METHOD(LargeCatalog, "CurrentCatalog reads a rewritten catalog whole", "[inspect]") {
  Append({.removed_id = 7});
  REQUIRE(writer.Replace(expected).ok());
  Append({.removed_id = 8});
  REQUIRE(current.Refresh().ok());
  CHECK(current.contents() == expected);
  CHECK_FALSE(current.TakeChanges().has_value());
}

TEST_CASE_METHOD(LargeCatalog, "CurrentCatalog reports an invalid appended change", "[inspect]") {
  internal::CatalogTopic unnamed = TopicWithId(201);
  unnamed.name.clear();
  const bool is_removal = GENERATE(false, true);
  const CatalogChange invalid =
      is_removal ? CatalogChange{.removed_id = 999} : CatalogChange{.topics = {unnamed}};
  REQUIRE(writer.Add(invalid).value());
  CHECK(absl::IsDataLoss(current.Refresh()));
  CHECK(absl::IsDataLoss(current.Refresh()));
}

}  // namespace
}  // namespace eventlog::inspect
