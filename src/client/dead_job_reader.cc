#include "client/dead_job_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "client/existing_topic.h"
#include "client/handle_access.h"
#include "client/redriven_jobs.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {
namespace {

template <typename Number>
Number NumberIn(const RecordView& letter, std::string_view header) {
  Number number = 0;
  return absl::SimpleAtoi(ToAbsl(letter.headers().Last(header).value_or("")), &number) ? number : 0;
}

}  // namespace

struct DeadJobReader::Search {
  explicit Search(absl::Span<const std::string> ids) : missing(ids.begin(), ids.end()) {
    for (const std::string& id : missing) {
      if (const auto job = JobId::Parse(id); job.ok()) offsets.insert(job->position.offset);
    }
  }

  std::set<std::string, std::less<>> missing;  // no dead letter was found, or only a removed one
  std::set<int64_t> offsets;                   // in the wanted IDs
  Found found;
  // By partition, the entry of the first indexed dead letter. Those of earlier entries are deleted,
  // or have been searched.
  std::map<int32_t, int64_t> first_entries;
};

absl::Status DeadJobReader::Open() {
  if (options_.group.empty() || HandleAccess::Cluster(*log_) != nullptr) {
    return MakeError(ErrorReason::kInvalidOption,
                     "DeadJobs needs a group, and a log that is not a Kafka cluster");
  }
  const std::string& name = options_.dead_letter_topic;
  EVENTLOG_ASSIGN_OR_RETURN(
      std::optional<Topic> topic,
      FindTopic(log_, name.empty() ? DeadLetter::TopicOf(options_.group) : name));
  if (topic.has_value()) letters_.emplace(log_, *std::move(topic));
  return absl::OkStatus();
}

bool DeadJobReader::IsSelected(const RecordView& letter) const {
  const HeadersView headers = letter.headers();
  return headers.Last(DeadLetter::kGroup) == options_.group &&
         (options_.topic.empty() || headers.Last(DeadLetter::kTopic) == options_.topic);
}

absl::Status DeadJobReader::Read(const LetterPosition& first,
                                 DeadLetterTopic::Visitor visit) const {
  if (!letters_.has_value()) return absl::OkStatus();
  const auto select = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    if (!IsSelected(letter)) return true;
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_removed, letters_->IsRemoved(letter));
    return is_removed ? true : visit(letter);
  };
  bool continues = true;
  for (LetterPosition from = first; continues && from.partition < letters_->topic().partitions();
       from = {from.partition + 1, 0}) {
    EVENTLOG_ASSIGN_OR_RETURN(continues, letters_->Read(from.partition, from.offset, select));
  }
  return absl::OkStatus();
}

absl::Status DeadJobReader::ReadAt(const LetterPosition& position,
                                   DeadLetterTopic::Visitor visit) const {
  const auto visit_one = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    if (letter.offset() == position.offset) EVENTLOG_RETURN_IF_ERROR(visit(letter));
    return false;
  };
  return letters_->Read(position.partition, position.offset, visit_one).status();
}

absl::StatusOr<DeadJobReader::Found> DeadJobReader::Locate(absl::Span<const std::string> ids) {
  if (!letters_.has_value()) return Found();
  Search search(ids);
  for (int32_t partition = 0; partition < letters_->topic().partitions(); ++partition) {
    if (!search.missing.empty()) EVENTLOG_RETURN_IF_ERROR(SearchUnindexed(partition, &search));
  }
  for (const std::string& id : ids) {
    if (search.missing.contains(id)) EVENTLOG_RETURN_IF_ERROR(SearchIndexed(id, &search));
  }
  return std::move(search.found);
}

absl::Status DeadJobReader::SearchUnindexed(int32_t partition, Search* search) {
  const auto visit = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    if (letter.headers().Last(DeadLetter::kGroup) != options_.group) return true;
    EVENTLOG_RETURN_IF_ERROR(Match(letter, search));
    if (search->missing.empty()) return false;
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> entry, EntryOf(letter));
    if (entry.has_value()) search->first_entries[partition] = *entry;
    return !entry.has_value();
  };
  return letters_->Read(partition, 0, visit).status();
}

// The entry of a removed dead letter's job may belong to a later death.
absl::StatusOr<std::optional<int64_t>> DeadJobReader::EntryOf(const RecordView& letter) {
  const auto id = JobIdHeaderOf(letter);
  if (!id.has_value()) return std::nullopt;
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<JobMove> moves, index_.MovesOf(*id));
  const JobMove* const death = LastMoveInto(moves, letters_->topic());
  if (death == nullptr) return std::nullopt;
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_removed, letters_->IsRemoved(letter));
  return is_removed ? std::nullopt : std::optional(death->entry);
}

absl::Status DeadJobReader::SearchIndexed(const std::string& id, Search* search) {
  const Topic& topic = letters_->topic();
  const absl::StatusOr<JobId> own = JobId::Parse(id);
  if (own.ok() && JobPlace{.from = *own}.IsIn(*HandleAccess::State(topic))) {
    if (own->partition < 0 || own->partition >= topic.partitions()) return absl::OkStatus();
    return ReadAt({own->partition, own->position.offset},
                  [&](const RecordView& letter) -> absl::StatusOr<bool> {
                    EVENTLOG_RETURN_IF_ERROR(Match(letter, search));
                    return false;
                  });
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<JobMove> moves, index_.MovesOf(id));
  const JobMove* const death = LastMoveInto(moves, topic);
  if (death == nullptr) return absl::OkStatus();
  const JobId& from = death->place.from;
  const auto first = search->first_entries.find(from.partition);
  if (first == search->first_entries.end() || death->entry < first->second) return absl::OkStatus();
  const auto visit = [&](const RecordView& letter) -> absl::StatusOr<bool> {
    if (letter.headers().Last(DeadLetter::kGroup) != options_.group ||
        (JobIdHeaderOf(letter) != id && letter.key() != id)) {
      return true;
    }
    EVENTLOG_RETURN_IF_ERROR(Match(letter, search));
    return false;
  };
  return letters_->Read(from.partition, from.position.offset, visit).status();
}

absl::Status DeadJobReader::Match(const RecordView& letter, Search* search) {
  if (!IsSelected(letter)) return absl::OkStatus();
  std::vector<std::string> names;
  if (IsEarlyJobId(letter.key())) names.emplace_back(letter.key());
  if (search->offsets.contains(letter.offset())) names.push_back(letters_->IdOf(letter));
  if (const auto id = JobIdHeaderOf(letter); id.has_value()) {
    names.emplace_back(*id);
  } else if (search->offsets.contains(NumberIn<int64_t>(letter, DeadLetter::kOffset))) {
    EVENTLOG_ASSIGN_OR_RETURN(names.emplace_back(), IdOf(letter));  // reads the job's record
  }
  for (const std::string& name : names) {
    if (!search->missing.contains(name)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_removed, letters_->IsRemoved(letter));
    search->found[name] = {{letter.partition(), letter.offset()}, is_removed};
    if (!is_removed) search->missing.erase(name);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> DeadJobReader::IdOf(const RecordView& letter) {
  const auto [topic, is_new] =
      topics_.try_emplace(std::string(letter.headers().Last(DeadLetter::kTopic).value_or("")));
  if (is_new) {
    EVENTLOG_ASSIGN_OR_RETURN(topic->second, FindTopic(log_, topic->first));
  }
  if (!topic->second.has_value()) return letters_->IdOf(letter);
  EVENTLOG_ASSIGN_OR_RETURN(std::optional<std::string> id,
                            IdOfDeadJob(letter, *topic->second, options_.group));
  return id.has_value() ? *std::move(id) : letters_->IdOf(letter);
}

absl::StatusOr<DeadJob> DeadJobReader::Describe(const RecordView& letter) {
  const auto text = [&letter](std::string_view header) {
    return std::string(letter.headers().Last(header).value_or(""));
  };
  EVENTLOG_ASSIGN_OR_RETURN(std::string id, IdOf(letter));
  return DeadJob{.job = {.id = std::move(id),
                         .partition = NumberIn<int32_t>(letter, DeadLetter::kPartition),
                         .offset = NumberIn<int64_t>(letter, DeadLetter::kOffset),
                         .state = JobState::kDead,
                         .delivery_count = NumberIn<int32_t>(letter, DeadLetter::kDeliveryCount),
                         .outcome = text(DeadLetter::kMessage)},
                 .topic = text(DeadLetter::kTopic),
                 .details = text(DeadLetter::kDetails),
                 .letter = letter.ToOwned()};
}

// Only this group writes to its default topic.
absl::StatusOr<bool> DeadJobReader::SelectsWholeTopic() const {
  if (letters_->topic().name() != DeadLetter::TopicOf(options_.group)) return false;
  if (options_.topic.empty()) return true;
  EVENTLOG_ASSIGN_OR_RETURN(const auto starts, log_->CommittedOffsets(options_.group));
  return !starts.empty() && std::all_of(starts.begin(), starts.end(), [this](const auto& start) {
    return start.topic == options_.topic;
  });
}

absl::StatusOr<int64_t> DeadJobReader::Count() const {
  constexpr int64_t kExactlyCountedLetters = 100;  // others may have appended a few records
  if (!letters_.has_value()) return 0;
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_whole, SelectsWholeTopic());
  if (is_whole) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offsets, letters_->CountOffsets());
    if (offsets > kExactlyCountedLetters) return offsets;
  }
  int64_t count = 0;
  EVENTLOG_RETURN_IF_ERROR(Read({}, [&count](const RecordView&) {
    ++count;
    return true;
  }));
  return count;
}

}  // namespace eventlog::inline v1::internal
