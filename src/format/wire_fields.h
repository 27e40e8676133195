// The fields of the public types that both guests and remote clients send (see wire.h).
#pragma once

#include "eventlog/log.h"
#include "format/wire.h"

namespace eventlog::inline v1::internal {

inline auto FieldsOf(Wire, TopicOptions& m) { return AllFields<12>(m); }
inline auto FieldsOf(Wire, ShareConsumerOptions& m) { return AllFields<7>(m); }
inline auto FieldsOf(Wire, TopicPartition& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, TopicPartitionOffset& m) { return AllFields<5>(m); }
inline auto FieldsOf(Wire, ConsumerGroupMetadata& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, GroupDescription::Member& m) { return AllFields<3>(m); }
inline auto FieldsOf(Wire, GroupDescription::Partition& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, GroupDescription& m) { return AllFields<3>(m); }

}  // namespace eventlog::inline v1::internal
