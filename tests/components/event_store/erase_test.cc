// Erasure, also with crashes and I/O errors. [promise:event-erasure]
#include <algorithm>

#include "components/event_store/stores.h"
#include "eventlog/managed_topic.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/lab/simulated_disk.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Survival = SimulatedDisk::Survival;

LogOptions LogOn(FileSystem* disk) {
  return {.directory = "log",
          .background_thread = false,
          .max_write_bytes = 64 << 10,
          .max_record_bytes = 64 << 10,
          .file_system = disk,
          .tuning = {.journal_bytes = 1 << 20}};
}

Texts FilesWithSecret(const SimulatedDisk& disk) {
  Texts files = disk.Files();
  std::erase_if(files, [&](const std::string& file) {
    return disk.Contents(file).find("SECRET") == std::string::npos;
  });
  return files;
}

std::string LoadText(const EventStore& store, std::string_view stream) {
  return Must(Aggregates<Notebook>(store, {1, "1"}).Load(stream)).text;
}

// Has events to erase in two rolled segments, in the journal and in two snapshots.
struct StoreWithSecrets {
  StoreWithSecrets() {
    for (int i = 0; i < 36; ++i) {
      open.Add("other", kept.emplace_back(std::to_string(i) + std::string(4000, '.')));
      if (i % 18 == 0) open.Add("SECRET-stream", "SECRET", {"ann", "SECRET-tag"});
    }
    open.Add("mixed", kept.emplace_back("kept"));
    last = open.Add("mixed", "SECRET", {"ann"}, "command");
    CHECK(LoadText(open.store, "mixed") == "keptSECRET");
    CHECK(LoadText(open.store, "SECRET-stream") == "SECRETSECRET");
    REQUIRE(FilesWithSecret(disk).size() >= 3);
  }

  void CheckHidden(const OpenStore& now) const {
    REQUIRE((ReadAll(now.store) == kept));
    REQUIRE(ReadAll(now.store, {{.tags = {"SECRET-tag"}}}).empty());
    REQUIRE(Must(now.store.Version("SECRET-stream")) == kNoStream);
    REQUIRE(LoadText(now.store, "mixed") == "kept");
    REQUIRE(Must(now.store.Version("mixed")) > last);
    REQUIRE(Must(now.store.Append({{"mixed", "Note"}}, {"command"})).position == last);
  }

  // Returns whether the erasure had begun.
  bool CheckRecovery(SimulatedDisk* crashed) const {
    const OpenStore recovered(LogOn(crashed));
    if (Must(recovered.store.Describe()).head == last) {
      REQUIRE(ReadAll(recovered.store).size() == kept.size() + 3);
      return false;
    }
    REQUIRE(FilesWithSecret(*crashed) == Texts());
    REQUIRE(FilesWithSecret(*crashed->AfterPowerLoss(Survival::kNothing, 0)) == Texts());
    REQUIRE(Must(recovered.store.Describe()).unfinished_erasures.empty());
    CheckHidden(recovered);
    return true;
  }

  SimulatedDisk disk;
  FaultFileSystem faults{&disk};
  OpenStore open{LogOn(&faults), kSmallSegments};
  Texts kept;
  int64_t last = 0;
};

TEST_CASE("recovery finishes an erasure after a power loss or a kill at any call", "[once]") {
  StoreWithSecrets secrets;
  std::vector<std::unique_ptr<SimulatedDisk>> crashes;
  secrets.faults.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "ReadAt" || call.name == "Size") return absl::OkStatus();
    crashes.push_back(secrets.disk.AfterKill());
    for (const Survival survival : {Survival::kNothing, Survival::kSome}) {
      crashes.push_back(secrets.disk.AfterPowerLoss(survival, crashes.size()));
    }
    return absl::OkStatus();
  });
  const absl::Status erased = secrets.open.store.Erase({.tag = "ann"}).status();
  secrets.faults.Heal();
  Must(erased);
  CHECK(FilesWithSecret(secrets.disk) == Texts());
  CHECK(FilesWithSecret(*secrets.disk.AfterPowerLoss(Survival::kNothing, 0)) == Texts());
  std::size_t finished = 0;
  for (std::size_t i = 0; i < crashes.size(); ++i) {
    CAPTURE(i);
    if (secrets.CheckRecovery(crashes[i].get())) ++finished;
    crashes[i].reset();
  }
  CHECK(finished > 200);
  CHECK(finished + 12 > crashes.size());
}

TEST_CASE("an erasure that runs out of space hides its events, and the next one finishes it") {
  StoreWithSecrets secrets;
  const EventStore& store = secrets.open.store;
  int drafts_left = GENERATE(0, 1, 2, 3);
  secrets.faults.Intercept([&](const FaultFileSystem::Call& call) {
    const bool is_draft = call.name == "Rename" && call.path.ends_with(".log.tmp");
    if (!is_draft || drafts_left-- > 0) return absl::OkStatus();
    return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call);
  });
  CHECK(ReasonOf(store.Erase({.tag = "ann"}).status()) == ErrorReason::kDiskFull);
  const auto reopened = EventStore::Open(secrets.open.log, "events");
  secrets.faults.Heal();
  CHECK(Must(Must(reopened).Describe()).unfinished_erasures ==
        std::vector<Erasure>{{.tag = "ann"}});
  secrets.CheckHidden(secrets.open);
  Must(store.Append({{"new", "Note", secrets.kept.emplace_back("later"), {"ann"}}}));
  Must(store.Erase({.stream = "unrelated"}));
  CHECK(FilesWithSecret(secrets.disk) == Texts());
  secrets.CheckHidden(secrets.open);
}

// Runs a hook while it is being loaded.
struct InterruptedNotebook {
  using Event = Notebook::Event;
  static inline std::function<void()> hook;
  std::string text;
  using Serde = MembersSerde<&InterruptedNotebook::text>;

  void Apply(const Note& note) {
    text += note.text;
    if (hook != nullptr) std::exchange(hook, nullptr)();
  }
};

TEST_CASE("a load that overlaps an erasure saves no snapshot") {
  StoreWithSecrets secrets;
  InterruptedNotebook::hook = [&] { secrets.open.Erase({.tag = "ann"}); };
  Must(Aggregates<InterruptedNotebook>(secrets.open.store, {1, "2"}).Load("mixed"));
  CHECK(FilesWithSecret(secrets.disk) == Texts());
}

TEST_CASE("every subscription receives an erasure notice in order, and the stream starts anew") {
  const OpenStore open;
  open.Add("a", "0");
  const int64_t version = open.Add("a", "1");
  auto live = Must(open.store.Subscribe({.query = {{.types = {"Note"}}}, .max_poll_events = 1}));
  CHECK(PollOnce(&live) == Texts{"0"});
  Must(open.store.Erase({.stream = "a"}));
  CHECK(absl::IsAborted(open.store.Append({{"a", "Note", "", {}, version}}).status()));
  Must(open.store.Append({{"a", "Note", "2", {}, kNoStream}}));
  CHECK(PollOnce(&live) == Texts{"-a"});
  CHECK(PollOnce(&live) == Texts{"2"});
  auto rebuilt = Must(open.store.Subscribe({}));
  CHECK(PollOnce(&rebuilt) == Texts{"-a", "2"});
}

TEST_CASE("an erasure changes the version of exactly the streams that it changes") {
  const OpenStore open;
  const Aggregates<Notebook> notebooks(open.store);
  const int64_t first = open.Add("a", "0", {"first"});
  const int64_t middle = open.Add("a", "1");
  const int64_t other = open.Add("b", "");
  int64_t version = open.Add("a", "2", {"last"});
  const auto append = [&](int64_t expected) {
    return open.store.Append({{"a", "Note", "3", {}, expected}}).status();
  };
  const bool finishes = GENERATE(false, true);
  for (const char* tag : {"first", "last"}) {
    const int64_t notice = Must(open.store.Hide({{.tag = tag}}, absl::Hours(1))).position;
    Must(open.store.Hide({{.tag = "unrelated"}}, absl::Hours(1)));
    if (finishes) Must(open.store.FinishErasures());
    for (const int64_t stale : {first, middle, version}) {
      CHECK(ActualOffset(append(stale)) == notice);
    }
    Must(notebooks.Get("a", &version));
    CHECK(version == notice);
    CHECK(Must(open.Other().Version("a")) == notice);
    CHECK(Must(open.store.Version("b")) == other);
  }
  Must(append(version));
  CHECK(Must(notebooks.Get("a", &version))->text == "13");
  CHECK(version == Must(open.store.Describe()).head);
}

TEST_CASE("an erasure keeps more command IDs than fit into one write") {
  SimulatedDisk disk;
  const OpenStore open(LogOn(&disk));
  const auto id = [](int i) { return std::string(1000, 'c') + std::to_string(i); };
  for (int i = 0; i < 200; ++i) open.Add("a", "SECRET", {}, id(i));
  Must(open.store.Erase({.stream = "a"}));
  for (int i = 0; i < 200; ++i) CHECK(open.Add("a", "SECRET", {}, id(i)) == i);
  CHECK(FilesWithSecret(disk) == Texts());
}

TEST_CASE("many erasures of recent events leave few segments", "[not-tiny]") {
  SimulatedDisk disk;
  const OpenStore open(LogOn(&disk));
  for (int i = 0; i < 60; ++i) {
    open.Add("kept", "");
    open.Add("a", "");
    Must(open.store.Erase({.stream = "a"}));
  }
  const Texts files = disk.Files();
  CHECK(std::count_if(files.begin(), files.end(), [](auto& f) { return f.ends_with(".log"); }) <
        10);
  CHECK(ReadAll(open.store).size() == 60);
}

TEST_CASE("the next backup after an erasure replaces the erased events") {
  StoreWithSecrets secrets;
  Must(secrets.open.log.Backup("backup"));
  Must(secrets.open.log.Close());
  if (GENERATE(false, true)) {
    for (const std::string& file : secrets.disk.Files()) {
      if (file.starts_with("/log/")) secrets.disk.Delete(file);
    }
    Must(secrets.disk.Rename("log", "lost"));
    Must(Log::Restore("backup", "log", &secrets.disk));
  }
  OpenStore reopened(LogOn(&secrets.disk));
  Must(reopened.store.Erase({.tag = "ann"}));
  Must(reopened.log.Backup("backup"));
  Must(Log::Restore("backup", "restored", &secrets.disk));
  CHECK(FilesWithSecret(secrets.disk) == Texts());
  secrets.CheckHidden(OpenStore({.directory = "restored", .file_system = &secrets.disk}));
}

TEST_CASE("an erasure does not conceal lost events from the next backup") {
  StoreWithSecrets secrets;
  Must(secrets.open.log.Backup("backup"));
  Must(Must(ManagedTopic::Open(secrets.open.log, "events")).Erase({0}));
  Must(secrets.open.store.Erase({.tag = "ann"}));
  CHECK(ReasonOf(secrets.open.log.Backup("backup")) == ErrorReason::kDurableDataMissing);
}

TEST_CASE("an erasure reaches a snapshot that lookups no longer find") {
  SimulatedDisk disk;
  OpenStore open(LogOn(&disk));
  open.Add("a", "SECRET");
  open.Add("b", "kept");
  LoadText(open.store, "a");
  LoadText(open.store, "b");
  Must(GENERATE(true, false) ? Must(open.log.OpenTopic("events.snapshots")).DeleteRecords(0, 1)
                             : Must(ManagedTopic::Open(open.log, "events")).Erase({0}));
  Must(open.store.Erase({.stream = "a"}));
  CHECK(FilesWithSecret(disk) == Texts());
}

TEST_CASE("an erasure is complete after either topic of the store was deleted") {
  StoreWithSecrets secrets;
  const std::string topic = GENERATE("events", "events.snapshots");
  Must(secrets.open.log.DeleteTopic(topic));
  Must((topic == "events" ? secrets.open.Other() : secrets.open.store).Erase({.tag = "ann"}));
  CHECK(FilesWithSecret(secrets.disk) == Texts());
}

TEST_CASE("EraseAll rewrites each segment once, and Open does not wait for it") {
  StoreWithSecrets secrets;
  int rewrites = 0;
  secrets.faults.Intercept([&](const FaultFileSystem::Call& call) {
    const bool is_draft = call.name == "SyncData" && call.path.ends_with(".log.tmp") &&
                          call.path.find("/1-0/") != std::string::npos;
    if (is_draft && ++rewrites == 1) {
      CHECK(Must(secrets.open.Other().Describe()).unfinished_erasures.size() == 3);
    }
    return absl::OkStatus();
  });
  const auto erased = secrets.open.store.EraseAll(
      {{.tag = "ann"}, {.stream = "SECRET-stream"}, {.tag = "SECRET-tag"}});
  secrets.faults.Heal();
  CHECK(Must(erased) == secrets.last + 3);
  CHECK(rewrites == 3);
  secrets.CheckHidden(secrets.open);
}

TEST_CASE("an erasure is unfinished as long as a replaced segment cannot be deleted") {
  StoreWithSecrets secrets;
  const std::string partition = GENERATE("1-0", "2-0");
  secrets.faults.Intercept([partition](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "Remove" &&
                       call.path.ends_with(partition + "/" + std::string(20, '0') + ".log");
    return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                 : absl::OkStatus();
  });
  CHECK_FALSE(secrets.open.store.Erase({.tag = "ann"}).ok());
  Must(secrets.open.log.Close());
  OpenStore reopened(LogOn(&secrets.faults));
  CHECK(Must(reopened.store.Describe()).unfinished_erasures.size() == 1);
  secrets.faults.Heal();
  Must(EventStore::Open(reopened.log, "events"));
  CHECK(FilesWithSecret(secrets.disk) == Texts());
}

TEST_CASE("guests and read-only logs drop their cached copies of erased events") {
  const TempDir directory;
  const OpenStore owner({.directory = directory.path(), .shared = true}, kSmallSegments);
  owner.Add("a", "SECRET");
  for (int i = 0; i < 40; ++i) owner.Add("b", std::string(4000, '.'));
  const OpenStore guest({.directory = directory.path(), .shared = true});
  OpenStore reader({.directory = directory.path(), .open_mode = OpenMode::kReadOnly});
  for (const EventStore& store : {guest.store, reader.store}) {
    CHECK(ReadAll(store).front() == "SECRET");
    CHECK(Must(store.Version("a")) == 0);
  }
  CHECK(ReasonOf(reader.store.Erase({.stream = "a"}).status()) == ErrorReason::kReadOnly);
  Must(guest.store.Erase({.stream = "a"}));
  const int64_t head = owner.Add("b", "");
  while (Must(reader.store.Describe()).head < head) Must(reader.log.RunMaintenance());
  for (const EventStore& store : {guest.store, reader.store}) {
    CHECK(ReadAll(store).size() == 41);
    CHECK(Must(store.Version("a")) == kNoStream);
  }
}

TEST_CASE("a read in a read-only log outlasts erasures of other events, but not of its own") {
  const TempDir directory;
  const OpenStore writer({.directory = directory.path()});
  writer.Add("a", "kept");
  writer.Add("b", "early", {"t"});
  writer.Add("b", "late", {"t", "late"});
  OpenStore reader({.directory = directory.path(), .open_mode = OpenMode::kReadOnly});
  const auto erase = [&](const Erasure& erasure) {
    const int64_t notice = Must(writer.store.Erase(erasure));
    const auto describe = [&] { return reader.store.Describe(); };
    while (Must(Concurrently(describe)).head <= notice) Must(reader.log.RunMaintenance());
  };
  const Erasure last =
      GENERATE(Erasure{.tag = "other"}, Erasure{.tag = "t"}, Erasure{.stream = "b"});
  Texts seen;
  const auto see = [&](const EventView& event) {
    seen.emplace_back(event.data());
    return absl::OkStatus();
  };
  Must(reader.store.Execute("", [&](Command& command) {
    seen.clear();
    erase({.stream = "other"});
    EVENTLOG_RETURN_IF_ERROR(command.Read({}, see));
    erase(last);
    return command.Read({{.tags = {"late"}}}, see);
  }));
  CHECK(seen == (last.tag == "other" ? Texts{"kept", "early", "late", "late"} : Texts{"kept"}));
}

TEST_CASE("a read-only log never combines an erasure with an earlier head") {
  const TempDir directory;
  const OpenStore writer({.directory = directory.path()}, kSmallSegments);
  int holder = 0;
  const auto replace_holder = [&] {
    const std::string previous = std::to_string(holder++);
    writer.Add("seat", std::to_string(holder), {std::to_string(holder)});
    Must(writer.store.Erase({.tag = previous}));
  };
  replace_holder();
  const OpenStore reader({.directory = directory.path(),
                          .open_mode = OpenMode::kReadOnly,
                          .background_thread = false});
  replace_holder();
  CHECK(ReadAll(reader.store) == Texts{"2"});
  Texts seen;
  Must(reader.store.Execute("", [&](Command& command) {
    seen.clear();
    replace_holder();
    return command.Read({{.stream = "seat"}}, [&](const EventView& event) {
      seen.emplace_back(event.data());
      return absl::OkStatus();
    });
  }));
  CHECK(seen == Texts{std::to_string(holder)});
}

TEST_CASE("a read-only log uses the snapshots that an erasure has not deleted") {
  const TempDir directory;
  const OpenStore writer({.directory = directory.path()});
  const auto load = [](const OpenStore& open, const std::string& stream) {
    return Must(Aggregates<Notebook>(open.store, {.snapshot_every = 1, .snapshot_format = "1"})
                    .Load(stream));
  };
  for (const char* stream : {"a", "b"}) {
    writer.Add(stream, "secret", {stream});
    writer.Add(stream, "!");
    load(writer, stream);
  }
  OpenStore reader({.directory = directory.path(),
                    .open_mode = OpenMode::kReadOnly,
                    .background_thread = false});
  CHECK(load(reader, "a").text == "secret!");
  Must(writer.store.Erase({.tag = "a"}));
  const int64_t head = writer.Add("c", "");
  while (Must(reader.store.Describe()).head < head) absl::SleepFor(absl::Milliseconds(1));
  CHECK(load(reader, "a").text == "!");
  Must(reader.log.RunMaintenance());
  CHECK(load(reader, "b").applied == 0);
}

}  // namespace
}  // namespace eventlog::test
