#include <nlohmann/json.hpp>

#include "cli/commands.h"
#include "cli/disk_usage.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "inspect/verifier.h"

namespace eventlog::inline v1::cli {
namespace {

using inspect::Finding;
using inspect::VerifyReport;

nlohmann::ordered_json ToJson(const std::vector<Finding>& findings) {
  auto list = nlohmann::ordered_json::array();
  for (const Finding& finding : findings) {
    nlohmann::ordered_json entry;
    entry["file"] = finding.file;
    if (finding.position >= 0) entry["position"] = finding.position;
    if (finding.end_position >= 0) entry["end_position"] = finding.end_position;
    if (finding.first_offset >= 0) entry["first_offset"] = finding.first_offset;
    if (finding.end_offset >= 0) entry["end_offset"] = finding.end_offset;
    entry["what"] = finding.what;
    list.push_back(std::move(entry));
  }
  return list;
}

std::string JsonText(const VerifyReport& report) {
  nlohmann::ordered_json json;
  json["ok"] = report.damage.empty();
  json["in_use_by"] = report.holder.empty() ? nlohmann::ordered_json(nullptr)
                                            : nlohmann::ordered_json(report.holder);
  json["partitions"] = report.partitions;
  json["segments"] = report.segments;
  json["batches"] = report.batches;
  json["records"] = report.records;
  json["bytes"] = report.bytes;
  json["indexes"] = report.indexes;
  json["journal_groups"] = report.journal_groups;
  json["damage"] = ToJson(report.damage);
  json["unproven_tails"] = ToJson(report.unproven_tails);
  json["useless_indexes"] = ToJson(report.useless_indexes);
  return JsonReport(json);
}

std::string Line(std::string_view kind, const Finding& finding) {
  std::string line = fmt::format("{}: {}", kind, finding.file);
  if (finding.position >= 0) {
    line += fmt::format(": byte {}", finding.position);
    if (finding.end_position >= 0) line += fmt::format(" to {}", finding.end_position);
  }
  if (finding.first_offset >= 0) {
    line += finding.end_offset > finding.first_offset
                ? fmt::format(", offsets {} to {}", finding.first_offset, finding.end_offset - 1)
                : fmt::format(", at offset {}", finding.first_offset);
  }
  return line + ": " + finding.what + "\n";
}

std::string PlainText(const VerifyReport& report) {
  std::string text;
  for (const Finding& finding : report.damage) text += Line("damage", finding);
  for (const Finding& finding : report.unproven_tails) text += Line("unproven tail", finding);
  for (const Finding& finding : report.useless_indexes) {
    text += Line("index to be rebuilt", finding);
  }
  text +=
      fmt::format("{}: {} partitions, {} segments, {} indexes, {} batches, {} records, {} bytes",
                  report.damage.empty() ? "good" : "damaged", report.partitions, report.segments,
                  report.indexes, report.batches, report.records, report.bytes);
  if (report.holder.empty()) {
    return text + fmt::format("; {} journal groups to replay\n", report.journal_groups);
  }
  return text + fmt::format("; in use by {}: journal and ends were not judged\n", report.holder);
}

// A replica keeps its newest records in a second log. The counts omit it, because it repeats them.
absl::Status AddReplicaDamage(const std::string& directory, VerifyReport* report) {
  const auto entries = inspect::Verify(internal::ReplicaDirectory(directory));
  if (ReasonOf(entries.status()) == ErrorReason::kDirectoryNotFound) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(entries.status());
  report->damage.insert(report->damage.end(), entries->damage.begin(), entries->damage.end());
  return absl::OkStatus();
}

absl::StatusOr<VerifyReport> Run(const VerifyCommand& command) {
  Progress progress({.what = "verifying " + command.directory,
                     .total = BytesUnder(internal::SegmentsDirectory(command.directory), ".log")},
                    command.progress);
  const auto on_bytes = [&](int64_t bytes) { progress.Add(bytes); };
  EVENTLOG_ASSIGN_OR_RETURN(VerifyReport report, inspect::Verify(command.directory, on_bytes));
  EVENTLOG_RETURN_IF_ERROR(AddReplicaDamage(command.directory, &report));
  return report;
}

}  // namespace

absl::StatusOr<int> RunVerify(const VerifyCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const VerifyReport report, Run(command));
  const absl::Status printed = output->Append(command.json ? JsonText(report) : PlainText(report));
  // Corruption makes the command fail, even if the report could not be printed.
  if (!report.damage.empty()) return kExitFailed;
  EVENTLOG_RETURN_IF_ERROR(printed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
