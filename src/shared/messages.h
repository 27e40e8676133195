// What the processes of a shared log say to each other. The owner speaks first on each connection:
//
//      any connection   <- Greeting                 that is all, if a guest only looks for life
//      a session        -> Hello      <- Welcome    one for each guest, as long as this owner lives
//                       -> Report     <- News       each Report lets one News come
//      a line           -> LineHello  <- Answer     one for each thread that waits for the owner
//                       -> Request    <- Answer
//
// A message is its fields in this order: numbers as varints, lists and texts behind their length, a
// variant behind the number of its kind. Whatever changes that needs another kProtocol.
// Before 1.0 processes of different protocols do not share a log. A shared log gets a new file
// format one release after the first that reads it, so that older processes can take over again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/event_queue.h"
#include "base/uuid.h"
#include "engine/sharing.h"
#include "eventlog/log.h"
#include "group/memberships.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::shared {

inline constexpr int64_t kProtocol = 1;

// The same in every protocol.
struct Greeting {
  int64_t protocol = kProtocol;
  int64_t owner = 0;          // a process draws its id when it opens the log
  absl::Status refusal = {};  // not OK: why the connection ends now
};

// A topic, and not a later one of its name.
struct TopicRef {
  std::string name = {};
  int32_t id = 0;
};

// --- Sessions

struct MemberState {
  std::string group = {};
  Assignor assignor = Assignor::kExclusive;
  MemberId id = 0;
  std::vector<std::string> topics = {};  // as in ConsumerOptions
  std::vector<TopicRef> named = {};      // those of them that are no patterns
  std::vector<TakenPartition> owned = {};
  int64_t changes = 0;  // how many it was told in this session
  bool has_followed = true;
  int64_t last_poll_ms = 0;  // as in Membership
};

// A consumer of a guest.
struct SeatState {
  int64_t id = 0;
  bool is_new = true;                               // no owner has confirmed it yet
  std::vector<TopicPartition> partitions = {};      // of whose records it wants news
  std::optional<MemberState> member = {};           // it has a group
  std::optional<ShareConsumerOptions> worker = {};  // it is a share consumer
};

// The jobs of one holder that a guest has not acknowledged.
struct Holding {
  struct Job {
    int64_t offset = 0;
    int32_t deliveries = 0;
  };
  ShareHolder holder = 0;
  std::string group = {};
  TopicRef topic = {};
  int32_t partition = 0;
  ShareRetries retries = {};
  std::vector<Job> jobs = {};
};

struct Hello {
  int64_t guest = 0;
  uint64_t generation = 0;  // of the log under the last owner that this guest had; 0: none
  std::vector<SeatState> seats = {};
  std::vector<Holding> holdings = {};
};

// Comes with the descriptor of the owner's SyncProof.
struct Welcome {
  int64_t log_ms = 0;             // the log's time
  bool keeps_partitions = false;  // the members keep those that Hello has named
};

struct Report {
  int64_t number = 0;                                // above 0: News has to confirm it at once
  std::optional<std::vector<SeatState>> seats = {};  // all, if one has changed
  std::vector<ShareHolder> let_go = {};              // their jobs have failed
  std::vector<int64_t> abandoned = {};               // numbers of TakeJobs whose jobs nobody got
};

// Also confirms the seat.
struct SeatNews {
  int64_t id = 0;
  absl::Status refusal = {};
  std::optional<GroupChange> change = {};
  bool has_jobs = false;
};

// Also says that the files may have something new.
struct News {
  int64_t report = 0;  // the last one with a number
  absl::Status health = {};
  int64_t offsets_end = 0;  // of __consumer_offsets, with all commits before these changes
  std::vector<SeatNews> seats = {};
};

// --- Lines

// Comes with the descriptor of a ReceiptPage.
struct LineHello {
  int64_t guest = 0;
};
using FirstMessage = std::variant<Hello, LineHello>;

// The records and keys of decoded requests point into the bytes that were decoded.
struct AppendRecords {
  struct Part {
    TopicRef topic = {};
    int32_t partition = 0;
    std::vector<ProducerRecord> records = {};
  };
  int64_t wall_ms = 0;
  std::vector<Part> parts = {};
};

struct JobRef {
  std::string group = {};
  TopicRef topic = {};
  int32_t partition = 0;
  int64_t offset = 0;
  ShareHolder holder = 0;
};

struct WriteElements {
  struct Record {
    TopicRef topic = {};
    ProducerRecord record = {};  // with its partition
  };
  struct Commit {
    ConsumerGroupMetadata group = {};
    TopicPartitionOffset offset = {};
  };
  struct Version {
    TopicRef topic = {};
    BytesView key = {};
    int64_t version = 0;
  };
  using Element = std::variant<Record, Commit, Version, JobRef>;
  int64_t wall_ms = 0;
  std::vector<Element> elements = {};
};

struct CountStored {
  // In place of a count: retention has deleted what could tell, or the topic was deleted.
  static constexpr int32_t kUnknown = -1;
  static constexpr int32_t kDeleted = -2;
  std::vector<ReceiptPart> parts = {};
};
struct OpenTopic {
  std::string name = {};
  TopicOptions options = {};
  bool must_be_new = false;
  Uuid uuid = {};  // for a new topic, by which a repetition knows it
};
struct AlterTopic {
  TopicRef topic = {};
  TopicOptions options = {};
};
struct DeleteTopic {
  TopicRef topic = {};
};
struct DeleteRecords {
  TopicRef topic = {};
  int32_t partition = 0;
  int64_t offset = 0;
};
struct CompactTopic {
  TopicRef topic = {};
};
struct AlterOffsets {
  std::string group = {};
  std::vector<TopicPartitionOffset> offsets = {};
};
struct DeleteGroup {
  std::string group = {};
};
struct DescribeGroup {
  std::string group = {};
};
struct RunMaintenance {
  absl::Duration budget = {};
};
struct ReopenLog {};
struct TakeJobs {
  int64_t seat = 0;
  int64_t number = 0;  // above 0, and never used again by this guest
};
struct ReleaseJob {
  JobRef job = {};
  ShareRetries retries = {};
  absl::Duration delay = {};
};
struct RejectJob {
  JobRef job = {};
  std::string dead_letter_topic = {};
  std::string reason = {};
};
using Request =
    std::variant<AppendRecords, WriteElements, CountStored, OpenTopic, AlterTopic, DeleteTopic,
                 DeleteRecords, CompactTopic, AlterOffsets, DeleteGroup, DescribeGroup,
                 RunMaintenance, ReopenLog, TakeJobs, ReleaseJob, RejectJob>;

// The offsets of what was appended are in the line's ReceiptPage.
struct Answer {
  absl::Status status = {};
  std::vector<absl::Status> parts = {};        // AppendRecords
  std::vector<int32_t> stored = {};            // CountStored
  GroupDescription group = {};                 // DescribeGroup
  std::vector<EventQueue::Event> events = {};  // RunMaintenance and CompactTopic: what they did
  std::vector<GuestJob> jobs = {};             // TakeJobs, and whether there are more
  bool has_more = false;
};

// For Greeting, FirstMessage, Welcome, Report, News, Request and Answer. Encode appends to *to.
template <typename Message>
void Encode(const Message& message, std::string* to);
// False: the bytes are no such message.
template <typename Message>
bool Decode(std::string_view bytes, Message* message);

}  // namespace eventlog::inline v1::internal::shared
