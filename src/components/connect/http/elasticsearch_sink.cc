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

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "connect/http/aws_signature.h"
#include "connect/http/http_client.h"
#include "fmt/format.h"
#include "io/secret_file.h"
#include "text/json_text.h"

namespace eventlog::inline v1 {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxIdBytes = 512;
// What an answer has to say of each document. The rest is long.
constexpr std::string_view kBulkPath =
    "/_bulk?filter_path=error,items.*.status,items.*.error.type,items.*.error.reason";

bool IsUtf8(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t bytes = internal::LetterBytes(text, at);
    if (bytes == 0) return false;
    at += bytes;
  }
  return true;
}

// Null where there is no such member.
const json& In(const json& object, const char* name) {
  static const json nothing;
  const auto found = object.find(name);
  return found == object.end() ? nothing : *found;
}

std::string TextOf(const json& value) { return value.is_string() ? value.get<std::string>() : ""; }

// Of the templates that match the index, the one with the highest priority. Null: none does.
json TemplateOf(const std::string& index, const json& templates) {
  const auto matches = [&](const json& pattern) {
    return fnmatch(TextOf(pattern).c_str(), index.c_str(), 0) == 0;
  };
  json best;
  for (const json& named : In(templates, "index_templates")) {
    const json& each = In(named, "index_template");
    const json& patterns = In(each, "index_patterns");
    const bool is_higher = best.is_null() || In(best, "priority") < In(each, "priority");
    if (is_higher && std::any_of(patterns.begin(), patterns.end(), matches)) best = each;
  }
  return best;
}

// "mapper_parsing_exception: failed to parse field [n] of type [long]"
std::string WhyIn(const json& error) {
  return absl::StrCat(TextOf(In(error, "type")), ": ", TextOf(In(error, "reason")));
}

// The errors for which a document alone is at fault. With the same status Elasticsearch refuses all
// documents of an index that is closed, that may have no further shard, or that nobody may write
// to: those wait.
struct DocumentError {
  std::string_view type;
  std::string_view words = {};  // in its reason
};
constexpr DocumentError kDocumentErrors[] = {
    {"document_parsing_exception"},
    {"mapper_parsing_exception"},  // the same before version 8.8
    {"strict_dynamic_mapping_exception"},
    // Version 7 has no better type for these.
    {"illegal_argument_exception", "Limit of "},
    {"illegal_argument_exception", "immense term"},
    {"illegal_argument_exception", "cannot be changed from type"},
    {"illegal_argument_exception", "can't merge a non"},
};

bool IsOfDocument(long status, const json& error) {
  const std::string type = TextOf(In(error, "type"));
  const std::string reason = TextOf(In(error, "reason"));
  return status == 400 && std::any_of(std::begin(kDocumentErrors), std::end(kDocumentErrors),
                                      [&](const DocumentError& known) {
                                        return type == known.type &&
                                               reason.find(known.words) != std::string::npos;
                                      });
}

// The number in "[id]: version conflict, current version [7] is higher or equal to ...". -1: none.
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

class ElasticsearchTask final : public SinkTask {
 public:
  explicit ElasticsearchTask(ElasticsearchSinkOptions options)
      : options_(std::move(options)),
        url_(internal::WithoutSlashes(options_.url) + std::string(kBulkPath)),
        http_(options_.tls) {}

  absl::Status CheckOptions() const override {
    internal::Mistakes mistakes;
    internal::CheckServer("url", options_.url, options_.tls, &mistakes);
    mistakes.Require(options_.user.empty() == options_.password_file.empty(),
                     "a user needs a password_file, and the other way round");
    return mistakes.Check("ElasticsearchSinkOptions");
  }

  // Says at once what would otherwise be found out with the first record. Elasticsearch refuses a
  // request without documents in its own words, behind the check of the password.
  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, Send("\n"));
    const json answer = json::parse(result.body, nullptr, /*allow_exceptions=*/false);
    if (result.status != 400 || !In(answer, "error").is_object()) return Refusal(result, answer);
    return std::nullopt;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override {
    for (const TopicPartitionOffset& offset : next) {
      int64_t& end = partitions_[{offset.topic, offset.partition}].end;
      end = std::max(end, offset.offset);
    }
    if (records.empty()) return absl::OkStatus();
    std::string body;
    for (const Record& record : records) EVENTLOG_RETURN_IF_ERROR(AddDocument(record, &body));
    for (const Record& record : records) EVENTLOG_RETURN_IF_ERROR(CheckIndex(IndexOf(record)));
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, Send(body));
    if (result.status == 413) {  // the runner finds out what is too large
      return absl::InvalidArgumentError("Elasticsearch answers 413: the request is too large");
    }
    const json answer = json::parse(result.body, nullptr, /*allow_exceptions=*/false);
    const json& items = In(answer, "items");
    if (result.status != 200 || !items.is_array() || items.size() != records.size()) {
      return Refusal(result, answer);
    }
    return CheckItems(items, records);
  }

  // A document of this log has the offset of a record as its version. By now all records were put.
  absl::Status Idle() override {
    for (const auto& [partition, known] : partitions_) {
      if (known.newest_version < known.end) continue;
      return absl::FailedPreconditionError(fmt::format(
          "the index has values of another log, or of this one before it was restored, and ignores "
          "those of {}-{} up to offset {}: use an index of its own",
          partition.topic, partition.partition, known.newest_version));
    }
    return absl::OkStatus();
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

  // Null unless Elasticsearch answers 200.
  absl::StatusOr<json> Get(const std::string& path) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> headers, Headers());
    const std::string url = fmt::format("{}{}", internal::WithoutSlashes(options_.url), path);
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result, http_.Send({"GET", url, headers}));
    return result.status == 200 ? json::parse(result.body, nullptr, /*allow_exceptions=*/false)
                                : json();
  }

  // The first document would make a data stream that refuses it, and that keeps its template from
  // being deleted. A user who may not look at templates learns it from that refusal.
  absl::Status CheckIndex(const std::string& index) {
    if (checked_.contains(index)) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(
        const json templates,
        Get("/_index_template?filter_path=**.index_patterns,**.priority,**.data_stream"));
    if (!In(TemplateOf(index, templates), "data_stream").is_null()) {
      EVENTLOG_ASSIGN_OR_RETURN(const json found,
                                Get("/_resolve/index/" + internal::EncodeAwsPath(index)));
      if (In(found, "indices").empty() && In(found, "aliases").empty()) {
        return absl::FailedPreconditionError(fmt::format(
            "an index template makes {} a data stream, which takes no documents with versions: "
            "change the template, or set `index`",
            index));
      }
    }
    checked_.insert(index);
    return absl::OkStatus();
  }

  // What came of each document.
  absl::Status CheckItems(const json& items, absl::Span<const Record> records) {
    absl::Status refused;
    for (std::size_t i = 0; i < items.size(); ++i) {
      const json& item = items[i];
      const json& result = item.is_object() && !item.empty() ? item.begin().value() : item;
      const json& error = In(result, "error");
      const long status = In(result, "status").is_number() ? In(result, "status").get<long>() : 0;
      if (status == 409) {  // there is a newer one, or the same
        int64_t& newest = partitions_[{records[i].topic, records[i].partition}].newest_version;
        newest = std::max(newest, VersionIn(TextOf(In(error, "reason"))));
        continue;
      }
      const bool was_gone = status == 404 && error.is_null();
      if ((status >= 200 && status < 300) || was_gone) continue;
      const std::string why = internal::Words(WhyIn(error));
      if (!IsOfDocument(status, error)) {
        return absl::UnavailableError(fmt::format("Elasticsearch answers {}: {}", status, why));
      }
      if (refused.ok()) refused = absl::InvalidArgumentError(why);
    }
    return refused;
  }

  absl::Status Refusal(const internal::HttpResult& result, const json& answer) const {
    const json& error = In(answer, "error");
    return internal::RefusalOf(options_.url, result.status,
                               error.is_object() ? WhyIn(error) : result.body);
  }

  // Two lines: what to do, and the document.
  absl::Status AddDocument(const Record& record, std::string* body) const {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string id, IdOf(record));
    const bool is_deletion = options_.by_key && !record.value.has_value();
    json action;
    action[is_deletion ? "delete" : "index"] = {{"_index", IndexOf(record)},
                                                {"_id", id},
                                                {"version", record.offset},
                                                {"version_type", "external"}};
    absl::StrAppend(body, action.dump(), "\n");
    if (is_deletion) return absl::OkStatus();
    if (!record.value.has_value()) return absl::InvalidArgumentError("a tombstone is no document");
    constexpr std::string_view kNoObject = "the value is no JSON object";
    EVENTLOG_RETURN_IF_ERROR(text::CheckJson(kNoObject, *record.value));
    if (!text::WithoutBlanks(*record.value).starts_with('{')) {
      return absl::InvalidArgumentError(internal::ToAbsl(kNoObject));
    }
    absl::StrAppend(body, text::CompactJson(*record.value), "\n");
    return absl::OkStatus();
  }

  // A record keeps its timestamp, and another one that gets the same offset, after a restore of the
  // log or in a topic that was made again, has its own.
  absl::StatusOr<std::string> IdOf(const Record& record) const {
    if (!options_.by_key) {
      return fmt::format("{}-{}-{}-{}", record.topic, record.partition, record.offset,
                         absl::ToUnixMillis(record.timestamp));
    }
    const std::string id = record.key.value_or("");
    if (!id.empty() && id.size() <= kMaxIdBytes && IsUtf8(id)) return id;
    return absl::InvalidArgumentError("the key is no id of 1 to 512 bytes of UTF-8");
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

  // Of the log, as far as it was put.
  struct Partition {
    int64_t end = 0;              // behind the last record
    int64_t newest_version = -1;  // of the documents that were there before
  };

  const ElasticsearchSinkOptions options_;
  const std::string url_;
  internal::HttpClient http_;
  std::map<TopicPartition, Partition> partitions_;
  std::set<std::string> checked_;  // indexes
};

}  // namespace

std::unique_ptr<SinkTask> ElasticsearchSink(ElasticsearchSinkOptions options) {
  return std::make_unique<ElasticsearchTask>(std::move(options));
}

}  // namespace eventlog::inline v1
