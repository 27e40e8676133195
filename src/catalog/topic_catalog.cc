#include "catalog/topic_catalog.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/growth_history.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int32_t kNoIdLeft = std::numeric_limits<int32_t>::max();

void MakeChange(CatalogChange change, CatalogFile* catalog) {
  const bool is_applied = ApplyCatalogChange(std::move(change), catalog);
  EVENTLOG_ASSERT(is_applied);
}

absl::Status UnknownTopic(int32_t id) {
  return MakeError(ErrorReason::kUnknownTopic, fmt::format("there is no topic with id {}", id));
}

}  // namespace

TopicCatalog::TopicCatalog(FileSystem* file_system, const std::string& log_directory)
    : is_stored_(file_system != nullptr),
      path_(CatalogPath(log_directory)),
      file_(file_system, path_) {}

absl::Status TopicCatalog::Create(const Uuid& log_id) {
  MutexLock change(&change_mutex_);
  CatalogFile empty;
  empty.log_id = log_id;
  return Replace(std::move(empty));
}

absl::Status TopicCatalog::Load() {
  MutexLock change(&change_mutex_);
  EVENTLOG_ASSIGN_OR_RETURN(CatalogFile loaded, file_.Read());
  return Take(std::move(loaded));
}

absl::Status TopicCatalog::Settle() {
  MutexLock change(&change_mutex_);
  return file_.Settle();
}

absl::Status TopicCatalog::CheckConfigs(const std::vector<CatalogTopic>& topics) const {
  for (const CatalogTopic& topic : topics) {
    auto config = FromConfigPairs(topic.partitions, topic.configs);
    if (!config.ok()) return Annotate(config.status(), path_ + ": topic " + topic.name);
  }
  return absl::OkStatus();
}

absl::Status TopicCatalog::Take(CatalogFile stored) {
  EVENTLOG_RETURN_IF_ERROR(CheckConfigs(stored.topics));
  MutexLock lock(&mutex_);
  catalog_ = std::move(stored);
  return absl::OkStatus();
}

absl::Status TopicCatalog::Take(CatalogChange stored) {
  EVENTLOG_RETURN_IF_ERROR(CheckConfigs(stored.topics));
  MutexLock lock(&mutex_);
  MakeChange(std::move(stored), &catalog_);
  return absl::OkStatus();
}

void TopicCatalog::AnnounceIn(ChangeTable* changes) {
  MutexLock change(&change_mutex_);
  changes_ = changes;
}

std::string TopicCatalog::NameOf(int32_t id) const {
  MutexLock lock(&mutex_);
  const CatalogTopic* const topic = FindCatalogTopic(catalog_, id);
  return topic == nullptr ? std::string() : topic->name;
}

Uuid TopicCatalog::log_id() const {
  MutexLock lock(&mutex_);
  return catalog_.log_id;
}

HandOver TopicCatalog::hand_over() const {
  MutexLock lock(&mutex_);
  return catalog_.hand_over;
}

int32_t TopicCatalog::next_topic_id() const {
  MutexLock lock(&mutex_);
  return catalog_.next_topic_id;
}

std::vector<CatalogTopic> TopicCatalog::topics() const { return Copy().topics; }

CatalogFile TopicCatalog::Copy() const {
  MutexLock lock(&mutex_);
  return catalog_;
}

absl::Status TopicCatalog::Change(CatalogChange change) {
  const ChangeTable::MetadataChange announced(changes_);
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_added, is_stored_ ? file_.Add(change) : true);
  if (!is_added) {
    CatalogFile changed = Copy();
    MakeChange(std::move(change), &changed);
    return Replace(std::move(changed));
  }
  MutexLock lock(&mutex_);
  MakeChange(std::move(change), &catalog_);
  return absl::OkStatus();
}

absl::Status TopicCatalog::Replace(CatalogFile changed) {
  const ChangeTable::MetadataChange announced(changes_);
  if (is_stored_) EVENTLOG_RETURN_IF_ERROR(file_.Replace(changed));
  MutexLock lock(&mutex_);
  catalog_ = std::move(changed);
  return absl::OkStatus();
}

void TopicCatalog::Draft(std::string_view name, const TopicConfig& config, int64_t created_ms,
                         Random* random, std::vector<CatalogTopic>* drafts) const {
  const int64_t id = int64_t{next_topic_id()} + std::ssize(*drafts);
  drafts->push_back({.id = static_cast<int32_t>(std::min<int64_t>(id, kNoIdLeft)),
                     .uuid = Uuid::Generate(random),
                     .partitions = config.partitions,
                     .created_ms = created_ms,
                     .name = std::string(name),
                     .configs = ToConfigPairs(config)});
}

absl::StatusOr<CatalogTopic> TopicCatalog::Altered(int32_t id, const TopicConfig& config) const {
  MutexLock lock(&mutex_);
  const CatalogTopic* const known = FindCatalogTopic(catalog_, id);
  if (known == nullptr) return UnknownTopic(id);
  CatalogTopic topic = *known;
  topic.partitions = config.partitions;
  topic.configs = ToConfigPairs(config);
  SetGrowthHistory(GrowthHistoryOf(*known), &topic);
  return topic;
}

absl::Status TopicCatalog::Put(std::vector<CatalogTopic> topics) {
  MutexLock change(&change_mutex_);
  if (!topics.empty() && topics.back().id == kNoIdLeft) {
    return MakeError(ErrorReason::kInvalidOption,
                     "cannot create a topic: all topic ids have been used");
  }
  return Change({.topics = std::move(topics)});
}

absl::Status TopicCatalog::SkipIds(int32_t next_topic_id) {
  MutexLock change(&change_mutex_);
  CatalogFile changed = Copy();
  if (changed.next_topic_id >= next_topic_id) return absl::OkStatus();
  changed.next_topic_id = next_topic_id;
  return Replace(std::move(changed));
}

absl::Status TopicCatalog::Remove(int32_t id) {
  MutexLock change(&change_mutex_);
  {
    MutexLock lock(&mutex_);
    if (FindCatalogTopic(catalog_, id) == nullptr) return UnknownTopic(id);
  }
  return Change({.removed_id = id});
}

absl::Status TopicCatalog::SetHandOver(HandOver hand_over) {
  MutexLock change(&change_mutex_);
  CatalogFile changed = Copy();
  changed.hand_over = hand_over;
  return Replace(std::move(changed));
}

}  // namespace eventlog::inline v1::internal
