#include "catalog/topic_config.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

using Catch::Contains;
using Catch::Matchers::Equals;

std::string Message(const absl::Status& status) { return std::string(ToStd(status.message())); }

TopicConfig Unusual() {
  TopicConfig config;
  config.partitions = 7;
  config.durability = Durability::kProcess;
  config.compression_type = CompressionType::kLz4;
  config.segment_bytes = 1 << 20;
  config.batch_bytes = 2048;
  config.segment_ms = 1234;
  config.retention_ms = 86'400'000;
  config.retention_bytes = 5'000'000'000;
  config.linger_ms = 20;
  return config;
}

TopicConfig Compacted() {
  TopicConfig config;
  config.cleanup_policy = CleanupPolicy::kCompactAndDelete;
  config.key_index = true;
  config.retention_bytes = 1 << 20;
  config.delete_retention_ms = 0;
  config.min_compaction_lag_ms = 5;
  config.max_compaction_lag_ms = 60'000;
  config.min_cleanable_dirty_permille = 125;
  config.retain_for_groups_bytes = 7;
  config.retain_for_groups = {"relay", "sink"};
  return config;
}

TEST_CASE("empty TopicOptions produce the default config", "[catalog]") {
  const auto config = test::Must(ConfigFromOptions({}));
  CHECK(config == TopicConfig());
  CHECK(config.partitions == 1);
  CHECK(config.durability == Durability::kDisk);
  CHECK(config.compression_type == CompressionType::kNone);
  CHECK(config.segment_bytes == 67'108'864);
  CHECK(config.batch_bytes == 65'536);
  CHECK(config.segment_ms == 604'800'000);
  CHECK(config.retention_ms == -1);
  CHECK(config.retention_bytes == -1);
  CHECK(config.linger_ms == 0);
  CHECK(config.cleanup_policy == CleanupPolicy::kDelete);
  CHECK_FALSE(config.key_index);
  CHECK(config.delete_retention_ms == 86'400'000);
  CHECK(config.min_compaction_lag_ms == 0);
  CHECK(config.max_compaction_lag_ms == -1);
  CHECK(config.min_cleanable_dirty_permille == 500);
}

TEST_CASE("every field set in TopicOptions is copied to the config", "[catalog]") {
  const auto config = test::Must(ConfigFromOptions({.partitions = 7,
                                                    .durability = Durability::kProcess,
                                                    .compression_type = CompressionType::kLz4,
                                                    .retention = absl::Hours(24),
                                                    .retention_bytes = 5'000'000'000,
                                                    .segment_bytes = 1 << 20,
                                                    .batch_bytes = 2048,
                                                    .linger = absl::Milliseconds(20),
                                                    .configs = {{"segment.ms", "1234"}}}));
  CHECK(config == Unusual());
  const auto compacted =
      test::Must(ConfigFromOptions({.retention_bytes = 1 << 20,
                                    .configs = {{"delete.retention.ms", "0"},
                                                {"min.compaction.lag.ms", "5"},
                                                {"max.compaction.lag.ms", "60000"},
                                                {"min.cleanable.dirty.ratio", "0.125"},
                                                {"retain.for.groups.bytes", "7"}},
                                    .cleanup_policy = CleanupPolicy::kCompactAndDelete,
                                    .key_index = true,
                                    .retain_for_groups = {"sink", "relay", "sink"}}));
  CHECK(compacted == Compacted());
}

TEST_CASE("one error lists all invalid topic options", "[catalog]") {
  const auto config = ConfigFromOptions({.partitions = -1,
                                         .durability = static_cast<Durability>(9),
                                         .retention = absl::ZeroDuration(),
                                         .retention_bytes = -2,
                                         .segment_bytes = 1,
                                         .batch_bytes = int64_t{1} << 40,
                                         .linger = absl::Hours(2),
                                         .configs = {{"segment.ms", "soon"}, {"color", "red"}}});
  CHECK(ReasonOf(config.status()) == ErrorReason::kInvalidOption);
  CHECK(absl::IsInvalidArgument(config.status()));
  const std::string message = Message(config.status());
  CHECK_THAT(message, Contains("partitions is -1; it must be 1 to 10000"));
  CHECK_THAT(message, Contains("durability is 9; it must be disk, process or replicated"));
  CHECK_THAT(message, Contains("retention.ms is 0; it must be 1 to 9223372036854, or -1 (unlim"));
  CHECK_THAT(message,
             Contains("retention.bytes is -2; it must be 1 to 9223372036854775807, or -1"));
  CHECK_THAT(message, Contains("linger.ms is 7200000; it must be 0 to 3600000"));
  CHECK_THAT(message, Contains("segment.bytes is 1; it must be 65536 to 1073741824"));
  CHECK_THAT(message, Contains("batch.bytes is 1099511627776"));
  CHECK_THAT(message, Contains("segment.ms is \"soon\"; it must be a number"));
  CHECK_THAT(message, Contains("unknown config \"color\""));
}

TEST_CASE("topic options accept the bounds of each range and reject values beyond them",
          "[catalog]") {
  const auto ok = [](const TopicOptions& options) { return ConfigFromOptions(options).ok(); };
  CHECK(ok({.partitions = 10'000}));
  CHECK_FALSE(ok({.partitions = 10'001}));
  CHECK(ok({.segment_bytes = 64 << 10}));
  CHECK_FALSE(ok({.segment_bytes = (64 << 10) - 1}));
  CHECK(ok({.segment_bytes = 1 << 30}));
  CHECK_FALSE(ok({.segment_bytes = (1 << 30) + 1}));
  CHECK(ok({.batch_bytes = 1024}));
  CHECK_FALSE(ok({.batch_bytes = 1023}));
  CHECK(ok({.batch_bytes = 1 << 20}));
  CHECK_FALSE(ok({.batch_bytes = (1 << 20) + 1}));
  CHECK(ok({.configs = {{"segment.ms", "1"}}}));
  CHECK_FALSE(ok({.configs = {{"segment.ms", "0"}}}));
  CHECK(ok({.configs = {{"segment.ms", "9223372036854"}}}));
  CHECK_FALSE(ok({.configs = {{"segment.ms", "9223372036855"}}}));
  CHECK(ok({.retention = absl::Milliseconds(1)}));
  CHECK(ok({.retention = absl::Milliseconds(9223372036854)}));
  CHECK_FALSE(ok({.retention = absl::Milliseconds(9223372036855)}));
  CHECK(ok({.retention = absl::InfiniteDuration()}));
  CHECK_FALSE(ok({.retention = absl::ZeroDuration()}));
  CHECK(ok({.retention_bytes = 1}));
  CHECK(ok({.retention_bytes = INT64_MAX}));
  CHECK(ok({.retention_bytes = -1}));
  CHECK_FALSE(ok({.retention_bytes = -2}));
  CHECK(ok({.linger = absl::ZeroDuration()}));
  CHECK(ok({.linger = absl::Hours(1)}));
  CHECK_FALSE(ok({.linger = absl::Hours(1) + absl::Milliseconds(1)}));
  CHECK_FALSE(ok({.linger = absl::InfiniteDuration()}));
}

TEST_CASE("a duration option must be a non-negative whole number of milliseconds", "[catalog]") {
  const auto wrong = [](const TopicOptions& options) {
    return Message(ConfigFromOptions(options).status());
  };
  // As a Duration, -1 ms does not mean unlimited, although -1 does in the text form.
  CHECK_THAT(wrong({.retention = absl::Milliseconds(-1)}), Contains("retention.ms is -1ms"));
  CHECK_THAT(wrong({.retention = -absl::InfiniteDuration()}), Contains("retention.ms is -inf"));
  CHECK_THAT(wrong({.retention = absl::Microseconds(1500)}), Contains("retention.ms is 1.5ms"));
  CHECK_THAT(
      wrong({.linger = absl::Microseconds(999)}),
      Contains("linger.ms is 999us; it must be a whole number of milliseconds, 0 to 3600000"));
  CHECK_FALSE(wrong({.linger = -absl::Nanoseconds(1)}).empty());
}

TEST_CASE("batch.bytes above segment.bytes is rejected, and the error names both", "[catalog]") {
  CHECK(ConfigFromOptions({.segment_bytes = 1 << 17, .batch_bytes = 1 << 17}).ok());
  const absl::Status status =
      ConfigFromOptions({.segment_bytes = 1 << 17, .batch_bytes = (1 << 17) + 1}).status();
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  CHECK(Message(status) == "batch.bytes is 131073, more than segment.bytes, which is 131072");
}

TEST_CASE("an out-of-range enum value in TopicOptions is rejected", "[catalog]") {
  CHECK_FALSE(ConfigFromOptions({.durability = static_cast<Durability>(9)}).ok());
  CHECK_FALSE(ConfigFromOptions({.compression_type = static_cast<CompressionType>(-1)}).ok());
}

TEST_CASE("a topic config that is set both in its option field and in the configs map is rejected",
          "[catalog]") {
  const auto config =
      ConfigFromOptions({.batch_bytes = 2048, .configs = {{"batch_bytes", "2048"}}});
  CHECK_THAT(Message(config.status()), Contains("batch.bytes is set twice"));
}

TEST_CASE("empty TopicOptions are compatible with any stored config", "[catalog]") {
  CHECK(CheckCompatible(Unusual(), {}).ok());
}

TEST_CASE("TopicOptions equal to the stored config are compatible", "[catalog]") {
  CHECK(CheckCompatible(Unusual(), ToOptions(Unusual())).ok());
}

TEST_CASE("a config mismatch names each field with its stored and requested value", "[catalog]") {
  const absl::Status status = CheckCompatible(Unusual(), {.partitions = 4,
                                                          .durability = Durability::kDisk,
                                                          .batch_bytes = 2048,
                                                          .configs = {{"segment.ms", "5"}}});
  CHECK(absl::IsFailedPrecondition(status));
  CHECK(ReasonOf(status) == ErrorReason::kConfigMismatch);
  CHECK(Message(status) ==
        "partitions is 7, but 4 was requested; durability is process, but disk was requested; "
        "segment.ms is 1234, but 5 was requested");
}

TEST_CASE("CheckCompatible validates the options before comparing them", "[catalog]") {
  CHECK(ReasonOf(CheckCompatible(Unusual(), {.partitions = -4})) == ErrorReason::kInvalidOption);
}

TEST_CASE("AlteredConfig changes only the fields that are set", "[catalog]") {
  TopicConfig expected = Unusual();
  expected.partitions = 8;
  expected.durability = Durability::kDisk;
  expected.retention_ms = -1;
  expected.segment_ms = 9;
  const auto altered = test::Must(AlteredConfig(Unusual(), {.partitions = 8,
                                                            .durability = Durability::kDisk,
                                                            .retention = absl::InfiniteDuration(),
                                                            .configs = {{"segment_ms", "9"}}}));
  CHECK(altered == expected);
  CHECK(*AlteredConfig(Unusual(), {}) == Unusual());
  CHECK(*AlteredConfig(Unusual(), {.partitions = 7}) == Unusual());
}

TEST_CASE("AlteredConfig rejects a new config value that conflicts with an unchanged one",
          "[catalog]") {
  TopicConfig stored = Unusual();
  stored.segment_bytes = 64 << 10;
  const absl::Status status = AlteredConfig(stored, {.batch_bytes = (64 << 10) + 1}).status();
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  CHECK_THAT(Message(status), Contains("segment.bytes, which is 65536"));
  CHECK(AlteredConfig(stored, {.segment_bytes = 1 << 20, .batch_bytes = (64 << 10) + 1}).ok());
}

TEST_CASE("the error for reducing the partition count also lists the other invalid options",
          "[catalog]") {
  const absl::Status status =
      AlteredConfig(Unusual(), {.partitions = 6, .batch_bytes = 5}).status();
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  CHECK_THAT(Message(status), Contains("cannot set the partition count to 6: the topic already has "
                                       "7; partitions cannot be removed"));
  CHECK_THAT(Message(status), Contains("batch.bytes is 5"));
  CHECK_THAT(Message(AlteredConfig(Unusual(), {.partitions = -6}).status()),
             Equals("partitions is -6; it must be 1 to 10000"));
}

TEST_CASE("a topic config round-trips through its text form", "[catalog]") {
  for (const TopicConfig& config : {TopicConfig(), Unusual(), Compacted()}) {
    const auto read = test::Must(FromConfigPairs(config.partitions, ToConfigPairs(config)));
    CHECK(read == config);
  }
}

TEST_CASE("the text form of a config uses Kafka's names", "[catalog]") {
  CHECK(ToConfigPairs(Unusual()) == ConfigPairs{{"durability", "process"},
                                                {"compression.type", "lz4"},
                                                {"segment.bytes", "1048576"},
                                                {"batch.bytes", "2048"},
                                                {"segment.ms", "1234"},
                                                {"retention.ms", "86400000"},
                                                {"retention.bytes", "5000000000"},
                                                {"linger.ms", "20"}});
  const ConfigPairs defaults = ToConfigPairs(TopicConfig());
  CHECK(std::find(defaults.begin(), defaults.end(),
                  std::pair<std::string, std::string>("retention.ms", "-1")) != defaults.end());
}

TEST_CASE("compaction configs are stored only if they differ from their defaults", "[catalog]") {
  CHECK(ToConfigPairs(TopicConfig()).size() == 8);
  const ConfigPairs pairs = ToConfigPairs(Compacted());
  CHECK(ConfigPairs(pairs.begin() + 8, pairs.end()) ==
        ConfigPairs{{"cleanup.policy", "compact,delete"},
                    {"key.index", "true"},
                    {"delete.retention.ms", "0"},
                    {"min.compaction.lag.ms", "5"},
                    {"max.compaction.lag.ms", "60000"},
                    {"min.cleanable.dirty.ratio", "0.125"},
                    {"retain.for.groups.bytes", "7"},
                    {"retain.for.groups", "relay,sink"}});
}

TEST_CASE("a config that is not stored gets its default value", "[catalog]") {
  const auto read = test::Must(FromConfigPairs(3, {}));
  CHECK(read.partitions == 3);
  CHECK(read.segment_bytes == TopicConfig().segment_bytes);
  CHECK(read.retention_ms == -1);
  CHECK(read.retention_bytes == -1);
  CHECK(read.linger_ms == 0);
}

TEST_CASE("an unknown stored config key or enum value fails with kNewerFormat",
          "[catalog][promise:newer-format]") {
  CHECK(ReasonOf(FromConfigPairs(1, {{"color", "red"}}).status()) == ErrorReason::kNewerFormat);
  CHECK(ReasonOf(FromConfigPairs(1, {{"segment_ms", "5"}}).status()) == ErrorReason::kNewerFormat);
  CHECK(ReasonOf(FromConfigPairs(1, {{"compression.type", "zstd"}}).status()) ==
        ErrorReason::kNewerFormat);
  CHECK(ReasonOf(FromConfigPairs(1, {{"partitions", "2"}}).status()) == ErrorReason::kNewerFormat);
}

TEST_CASE("invalid numbers in a stored config are reported as corruption", "[catalog]") {
  for (const char* text : {"", "x", "12x", " 12", "0", "-5", "99999999999999999999"}) {
    CAPTURE(text);
    CHECK(ReasonOf(FromConfigPairs(1, {{"segment.bytes", text}}).status()) ==
          ErrorReason::kCorruptData);
  }
  CHECK(ReasonOf(FromConfigPairs(0, {}).status()) == ErrorReason::kCorruptData);
  CHECK(ReasonOf(FromConfigPairs(1 << 30, {}).status()) == ErrorReason::kCorruptData);
  CHECK(ReasonOf(FromConfigPairs(1, {{"segment.ms", "5"}, {"segment.ms", "5"}}).status()) ==
        ErrorReason::kCorruptData);
}

TEST_CASE("ToOptions sets every field and round-trips to the same config", "[catalog]") {
  const TopicOptions options = ToOptions(Unusual());
  CHECK(options.partitions == 7);
  CHECK(options.durability == Durability::kProcess);
  CHECK(options.compression_type == CompressionType::kLz4);
  CHECK(options.segment_bytes == 1 << 20);
  CHECK(options.batch_bytes == 2048);
  CHECK(options.retention == absl::Hours(24));
  CHECK(options.retention_bytes == 5'000'000'000);
  CHECK(options.linger == absl::Milliseconds(20));
  CHECK(*ConfigFromOptions(options) == Unusual());
  CHECK(*ConfigFromOptions(ToOptions(Compacted())) == Compacted());
  CHECK(ToOptions(TopicConfig()).retention == absl::InfiniteDuration());
  CHECK(ToOptions(TopicConfig()).retention_bytes == -1);
  CHECK(*ConfigFromOptions(ToOptions(TopicConfig())) == TopicConfig());
}

TEST_CASE("SetConfig accepts keys with dots or underscores", "[catalog]") {
  TopicOptions options;
  CHECK(SetConfig(&options, "durability", "process").ok());
  CHECK(SetConfig(&options, "compression_type", "lz4").ok());
  CHECK(SetConfig(&options, "segment.bytes", "1048576").ok());
  CHECK(SetConfig(&options, "batch_bytes", "2048").ok());
  CHECK(SetConfig(&options, "segment_ms", "1234").ok());
  CHECK(SetConfig(&options, "retention.ms", "86400000").ok());
  CHECK(SetConfig(&options, "retention_bytes", "5000000000").ok());
  CHECK(SetConfig(&options, "linger.ms", "20").ok());
  options.partitions = 7;
  CHECK(*ConfigFromOptions(options) == Unusual());
}

TEST_CASE("SetConfig accepts Kafka's values for cleanup.policy", "[catalog]") {
  for (const auto& [text, policy] :
       {std::pair<std::string, CleanupPolicy>("delete", CleanupPolicy::kDelete),
        {"compact", CleanupPolicy::kCompact},
        {"compact,delete", CleanupPolicy::kCompactAndDelete},
        {"delete,compact", CleanupPolicy::kCompactAndDelete}}) {
    TopicOptions options;
    CHECK(SetConfig(&options, "cleanup.policy", text).ok());
    CHECK(options.cleanup_policy == policy);
  }
  TopicOptions options;
  CHECK(Message(SetConfig(&options, "cleanup.policy", "compacted")) ==
        "cleanup.policy is \"compacted\"; it must be delete, compact or compact,delete");
  CHECK(SetConfig(&options, "key_index", "true").ok());
  CHECK(options.key_index == true);
}

TEST_CASE("min.cleanable.dirty.ratio must be a decimal from 0 to 1", "[catalog]") {
  const auto ratio = [](std::string text) -> int64_t {
    const auto config =
        ConfigFromOptions({.configs = {{"min.cleanable.dirty.ratio", std::move(text)}}});
    return config.ok() ? config->min_cleanable_dirty_permille : -1;
  };
  CHECK(ratio("0") == 0);
  CHECK(ratio("0.5") == 500);
  CHECK(ratio("1.0") == 1000);
  for (const char* text : {"", "half", "0.5x", "nan", "inf", "1e9", "-0.1", "1.001", "50%"}) {
    CAPTURE(text);
    CHECK(ratio(text) == -1);
  }
  CHECK(Message(ConfigFromOptions({.configs = {{"min.cleanable.dirty.ratio", "1.5"}}}).status()) ==
        "min.cleanable.dirty.ratio is 1.5; it must be 0 to 1");
}

TEST_CASE("contradictory retention and compaction configs are rejected", "[catalog]") {
  const auto wrong = [](const TopicOptions& options) {
    return Message(ConfigFromOptions(options).status());
  };
  CHECK_THAT(wrong({.retention = absl::Hours(1), .cleanup_policy = CleanupPolicy::kCompact}),
             Contains("but cleanup.policy is 'compact'"));
  CHECK_THAT(wrong({.retention_bytes = 5, .cleanup_policy = CleanupPolicy::kCompact}),
             Contains("but cleanup.policy is 'compact'"));
  CHECK(wrong({.retention_bytes = 5, .cleanup_policy = CleanupPolicy::kCompactAndDelete}).empty());
  CHECK_THAT(wrong({.configs = {{"min.compaction.lag.ms", "9"}, {"max.compaction.lag.ms", "8"}}}),
             Contains("max.compaction.lag.ms is 8, less than min.compaction.lag.ms, which is 9"));
}

TEST_CASE("adding partitions with key.index on, or enabling it on a multi-partition topic, fails",
          "[catalog]") {
  TopicConfig stored;
  stored.partitions = 3;
  CHECK_THAT(Message(AlteredConfig(stored, {.key_index = true}).status()),
             Contains("key.index can be enabled only for a new topic"));
  stored.key_index = true;
  CHECK_THAT(Message(AlteredConfig(stored, {.partitions = 4}).status()),
             Contains("partitions cannot be added with key.index"));
  CHECK(AlteredConfig(stored, {.partitions = 3}).ok());
  CHECK(AlteredConfig(stored, {.partitions = 4, .key_index = false}).ok());
  stored.partitions = 1;
  stored.key_index = false;
  CHECK(AlteredConfig(stored, {.key_index = true}).ok());
}

TEST_CASE("retain.for.groups can be set and cleared from text", "[catalog]") {
  TopicOptions options;
  CHECK(SetConfig(&options, "retain_for_groups", "relay,audit").ok());
  CHECK(options.retain_for_groups == std::vector<std::string>{"audit", "relay"});
  const TopicConfig stored = *ConfigFromOptions(options);
  CHECK(*AlteredConfig(stored, {}) == stored);
  CHECK(Message(CheckCompatible(stored, {.retain_for_groups = {"relay"}})) ==
        "retain.for.groups is \"audit,relay\", but \"relay\" was requested");
  CHECK(SetConfig(&options, "retain.for.groups", "").ok());
  CHECK(AlteredConfig(stored, options)->retain_for_groups.empty());
  CHECK_FALSE(SetConfig(&options, "retain.for.groups", "relay,").ok());
  CHECK_FALSE(ConfigFromOptions({.retain_for_groups = {"a,b"}}).ok());
}

TEST_CASE("configs with the kafka. prefix are stored verbatim", "[catalog]") {
  TopicOptions options;
  CHECK(SetConfig(&options, "kafka.flush.ms", "5").ok());
  CHECK(SetConfig(&options, "kafka.flush.ms", "7").ok());
  CHECK(SetConfig(&options, "kafka.any", "text").ok());
  const TopicConfig stored = *ConfigFromOptions(options);
  CHECK(stored.kafka == ConfigPairs{{"kafka.flush.ms", "7"}, {"kafka.any", "text"}});
  CHECK(*FromConfigPairs(1, ToConfigPairs(stored)) == stored);
  CHECK(*ConfigFromOptions(ToOptions(stored)) == stored);
  CHECK(CheckCompatible(stored, options).ok());
  CHECK(Message(CheckCompatible(stored, {.configs = {{"kafka.any", "other"}}})) ==
        "kafka.any is \"text\", but \"other\" was requested");
  const TopicConfig altered = *AlteredConfig(stored, {.configs = {{"kafka.any", ""}}});
  CHECK(altered.kafka == ConfigPairs{{"kafka.flush.ms", "7"}});
}

TEST_CASE("SetConfig treats -1 as unlimited for the retention configs only", "[catalog]") {
  TopicOptions options;
  REQUIRE(SetConfig(&options, "retention.ms", "-1").ok());
  REQUIRE(SetConfig(&options, "retention.bytes", "-1").ok());
  CHECK(options.retention == absl::InfiniteDuration());
  CHECK(options.retention_bytes == -1);
  CHECK_FALSE(SetConfig(&options, "linger.ms", "-1").ok());
  CHECK_FALSE(SetConfig(&options, "retention.ms", "-2").ok());
}

TEST_CASE("setting a config again overwrites the earlier value", "[catalog]") {
  TopicOptions options;
  options.configs = {{"batch_bytes", "4096"}};
  CHECK(SetConfig(&options, "segment.ms", "5").ok());
  CHECK(SetConfig(&options, "segment_ms", "6").ok());
  CHECK(SetConfig(&options, "batch.bytes", "2048").ok());
  CHECK(options.configs == ConfigPairs{{"segment.ms", "6"}});
  CHECK(options.batch_bytes == 2048);
}

TEST_CASE("the error for an unknown config key suggests the closest key", "[catalog]") {
  TopicOptions options;
  const absl::Status status = SetConfig(&options, "segment_byte", "1048576");
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  CHECK(Message(status) == "unknown config \"segment_byte\"; did you mean \"segment.bytes\"?");
  CHECK_THAT(Message(SetConfig(&options, "compresion.type", "lz4")), Contains("compression.type"));
  CHECK_THAT(Message(SetConfig(&options, "retention.min", "4")), Contains("\"retention.ms\"?"));
  CHECK_THAT(Message(SetConfig(&options, "partitions", "4")), Contains("unknown config"));
}

TEST_CASE("SetConfig leaves the options unchanged if the value is invalid", "[catalog]") {
  TopicOptions options;
  CHECK_THAT(Message(SetConfig(&options, "durability", "disc")),
             Contains("durability is \"disc\"; it must be disk, process or replicated"));
  CHECK_FALSE(SetConfig(&options, "segment.ms", "-1").ok());
  CHECK_FALSE(SetConfig(&options, "batch.bytes", "0").ok());
  CHECK_FALSE(options.durability.has_value());
  CHECK(options.configs.empty());
  CHECK(options.batch_bytes == 0);
}

TEST_CASE("topic names follow Kafka's rule", "[catalog]") {
  for (const std::string& name : {std::string("a"), std::string("Orders-2_v.1"), std::string("..."),
                                  std::string("__x"), std::string(249, 'a')}) {
    CAPTURE(name);
    CHECK(CheckTopicName(name).ok());
  }
  for (const std::string& name :
       {std::string(), std::string("."), std::string(".."), std::string("a b"), std::string("a/b"),
        std::string("\xc3\xa4"), std::string("a\0b", 3), std::string(250, 'a')}) {
    CAPTURE(name);
    CHECK(ReasonOf(CheckTopicName(name)) == ErrorReason::kInvalidTopicName);
  }
}

TEST_CASE("topic names that begin with two underscores are reserved", "[catalog]") {
  CHECK(CheckNotReserved("_orders").ok());
  CHECK(CheckNotReserved("").ok());
  const absl::Status status = CheckNotReserved("__consumer_offsets");
  CHECK(absl::IsPermissionDenied(status));
  CHECK(ReasonOf(status) == ErrorReason::kReservedTopic);
}

TEST_CASE("compression.type accepts Kafka's synonyms for none", "[catalog]") {
  for (const std::string text : {"none", "uncompressed", "producer"}) {
    const auto config = test::Must(ConfigFromOptions({.configs = {{"compression.type", text}}}));
    CHECK(config.compression_type == CompressionType::kNone);
  }
  CHECK_FALSE(ConfigFromOptions({.configs = {{"durability", "producer"}}}).ok());
}

}  // namespace
}  // namespace eventlog::internal
