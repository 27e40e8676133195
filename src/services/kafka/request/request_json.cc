#include "kafka/request/request_json.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "format/record_views.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/requests.h"

namespace eventlog::inline v1::kafka {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr std::size_t kMaxPrinted = 1 << 20;

OrderedJson ToJson(BytesView bytes) {
  return bytes.is_null() ? OrderedJson() : OrderedJson(std::string(bytes.view()));
}

// Converts a producer's batch to JSON, or to base64 if it cannot be decoded.
OrderedJson RecordsToJson(std::string_view sent) {
  ClientBatch batch;
  std::string why;
  const ErrorCode code = DecodeClientBatch(sent, kMaxPrinted, 0, &batch, &why);
  if (code != ErrorCode::kNone) return absl::Base64Escape(std::string(sent));
  OrderedJson records = OrderedJson::array();
  for (const ProducerRecord& record :
       internal::ToProducerRecords(batch.records, batch.header.base_timestamp_ms)) {
    OrderedJson& printed = records.emplace_back(OrderedJson::object());
    printed["key"] = ToJson(record.key);
    printed["value"] = ToJson(record.value);
    printed["headers"] = OrderedJson::object();
    for (const Header& header : record.headers) {
      printed["headers"][std::string(header.key)] = ToJson(header.value);
    }
  }
  return records;
}

bool IsSecretConfig(const OrderedJson& name) {
  if (!name.is_string()) return false;
  const std::string lower = absl::AsciiStrToLower(name.get<std::string>());
  const auto is_in_name = [&](std::string_view part) { return lower.find(part) != lower.npos; };
  constexpr std::string_view kParts[] = {"password", "secret", "jaas", "keystore.key", "user.info"};
  return std::any_of(std::begin(kParts), std::end(kParts), is_in_name);
}

// Whether this field of a struct holds a credential. `earlier` has the fields that precede it.
bool IsCredential(std::string_view field, const OrderedJson& earlier) {
  if (field == "auth_bytes" || field == "salted_password") return true;
  return field == "value" && earlier.contains("name") && IsSecretConfig(earlier["name"]);
}

// Collects the fields of a message with their names.
class JsonWriter final : public FieldVisitor {
 public:
  JsonWriter(int16_t version, bool with_records)
      : FieldVisitor(version, /*reads=*/false), with_records_(with_records) {}

  OrderedJson& json() { return json_; }

 private:
  // An enclosing struct or array that is being written, and the names of its remaining fields.
  struct Outer {
    OrderedJson json;
    std::string_view names;
  };

  void OnNumber(int64_t* value, std::size_t) override { Add(*value); }
  void OnBool(bool* value) override { Add(*value); }
  void OnUuid(Uuid* value) override { Add(value->ToBase64()); }
  void OnText(Text kind, bool, std::optional<std::string_view>* text) override {
    if (!text->has_value()) return Add({});
    if (kind == Text::kRecords) return Add(with_records_ ? RecordsToJson(**text) : OrderedJson());
    const std::string value(**text);
    Add(kind == Text::kString ? value : absl::Base64Escape(value));
  }
  void OnArray(int64_t* count, bool) override {
    *count < 0 ? Add({}) : Begin(OrderedJson::array());
  }
  void OnArrayEnd() override { End(); }
  void OnStruct() override { Begin(OrderedJson::object()); }
  void OnStructEnd() override { End(); }
  bool OnPresence(bool is_present) override {
    if (!is_present) Add({});
    return is_present;
  }

  void Begin(OrderedJson json) {
    outer_.push_back({std::exchange(json_, std::move(json)), names_});
  }
  void End() {
    OrderedJson ended = std::exchange(json_, std::move(outer_.back().json));
    names_ = outer_.back().names;
    outer_.pop_back();
    Add(std::move(ended));
  }
  void Add(OrderedJson value) {
    if (outer_.empty()) {  // the value is the top-level message
      json_ = std::move(value);
    } else if (json_.is_array()) {
      json_.push_back(std::move(value));
    } else {
      const std::size_t end = names_.find(',');
      const std::string field(names_.substr(0, end));
      if (!value.is_null() && IsCredential(field, json_)) value = "[hidden]";
      json_[field] = std::move(value);
      names_.remove_prefix(end == std::string_view::npos ? names_.size() : end + 2);
    }
  }

  const bool with_records_;
  OrderedJson json_;
  std::vector<Outer> outer_;
};

std::optional<OrderedJson> Write(const Api& api, int16_t version, std::string_view body,
                                 bool with_records) {
  Decoder decoder(body, version, version >= api.flexible_from);
  JsonWriter writer(version, with_records);
  VisitServed(api.key, [&]<typename Served>(Served) {
    typename Served::Request request;
    decoder.Field(request);
    if (decoder.ok()) writer.Field(request);
  });
  if (writer.json().is_null()) return std::nullopt;
  return std::move(writer.json());
}

}  // namespace

Uuid IdFromText(std::string_view text) {
  std::string bytes;
  absl::WebSafeBase64Unescape(std::string(text), &bytes);
  Uuid id;
  bytes.copy(id.bytes.data(), id.bytes.size());
  return id;
}

std::optional<nlohmann::ordered_json> ToJson(const Exchange& exchange) {
  return Write(exchange.api(), exchange.version(), exchange.body(), /*with_records=*/false);
}

std::optional<std::string> ToJsonText(const Api& api, int16_t version, std::string_view body) {
  const std::optional<OrderedJson> json = Write(api, version, body, /*with_records=*/true);
  if (!json.has_value()) return std::nullopt;
  return json->dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
}

}  // namespace eventlog::inline v1::kafka
