// wide_values DIRECTORY: checks offsets and times that exceed 32 bits. Run it with the clock in
// 2040.
#include <iostream>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"

namespace {

absl::Status Expect(bool holds, const char* fact) {
  return holds ? absl::OkStatus() : absl::InternalError(std::string("not true: ") + fact);
}

absl::Status CheckLargeFile(const std::string& path) {
  constexpr int64_t kOffset = int64_t{5} << 30;
  using eventlog::FileSystem;
  EVENTLOG_ASSIGN_OR_RETURN(auto file,
                            FileSystem::Posix()->OpenFile(path, FileSystem::Open::kCreateNew));
  EVENTLOG_RETURN_IF_ERROR(file->Allocate(kOffset, 4));
  EVENTLOG_RETURN_IF_ERROR(file->WriteAt(kOffset, {"wide"}));
  EVENTLOG_RETURN_IF_ERROR(file->Truncate(kOffset + 3));
  EVENTLOG_ASSIGN_OR_RETURN(file, FileSystem::Posix()->OpenFile(path, FileSystem::Open::kReadOnly));
  std::string bytes(3, ' ');
  EVENTLOG_RETURN_IF_ERROR(file->ReadAt(kOffset, absl::MakeSpan(bytes)));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file->Size());
  return Expect(bytes == "wid" && size == kOffset + 3, "a file can exceed 4 GiB");
}

absl::Status CheckTime(const std::string& directory) {
  const eventlog::LogOptions options = {.directory = directory, .shared = true};
  EVENTLOG_ASSIGN_OR_RETURN(auto owner, eventlog::Log::Open(options));
  EVENTLOG_ASSIGN_OR_RETURN(auto guest, eventlog::Log::Open(options));
  EVENTLOG_ASSIGN_OR_RETURN(auto topic, guest.OpenTopic("t"));
  EVENTLOG_RETURN_IF_ERROR(topic.Append({.value = "x"}));
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, owner.NewConsumer({.topics = {"t"}}));
  eventlog::ConsumerRecords records;
  EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::Minutes(1), &records));
  EVENTLOG_RETURN_IF_ERROR(Expect(
      records.size() == 1 && absl::UTCTimeZone().At(records[0].timestamp()).cs.year() == 2040,
      "the record's timestamp is in 2040"));
  return consumer.Poll(absl::Milliseconds(100), &records);  // must time out
}

}  // namespace

int main(int /*argc*/, char** argv) {
  const std::string directory = argv[1];
  absl::Status status = CheckLargeFile(directory + "/large");
  status.Update(CheckTime(directory + "/log"));
  std::cout << status << "\n";
  return status.ok() ? 0 : 1;
}
