#include "catalog/topic_catalog.h"

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

struct Disk {
  Disk() { REQUIRE(memory.CreateDirectory("log").ok()); }
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
};

absl::StatusOr<CatalogTopic> Add(TopicCatalog* catalog, std::string_view name,
                                 int32_t partitions = 2) {
  TopicConfig config;
  config.partitions = partitions;
  std::vector<CatalogTopic> drafts;
  catalog->Draft(name, config, 1234, Random::System(), &drafts);
  EVENTLOG_RETURN_IF_ERROR(catalog->Put(drafts));
  return drafts[0];
}

TEST_CASE("a reloaded catalog contains the added topics", "[catalog]") {
  Disk disk;
  const Uuid log_id = Uuid::Generate(Random::System());
  TopicCatalog catalog(&disk.files, "log");
  REQUIRE(catalog.Create(log_id).ok());
  const auto orders = test::Must(Add(&catalog, "orders", 3));
  REQUIRE(Add(&catalog, "carts").ok());

  TopicCatalog loaded(&disk.files, "log");
  REQUIRE(loaded.Load().ok());
  CHECK(loaded.log_id() == log_id);
  REQUIRE(loaded.topics().size() == 2);
  const CatalogTopic found = loaded.topics().front();
  CHECK(found.id == orders.id);
  CHECK(found.name == "orders");
  CHECK(found.uuid == orders.uuid);
  CHECK(found.partitions == 3);
  CHECK(found.created_ms == 1234);
  CHECK(loaded.topics().back().uuid != orders.uuid);
}

TEST_CASE("a topic id is never reused", "[catalog][rule:R13]") {
  Disk disk;
  TopicCatalog catalog(&disk.files, "log");
  REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
  const auto first = test::Must(Add(&catalog, "orders"));
  REQUIRE(catalog.Remove(first.id).ok());
  CHECK(catalog.topics().empty());
  TopicCatalog loaded(&disk.files, "log");
  REQUIRE(loaded.Load().ok());
  const auto second = test::Must(Add(&loaded, "orders"));
  CHECK(second.id > first.id);
  CHECK(second.uuid != first.uuid);
}

TEST_CASE("removing or altering a nonexistent topic id fails with kUnknownTopic", "[catalog]") {
  Disk disk;
  TopicCatalog catalog(&disk.files, "log");
  REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
  REQUIRE(Add(&catalog, "orders").ok());
  CHECK(ReasonOf(catalog.Remove(77)) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(catalog.Altered(77, {}).status()) == ErrorReason::kUnknownTopic);
  CHECK(catalog.topics().size() == 1);
}

TEST_CASE("the catalog stores an altered config with its new partition count", "[catalog]") {
  Disk disk;
  TopicCatalog catalog(&disk.files, "log");
  REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
  const auto topic = test::Must(Add(&catalog, "orders"));
  TopicConfig config;
  config.partitions = 3;
  config.durability = Durability::kProcess;
  config.segment_bytes = 1 << 20;
  const auto changed = test::Must(catalog.Altered(topic.id, config));
  REQUIRE(catalog.Put({changed}).ok());
  CHECK(*FromConfigPairs(changed.partitions, changed.configs) == config);
  TopicCatalog loaded(&disk.files, "log");
  REQUIRE(loaded.Load().ok());
  const CatalogTopic found = loaded.topics().front();
  CHECK(*FromConfigPairs(found.partitions, found.configs) == config);
}

TEST_CASE("the catalog rejects new topics once its ids are exhausted", "[catalog]") {
  TopicCatalog catalog(nullptr, "log");
  REQUIRE(catalog.SkipIds(INT32_MAX - 1).ok());
  CHECK(Add(&catalog, "last").ok());
  CHECK(absl::IsInvalidArgument(Add(&catalog, "one more").status()));
}

TEST_CASE("a failed catalog change leaves the catalog unchanged", "[catalog]") {
  Disk disk;
  TopicCatalog catalog(&disk.files, "log");
  REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
  const auto topic = test::Must(Add(&catalog, "orders"));
  for (const std::string_view failing : {"OpenFile", "WriteAt", "SyncData", "Rename"}) {
    disk.files.Intercept([&](const FaultFileSystem::Call& call) {
      return call.name == failing ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
    });
    INFO(failing);
    CHECK(ReasonOf(Add(&catalog, "carts").status()) == ErrorReason::kDiskFull);
    CHECK_FALSE(catalog.Remove(topic.id).ok());
    CHECK(catalog.topics().size() == 1);
    disk.files.Heal();
    TopicCatalog loaded(&disk.files, "log");
    REQUIRE(loaded.Load().ok());
    CHECK(loaded.topics().size() == 1);
  }
  CHECK(Add(&catalog, "carts").ok());
}

TEST_CASE("TopicCatalog::Load distinguishes a missing catalog from a corrupt one", "[catalog]") {
  Disk disk;
  TopicCatalog catalog(&disk.files, "log");
  CHECK(absl::IsNotFound(catalog.Load()));
  REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
  REQUIRE(Add(&catalog, "orders").ok());
  std::string bytes = *ReadWholeFile(&disk.files, CatalogPath("log"), 1 << 20);
  for (const std::size_t at : {std::size_t{0}, std::size_t{30}, bytes.size() - 1}) {
    std::string damaged = bytes;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    REQUIRE(ReplaceFile(&disk.files, CatalogPath("log"), damaged).ok());
    TopicCatalog loaded(&disk.files, "log");
    const absl::Status status = loaded.Load();
    INFO(at << ": " << status.ToString());
    CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
    CHECK(status.message().find("catalog") != absl::string_view::npos);
    CHECK(loaded.topics().empty());
  }
}

TEST_CASE("an invalid stored config fails the catalog load and names the topic", "[catalog]") {
  Disk disk;
  CatalogFile file;
  file.next_topic_id = 2;
  file.topics.emplace_back();
  file.topics[0].id = 1;
  file.topics[0].name = "orders";
  file.topics[0].partitions = 1;
  file.topics[0].configs = {{"segment.bytes", "many"}};
  REQUIRE(ReplaceFile(&disk.files, CatalogPath("log"), EncodeCatalog(file)).ok());
  TopicCatalog catalog(&disk.files, "log");
  const absl::Status refused = catalog.Load();
  CHECK(ReasonOf(refused) == ErrorReason::kCorruptData);
  CHECK(refused.message().find("topic orders") != absl::string_view::npos);
  CHECK(catalog.topics().empty());
}

}  // namespace
}  // namespace eventlog::internal
