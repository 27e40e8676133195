#include "replication/messages.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {
namespace {

// Message format: version u16, kind u8, the fields, and a checksum of all preceding bytes.
// Replicas with different kProtocol cannot replicate. Raise it in every release that changes a
// message. The leadership record is stored data, and so has a version of its own. Version 1
// ends before the roster.
constexpr uint16_t kProtocol = 2;
constexpr uint16_t kLeadershipVersion = 2;
enum class Kind : uint8_t {
  kLeadership = 1,
  kPull = 2,
  kPullResponse = 3,
  kCopyRequest = 4,
  kCopyResponse = 5,
  kHello = 6,
  kCommand = 7,
  kForwarded = 8,
  kResult = 9
};
constexpr std::string_view kWhat = "replication message";

class Writer {
 public:
  // Starts a message. `bytes` is the estimated size of its fields, and is used to reserve memory.
  explicit Writer(Kind kind, std::size_t bytes = 0) {
    bytes_.reserve(bytes + 100);
    Number(kind == Kind::kLeadership ? kLeadershipVersion : kProtocol);
    Number(static_cast<uint8_t>(kind));
  }
  template <typename T>
  void Number(T value) {
    AppendLe(&bytes_, value);
  }
  void Name(const EntryId& name) { AppendEntryId(&bytes_, name); }
  void Text(std::string_view text) { AppendString(&bytes_, text); }
  void Id(const Uuid& id) { bytes_.append(id.view()); }
  void Write(const Lineage& lineage) {
    Id(lineage.log);
    Id(lineage.parent);
    Name(lineage.parent_end);
  }
  void Write(const Roster& roster) { AppendRoster(&bytes_, roster); }
  std::string Finish() {
    Number(Hash64(bytes_));
    return std::move(bytes_);
  }

 private:
  std::string bytes_;
};

Uuid ReadId(ByteReader* reader) {
  Uuid id;
  const std::string_view bytes = reader->ReadBytes(id.bytes.size());
  std::copy(bytes.begin(), bytes.end(), id.bytes.begin());
  return id;
}

Lineage ReadLineage(ByteReader* reader) {
  const Uuid log = ReadId(reader);
  const Uuid parent = ReadId(reader);
  return {log, parent, ReadEntryId(reader)};
}

bool IsName(const EntryId& name) { return name.epoch >= 0 && name.number >= 0; }

bool Rise(const std::vector<EntryId>& names) {
  return std::all_of(names.begin(), names.end(), IsName) &&
         std::adjacent_find(names.begin(), names.end(), std::greater_equal<>()) == names.end();
}

absl::Status ReadProtocol(ByteReader* reader) {
  const auto protocol = reader->Read<uint16_t>();
  if (protocol == kProtocol) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNewerFormat,
      fmt::format("a replica that uses protocol {} cannot replicate with one that uses "
                  "protocol {}; stop all replicas, then upgrade them together",
                  protocol, kProtocol));
}

// Verifies the checksum, version and kind of a message, and positions *reader at its fields.
absl::Status Open(std::string_view bytes, Kind kind, ByteReader* reader) {
  const std::size_t hashed = bytes.size() < sizeof(uint64_t) ? 0 : bytes.size() - sizeof(uint64_t);
  ByteReader hash(bytes.substr(hashed));
  if (hashed == 0 || hash.Read<uint64_t>() != Hash64(bytes.substr(0, hashed))) {
    return Corrupt(kWhat, "checksum mismatch");
  }
  *reader = ByteReader(bytes.substr(0, hashed));
  EVENTLOG_RETURN_IF_ERROR(kind == Kind::kLeadership
                               ? ReadVersion(reader, "leadership record", kLeadershipVersion)
                               : ReadProtocol(reader));
  if (reader->Read<uint8_t>() != static_cast<uint8_t>(kind))
    return Corrupt(kWhat, "the message has a different type than expected");
  return absl::OkStatus();
}

// Reads the number of elements of a list, each of which occupies at least `least_bytes`. If the
// remaining input is too short for that many elements, fails the reader and returns 0.
std::size_t ReadCount(ByteReader* reader, std::size_t least_bytes) {
  const auto count = reader->Read<uint32_t>();
  if (count <= reader->remaining() / least_bytes) return count;
  reader->ReadBytes(reader->remaining() + 1);  // fail the reader, so that decoding fails
  return 0;
}

absl::Status Close(const ByteReader& reader, bool is_possible) {
  if (!reader.ok() || reader.remaining() != 0)
    return Corrupt(kWhat, "the sizes of its fields do not add up to the size of the message");
  return is_possible ? absl::OkStatus() : Corrupt(kWhat, "a field has an invalid value");
}

absl::StatusOr<OperatorCommand> DecodeCommand(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kCommand, &reader));
  OperatorCommand command;
  command.kind = static_cast<OperatorCommand::Kind>(reader.Read<uint8_t>());
  command.count = reader.Read<int32_t>();
  command.name = reader.ReadString();
  EVENTLOG_RETURN_IF_ERROR(Close(reader, command.kind <= OperatorCommand::Kind::kForceLeadership));
  return command;
}

absl::StatusOr<ForwardedRequest> DecodeForwarded(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kForwarded, &reader));
  ForwardedRequest request;
  request.listener = reader.Read<uint32_t>();
  for (std::string* text : {&request.host, &request.user, &request.frame}) {
    *text = reader.ReadString();
  }
  EVENTLOG_RETURN_IF_ERROR(Close(reader, /*is_possible=*/true));
  return request;
}

}  // namespace

std::string Encode(const Leadership& leadership) {
  Writer writer(Kind::kLeadership);
  writer.Number(leadership.epoch);
  writer.Number(leadership.leader);
  writer.Number(static_cast<uint32_t>(leadership.members.size()));
  for (const ReplicaId member : leadership.members) writer.Number(member);
  writer.Write(leadership.lineage);
  writer.Text(leadership.address);
  writer.Write(leadership.roster);
  return writer.Finish();
}

std::string Encode(const Pull& pull) {
  Writer writer(Kind::kPull);
  writer.Number(pull.replica);
  writer.Name(pull.synced);
  writer.Name(pull.committed);
  writer.Number(static_cast<uint32_t>(pull.ends.size()));
  for (const EntryId& end : pull.ends) writer.Name(end);
  writer.Name(pull.part);
  writer.Number(pull.part_bytes);
  writer.Id(pull.log);
  writer.Number(static_cast<uint8_t>(pull.leaves));
  writer.Number(static_cast<uint8_t>(pull.may_lead));
  return writer.Finish();
}

std::string Encode(const PullResponse& response) {
  std::size_t bytes = sizeof response;
  for (const ReplicatedEntry& entry : response.entries) bytes += sizeof entry + entry.body.size();
  Writer writer(Kind::kPullResponse, bytes);
  writer.Number(response.epoch);
  writer.Name(response.committed);
  writer.Name(response.after);
  writer.Number(static_cast<uint32_t>(response.entries.size()));
  for (const ReplicatedEntry& entry : response.entries) {
    writer.Name(entry.name);
    writer.Text(entry.body.bytes());
  }
  writer.Number(response.part_begin);
  writer.Number(response.part_left);
  writer.Number(static_cast<uint8_t>(response.verdict));
  writer.Write(response.lineage);
  writer.Number(static_cast<uint8_t>(response.are_all_in_sync));
  return writer.Finish();
}

std::string Encode(const CopyRequest& request) {
  Writer writer(Kind::kCopyRequest);
  writer.Name(request.copy);
  writer.Number(request.topic_id);
  writer.Number(request.partition);
  writer.Number(request.offset);
  writer.Number(request.position);
  return writer.Finish();
}

std::string Encode(const CopyResponse& response) {
  Writer writer(Kind::kCopyResponse, response.bytes.size());
  writer.Name(response.copy);
  writer.Name(response.upto);
  writer.Number(response.size);
  writer.Text(response.bytes);
  writer.Number(response.deleted_below);
  return writer.Finish();
}

std::string Encode(const Hello& hello) {
  Writer writer(Kind::kHello);
  writer.Number(hello.replica);
  writer.Write(hello.lineage);
  writer.Text(hello.address);
  writer.Number(static_cast<uint32_t>(hello.kafka_addresses.size()));
  for (const std::string& address : hello.kafka_addresses) writer.Text(address);
  writer.Name(hello.last);
  writer.Name(hello.committed);
  writer.Number(hello.erased);
  writer.Number(hello.erasure_failed);
  writer.Text(hello.error);
  writer.Number(static_cast<uint8_t>(hello.takes_changes));
  writer.Text(hello.record.has_value() ? Encode(*hello.record) : "");
  writer.Number(static_cast<uint32_t>(hello.lags.size()));
  for (const Hello::Lag& lag : hello.lags) {
    writer.Number(lag.replica);
    writer.Number(lag.ms);
  }
  return writer.Finish();
}

std::string Encode(const OperatorCommand& command) {
  Writer writer(Kind::kCommand);
  writer.Number(static_cast<uint8_t>(command.kind));
  writer.Number(command.count);
  writer.Text(command.name);
  return writer.Finish();
}

std::string Encode(const ForwardedRequest& request) {
  Writer writer(Kind::kForwarded, request.frame.size());
  writer.Number(request.listener);
  for (const std::string* text : {&request.host, &request.user, &request.frame}) writer.Text(*text);
  return writer.Finish();
}

std::string Encode(const RequestResult& result) {
  Writer writer(Kind::kResult, result.bytes.size());
  writer.Number(static_cast<uint8_t>(result.code));
  writer.Text(result.bytes);
  writer.Text(result.leader);
  return writer.Finish();
}

absl::StatusOr<ReplicaRequest> DecodeRequest(std::string_view bytes) {
  switch (bytes.size() > sizeof(kProtocol) ? static_cast<Kind>(bytes[sizeof(kProtocol)]) : Kind()) {
    case Kind::kCopyRequest:
      return DecodeCopyRequest(bytes);
    case Kind::kHello:
      return DecodeHello(bytes);
    case Kind::kCommand:
      return DecodeCommand(bytes);
    case Kind::kForwarded:
      return DecodeForwarded(bytes);
    default:
      return DecodePull(bytes);
  }
}

absl::StatusOr<Hello> DecodeHello(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kHello, &reader));
  Hello hello;
  hello.replica = reader.Read<ReplicaId>();
  hello.lineage = ReadLineage(&reader);
  hello.address = reader.ReadString();
  hello.kafka_addresses.resize(ReadCount(&reader, sizeof(uint32_t)));
  for (std::string& address : hello.kafka_addresses) address = reader.ReadString();
  hello.last = ReadEntryId(&reader);
  hello.committed = ReadEntryId(&reader);
  hello.erased = reader.Read<int64_t>();
  hello.erasure_failed = reader.Read<int64_t>();
  hello.error = reader.ReadString();
  const auto takes_changes = reader.Read<uint8_t>();
  hello.takes_changes = takes_changes == 1;
  if (const std::string_view record = reader.ReadString(); !record.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(hello.record, DecodeLeadership(record));
  }
  hello.lags.resize(ReadCount(&reader, sizeof(Hello::Lag)));
  for (Hello::Lag& lag : hello.lags) lag = {reader.Read<ReplicaId>(), reader.Read<int64_t>()};
  EVENTLOG_RETURN_IF_ERROR(
      Close(reader, IsName(hello.last) && IsName(hello.committed) && takes_changes <= 1));
  return hello;
}

absl::StatusOr<RequestResult> DecodeRequestResult(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kResult, &reader));
  RequestResult result;
  result.code = static_cast<absl::StatusCode>(reader.Read<uint8_t>());
  result.bytes = reader.ReadString();
  result.leader = reader.ReadString();
  EVENTLOG_RETURN_IF_ERROR(Close(reader, result.code <= absl::StatusCode::kUnauthenticated));
  return result;
}

absl::StatusOr<CopyRequest> DecodeCopyRequest(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kCopyRequest, &reader));
  CopyRequest request;
  request.copy = ReadEntryId(&reader);
  request.topic_id = reader.Read<int32_t>();
  request.partition = reader.Read<int32_t>();
  request.offset = reader.Read<int64_t>();
  request.position = reader.Read<uint64_t>();
  EVENTLOG_RETURN_IF_ERROR(Close(reader, IsName(request.copy) && request.offset >= 0));
  return request;
}

absl::StatusOr<CopyResponse> DecodeCopyResponse(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kCopyResponse, &reader));
  CopyResponse response;
  response.copy = ReadEntryId(&reader);
  response.upto = ReadEntryId(&reader);
  response.size = reader.Read<uint64_t>();
  response.bytes = reader.ReadString();
  response.deleted_below = reader.Read<int64_t>();
  const bool is_possible =
      IsName(response.copy) && IsName(response.upto) && response.deleted_below >= 0;
  EVENTLOG_RETURN_IF_ERROR(Close(reader, is_possible));
  return response;
}

absl::StatusOr<Leadership> DecodeLeadership(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kLeadership, &reader));
  Leadership leadership;
  leadership.epoch = reader.Read<int64_t>();
  leadership.leader = reader.Read<ReplicaId>();
  leadership.members.resize(ReadCount(&reader, sizeof(ReplicaId)));
  for (ReplicaId& member : leadership.members) member = reader.Read<ReplicaId>();
  leadership.lineage = ReadLineage(&reader);
  leadership.address = reader.ReadString();
  const auto& members = leadership.members;
  const bool has_valid_roster =
      LoadLe<uint16_t>(bytes.data()) == 1 || ReadRoster(&reader, &leadership.roster);
  const bool is_possible =
      leadership.epoch >= 0 && has_valid_roster &&
      std::adjacent_find(members.begin(), members.end(), std::greater_equal<>()) == members.end();
  EVENTLOG_RETURN_IF_ERROR(Close(reader, is_possible));
  return leadership;
}

absl::StatusOr<Pull> DecodePull(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kPull, &reader));
  Pull pull;
  pull.replica = reader.Read<ReplicaId>();
  pull.synced = ReadEntryId(&reader);
  pull.committed = ReadEntryId(&reader);
  pull.ends.resize(ReadCount(&reader, sizeof(EntryId)));
  for (EntryId& end : pull.ends) end = ReadEntryId(&reader);
  pull.part = ReadEntryId(&reader);
  pull.part_bytes = reader.Read<uint64_t>();
  pull.log = ReadId(&reader);
  const auto leaves = reader.Read<uint8_t>();
  pull.leaves = leaves == 1;
  const auto may_lead = reader.Read<uint8_t>();
  pull.may_lead = may_lead == 1;
  const bool is_possible = IsName(pull.synced) && IsName(pull.committed) && Rise(pull.ends) &&
                           IsName(pull.part) && leaves <= 1 && may_lead <= 1;
  EVENTLOG_RETURN_IF_ERROR(Close(reader, is_possible));
  return pull;
}

absl::StatusOr<PullResponse> DecodePullResponse(std::string_view bytes) {
  constexpr std::size_t kMinEntryBytes = sizeof(EntryId) + sizeof(uint32_t);
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(Open(bytes, Kind::kPullResponse, &reader));
  PullResponse response;
  response.epoch = reader.Read<int64_t>();
  response.committed = ReadEntryId(&reader);
  response.after = ReadEntryId(&reader);
  std::vector<EntryId> names = {response.after};
  response.entries.resize(ReadCount(&reader, kMinEntryBytes));
  for (ReplicatedEntry& entry : response.entries) {
    entry.name = ReadEntryId(&reader);
    entry.body = EntryBody(std::string(reader.ReadString()));
    names.push_back(entry.name);
  }
  response.part_begin = reader.Read<uint64_t>();
  response.part_left = reader.Read<uint64_t>();
  const auto verdict = reader.Read<uint8_t>();
  response.verdict = static_cast<Verdict>(verdict);
  response.lineage = ReadLineage(&reader);
  const auto are_all_in_sync = reader.Read<uint8_t>();
  response.are_all_in_sync = are_all_in_sync == 1;
  constexpr uint64_t kMaxEntryBytes = 1 << 30;
  const bool is_part = response.part_begin > 0 || response.part_left > 0;
  const bool is_possible =
      Rise(names) && IsName(response.committed) && names.back().epoch <= response.epoch &&
      verdict <= static_cast<uint8_t>(Verdict::kOtherLog) &&
      (!is_part || response.entries.size() == 1) && response.part_begin <= kMaxEntryBytes &&
      response.part_left <= kMaxEntryBytes && are_all_in_sync <= 1;
  EVENTLOG_RETURN_IF_ERROR(Close(reader, is_possible));
  return response;
}

}  // namespace eventlog::inline v1::internal
