#include "components/kafka/random_client.h"

#include <deque>
#include <vector>

#include "absl/strings/str_split.h"
#include "components/kafka/requests.h"
#include "kafka/protocol/requests.h"

namespace eventlog::kafka {
namespace {

// The values of fields, and with "#" the sizes of lists. The first is the usual one. "$" stands for
// the value in the client's last response.
constexpr std::pair<const char*, const char*> kFieldValues[] = {
    {"member_id", "$||other"},
    {"generation_id member_epoch share_session_epoch", "$|0|0|-1|-2|-3|1|2"},
    {"producer_id producer_epoch", "$|-1|0|1"},
    {"instance_id group_instance_id", "$|null|static"},
    {"transactional_id", "x|y|secret|null|null|"},
    {"protocol_type", "consumer|connect|null"},
    {"protocol_name protocols.name server_assignor", "range|uniform|other|null"},
    {"subscribed_topic_regex transactional_id_pattern", "null||x|.*|("},
    {"session_timeout_ms rebalance_timeout_ms transaction_timeout_ms", "30000|9000|0|2000000000"},
    {"max_bytes max_records response_partition_limit", "100000|1|2|0|-1"},
    {"current_leader_epoch last_fetched_epoch replica_id duration_filter", "-1|0|1"},
    {"timestamp", "-1|-2|-3|-4|-5|-6|0|1800000000000"},
    {"acks", "-1|1|2"},
    {"num_partitions replication_factor broker_ids replicas endpoint_type", "1|-1|0|2"},
    {"count", "3|4|0"},
    {"acknowledge_types", "1|0|2|3|4|5"},
    {"type resource_types", "2|4|32|8"},
    {"configs.name configuration_keys",
     "retention.ms|cleanup.policy|share.auto.offset.reset|share.record.lock.duration.ms|"
     "share.isolation.level|consumer.session.timeout.ms|min.insync.replicas|unknown"},
    {"configs.value", "50000|delete|compact|earliest|read_committed|null|-7"},
    {"configs.operation", "0|1|2|3|4"},
    {"resource_type", "2|0|1|3|4|9"},
    {"pattern_type permission_type operation", "3|0|1|2|4|99"},
    {"principal", "User:bob|User:|:|bob|null"},
    {"mechanism", "1|2|0"},
    {"iterations", "4096|1|99999"},
    {"salted_password salt", "0123456789abcdef0123456789abcdef|"},
    {"states_filter types_filter state_filters", "Stable|Empty|classic|share|Ongoing"},
    {"metadata assignment committed_metadata rack_id host reason cluster_id", "null|text"},
    {"#topic_partitions #assignments #forgotten_topics #acknowledgement_batches", "0|1|1|2|-1"},
    {"#states_filter #types_filter #state_filters #producer_id_filters", "0|1"},
};

// Tracks the name of the visited field.
class NamingVisitor : public FieldVisitor {
 public:
  using FieldVisitor::FieldVisitor;

 protected:
  // Call it once for each value. The elements of a list have its name.
  std::string NextName() {
    if (outer_.back().is_list) return outer_.back().name;
    const std::string name(names_.substr(0, names_.find(',')));
    names_.remove_prefix(std::min(names_.size(), name.size() + 2));
    return name;
  }
  const std::string& parent() const { return outer_.back().name; }
  void Enter(const std::string& name, bool is_list) { outer_.push_back({name, names_, is_list}); }

 private:
  struct Outer {
    std::string name = {};
    std::string_view next_names = {};
    bool is_list = false;
  };

  void OnStruct() override { Enter(NextName(), /*is_list=*/false); }
  void OnStructEnd() override { OnArrayEnd(); }
  void OnArrayEnd() override {
    names_ = outer_.back().next_names;
    outer_.pop_back();
  }
  bool OnPresence(bool is_present) override {
    if (!is_present) NextName();
    return is_present;
  }

  std::vector<Outer> outer_ = {Outer()};
};

class RandomFiller final : public NamingVisitor {
 public:
  RandomFiller(int16_t version, test::Rng* rng, const RandomClient::Fields& learned,
               const RandomClient::TopicIds& topic_ids)
      : NamingVisitor(version, /*reads=*/true),
        rng_(rng),
        learned_(learned),
        topic_ids_(topic_ids),
        unusual_of_256_(uint64_t{8} << rng->Below(5)) {}

 private:
  std::string Choose(const std::string& name, const char* values) {
    static const auto table = [] {
      std::map<std::string, const char*> by_name;
      for (const auto& [names, listed] : kFieldValues) {
        for (const auto each : absl::StrSplit(names, ' ')) by_name.emplace(each, listed);
      }
      return by_name;
    }();
    for (const std::string& key : {name, parent() + "." + name}) {
      if (table.contains(key)) values = table.at(key);
    }
    const std::vector<std::string> all = absl::StrSplit(values, '|');
    const std::string& value = all[rng_->Chance(unusual_of_256_) ? rng_->Below(all.size()) : 0];
    return value == "$" ? learned_.at(name) : value;
  }
  std::string NewBatch() {
    if (rng_->Chance(64)) return BatchOf({"a", "b"});
    return BatchOf(
        {"a"}, std::stoll(Choose("producer_id", "")), static_cast<int32_t>(rng_->Below(2)),
        static_cast<int16_t>(std::stoi(Choose("producer_epoch", ""))), rng_->Chance(192));
  }

  void OnNumber(int64_t* value, std::size_t) override {
    *value = std::stoll(Choose(NextName(), "0|1|1|2|-1"));
  }
  void OnUuid(Uuid* value) override {
    const auto id = topic_ids_.find(Choose(NextName(), "x|y|secret|"));
    *value = id == topic_ids_.end() ? Uuid() : id->second;
  }
  void OnText(Text kind, bool nullable, std::optional<std::string_view>* text) override {
    std::string& value = texts_.emplace_back(Choose(NextName(), "x|y|secret|secret|new|null|"));
    if (kind == Text::kRecords && value == "x") value = NewBatch();
    *text = value == "null" ? std::string_view() : value;
    if (value == "null" && nullable) text->reset();
  }
  void OnArray(int64_t* count, bool nullable) override {
    const std::string name = NextName();
    *count = std::max(std::stoi(Choose("#" + name, "1|2|3|0|-1")), nullable ? -1 : 0);
    if (*count >= 0) Enter(name, /*is_list=*/true);
  }

  test::Rng* const rng_;
  const RandomClient::Fields& learned_;
  const RandomClient::TopicIds& topic_ids_;
  const uint64_t unusual_of_256_;
  std::deque<std::string> texts_;  // the request refers to its batches
};

class ResponseReader final : public NamingVisitor {
 public:
  explicit ResponseReader(int16_t version) : NamingVisitor(version, /*reads=*/false) {}

  Errors errors;
  RandomClient::Fields top_level;

 private:
  void Note(const std::string& value) {
    const std::string name = NextName();
    if (parent().empty() && !value.empty()) top_level[name] = value;
  }
  void OnNumber(int64_t* value, std::size_t) override { Note(std::to_string(*value)); }
  void OnUuid(Uuid*) override { NextName(); }
  void OnText(Text, bool, std::optional<std::string_view>* text) override {
    Note(std::string(text->value_or("")));
  }
  void OnArray(int64_t* count, bool) override {
    const std::string name = NextName();
    if (*count >= 0) Enter(name, /*is_list=*/true);
  }
  void OnErrorCode(ErrorCode* code) override {
    NextName();
    if (*code != ErrorCode::kNone) errors.insert(*code);
  }
};

}  // namespace

RandomClient::RandomClient(uint64_t seed, const TopicIds* topic_ids)
    : rng_(seed), topic_ids_(topic_ids) {
  const std::string id = std::to_string(seed), instance = rng_.Chance(96) ? id : "null";
  learned_ = {
      {"member_id", id},        {"instance_id", instance},   {"group_instance_id", instance},
      {"generation_id", "-1"},  {"member_epoch", "0"},       {"producer_id", "-1"},
      {"producer_epoch", "-1"}, {"share_session_epoch", "0"}};
}

std::string RandomClient::NewRequest(const Api& api, int16_t version) {
  std::string body;
  RandomFiller filler(version, &rng_, learned_, *topic_ids_);
  VisitServed(api.key, [&]<typename Served>(Served) {
    typename Served::Request request;
    filler.Field(request);
    if constexpr (requires { request.share_session_epoch; }) {
      learned_["share_session_epoch"] = std::to_string(request.share_session_epoch + 1);
    }
    Encoder(&body, version, version >= api.flexible_from).Field(request);
  });
  return body;
}

Errors RandomClient::ReadResponse(const Api& api, int16_t version, std::string_view body) {
  Decoder decoder(body, version, version >= api.flexible_from);
  ResponseReader reader(version);
  VisitServed(api.key, [&]<typename Served>(Served) {
    typename Served::Response response;
    decoder.Field(response);
    reader.Field(response);
  });
  REQUIRE((decoder.ok() && decoder.left().empty()));
  const auto has = [&](auto... codes) { return (reader.errors.contains(codes) || ...); };
  if (reader.errors.empty() || has(ErrorCode::kMemberIdRequired)) {
    for (const auto& [name, value] : reader.top_level) learned_[name] = value;
  }
  // Start again, as a real client would.
  if (has(ErrorCode::kUnknownMemberId, ErrorCode::kFencedMemberEpoch,
          ErrorCode::kFencedInstanceId)) {
    learned_["member_epoch"] = "0";
    if (api.key == api::kJoinGroup.key) learned_["member_id"] = "";
  }
  if (has(ErrorCode::kShareSessionNotFound, ErrorCode::kInvalidShareSessionEpoch)) {
    learned_["share_session_epoch"] = "0";
  }
  if (has(ErrorCode::kProducerFenced)) learned_["producer_id"] = learned_["producer_epoch"] = "-1";
  return reader.errors;
}

}  // namespace eventlog::kafka
