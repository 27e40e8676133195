// The protocol between the processes of a shared log. The owner sends first on every connection.
// Below, -> is a message from the guest and <- is one from the owner:
//
//      any connection  <- Greeting                     a liveness probe ends here
//      session         -> Hello      <- Welcome        one per guest, for the owner's lifetime
//                      -> Report     <- Notification   each Report permits one Notification
//      request line    -> LineHello  <- Response       one per thread that waits for the owner
//                      -> Request    <- Response
//
// A message is encoded as its fields in declaration order. Numbers are varints, lists and strings
// are length-prefixed, and a variant is prefixed with its index. Processes with different kProtocol
// cannot share a log. Raise it in every release that changes a message or the shared memory.
//
// The Greeting states the protocol version. A guest with another version fails with kLocked.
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
#include "engine/keys/managed_condition.h"
#include "engine/queues/job_outcomes.h"
#include "engine/sharing.h"
#include "eventlog/log.h"
#include "group/memberships.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

inline constexpr int64_t kProtocol = 2;

// The owner's first message on every connection. Sent with the descriptor of its ChangeTable, if it
// has one. The encoding is the same in every protocol version, so that a mismatch can be reported.
struct Greeting {
  int64_t protocol = kProtocol;
  int64_t owner = 0;          // random ID that a process picks each time it becomes the owner
  absl::Status refusal = {};  // if not OK, why the connection is rejected
};

// Identifies a topic. The ID distinguishes it from a later topic with the same name.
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
  std::vector<TopicRef> named = {};      // the entries of `topics` that are not patterns
  std::vector<TakenPartition> owned = {};
  int64_t changes = 0;  // number of assignment changes received in this session
  bool has_followed = true;
  int64_t last_poll_ms = 0;  // as in Membership
};

// The registration of one consumer of a guest.
struct RegistrationState {
  int64_t id = 0;
  bool is_new = true;                               // not yet confirmed by any owner
  std::vector<TopicPartition> partitions = {};      // partitions to watch for new records
  std::optional<MemberState> member = {};           // set if it is in a consumer group
  std::optional<ShareConsumerOptions> worker = {};  // set if it is a share consumer
};

// The unacknowledged jobs that one poll of a guest's worker acquired from one partition.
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
  uint64_t generation = 0;  // the log's generation under the guest's previous owner; 0 if none
  std::vector<RegistrationState> consumers = {};
  std::vector<Holding> holdings = {};
};

// Sent with the descriptor of the owner's SyncProof.
struct Welcome {
  int64_t log_ms = 0;             // the log's current time
  bool keeps_partitions = false;  // members keep the partitions listed in Hello
  absl::Status refusal = {};      // if not OK, why the guest is rejected; no descriptor is sent
  WriteLimits limits = {};
};

struct Report {
  int64_t number = 0;  // if above 0, the owner must confirm it immediately
  std::vector<RegistrationState> consumers = {};  // the new and changed ones
  std::vector<ShareHolder> let_go = {};           // holders that abandoned their jobs
  std::vector<int64_t> abandoned = {};            // TakeJobs requests whose response was lost
  std::vector<int64_t> removed = {};              // IDs of consumers
  bool closes = false;  // the guest closes its log, so its jobs are not lost
};

// An update for one consumer. It also confirms the consumer's registration.
struct ConsumerUpdate {
  int64_t id = 0;
  absl::Status refusal = {};
  std::optional<GroupChange> change = {};
  bool has_jobs = false;
};

// Sent by the owner when something that concerns the guest has changed: its consumers, the topics
// or the log's health. It also tells the guest to check the files for new records.
struct Notification {
  int64_t report = 0;  // confirms the Reports up to this number
  absl::Status health = {};
  // The end offset of __consumer_offsets. The guest loads the commits up to it before it applies
  // assignment changes.
  int64_t offsets_end = 0;
  std::vector<ConsumerUpdate> consumers = {};
  // The guest for which the owner steps down, or 0. This last notification needs no Report.
  int64_t successor = 0;
};

// --- Request lines

// Sent with the descriptor of a ReceiptPage.
struct LineHello {
  int64_t guest = 0;
  bool has_mailboxes = false;  // the page is followed by Mailboxes
};
using FirstMessage = std::variant<Hello, LineHello>;

// The records and keys of a decoded request point into the input buffer.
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
    ProducerRecord record = {};  // its partition is set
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
  // See WriteBatchState::BeginManaged.
  struct Managed {
    TopicRef topic = {};
    ManagedCondition condition = {};
  };
  struct Fencing {
    std::vector<ConsumerGroupMetadata> members = {};  // WriteBatch::ExpectMembership
    std::vector<TopicRef> topics = {};                // must exist; see Memberships::TopicReadBy
  };
  using Element = std::variant<Record, Commit, Version, JobRef, Managed>;
  int64_t wall_ms = 0;
  std::vector<Element> elements = {};
  Fencing fencing = {};
};

struct CountStored {
  // Special values in Response::stored. kUnknown: retention has deleted the offsets, so it is
  // unknown whether the records were stored. kDeleted: the topic was deleted.
  static constexpr int32_t kUnknown = -1;
  static constexpr int32_t kDeleted = -2;
  std::vector<ReceiptPart> parts = {};
};
struct OpenTopic {
  std::string name = {};
  TopicOptions options = {};
  bool must_be_new = false;
  Uuid uuid = {};  // UUID of the new topic, which makes a retry idempotent
};
struct AlterTopic {
  TopicRef topic = {};
  TopicOptions options = {};
  bool force = false;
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
struct ChangeNotes {
  std::string group = {};
  std::vector<TopicPartitionOffset> changes = {};
};
struct DescribeGroup {
  std::string group = {};
};
struct RunMaintenance {
  absl::Duration budget = {};
};
struct ReopenLog {};
// An owner that steps down closes the line instead of responding. The guest then repeats the
// request, until it receives its own response as the owner.
struct TakeOver {};
struct TakeJobs {
  int64_t consumer = 0;
  int64_t number = 0;  // positive, and unique within this guest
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
  std::string details = {};
};
struct GiveBackJob {
  JobRef job = {};
  absl::Duration delay = {};
};
struct ExemptJob {
  JobRef job = {};
};
struct ListJobs {
  TopicRef topic = {};
  JobQuery query = {};
};
struct CancelJobs {
  std::string group = {};
  TopicRef topic = {};
  int32_t partition = 0;
  std::vector<NamedJob> jobs = {};
};
struct EraseRecords {
  TopicRef topic = {};
  std::vector<int64_t> offsets = {};
};
using Request =
    std::variant<AppendRecords, WriteElements, CountStored, OpenTopic, AlterTopic, DeleteTopic,
                 DeleteRecords, CompactTopic, AlterOffsets, DeleteGroup, DescribeGroup,
                 RunMaintenance, ReopenLog, TakeJobs, ReleaseJob, RejectJob, GiveBackJob, ListJobs,
                 CancelJobs, EraseRecords, ExemptJob, ChangeNotes, TakeOver>;

// The response to a Request. The offsets of appended records are in the connection's ReceiptPage.
struct Response {
  absl::Status status = {};
  std::vector<absl::Status> parts = {};        // AppendRecords
  std::vector<int32_t> stored = {};            // CountStored. CancelJobs: their number
  GroupDescription group = {};                 // DescribeGroup
  std::vector<EventQueue::Event> events = {};  // raised by RunMaintenance or CompactTopic
  std::vector<GuestJob> jobs = {};             // TakeJobs, together with has_more
  bool has_more = false;
  std::vector<JobRange> unfinished = {};  // ListJobs
  bool is_queued = false;  // a rejected LineHello: the guest must retry until its turn comes
};

// Instantiated for Greeting, FirstMessage, Welcome, Report, Notification, Request and Response.
// Encode appends to *to.
template <typename Message>
void Encode(const Message& message, std::string* to);
// Returns false if the bytes are not a valid message of this type.
template <typename Message>
bool Decode(std::string_view bytes, Message* message);

}  // namespace eventlog::inline v1::internal::multiprocess
