#include "connect/dead_letters.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/text.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxReasonBytes = 4096;
constexpr std::string_view kPart = "__dlq.errors.part";

template <typename Number>
void ReadNumber(const RecordView& letter, std::string_view header, Number* number) {
  if (!absl::SimpleAtoi(ToAbsl(letter.headers().Last(header).value_or("")), number)) *number = -1;
}

void AddOrigin(std::string_view partition, std::string_view connector, const absl::Status& why,
               Record* record) {
  Headers& headers = record->headers;
  headers.Add(DeadLetter::kTopic, record->topic);
  headers.Add(DeadLetter::kPartition, partition);
  headers.Add(DeadLetter::kOffset, std::to_string(record->offset));
  headers.Add(DeadLetter::kGroup, connector);
  headers.Add(DeadLetter::kDeliveryCount, "1");
  headers.Add(DeadLetter::kMessage, ToStd(why.message()).substr(0, kMaxReasonBytes));
  // Append rejects a timestamp before 1970. This value selects the current time.
  if (record->timestamp < absl::UnixEpoch()) record->timestamp = absl::InfinitePast();
}

}  // namespace

Record ToDeadLetter(Record record, std::string_view connector, const absl::Status& why) {
  AddOrigin(std::to_string(record.partition), connector, why, &record);
  return record;
}

std::vector<Record> ToDeadLetterParts(Record record, std::string_view connector,
                                      const absl::Status& why, std::size_t part_bytes) {
  const std::string value = std::exchange(record.value, std::nullopt).value_or("");
  AddOrigin("", connector, why, &record);
  std::vector<Record> parts((value.size() + part_bytes - 1) / part_bytes, record);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    parts[i].value = value.substr(i * part_bytes, part_bytes);
    parts[i].headers.Add(kPart, fmt::format("{}/{}", i + 1, parts.size()));
  }
  return parts;
}

Record FromDeadLetter(const RecordView& letter) {
  Record record = letter.ToOwned();
  record.topic = letter.headers().Last(DeadLetter::kTopic).value_or(letter.topic());
  ReadNumber(letter, DeadLetter::kPartition, &record.partition);
  ReadNumber(letter, DeadLetter::kOffset, &record.offset);
  record.leader_epoch = -1;
  record.headers = Headers();
  for (const Header& header : DeadLetter::HeadersBefore(letter.headers())) {
    record.headers.Add(header.key, header.value);
  }
  return record;
}

}  // namespace eventlog::inline v1::internal
