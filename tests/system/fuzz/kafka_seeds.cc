// Seeds with the requests and batches of Kafka clients, built with the encoders of eventlog::kafka.
#include <string>

#include "continuous_backup/object_format.h"
#include "core/format/fixtures.h"
#include "engine/transactions/transactional_id.h"
#include "format/file_names.h"
#include "format/replica_status.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/requests.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "kafka/security/acls.h"
#include "kafka/security/users.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {
namespace {

using namespace kafka;  // NOLINT(google-build-using-namespace): the message types

std::string Batch() {
  internal::StoredBatch stored;
  const std::string records = internal::FixtureRecords();
  stored.header = internal::FixtureBatchHeader();
  stored.header.base_offset = 0;
  stored.header.kafka_crc = 0;
  stored.header.attributes = 0;
  stored.records = records;
  std::string batch;
  AppendBatch(stored, &batch);
  return batch;
}

// Encodes a request in the newest version, or `older` versions before it.
template <typename Request>
std::string Sent(Request request, int older = 0) {
  std::size_t place = 0;
  while (kApis[place].key != Request::kApi.key) ++place;
  const auto version = static_cast<int16_t>(Request::kApi.max_version - older);
  std::string body;
  Encoder(&body, version, version >= Request::kApi.flexible_from).Field(request);
  return static_cast<char>(place) +
         std::string(1, static_cast<char>(version - Request::kApi.min_version)) +
         static_cast<char>(body.size() & 0xff) + static_cast<char>(body.size() >> 8) + body;
}

// Adds seeds for the state that the Kafka server stores internally.
void AddStates(Corpus* states) {
  internal::TransactionalId id;
  const auto new_id = [] { return 7; };
  id.Init({-1, -1}, 60'000, {1, 2}, new_id);
  id.Begin({3, 4});
  id.Add({"t", 1});
  id.Add({"t", 2});
  id.offsets()[{"g", {"t", 1}}] = {.offset = 5, .before_ms = 6, .topic_id = 2, .rank = 1};
  (*states)["seed-transaction"] = '\0' + id.Encode();
  id.End(id.producer(), /*commits=*/true, /*raises_epoch=*/true, {7, 8}, new_id);
  (*states)["seed-decided"] = '\0' + id.Encode();
  (*states)["seed-acl"] =
      '\1' + EncodeAcl({AclResource::kTopic, "t", AclPattern::kPrefixed, "User:a", "*",
                        AclOperation::kRead, AclPermission::kAllow});
  (*states)["seed-cut"] = (*states)["seed-acl"].substr(0, 9);
  (*states)["seed-user"] = '\2' + EncodeScramKey({"a", ScramMechanism::kSha256});
  (*states)["seed-credential"] = '\3' + EncodeScramCredential({4096, "salt", "stored", "server"});
}

// Returns the request that creates topic "t", with which the following sessions begin.
std::string WithTopic() {
  MetadataRequest metadata;
  metadata.topics.emplace().push_back({{}, "t"});
  metadata.allow_auto_topic_creation = true;
  return Sent(metadata);
}

// Uses versions with topic names. Later versions use topic IDs, which differ between runs.
std::string RecordSession(const std::string& batch) {
  ProduceRequest produce;
  produce.acks = -1;
  produce.topics = {{"t", {}, {{0, BytesInFrame{batch}}}}};
  FetchRequest fetch;
  fetch.max_bytes = 1 << 20;
  FetchRequest::Partition partition;
  partition.max_bytes = 1 << 20;
  fetch.topics = {{"t", {}, {partition}}};
  return WithTopic() + Sent(produce, 1) + Sent(fetch, 6) + Sent(produce, 6);
}

std::string GroupSession() {
  JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {}}};
  OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics = {{"t", {}, {OffsetCommitRequest::Partition()}}};
  return WithTopic() + Sent(join) + Sent(join, 9) + Sent(commit, 1) + Sent(ListGroupsRequest());
}

std::string NewGroupSession() {
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = heartbeat.member_id = "m";
  heartbeat.rebalance_timeout_ms = 1000;
  heartbeat.subscribed_topic_names = {"t"};
  return WithTopic() + Sent(heartbeat) + Sent(ConsumerGroupDescribeRequest{{"m"}, false});
}

std::string ShareGroupSession() {
  ShareGroupHeartbeatRequest share;
  share.group_id = share.member_id = "s";
  share.subscribed_topic_names = {"t"};
  ShareFetchRequest take;
  take.group_id = take.member_id = "s";
  take.max_records = take.max_bytes = 100;
  take.topics = {{{}, {}, {{0, {}}}}};
  ShareAcknowledgeRequest accept;
  accept.group_id = accept.member_id = "s";
  accept.share_session_epoch = 1;
  accept.topics = {{{}, {}, {{0, {{0, 1, {AcknowledgeType::kAccept}}}}}}};
  return WithTopic() + Sent(share) + Sent(take) + Sent(accept) +
         Sent(DescribeShareGroupOffsetsRequest());
}

std::string TransactionSession() {
  constexpr int64_t kFirstId = 946'684'800'000'000;  // the first producer ID in kafka_session
  InitProducerIdRequest init;
  init.transactional_id = "p";
  init.transaction_timeout_ms = 1000;
  AddPartitionsToTxnRequest add;
  add.transactional_id = "p";
  add.producer_id = kFirstId;
  add.topics = {{"t", {0}}};
  TxnOffsetCommitRequest offsets;
  offsets.transactional_id = offsets.group_id = "p";
  offsets.producer_id = kFirstId;
  offsets.producer_epoch = 0;
  offsets.topics.emplace_back().name = "t";
  offsets.topics[0].partitions = {{0, 1, -1, ""}};
  const EndTxnRequest end = {"p", kFirstId, 0, true};
  WriteTxnMarkersRequest markers;
  markers.markers.emplace_back().producer_id = kFirstId;
  markers.markers[0].producer_epoch = 0;
  markers.markers[0].topics = {{"t", {0}}};
  return WithTopic() + Sent(init) + Sent(add, 2) + Sent(offsets, 1) + Sent(markers) + Sent(end, 1) +
         Sent(DescribeTransactionsRequest{{"p"}});
}

std::string TopicSession() {
  CreateTopicsRequest create;
  create.topics.emplace_back();
  create.topics[0].name = "t";
  create.topics[0].num_partitions = 2;
  DeleteTopicsRequest remove;
  remove.topics = {{"t", {}}};
  return Sent(create) + Sent(DescribeTopicPartitionsRequest()) + Sent(DescribeLogDirsRequest()) +
         Sent(remove) + Sent(create, 5);
}

void AddHttpSeeds(Corpus* requests) {
  const std::string post = "POST /faults?a=%20b&c HTTP/1.1\r\nHost: a:1\r\n";
  (*requests)["seed-length"] = post + "Content-Length: \t3 \r\n\r\nabcGET / HTTP/1.0\r\n\r\n";
  (*requests)["seed-chunks"] =
      post + "Transfer-Encoding: chunked\r\n\r\n1;a\r\nx\r\nA\r\n0123456789\r\n0\r\nB: c\r\n\r\n";
  (*requests)["seed-wishes"] = post + "Expect: 100-continue\r\nConnection: a, close\r\n\r\n";
  (*requests)["seed-two-lengths"] = post + "Content-Length: 3\r\nContent-Length: 3\r\n\r\nabc";
  (*requests)["seed-bare-lines"] = "GET / HTTP/1.1\nHost: a\n\n";
  (*requests)["seed-cut"] = post;
}

void AddAvroSeeds(Corpus* schemas) {
  const std::string order = R"({"type":"record","name":"Order","namespace":"shop","aliases":["O"],
    "fields":[{"name":"next","type":["null","Order"],"default":null,"aliases":["after"]},
    {"name":"state","type":{"type":"enum","name":"a.State","symbols":["A","B"],"default":"A"}},
    {"name":"id","type":{"type":"fixed","name":"Id","size":16}},
    {"name":"days","type":{"type":"map","values":{"type":"array","items":{"type":"int"}}}}]})";
  (*schemas)["seed-order"] = order;
  (*schemas)["seed-two"] = order + '\0' + order;
  (*schemas)["seed-unions"] = std::string(R"(["long","bytes"])") + '\0' + R"(["int","string"])";
  (*schemas)["seed-cut"] = order.substr(0, 100);
  (*schemas)["seed-unknown"] = R"("Order")";
}

void AddJsonSchemaSeeds(Corpus* schemas) {
  const std::string order = R"({"type":"object","required":["id"],"additionalProperties":false,
    "properties":{"id":{"type":["integer","null"],"multipleOf":2,"default":0},"next":{"$ref":"#"},
    "state":{"type":"string","enum":["a"]},"tags":{"$ref":"other#/definitions/tags"}},
    "patternProperties":{"^[a-z]+\\d?$":{"not":{"const":1}}},"dependencies":{"id":["next"]},
    "definitions":{"tags":{"items":[{"maxLength":3}],"additionalItems":{"oneOf":[true,{}]}}}})";
  (*schemas)["seed-order"] = order;
  (*schemas)["seed-two"] = order + '\0' + R"({"properties":{"a1":{"minimum":1}}})";
  (*schemas)["seed-2020"] = R"({"$schema":"https://json-schema.org/draft/2020-12/schema",
    "prefixItems":[{"$ref":"#/$defs/a","type":"null"}],"$defs":{"a":{"allOf":[{"$ref":"#"}]}}})";
  (*schemas)["seed-cut"] = order.substr(0, 100);
  (*schemas)["seed-unknown"] = R"({"type":"text"})";
}

// Encodes a length-delimited Protobuf field of fewer than 128 bytes.
std::string ProtoBytes(int number, const std::string& bytes) {
  return std::string{static_cast<char>(number << 3 | 2), static_cast<char>(bytes.size())} + bytes;
}

void AddProtobufSeeds(Corpus* schemas) {
  const std::string text = R"(syntax = "proto2"; package p; /* a */ enum E { X = 0; } // b
    message M { option (a) = { b: "}" }; message N { required E e = 0x1 [default = X]; }
    map<string, N> m = 1; oneof o { .p.M next = 2; bytes b = 3; } reserved 4 to 5; })";
  // A message M with a map entry N, a repeated field of that type, and a string in a oneof.
  const std::string entry = ProtoBytes(1, "N") + ProtoBytes(2, "\x18\x01\x28\x09") +
                            ProtoBytes(2, "\x18\x02\x28\x05") + ProtoBytes(7, "\x38\x01");
  const std::string message = ProtoBytes(1, "M") + ProtoBytes(3, entry) +
                              ProtoBytes(2, "\x18\x01\x20\x03" + ProtoBytes(6, ".p.M.N")) +
                              ProtoBytes(2, std::string("\x18\x03\x28\x09\x48") + '\0') +
                              ProtoBytes(8, ProtoBytes(1, "o"));
  const std::string descriptor = ProtoBytes(1, "a") + ProtoBytes(2, "p") + ProtoBytes(4, message);
  (*schemas)["seed-text"] = text;
  (*schemas)["seed-descriptor"] = descriptor;
  (*schemas)["seed-both"] = text + "@@" + descriptor;
  (*schemas)["seed-cut-text"] = text.substr(0, 100);
  (*schemas)["seed-cut-descriptor"] = descriptor.substr(0, 20);
}

void AddShortTexts(Corpus* texts) {
  const std::vector<std::string> seeds = {internal::JournalPath("", 7),
                                          internal::ArenaPath("", 1),
                                          internal::PartitionDirectory("", 3, 12),
                                          internal::SegmentPath("", 100),
                                          internal::SegmentPath("", {100, 200, 2}),
                                          internal::PointName(5),
                                          ToText(internal::ReplicaStatus{true, "10.0.0.1:7000"}),
                                          "2026-11-21T16:08:00.25+01:00",
                                          "@1700000000000",
                                          "1.5d",
                                          "1h30m",
                                          "[::1]:9092",
                                          "Basic bmFtZTpwYXNzd29yZA==",
                                          "invalid"};
  for (const std::string& seed : seeds) {
    const bool is_path = seed.starts_with('/');
    (*texts)["seed-" + std::to_string(texts->size())] =
        is_path ? seed.substr(seed.rfind('/') + 1) : seed;
  }
}

void AddEventSeeds(Corpus* lines) {
  (*lines)["seed-event"] =
      R"({"position":1,"time":7,"stream":"s","type":"T","tags":[{"base64":"/w=="}],"data":{"a":1},)"
      R"("metadata":[["k",null]],"command_id":"c","commit":2,"schema_version":3})";
  (*lines)["seed-command"] = R"({"command":"c","result":1,"time":"2026-11-21T16:08:00.000Z"})";
  (*lines)["seed-erasure"] = R"({"erased_tag":"t"})";
  (*lines)["seed-restore"] = R"({"position":9,"restored_after":-1})";
  (*lines)["seed-first"] = R"({"export":1,"restored":true})";
  (*lines)["seed-last"] = R"({"head":-1})";
  (*lines)["seed-unknown"] = R"({"typo":1})";
}

void AddJsonSeeds(Corpus* texts) {
  (*texts)["seed-record"] = R"( {"key": "a b", "value": {"c": [true, false, null, {}, [ ]]}} )";
  (*texts)["seed-escapes"] = R"(["\"\\\/\b\f\n\r\t\u0000\u00e9\uD83D\ude00", "é€😀 abc"])";
  (*texts)["seed-numbers"] = "[0,-0.5,10E+2,1e-7,123456789012345678901234567890]";
  (*texts)["seed-overflow"] = "1e400";
  (*texts)["seed-deep"] = std::string(100, '[') + std::string(100, ']');
  (*texts)["seed-windows"] = "\xef\xbb\xbf{\r\n\t\"a\": 1\r\n}\r\n";
  (*texts)["seed-surrogate"] = R"("\ud800")";
  (*texts)["seed-cut"] = R"({"a":"b\)";
}

void AddLineSeeds(Corpus* files) {
  const std::string topic = R"({"topic":"a","partitions":2,"configs":{"retention.ms":1000000}})";
  const std::string record =
      R"({"topic":"a","key":{"base64":"/w=="},"value":[1],"headers":[["b",null]],"partition":1})";
  (*files)["seed-both"] = topic + "\n" + record;
  (*files)["seed-windows"] = "\xef\xbb\xbf" + record + "\r\n\r\n" + record;
  (*files)["seed-time"] = R"({"topic":"a","value":null,"timestamp":"2026-11-21T16:08:00.000Z"})";
  (*files)["seed-twice"] = topic + "\n" + topic;
  (*files)["seed-cut"] = record.substr(0, 30);
}

}  // namespace

void AddKafkaSeeds(std::map<std::string, Corpus>* corpora) {
  const std::string batch = Batch();
  Corpus& batches = (*corpora)["kafka_batch"];
  batches["seed-good"] = '\0' + batch;
  batches["seed-unhashed"] = '\1' + batch;
  batches["seed-two"] = '\0' + batch + batch;
  batches["seed-cut"] = '\1' + batch.substr(0, batch.size() - 3);
  batches["seed-damaged"] = '\0' + batch.substr(0, batch.size() - 1) + '!';
  AddStates(&(*corpora)["kafka_state"]);
  AddHttpSeeds(&(*corpora)["http_request"]);
  AddAvroSeeds(&(*corpora)["avro_schema"]);
  AddJsonSchemaSeeds(&(*corpora)["json_schema"]);
  AddProtobufSeeds(&(*corpora)["protobuf_schema"]);
  AddJsonSeeds(&(*corpora)["json_syntax"]);
  AddLineSeeds(&(*corpora)["record_lines"]);
  AddEventSeeds(&(*corpora)["event_line"]);
  AddShortTexts(&(*corpora)["short_text"]);

  Corpus& sessions = (*corpora)["kafka_session"];
  sessions["seed-nothing"] = "";
  sessions["seed-versions"] = Sent(ApiVersionsRequest()) + Sent(ApiVersionsRequest(), 5);
  sessions["seed-records"] = RecordSession(batch);
  sessions["seed-group"] = GroupSession();
  sessions["seed-new-group"] = NewGroupSession();
  sessions["seed-share-group"] = ShareGroupSession();
  sessions["seed-transaction"] = TransactionSession();
  sessions["seed-topics"] = TopicSession();
  sessions["seed-damaged"] = std::string("\0\0\4\0damaged", 11);
}

}  // namespace eventlog::test
