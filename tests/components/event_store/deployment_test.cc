// Event stores in replicas, and the stability of their files.
#include <map>

#include "components/event_store/stores.h"
#include "components/replication/machines.h"
#include "support/golden.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

TEST_CASE("a replicated event store survives a failover") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  CHECK(ReasonOf(EventStore::Open(standby.log(), "events").status()) == ErrorReason::kNotLeader);
  machines.Run(leader, absl::Seconds(1));
  const EventStore first = Must(
      EventStore::Open(leader.log(), "events", {.topic = {.durability = Durability::kReplicated}}));
  const std::vector<NewEvent> events = {{"a", "Note", "x", {"t"}, kNoStream}, {"a", "Note", "y"}};
  Must(first.Append(events, {"id"}));
  Must(Aggregates<Notebook>(first, {1, "1"}).Load("a"));
  Must(first.Subscribe({.name = "view", .after = 1}));
  machines.Run(leader, absl::Seconds(1));

  const EventStore second = Must(EventStore::Open(standby.log(), "events"));
  CHECK(ReadAll(second, {{.tags = {"t"}}}) == Texts{"x"});
  CHECK(Must(Aggregates<Notebook>(second, {1, "1"}).Load("a")).text == "xy");
  auto subscription = Must(second.Subscribe({}));
  CHECK(PollOnce(&subscription) == Texts{"x", "y"});
  Must(second.WaitFor("view", 1, absl::ZeroDuration()));
  CHECK(ReasonOf(second.Append(events).status()) == ErrorReason::kNotLeader);

  leader = Replica();
  Must(standby.Promote());
  leader = machines.Open(&machines.disks[0], "a", "b");
  machines.Run(standby, absl::Seconds(2));
  CHECK(Must(second.Append(events, {"id"})).is_duplicate);
  CHECK(ActualOffset(second.Append(events).status()) == 1);
  Must(second.Append({{"a", "Note", "z", {}, 1}}));
  CHECK(PollOnce(&subscription) == Texts{"z"});
}

// For each path, the file's size and its bytes without trailing zeros.
using Image = std::map<std::string, std::pair<uint64_t, std::string>>;

Image ImageOf(const SimulatedDisk& disk) {
  Image image;
  for (const std::string& path : disk.Files()) {
    const std::string bytes = disk.Contents(path);
    image[path] = {bytes.size(), bytes.substr(0, bytes.find_last_not_of('\0') + 1)};
  }
  return image;
}

void WriteImage(const std::string& bytes, FileSystem* disk) {
  for (auto [path, file] : Must(SerdeFor<Image>::Deserialize(bytes))) {
    for (std::size_t slash = 0; (slash = path.find('/', slash + 1)) != std::string::npos;) {
      disk->CreateDirectory(path.substr(0, slash)).IgnoreError();  // it may exist
    }
    file.second.resize(file.first);
    Must(Must(disk->OpenFile(path, FileSystem::Open::kCreateNew))->WriteAt(0, {file.second}));
  }
}

Image WriteGoldenStore() {
  SimulatedDisk disk;
  OpenStore open({.directory = "log", .background_thread = false, .file_system = &disk});
  Must(open.store.Append({{"a", "Note", "x", {"t"}}, {"b", "T", "y", {"t"}, kNoStream, 2}},
                         {"kept"}));
  open.Add("c", "z", {"t"}, "erased");
  Must(Aggregates<Notebook>(open.store, {1, "1"}).Load("a"));
  Must(open.store.Erase({.stream = "c"}));
  Must(open.log.Close());
  return ImageOf(disk);
}

TEST_CASE("the golden event store opens with its index, snapshot and command IDs") {
  MemoryFileSystem disk;
  WriteImage(Golden("event_store", ToBytes(WriteGoldenStore())), &disk);
  const OpenStore open(
      {.directory = "log", .open_mode = OpenMode::kExisting, .file_system = &disk});
  EventPage page;
  Must(Must(open.store.Subscribe({.query = {{.tags = {"t"}}}})).Poll(absl::ZeroDuration(), &page));
  REQUIRE(DataOf(page) == Texts{"x", "y", "-c"});
  CHECK(page.checkpoint() == 5);
  CHECK(page[0].commit_position() == 1);
  CHECK(page[1].schema_version() == 2);
  CHECK(open.Add("a", "", {}, "kept") == 1);
  CHECK(Must(open.store.Append({{"a", "Note"}, {"b", "T"}}, {"kept"})).is_duplicate);
  CHECK(absl::IsInvalidArgument(open.store.Append({{"c", "Note"}}, {"kept"}).status()));
  CHECK(open.Add("c", "", {}, "erased") == 2);
  const Notebook notebook = Must(Aggregates<Notebook>(open.store, {1, "1"}).Load("a"));
  CHECK(notebook.text == "x");
  CHECK(notebook.applied == 0);
}

TEST_CASE("the golden partial erasure keeps its version and the subject of its command") {
  SimulatedDisk written;
  OpenStore writer({.directory = "log", .background_thread = false, .file_system = &written});
  writer.Add("a", "x", {"t"}, "erased");
  writer.Add("a", "y");
  writer.Erase({.tag = "t"});
  Must(writer.log.Close());
  MemoryFileSystem disk;
  WriteImage(Golden("event_store_erasure", ToBytes(ImageOf(written))), &disk);
  const OpenStore open(
      {.directory = "log", .open_mode = OpenMode::kExisting, .file_system = &disk});
  CHECK(Must(open.store.Version("a")) == 2);
  CHECK(open.Add("a", "", {}, "erased") == 0);
  CHECK(absl::IsInvalidArgument(open.store.Append({{"b", "Note"}}, {"erased"}).status()));
}

}  // namespace
}  // namespace eventlog::test
