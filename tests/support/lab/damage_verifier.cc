#include "support/lab/damage_verifier.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string_view>
#include <utility>

#include "fmt/format.h"
#include "format/arena_chunk.h"
#include "format/record_batch.h"
#include "format/segment_header.h"
#include "group/offset_store.h"

namespace eventlog::test {
namespace {

constexpr uint64_t kNoBadGroup = std::numeric_limits<uint64_t>::max();
constexpr char kCheckpoint[] = "/log/checkpoint";
constexpr char kCatalog[] = "/log/catalog";

// Returns whether the log is complete without this file.
bool IsNonessential(std::string_view path) {
  return path.ends_with(".index") || path.ends_with(".timeindex") || path.ends_with(".keyindex") ||
         path.ends_with(".keyindex-partial") || path.ends_with(".keysummary") ||
         path.ends_with(".tmp") || path.ends_with("/lock");
}

class DamageVerifier {
 public:
  DamageVerifier(const LogImage& truth, const Damage& damage, RecoveryMode mode, Log* log)
      : truth_(truth), damage_(damage), mode_(mode), log_(log), report_(log->recovery_report()) {}

  std::string Run(DamageOutcome* outcome);

 private:
  std::string VerifyJournalGroups();
  std::string VerifyTopics();
  std::string VerifyPartitionRecords(const TopicPartition& place, const PartitionImage& image);
  // Checks whether an unreadable record is allowed to be missing. Returns the violation, if any.
  std::string VerifyLoss(const TopicPartition& place, const PartitionImage& image,
                         const Reading& found, int64_t offset);
  std::string VerifyTruncation(const PartitionImage& image, const Reading& found, int64_t offset);
  std::string VerifyRepaired(const TopicPartition& place, const PartitionImage& image,
                             int64_t offset);
  std::string VerifyCommits();
  bool InReplayedGroup(const Extent& extent) const { return extent.sequence != 0; }
  // Returns whether the file was modified at all. It may have been replaced by another valid file.
  bool IsHit(const std::string& path) const {
    return Damages(damage_, {{}, 0, 0, path, 0, std::numeric_limits<int64_t>::max()});
  }
  // Returns whether the header was destroyed, so that no trace of the data is left.
  bool IsErased(const Extent& extent) const {
    return std::any_of(
        damage_.changes.begin(), damage_.changes.end(), [&](const FileDamage& change) {
          const std::size_t header_bytes =
              extent.in_arena ? internal::kArenaSlotBytes : internal::kBatchHeaderBytes;
          return change.path == extent.path && change.begin <= extent.begin &&
                 change.end >= extent.begin + static_cast<int64_t>(header_bytes);
        });
  }
  bool IsStale(const std::string& path) const { return damage_.strays && IsHit(path); }
  bool HeaderIsDamaged(const std::string& path) const {
    return Damages(damage_, {{}, 0, 0, path, 0, internal::kSegmentHeaderBytes});
  }

  const LogImage& truth_;
  const Damage& damage_;
  const RecoveryMode mode_;
  Log* const log_;
  const RecoveryReport report_;
  uint64_t first_bad_group_ = kNoBadGroup;  // first corrupt journal group
  bool is_bad_group_proven_ = false;
  bool erased_ = false;  // that group is indistinguishable from unwritten space
  bool loses_ = false;
};

std::string DamageVerifier::Run(DamageOutcome* outcome) {
  if (std::string wrong = VerifyJournalGroups(); !wrong.empty()) return wrong;
  if (std::string wrong = VerifyTopics(); !wrong.empty()) return wrong;
  for (const auto& [place, image] : truth_.partitions) {
    if (std::string wrong = VerifyPartitionRecords(place, image); !wrong.empty()) {
      return fmt::format("{}-{}: {}", place.topic, place.partition, wrong);
    }
  }
  *outcome = loses_ ? DamageOutcome::kReported : DamageOutcome::kHarmless;
  return VerifyCommits();
}

// R2: recovery must not skip a missing group that an intact group or the checkpoint proves synced.
std::string DamageVerifier::VerifyJournalGroups() {
  uint64_t proven = truth_.synced_upto;
  for (const Extent& group : truth_.groups) {
    if (Damages(damage_, group)) {
      first_bad_group_ = std::min(first_bad_group_, group.sequence);
    } else {
      proven = std::max(proven, group.synced_upto);
    }
  }
  for (const Extent& group : truth_.groups) {
    if (group.sequence != first_bad_group_) continue;
    int signs = 0;  // magic, generation and sequence
    for (const auto& [from, to] : {std::pair(0, 4), std::pair(8, 16), std::pair(16, 24)}) {
      const Extent sign = {{}, 0, 0, group.path, group.begin + from, group.begin + to};
      signs += Damages(damage_, sign) ? 0 : 1;
    }
    erased_ = signs < 2 || IsStale(group.path);  // stale: an intact older group replaced it
  }
  is_bad_group_proven_ = first_bad_group_ <= proven;
  if (!is_bad_group_proven_ || mode_ != RecoveryMode::kRefuse) return "";
  return fmt::format(
      "Open succeeded although journal group {} is corrupt and groups up to {} are proven synced",
      first_bad_group_, proven);
}

std::string DamageVerifier::VerifyTopics() {
  std::set<std::string> expected;
  for (const auto& [place, image] : truth_.partitions) {
    if (!place.topic.starts_with("__")) expected.insert(place.topic);
  }
  const auto listed = log_->ListTopics();
  if (!listed.ok()) return listed.status().ToString();
  if (IsStale(kCatalog)) return "";  // older catalog: checked per partition instead
  if (std::set<std::string>(listed->begin(), listed->end()) == expected) return "";
  return fmt::format("the topic list is wrong: found {} topics, expected {}", listed->size(),
                     expected.size());
}

std::string DamageVerifier::VerifyPartitionRecords(const TopicPartition& place,
                                                   const PartitionImage& image) {
  const auto found = ReadPartition(log_, place);
  if (absl::IsNotFound(found.status()) && IsStale(kCatalog)) {
    const bool betrayed =
        std::any_of(image.extents.begin(), image.extents.end(),
                    [&](const Extent& extent) { return !Damages(damage_, extent); });
    return betrayed ? "the partition is missing although its files exist" : "";
  }
  if (!found.ok()) return found.status().ToString();
  if (found->high_watermark > image.high_watermark) {
    return fmt::format("ends at {}, beyond the expected end {}", found->high_watermark,
                       image.high_watermark);
  }
  // An older checkpoint knows of fewer deletions, and a repair may truncate the whole partition.
  const bool may_fall = IsStale(kCheckpoint) || (mode_ != RecoveryMode::kRefuse &&
                                                 found->high_watermark <= image.log_start);
  if (found->log_start > image.log_start || (found->log_start < image.log_start && !may_fall)) {
    return fmt::format("starts at {} instead of {}", found->log_start, image.log_start);
  }
  for (const auto& [offset, status] : found->errors) {
    if (!IsDamageToRead(status)) return "unexpected read error: " + status.ToString();
  }
  for (const auto& [offset, fingerprint] : found->records) {
    if (offset < image.log_start && may_fall) continue;
    if (image.At(offset) == PartitionImage::kNone)
      return fmt::format("offset {} has a record that was never written", offset);
    if (image.At(offset) != fingerprint)
      return fmt::format("offset {} has undetected corruption", offset);
  }
  for (int64_t offset = image.log_start; offset < image.high_watermark; ++offset) {
    if (image.At(offset) == PartitionImage::kNone || found->records.contains(offset)) continue;
    loses_ = true;
    const std::string wrong = VerifyLoss(place, image, *found, offset);
    if (!wrong.empty()) return fmt::format("offset {}: {}", offset, wrong);
  }
  return "";
}

std::string DamageVerifier::VerifyLoss(const TopicPartition& place, const PartitionImage& image,
                                       const Reading& found, int64_t offset) {
  if (mode_ != RecoveryMode::kRefuse) return VerifyRepaired(place, image, offset);
  if (offset >= found.high_watermark) return VerifyTruncation(image, found, offset);
  if (!found.errors.contains(offset)) return "missing without an error";
  for (const Extent& extent : image.extents) {
    const bool here = extent.first <= offset && offset < extent.next;
    if (!here || InReplayedGroup(extent)) continue;
    if (Damages(damage_, extent) || (damage_.strays && IsHit(extent.path))) return "";
  }
  return "read error although the record is not corrupt";
}

// Checks a record that was truncated from the end of a partition.
std::string DamageVerifier::VerifyTruncation(const PartitionImage& image, const Reading& found,
                                             int64_t offset) {
  // A stale checkpoint combined with a corrupt segment proves less than the newest checkpoint did.
  int64_t proven = IsStale(kCheckpoint) ? 0 : image.proven_end;
  bool is_hit = first_bad_group_ != kNoBadGroup;
  bool erased = erased_;
  for (const Extent& extent : image.extents) {
    const bool damaged = Damages(damage_, extent);
    is_hit = is_hit || IsHit(extent.path);
    if (extent.first == found.high_watermark) erased = erased || IsErased(extent);
    // A stale version of a chunk is valid, only shorter.
    if (extent.in_arena) erased = erased || IsErased(extent) || IsStale(extent.path);
    if (InReplayedGroup(extent) && !damaged && extent.sequence < first_bad_group_ && image.disk) {
      proven = std::max(proven, extent.first);
      if (extent.first <= offset && offset < extent.next)
        return "truncated, but its group is intact";
    }
  }
  if (offset < proven)
    return fmt::format("truncated although offsets below {} are proven durable", proven);
  if (!is_hit) return fmt::format("truncated at {} without corruption", found.high_watermark);
  if (erased || !report_.text.empty()) return "";
  return "truncated without being reported";
}

std::string DamageVerifier::VerifyRepaired(const TopicPartition& place, const PartitionImage& image,
                                           int64_t offset) {
  const bool touched = std::any_of(image.extents.begin(), image.extents.end(),
                                   [this](const Extent& extent) { return IsHit(extent.path); });
  bool is_hit = false;
  bool erased = erased_;
  for (const Extent& extent : image.extents) {
    const bool unproven = extent.first <= offset && extent.first >= image.proven_end;
    erased =
        erased || (unproven && (IsErased(extent) || (extent.in_arena && IsStale(extent.path))));
    const bool here = extent.first <= offset && offset < extent.next;
    const bool damaged = Damages(damage_, extent);
    if (mode_ == RecoveryMode::kTruncate) {
      const bool before = extent.first <= offset;
      is_hit =
          is_hit ||
          (before && (damaged || (InReplayedGroup(extent) && extent.sequence >= first_bad_group_) ||
                      (!InReplayedGroup(extent) && HeaderIsDamaged(extent.path))));
    } else if (here && !damaged && !InReplayedGroup(extent)) {
      // After the checkpoint, recovery scans batch by batch and stops at the first corrupt one.
      const bool hidden = touched && (offset >= image.proven_end || damage_.strays);
      if (!hidden) return "skipped although its batch is intact";
      is_hit = true;
    } else if (here && !damaged &&
               (extent.sequence < first_bad_group_ || (is_bad_group_proven_ && !damage_.strays))) {
      // If a group appears twice, it is ambiguous which groups followed it.
      return "skipped although its group is intact";
    } else {
      is_hit = is_hit || here;
    }
  }
  if (!is_hit && !IsStale(kCheckpoint)) return "lost although nothing was corrupted";
  const auto told = [&](const TopicPartitionOffset& cut) {
    return cut.topic == place.topic && cut.partition == place.partition;
  };
  const bool is_told = std::any_of(report_.cut.begin(), report_.cut.end(), told);
  return is_told || erased || !report_.text.empty() ? "" : "lost without being reported";
}

// The committed offsets must match exactly the surviving records of __consumer_offsets.
std::string DamageVerifier::VerifyCommits() {
  const auto commits = CommitsOf(*log_);
  if (!commits.ok()) return "committed offsets: " + commits.status().ToString();
  const CommittedOffsets& found = *commits;
  const CommittedOffsets& all = truth_.commits.rbegin()->second;
  if (found == all) return "";
  if (mode_ == RecoveryMode::kRefuse) {
    const auto described = log_->DescribeTopic(internal::kConsumerOffsetsTopic);
    const int64_t end =
        described.ok() ? described->partitions.front().watermarks.high_watermark : 0;
    const auto at = truth_.commits.upper_bound(end);
    const bool is_first = at == truth_.commits.begin();
    if (found == (is_first ? truth_.commits.begin() : std::prev(at))->second) return "";
    return fmt::format("committed offsets do not match the commit records up to {}", end);
  }
  for (const auto& [key, offset] : found) {
    const bool was = std::any_of(truth_.commits.begin(), truth_.commits.end(),
                                 [&key = key, offset = offset](const auto& at) {
                                   const auto commit = at.second.find(key);
                                   return commit != at.second.end() && commit->second == offset;
                                 });
    if (!was) return fmt::format("group {} never committed {}", std::get<0>(key), offset);
  }
  return report_.clean && !erased_ ? "committed offsets were lost without being reported" : "";
}

}  // namespace

bool IsDamageToRead(const absl::Status& status) {
  return absl::IsDataLoss(status) && status.message().find("log/segments/") != std::string::npos;
}

bool Damages(const Damage& damage, const Extent& extent) {
  return std::any_of(damage.changes.begin(), damage.changes.end(), [&](const FileDamage& change) {
    return change.path == extent.path && ChangesWithin(change, extent.begin, extent.end);
  });
}

std::string VerifyReads(const PartitionImage& truth, const Damage& damage, Log* log,
                        DamageOutcome* outcome) {
  const auto is_hit = [&](const Extent& extent) { return Damages(damage, extent); };
  const auto& extents = truth.extents;
  auto first = std::find_if(extents.begin(), extents.end(), is_hit);
  auto last = std::find_if(extents.rbegin(), extents.rend(), is_hit).base();
  if (first == extents.end()) {  // no batch was hit, only a header or unused bytes: read everything
    first = extents.begin();
    last = extents.end();
  }
  if (first != extents.begin()) --first;
  if (last != extents.end()) ++last;
  const TopicPartition& place = extents.front().place;
  int64_t expected = std::max(first->first, truth.log_start);
  const int64_t until = std::prev(last)->next;
  auto consumer = log->NewConsumer({.assignment = {place},
                                    .from = OffsetSpec::At(expected),
                                    .until = OffsetSpec::At(until),
                                    .tuning = {.fetch_bytes = 1024}});
  if (!consumer.ok()) return consumer.status().ToString();
  ConsumerRecords records;
  while (expected < until) {
    const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
    for (const RecordView& record : records) {
      while (expected < record.offset() && truth.At(expected) == PartitionImage::kNone) ++expected;
      if (record.offset() != expected)
        return fmt::format("offset {} is missing without an error", expected);
      if (Fingerprint(record) != truth.At(expected))
        return fmt::format("wrong record at offset {}", expected);
      while (first->next <= expected) ++first;
      if (is_hit(*first)) return fmt::format("corruption at offset {} was not detected", expected);
      ++expected;
    }
    if (polled.ok() && records.caught_up()) break;
    if (polled.ok()) continue;
    if (!IsDamageToRead(polled)) return "unexpected read error: " + polled.ToString();
    if (consumer->Poll(absl::ZeroDuration(), &records).ok()) {
      return fmt::format("the second poll skipped the corruption at offset {}", expected);
    }
    *outcome = DamageOutcome::kReported;
    while (first->next <= expected) ++first;
    if (!is_hit(*first) && !damage.strays) {
      return fmt::format("read error at offset {}, which is not corrupt", expected);
    }
    expected = first->next;
    const absl::Status sought = consumer->Seek(place, OffsetSpec::At(expected));
    if (!sought.ok()) return "seek failed: " + sought.ToString();
  }
  return expected >= until
             ? ""
             : fmt::format("reading ended at offset {} instead of {}", expected, until);
}

std::string VerifyOpenError(const absl::Status& opened, const Damage& damage) {
  const ErrorReason reason = ReasonOf(opened);
  if (reason != ErrorReason::kCorruptData && reason != ErrorReason::kDurableDataMissing) {
    return "Open failed with an unexpected error: " + opened.ToString();
  }
  if (opened.message().find("log/") == std::string::npos) {
    return "the error of Open does not name a file: " + opened.ToString();
  }
  const bool matters =
      std::any_of(damage.changes.begin(), damage.changes.end(),
                  [](const FileDamage& change) { return !IsNonessential(change.path); });
  return matters ? "" : "Open failed because of a nonessential file: " + opened.ToString();
}

std::string VerifyDamagedLog(const LogImage& truth, const Damage& damage, RecoveryMode mode,
                             Log* log, DamageOutcome* outcome) {
  return DamageVerifier(truth, damage, mode, log).Run(outcome);
}

}  // namespace eventlog::test
