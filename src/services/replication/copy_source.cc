#include "replication/copy_source.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "engine/replicas/replica_copier.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<CopyResponse> CopySource::Answer(Engine* engine, const CopyRequest& request,
                                                const EntryId& applied,
                                                absl::FunctionRef<Newest()> newest) {
  if (request.topic_id < 0) return Describe(engine, request, applied, newest);
  EVENTLOG_ASSIGN_OR_RETURN(CopiedRecords records,
                            engine->copier().ReadForCopy({request.topic_id, request.partition},
                                                         request.offset, kMaxBytes));
  CopyResponse response = {.copy = request.copy,
                           .bytes = std::move(records.batches),
                           .deleted_below = records.deleted_below};
  if (response.deleted_below > 0) response.upto = newest().entry;
  response.size = response.bytes.size();
  const uint64_t from = std::min<uint64_t>(request.position, response.size);
  if (from > 0 || response.size > kMaxBytes)
    response.bytes = response.bytes.substr(from, kMaxBytes);
  return response;
}

absl::StatusOr<CopyResponse> CopySource::Describe(Engine* engine, const CopyRequest& request,
                                                  const EntryId& applied,
                                                  absl::FunctionRef<Newest()> newest) {
  const auto find = [this](const EntryId& copy) {
    return std::find_if(descriptions_.begin(), descriptions_.end(),
                        [&copy](const Description& each) { return each.copy == copy; });
  };
  auto described = find(request.copy);
  const bool resumes = described != descriptions_.end();
  // Reuse a cached description that was made at the same applied entry. It is still valid, because
  // topics and log start offsets change only through entries.
  if (!resumes) described = find(applied);
  if (described == descriptions_.end()) {
    EVENTLOG_ASSIGN_OR_RETURN(const LogCopy copy, engine->copier().DescribeForCopy());
    const Newest now = newest();
    // An entry after `applied` has changed a work queue, and the description may include that
    // change. The follower would apply the entry again after the copy, which would undo the
    // progress that workers have made since that entry.
    if (now.queues > applied)
      return absl::UnavailableError(
          "cannot start a full copy of the log: a work queue changed concurrently; retry");
    descriptions_.push_front({applied, now.entry, {}});
    if (descriptions_.size() > kMaxDescriptions) descriptions_.pop_back();
    described = descriptions_.begin();
    AppendString(&described->bytes, EncodeCatalog(copy.catalog));
    AppendString(&described->bytes, EncodeCheckpoint(copy.checkpoint));
  }
  const std::string& whole = described->bytes;
  const uint64_t from = resumes ? std::min<uint64_t>(request.position, whole.size()) : 0;
  return CopyResponse{.copy = described->copy,
                      .upto = described->upto,
                      .size = whole.size(),
                      .bytes = whole.substr(from, kMaxBytes)};
}

}  // namespace eventlog::inline v1::internal
