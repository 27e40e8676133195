#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/error.h"
#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/place.h"
#include "cli/ready.h"
#include "cli/record_cutter.h"
#include "cli/record_format.h"
#include "cli/result.h"
#include "eventlog/log.h"
#include "fmt/format.h"
#include "text/record_json.h"
#include "text/text_decoder.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr std::size_t kReadBytes = 256 << 10;
constexpr std::size_t kGatherBytes = 1 << 20;  // appends when it has read this much
constexpr std::ptrdiff_t kGatherLines = 1000;
constexpr std::size_t kAppendLines = 1000;
constexpr std::size_t kAppendBytes = 4 << 20;

// The delimiter that `text` means, with the escapes of a format. Any other backslash stands for
// itself.
std::string ParseDelimiter(std::string_view text) {
  std::string delimiter;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char escaped = text[i] == '\\' && i + 1 < text.size() ? Unescaped(text[i + 1]) : '\0';
    delimiter.push_back(escaped == '\0' ? text[i] : escaped);
    if (escaped != '\0') ++i;
  }
  return delimiter;
}

// The texts "key=value" as headers.
absl::StatusOr<std::vector<Header>> ParseHeaders(const std::vector<std::string>& texts) {
  std::vector<Header> headers;
  for (const std::string_view text : texts) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) {
      return absl::InvalidArgumentError(fmt::format("--header {}: a header is KEY=VALUE", text));
    }
    headers.push_back({text.substr(0, equals), text.substr(equals + 1)});
  }
  return headers;
}

struct Input {
  std::string name = {};  // of the file; empty: standard input
  int fd = -1;
};

// Reads input and appends its records.
class InputProducer {
 public:
  InputProducer(const ProduceCommand& command, const Topic& topic, std::vector<Header> headers,
                std::optional<absl::Time> timestamp, Output* output)
      : command_(command),
        topic_(topic),
        delimiter_(ParseDelimiter(command.key_delimiter)),
        headers_(std::move(headers)),
        timestamp_(timestamp),
        output_(output) {}

  absl::Status Run(const Input& input) {
    name_ = input.name;
    text::TextDecoder decoder;
    RecordCutter cutter(command_.json);
    bool more = true;
    while (more) {
      EVENTLOG_ASSIGN_OR_RETURN(more, Gather(input.fd, &decoder));
      EVENTLOG_RETURN_IF_ERROR(AppendInput(!more, &cutter));
    }
    return absl::OkStatus();
  }

 private:
  // Reads until there are enough lines, or until a read would wait. False: the input has ended.
  absl::StatusOr<bool> Gather(int fd, text::TextDecoder* decoder) {
    std::ptrdiff_t lines = 0;
    do {
      const std::size_t had_bytes = input_.size();
      input_.resize(had_bytes + kReadBytes);
      const ssize_t read_bytes = read(fd, input_.data() + had_bytes, kReadBytes);
      input_.resize(had_bytes + static_cast<std::size_t>(std::max<ssize_t>(read_bytes, 0)));
      if (read_bytes < 0 && errno == EAGAIN) {
        WaitUntilReady(fd, POLLIN);
      } else if (read_bytes < 0 && errno != EINTR) {
        return absl::InternalError(
            fmt::format("cannot read {}: {}", InputName(), std::generic_category().message(errno)));
      }
      const absl::Status decoded = decoder->Decode(read_bytes == 0, had_bytes, &input_);
      if (!decoded.ok()) return internal::Annotate(decoded, InputName());
      if (const std::string_view guess = decoder->TakeGuess(); !guess.empty()) {
        Note(
            fmt::format("{0} looks like {1} without a byte-order mark, and is taken as it is. To "
                        "store its text, convert it first, for instance with iconv -f {1} -t UTF-8",
                        InputName(), guess));
      }
      if (read_bytes == 0) return false;
      lines +=
          std::count(input_.begin() + static_cast<std::ptrdiff_t>(had_bytes), input_.end(), '\n');
    } while (lines < kGatherLines && input_.size() < kGatherBytes && WaitUntilReady(fd, POLLIN, 0));
    return true;
  }

  // Appends the whole records that were read; `all`: the input has ended.
  absl::Status AppendInput(bool all, RecordCutter* cutter) {
    std::string_view left = input_;
    for (;;) {
      const auto text = cutter->Next(all, &left);
      if (text.ok() && !text->has_value()) break;
      if (text.ok() && record_bytes_ + (*text)->size() > kAppendBytes) {
        EVENTLOG_RETURN_IF_ERROR(AppendRecords());
      }
      absl::Status added = text.status();
      if (added.ok()) added = command_.json ? AddJson(**text) : Add(**text);
      if (!added.ok()) {
        EVENTLOG_RETURN_IF_ERROR(AppendRecords());
        return AtLine(added, cutter->line(), "nothing behind");
      }
      lines_.push_back(cutter->line());
      record_bytes_ += (*text)->size();
      if (records_.size() >= kAppendLines) EVENTLOG_RETURN_IF_ERROR(AppendRecords());
    }
    EVENTLOG_RETURN_IF_ERROR(AppendRecords());
    input_.erase(0, input_.size() - left.size());
    return absl::OkStatus();
  }

  absl::Status Add(std::string_view line) {
    if (line.ends_with('\r') && !std::exchange(has_told_of_returns_, true)) {
      Note(InputName() +
           " has Windows line ends: the records keep their carriage returns. To store it without "
           "them, convert it first, for instance with sed 's/\\r$//'");
    }
    ProducerRecord record;
    record.partition = command_.partition;
    record.headers = headers_;
    record.timestamp = timestamp_;
    const std::size_t at = delimiter_.empty() ? std::string_view::npos : line.find(delimiter_);
    if (at != std::string_view::npos) {
      record.key = BytesView(line.substr(0, at));
      line.remove_prefix(at + delimiter_.size());
    }
    if (!line.empty() || !command_.empty_is_null) record.value = BytesView(line);
    records_.push_back(record);
    return absl::OkStatus();
  }

  absl::Status AddJson(std::string_view line) {
    const auto whitespace =
        command_.from_archive ? text::Whitespace::kDecode : text::Whitespace::kRemove;
    EVENTLOG_ASSIGN_OR_RETURN(text::JsonRecord parsed, text::FromJson(line, whitespace));
    if (parsed.has_bare_time && !has_told_of_unit_) {
      // Not refused: it may be the copy of a record that has this time.
      const absl::Status unit = CheckMilliseconds(InputName() + ": \"timestamp\"",
                                                  absl::ToUnixMillis(parsed.record.timestamp));
      has_told_of_unit_ = !unit.ok();
      if (has_told_of_unit_) Note(std::string(unit.message()));
    }
    if (parsed.partition == kAnyPartition) parsed.partition = command_.partition;
    if (parsed.record.timestamp == absl::InfinitePast() && timestamp_.has_value()) {
      parsed.record.timestamp = *timestamp_;
    }
    for (const Header& header : headers_) parsed.record.headers.Add(header.key, header.value);
    parsed_.push_back(std::move(parsed));
    records_.push_back(parsed_.back().ToProducerRecord());
    return absl::OkStatus();
  }

  // Appends what was added. When one record is refused, those before it are appended.
  absl::Status AppendRecords() {
    absl::Span<const ProducerRecord> records = records_;
    absl::Status status = topic_.AppendAll(records, &metadata_);
    if (const auto failed = FailedIndex(status); failed.has_value() && *failed < records.size()) {
      records = records.subspan(0, *failed);
      EVENTLOG_RETURN_IF_ERROR(topic_.AppendAll(records, &metadata_));
      EVENTLOG_RETURN_IF_ERROR(PrintOffsets());
      return AtLine(status, lines_[*failed], "nothing behind");
    }
    if (!status.ok()) {
      return lines_.empty() ? status : AtLine(status, lines_.front(), "perhaps some from there on");
    }
    records_.clear();
    lines_.clear();
    parsed_.clear();
    record_bytes_ = 0;
    return PrintOffsets();
  }

  std::string InputName() const { return name_.empty() ? "the input" : name_; }

  // `rest`: what is appended of this line and those behind.
  absl::Status AtLine(const absl::Status& status, int64_t line, std::string_view rest) const {
    const std::string place =
        name_.empty() ? fmt::format("line {}", line) : fmt::format("{}:{}", name_, line);
    return internal::Annotate(status,
                              fmt::format("{} (all before it is appended, {})", place, rest));
  }

  absl::Status PrintOffsets() {
    if (!command_.print_offsets) return absl::OkStatus();
    for (const RecordMetadata& record : metadata_) {
      absl::Status printed =
          output_->Append(fmt::format("{} {}\n", record.partition, record.offset));
      if (printed.ok()) printed = output_->Flush();
      // The input is appended all the same. The output keeps its error, and the tool ends with it.
      if (!printed.ok()) break;
    }
    return absl::OkStatus();
  }

  const ProduceCommand& command_;
  const Topic& topic_;
  const std::string delimiter_;
  const std::vector<Header> headers_;
  const std::optional<absl::Time> timestamp_;
  Output* const output_;
  std::string name_;  // of the input
  bool has_told_of_returns_ = false;
  bool has_told_of_unit_ = false;
  std::string input_;                    // read, and not appended yet
  std::vector<ProducerRecord> records_;  // views into input_ or parsed_
  std::vector<int64_t> lines_;           // where they begin
  std::deque<text::JsonRecord> parsed_;
  std::size_t record_bytes_ = 0;
  std::vector<RecordMetadata> metadata_;
};

struct CloseFile {
  void operator()(FILE* file) const { fclose(file); }
};
using OpenedFile = std::unique_ptr<FILE, CloseFile>;

absl::Status ProduceAll(const std::vector<Input>& inputs, InputProducer* producer) {
  for (const Input& input : inputs) EVENTLOG_RETURN_IF_ERROR(producer->Run(input));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunProduce(const ProduceCommand& command, Output* output) {
  TopicOptions options;
  EVENTLOG_RETURN_IF_ERROR(SetConfigs(command.configs, &options));
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<Header> headers, ParseHeaders(command.headers));
  std::optional<absl::Time> timestamp;
  if (!command.timestamp.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t time_ms,
                              text::ParseTimeMs("--timestamp", command.timestamp));
    timestamp = absl::FromUnixMillis(time_ms);
    if (!text::ParseRfc3339(command.timestamp)) {
      EVENTLOG_RETURN_IF_ERROR(CheckMilliseconds("--timestamp", time_ms));
    }
  }
  std::vector<OpenedFile> files;
  std::vector<Input> inputs;
  for (const std::string& name : command.files) {
    files.emplace_back(fopen(name.c_str(), "rbe"));
    if (files.back() == nullptr) {
      return absl::NotFoundError(
          fmt::format("cannot open {}: {}", name, std::generic_category().message(errno)));
    }
    inputs.push_back({name, fileno(files.back().get())});
  }
  if (inputs.empty()) inputs.push_back({"", STDIN_FILENO});
  // The input may come from a `consume` of the same log. That closes the log before it prints.
  WaitUntilReady(inputs.front().fd, POLLIN);
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(command.directory, OpenMode::kCreateIfMissing));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log.OpenTopic(command.topic, options));
  InputProducer producer(command, topic, std::move(headers), timestamp, output);
  const absl::Status status = ProduceAll(inputs, &producer);
  const absl::Status closed = log.Close();
  if (absl::IsInvalidArgument(status)) {
    // The input is wrong. main.cc would take this error for a wrong command line.
    Note(Describe(status));
    return kExitFailed;
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  EVENTLOG_RETURN_IF_ERROR(closed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
