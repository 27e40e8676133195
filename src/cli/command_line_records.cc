// Options and help texts of produce and consume.
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/offset_arg.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr char kProduceFooter[] =
    "A missing topic is created with the --config settings.\n"
    "If a line is rejected, all earlier lines are appended and no later ones.\n"
    "--json accepts the output of `consume --json`, for example\n"
    "  {\"key\": \"order-1\", \"value\": \"placed\", \"headers\": {\"trace\": \"a1\"}}\n"
    "A null value is a tombstone. \"partition\" and \"timestamp\" are optional. Write bytes that\n"
    "are not UTF-8 as {\"base64\": \"...\"}. Any other object value is stored as JSON text.\n"
    "The input may also be a JSON array of records.\n"
    "The log is opened only when input arrives, so `consume` can pipe from the same log.\n"
    "Examples:\n"
    "  echo 'order-1:placed' | eventlog produce shop orders --key-delimiter :\n"
    "  eventlog produce shop access --file access.log --header host=web-1\n"
    "  eventlog consume old orders --json | eventlog produce new orders --json";

constexpr char kConsumeFooter[] =
    "FORMAT: %t topic, %p partition, %o offset, %k key, %s value, %R timestamp (RFC 3339),\n"
    "%T timestamp (milliseconds), %h headers, %K key size and %S value size in bytes (-1: null),\n"
    "%J the whole record as JSON, %% a percent sign; escapes: \\n, \\t, \\\\.\n"
    "Without --follow, exits at the end of the log, and fails if a signal interrupts it earlier.\n"
    "Without --group, works while another process has the log open.\n"
    "In a partition that does not have the given offset, the nearest valid offset is used.\n"
    "Examples:\n"
    "  eventlog consume shop orders --format '%p %o %R %k: %s\\n'\n"
    "  eventlog consume shop orders --from -10 --json\n"
    "  eventlog consume shop orders --group billing --max 10";

}  // namespace

void AddProduce(CLI::App* app, Action* action) {
  static ProduceCommand command;
  CLI::App* sub = AddCommand(app, "produce", "Append each input line to a topic as a record",
                             kProduceFooter, RunProduce, &command, action);
  sub->add_option("DIR", command.directory, "Log directory, created if missing")->required();
  sub->add_option("TOPIC", command.topic, "Topic name")->required();
  sub->add_option("--file", command.files, "Input file (repeatable; default: standard input)")
      ->allow_extra_args(false)
      ->type_name("F");
  CLI::Option* json = sub->add_flag("--json", command.json,
                                    "Parse each line as a JSON record, or as an array of records");
  sub->add_flag("--from-archive", command.from_archive,
                "Treat the input as an S3 archive, and restore the whitespace of JSON values")
      ->needs(json);
  sub->add_option("--key-delimiter", command.key_delimiter,
                  "Split each line into key and value at the first occurrence of C (\\t for a "
                  "tab); a line without C has no key")
      ->check([](const std::string& text) {
        return text.empty() ? std::string("the delimiter must not be empty") : std::string();
      })
      ->type_name("C")
      ->excludes(json);
  sub->add_flag("--null", command.empty_is_null, "Store an empty value as null (a tombstone)")
      ->excludes(json);
  sub->add_option("--header", command.headers, "Header to add to every record (repeatable)")
      ->allow_extra_args(false)
      ->type_name("KEY=VALUE");
  sub->add_option("--timestamp", command.timestamp,
                  "Record timestamp, such as 2026-11-21T16:08:00Z, or milliseconds since 1970 "
                  "(default: now)")
      ->type_name("TIME");
  AddNumber(sub, "--partition", &command.partition,
            "Partition to append to (default: chosen by key hash)", kNotNegative)
      ->type_name("P");
  sub->add_flag("--print-offsets", command.print_offsets,
                "Print \"partition offset\" for each record once it is acknowledged");
  AddConfigs(sub, &command.configs);
}

void AddConsume(CLI::App* app, Action* action) {
  static ConsumeCommand command;
  CLI::App* sub = AddLogCommand(app, "consume", "Print the records of one or more topics",
                                kConsumeFooter, RunConsume, &command, action);
  sub->add_option("TOPIC", command.topics, "Topic names; * matches any characters")->required();
  AddPartition(sub, &command.partition);
  sub->add_option("--from", command.from,
                  std::string("Start position: ") + kOffsetArgHelp +
                      " (default: the group's committed offset, or the beginning)")
      ->check(NotEmpty())
      ->type_name("WHERE");
  sub->add_option("--until", command.until,
                  "End position, exclusive; same syntax as --from (default: end)")
      ->check(NotEmpty())
      ->type_name("WHERE");
  // If it is bound to an optional, newer versions of CLI11 treat an empty key as no key.
  const auto set_key = [](const std::string& key) { command.key = key; };
  sub->add_option_function<std::string>("--key", set_key, "Print only records with this key")
      ->type_name("K");
  sub->add_option("--header", command.headers,
                  "Print only records with this header, given as NAME or NAME=VALUE (repeatable)")
      ->allow_extra_args(false)
      ->type_name("H");
  AddNumber(sub, "--max", &command.max_records, "Exit after printing this many records",
            kNotNegative)
      ->type_name("N");
  sub->add_flag("--follow", command.follow, "Keep waiting for new records until SIGINT or SIGTERM");
  AddWord(sub, "--isolation-level", &command.isolation_level,
          "read_uncommitted includes the records of open and aborted transactions (default: "
          "read_committed)",
          {{"read_uncommitted", IsolationLevel::kReadUncommitted},
           {"read_committed", IsolationLevel::kReadCommitted}});
  sub->add_option("--group", command.group,
                  "Start at this group's committed offsets and commit the records read, even if "
                  "--key or --header filters them out. Opens the log in shared mode")
      ->check(NotEmpty())
      ->type_name("G");
  CLI::Option* format =
      sub->add_option("--format", command.format, "Output format of each record (default: %s\\n)");
  format->type_name("FORMAT");
  sub->add_flag_callback(
         "--json", [] { command.format = "%J\\n"; }, "Same as --format '%J\\n'")
      ->excludes(format);
}

}  // namespace eventlog::inline v1::cli
