#include "eventlog/elasticsearch_sink.h"

#include <fnmatch.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "connect/http/aws_signature.h"
#include "connect/http/http_client.h"
#include "connect/http/url.h"
#include "fmt/format.h"
#include "io/secret_file.h"
#include "text/json_text.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1 {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxIdBytes = 512;
// Limits the bulk response to the fields that the sink needs. The full response is large.
constexpr std::string_view kBulkPath =
    "/_bulk?filter_path=error,items.*.status,items.*.error.type,items.*.error.reason";

// Returns the member `name` of `object`, or null if it is absent.
const json& MemberOf(const json& object, const char* name) {
  static const json nothing;
  const auto found = object.find(name);
  return found == object.end() ? nothing : *found;
}

std::string TextOf(const json& value) { return value.is_string() ? value.get<std::string>() : ""; }

// Returns the highest-priority index template that matches the name `index`, or null if none
// matches.
json TemplateOf(const std::string& index, const json& templates) {
  const auto matches = [&](const json& pattern) {
    return fnmatch(TextOf(pattern).c_str(), index.c_str(), 0) == 0;
  };
  json best;
  for (const json& named : MemberOf(templates, "index_templates")) {
    const json& each = MemberOf(named, "index_template");
    const json& patterns = MemberOf(each, "index_patterns");
    const bool is_higher =
        best.is_null() || MemberOf(best, "priority") < MemberOf(each, "priority");
    if (is_higher && std::any_of(patterns.begin(), patterns.end(), matches)) best = each;
  }
  return best;
}

// Formats an error, such as "mapper_parsing_exception: failed to parse field [n] of type [long]".
std::string FormatError(const json& error) {
  return absl::StrCat(TextOf(MemberOf(error, "type")), ": ", TextOf(MemberOf(error, "reason")));
}

// Describes an Elasticsearch error that is the fault of one document. The HTTP status alone does
// not identify such errors: Elasticsearch returns the same status if an index is closed, at its
// shard limit or not writable, and in those cases the documents must be retried.
struct DocumentError {
  std::string_view type;
  std::string_view words = {};  // substring of the error's reason
};
constexpr DocumentError kDocumentErrors[] = {
    {"document_parsing_exception"},
    {"mapper_parsing_exception"},  // the name of the error above before Elasticsearch 8.8
    {"strict_dynamic_mapping_exception"},
    // Elasticsearch 7 has no specific type for these errors, so match on the reason text.
    {"illegal_argument_exception", "Limit of "},
    {"illegal_argument_exception", "immense term"},
    {"illegal_argument_exception", "cannot be changed from type"},
    {"illegal_argument_exception", "can't merge a non"},
};

bool IsDocumentError(long status, const json& error) {
  const std::string type = TextOf(MemberOf(error, "type"));
  const std::string reason = TextOf(MemberOf(error, "reason"));
  return status == 400 && std::any_of(std::begin(kDocumentErrors), std::end(kDocumentErrors),
                                      [&](const DocumentError& known) {
                                        return type == known.type &&
                                               reason.find(known.words) != std::string::npos;
                                      });
}

// Extracts the number from "[id]: version conflict, current version [7] is higher or equal to ...".
// Returns -1 if there is none.
int64_t VersionIn(const std::string& reason) {
  constexpr std::string_view kBefore = "current version [";
  const std::size_t before = reason.rfind(kBefore);
  if (before == std::string::npos) return -1;
  const std::size_t begin = before + kBefore.size();
  int64_t version = -1;
  const bool is_number =
      absl::SimpleAtoi(reason.substr(begin, reason.find(']', begin) - begin), &version);
  return is_number ? version : -1;
}

// Whether the record is a redriven dead letter, which arrives after newer records.
bool IsRedriven(const Record& record) { return record.leader_epoch < 0; }

class ElasticsearchTask final : public SinkTask {
 public:
  explicit ElasticsearchTask(ElasticsearchSinkOptions options)
      : options_(std::move(options)),
        url_(internal::WithoutSlashes(options_.url) + std::string(kBulkPath)),
        http_({options_.tls}) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    internal::CheckServer("url", options_.url, &errors);
    internal::CheckRoute(options_.tls, "", &errors);
    errors.Require(options_.user.empty() == options_.password_file.empty(),
                   "user and password_file must be set together");
    return errors.Check("ElasticsearchSinkOptions");
  }

  void Initialize(const TaskContext& context) override {
    context_ = context;
    topic_ids_.clear();
  }

  // Sends an empty bulk request, so that a wrong URL or password is reported before the first
  // record. Elasticsearch checks the password first, and then rejects the empty request with HTTP
  // 400, which is the expected result here.
  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, Send("\n"));
    const json response = json::parse(result.body, nullptr, /*allow_exceptions=*/false);
    if (result.status != 400 || !MemberOf(response, "error").is_object())
      return ResponseError(result, response);
    return std::nullopt;
  }

  // The scheme is the first leader epoch whose records have long IDs. If 0.2.0 began the connector,
  // it may have indexed any older record under a short ID.
  std::string Naming(const std::optional<std::string>& begun) override {
    if (!absl::SimpleAtoi(begun.value_or("-1"), &first_long_epoch_)) {
      first_long_epoch_ = context_.leader_epoch;
    }
    return std::to_string(first_long_epoch_);
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    std::string body;
    std::vector<const Record*> sent;
    for (const Record& record : records) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdatedRedrive(record));
      if (is_outdated) continue;
      EVENTLOG_RETURN_IF_ERROR(AddDocument(record, &body));
      sent.push_back(&record);
    }
    if (sent.empty()) return absl::OkStatus();
    for (const Record* record : sent) EVENTLOG_RETURN_IF_ERROR(CheckIndex(IndexOf(*record)));
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, Send(body));
    // the connector then splits the batch to find the record that is too large
    if (result.status == 413) {
      return absl::InvalidArgumentError(
          "Elasticsearch returned HTTP 413: the request is too large");
    }
    const json response = json::parse(result.body, nullptr, /*allow_exceptions=*/false);
    const json& items = MemberOf(response, "items");
    if (result.status != 200 || !items.is_array() || items.size() != sent.size()) {
      return ResponseError(result, response);
    }
    return CheckItems(items, sent);
  }

  void Wakeup() override { http_.Wakeup(); }

 private:
  absl::StatusOr<internal::HttpResult> Send(std::string_view documents) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> headers, Headers());
    return http_.Send({"POST", url_, headers, documents});
  }

  const std::string& IndexOf(const Record& record) const {
    return options_.index.empty() ? record.topic : options_.index;
  }

  // Returns the response body, or null unless the HTTP status is 200.
  absl::StatusOr<json> Get(const std::string& path) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> headers, Headers());
    const std::string url = fmt::format("{}{}", internal::WithoutSlashes(options_.url), path);
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, http_.Send({"GET", url, headers}));
    return result.status == 200 ? json::parse(result.body, nullptr, /*allow_exceptions=*/false)
                                : json();
  }

  // Fails if an index template would create `index` as a data stream. Without this check, sending
  // the first document would create the stream. The stream would reject the document, and its
  // existence would prevent the user from deleting the template. If the user may not read
  // templates, this check passes and the document is rejected later.
  absl::Status CheckIndex(const std::string& index) {
    if (checked_.contains(index)) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(
        const json templates,
        Get("/_index_template?filter_path=**.index_patterns,**.priority,**.data_stream"));
    if (!MemberOf(TemplateOf(index, templates), "data_stream").is_null()) {
      EVENTLOG_ASSIGN_OR_RETURN(const json found,
                                Get("/_resolve/index/" + internal::EncodeAwsPath(index)));
      if (MemberOf(found, "indices").empty() && MemberOf(found, "aliases").empty()) {
        return absl::FailedPreconditionError(
            fmt::format("an index template makes {} a data stream, which does not accept versioned "
                        "documents; change the template or set `index`",
                        index));
      }
    }
    checked_.insert(index);
    return absl::OkStatus();
  }

  // Versions alone do not protect a deleted document from an older value, because Elasticsearch
  // forgets them after index.gc_deletes.
  absl::StatusOr<bool> IsOutdatedRedrive(const Record& record) const {
    if (!options_.by_key || !IsRedriven(record)) return false;
    const absl::StatusOr<bool> found = context_.has_key_since(record, record.offset + 1);
    if (ReasonOf(found.status()) != ErrorReason::kBelowLogStart) return found;
    return context_.has_key_since(record, ActualOffset(found.status()).value_or(0));
  }

  // Elasticsearch has ignored `record`, because its document has the higher `version`. That is
  // right if the key has a record that reaches the version, and so has written or will replace the
  // document. Only a redriven record can be older than all that retention has left.
  absl::Status CheckReplaced(const Record& record, int64_t version) const {
    const absl::StatusOr<bool> found =
        context_.has_key_since(record, std::max(version, record.offset + 1));
    if (ReasonOf(found.status()) == ErrorReason::kBelowLogStart) return absl::OkStatus();
    if (!found.ok() || *found) return found.status();
    return absl::FailedPreconditionError(fmt::format(
        "Elasticsearch ignores {}-{} offset {}, because its document in the index {} has version "
        "{}, which no record of that key has reached. The document comes from another log, topic "
        "or partition, or from before this log was restored or the topic was recreated. Set "
        "`index` to a new index, or delete this one, and fill it by resetting the connector's "
        "group to the earliest offset (eventlog group reset)",
        record.topic, record.partition, record.offset, IndexOf(record), version));
  }

  // Checks the result of each document in a bulk response.
  absl::Status CheckItems(const json& items, const std::vector<const Record*>& records) const {
    absl::Status rejected;
    for (std::size_t i = 0; i < items.size(); ++i) {
      const json& item = items[i];
      const json& result = item.is_object() && !item.empty() ? item.begin().value() : item;
      const json& error = MemberOf(result, "error");
      const long status =
          MemberOf(result, "status").is_number() ? MemberOf(result, "status").get<long>() : 0;
      if (status == 409) {
        if (!options_.by_key) continue;  // the index already has this record
        const int64_t version = VersionIn(TextOf(MemberOf(error, "reason")));
        EVENTLOG_RETURN_IF_ERROR(CheckReplaced(*records[i], version));
        continue;
      }
      const bool was_gone = status == 404 && error.is_null();
      if ((status >= 200 && status < 300) || was_gone) continue;
      const std::string why = internal::PrintableLine(FormatError(error));
      if (!IsDocumentError(status, error)) {
        return absl::UnavailableError(
            fmt::format("Elasticsearch returned HTTP {}: {}", status, why));
      }
      if (rejected.ok()) rejected = absl::InvalidArgumentError(why);
    }
    return rejected;
  }

  absl::Status ResponseError(const internal::HttpResult& result, const json& response) const {
    const json& error = MemberOf(response, "error");
    return internal::HttpError(options_.url, result.status,
                               error.is_object() ? FormatError(error) : result.body);
  }

  // Appends the bulk request lines for `record` to `body`: the action line and, unless the action
  // deletes a document, the document line.
  absl::Status AddDocument(const Record& record, std::string* body) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string id, IdOf(record));
    const bool is_deletion = options_.by_key && !record.value.has_value();
    // An equal version of a key may come from another log, so the record replaces it.
    const char* const version_type = options_.by_key ? "external_gte" : "external";
    json action;
    action[is_deletion ? "delete" : "index"] = {{"_index", IndexOf(record)},
                                                {"_id", id},
                                                {"version", record.offset},
                                                {"version_type", version_type}};
    absl::StrAppend(body, action.dump(), "\n");
    if (is_deletion) return absl::OkStatus();
    if (!record.value.has_value())
      return absl::InvalidArgumentError("a tombstone cannot be indexed as a document");
    constexpr std::string_view kNoObject = "the value is not a JSON object";
    EVENTLOG_RETURN_IF_ERROR(text::CheckJson(kNoObject, *record.value));
    if (!text::WithoutBlanks(*record.value).starts_with('{')) {
      return absl::InvalidArgumentError(internal::ToAbsl(kNoObject));
    }
    absl::StrAppend(body, text::CompactJson(*record.value), "\n");
    return absl::OkStatus();
  }

  // The topic ID distinguishes logs and recreated topics. The leader epoch distinguishes records
  // that get the same offset after a restore or a power loss.
  std::string UniqueIdOf(const Record& record) {
    std::string id = fmt::format("{}-{}-{}-{}", record.topic, record.partition, record.offset,
                                 absl::ToUnixMillis(record.timestamp));
    if (record.leader_epoch < first_long_epoch_) return id;
    std::string& topic_id = topic_ids_[record.topic];
    if (topic_id.empty()) topic_id = context_.topic_id(record.topic);
    if (topic_id.empty()) topic_id = context_.lineage;  // a transform has renamed the topic
    return fmt::format("{}-{}-{}", id, topic_id, std::max(record.leader_epoch, 0));
  }

  absl::StatusOr<std::string> IdOf(const Record& record) {
    if (!options_.by_key) return UniqueIdOf(record);
    const std::string id = record.key.value_or("");
    if (!id.empty() && id.size() <= kMaxIdBytes && text::IsUtf8(id)) return id;
    return absl::InvalidArgumentError(
        "cannot use the key as a document ID: it must be 1 to 512 bytes of UTF-8");
  }

  absl::StatusOr<std::vector<std::string>> Headers() const {
    std::vector<std::string> headers = {"Content-Type: application/x-ndjson"};
    if (options_.user.empty()) return headers;
    EVENTLOG_ASSIGN_OR_RETURN(const std::string password,
                              internal::ReadSecret(options_.password_file));
    headers.push_back("Authorization: Basic " +
                      absl::Base64Escape(absl::StrCat(options_.user, ":", password)));
    return headers;
  }

  const ElasticsearchSinkOptions options_;
  const std::string url_;
  internal::HttpClient http_;
  TaskContext context_;
  int32_t first_long_epoch_ = -1;
  std::map<std::string, std::string> topic_ids_;
  std::set<std::string> checked_;  // indexes that passed CheckIndex
};

}  // namespace

std::unique_ptr<SinkTask> ElasticsearchSink(ElasticsearchSinkOptions options) {
  return std::make_unique<ElasticsearchTask>(std::move(options));
}

}  // namespace eventlog::inline v1
