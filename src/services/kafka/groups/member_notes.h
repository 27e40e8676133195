// The stored members of a group: the `metadata` of its notes (see format/offset_commit.h). Each is
// a version (i16) and the fields below, encoded like a flexible Kafka message.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

inline constexpr int16_t kMemberNotesVersion = 1;

// The note "__:members". Only `is_classic` applies to a group of the consumer protocol.
// The note's `leader_epoch` is that of the log at the time.
struct GroupNote {
  bool is_classic = false;
  bool is_stable = false;
  int32_t generation = 0;
  std::string protocol_type = {};
  std::string protocol = {};
  std::string leader = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(is_classic, is_stable, generation, protocol_type, protocol, leader);
  }
};

// The note "__:member:" + member ID, in a group of the classic protocol.
struct ClassicMemberNote {
  std::optional<std::string> instance_id = {};
  std::string client_id = {};
  std::string client_host = {};
  int64_t session_timeout_ms = 0;
  int64_t rebalance_timeout_ms = 0;
  std::vector<JoinGroupRequest::Protocol> protocols = {};
  Bytes assignment = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(instance_id, client_id, client_host, session_timeout_ms, rebalance_timeout_ms,
                 protocols, assignment);
  }
};

// The same note in a group of the consumer protocol.
struct ConsumerMemberNote {
  struct Partition {
    std::string topic = {};
    int32_t topic_id = 0;
    int32_t partition = 0;
    bool is_revoked = false;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic, topic_id, partition, is_revoked); }
  };
  std::optional<std::string> instance_id = {};
  std::string client_id = {};
  std::string client_host = {};
  std::string user = {};
  std::string user_host = {};
  bool is_away = false;
  std::vector<std::string> names = {};
  std::string regex = {};
  std::string assignor = {};
  int64_t rebalance_timeout_ms = 0;
  int32_t epoch = 0;
  int32_t previous_epoch = 0;
  std::vector<Partition> partitions = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(instance_id, client_id, client_host, user, user_host, is_away, names, regex,
                 assignor, rebalance_timeout_ms, epoch, previous_epoch, partitions);
  }
};

// The encoded notes of one group. A group without members has none.
struct MemberNotes {
  std::string group = {};
  std::map<std::string, std::string> members = {};  // by member ID
};

template <typename Note>
std::string EncodeNote(Note note) {
  std::string bytes;
  int16_t version = kMemberNotesVersion;
  Encoder(&bytes, version, /*flexible=*/true)(version, note);
  return bytes;
}

// Returns nullopt for a malformed note, or one of another version. Its members then join again.
template <typename Note>
std::optional<Note> DecodeNote(std::string_view bytes) {
  Decoder decoder(bytes, kMemberNotesVersion, /*flexible=*/true);
  int16_t version = 0;
  Note note;
  decoder(version, note);
  return decoder.ok() && version == kMemberNotesVersion ? std::optional(note) : std::nullopt;
}

}  // namespace eventlog::inline v1::kafka
