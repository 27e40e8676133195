// A WriteBatch on the wire.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/append/write_batch_state.h"
#include "multiprocess/protocol/messages.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

using internal::multiprocess::TopicRef;

// A job that the client holds.
struct JobRef {
  ShareHolder holder = 0;  // 0: no share consumer of this log has delivered it
  int64_t offset = 0;
};

// Records and keys are views.
struct WriteElements {
  struct Append {
    uint32_t topic = 0;  // an index of `topics`
    ProducerRecord record = {};
  };
  struct Commit {
    ConsumerGroupMetadata group = {};
    TopicPartitionOffset offset = {};
  };
  struct Version {
    uint32_t topic = 0;
    BytesView key = {};
    int64_t version = 0;
  };
  std::vector<TopicRef> topics = {};
  std::vector<std::variant<Append, Commit, Version, JobRef>> elements = {};
  std::vector<ConsumerGroupMetadata> members = {};  // WriteBatch::ExpectMembership

  std::vector<JobRef> jobs() const;
};
inline auto FieldsOf(Wire, JobRef& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, WriteElements::Append& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, WriteElements::Commit& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, WriteElements::Version& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, WriteElements& m) { return AllFields<3>(m); }

// The result points into `batch`. An error of `ref_of` receives the element's FailedIndex.
absl::StatusOr<WriteElements> ElementsOf(
    const internal::WriteBatchState& batch,
    absl::FunctionRef<absl::StatusOr<TopicRef>(const std::shared_ptr<internal::TopicState>&)>
        ref_of);

}  // namespace eventlog::inline v1::remote
