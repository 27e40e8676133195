#include <errno.h>
#include <limits.h>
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
#include "cli/offset_arg.h"
#include "cli/open_log.h"
#include "cli/ready.h"
#include "cli/record_format.h"
#include "cli/record_splitter.h"
#include "cli/result.h"
#include "eventlog/log.h"
#include "fmt/format.h"
#include "text/record_json.h"
#include "text/text_decoder.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr std::size_t kReadBytes = 256 << 10;
// Once this many bytes of input are buffered, they are appended before more input is read.
constexpr std::size_t kGatherBytes = 1 << 20;
constexpr std::ptrdiff_t kGatherLines = 10'000;
constexpr std::size_t kAppendLines = 10'000;  // each append waits for an fsync
constexpr std::size_t kAppendBytes = 4 << 20;
constexpr std::size_t kMinSegmentBytes = 64 << 10;

// Expands the escapes \n, \t and \\ in the value of --key-delimiter. Any other backslash is kept
// unchanged.
std::string ParseDelimiter(std::string_view text) {
  std::string delimiter;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char escaped = text[i] == '\\' && i + 1 < text.size() ? Unescaped(text[i + 1]) : '\0';
    delimiter.push_back(escaped == '\0' ? text[i] : escaped);
    if (escaped != '\0') ++i;
  }
  return delimiter;
}

// Parses "key=value" strings into headers.
absl::StatusOr<std::vector<Header>> ParseHeaders(const std::vector<std::string>& texts) {
  std::vector<Header> headers;
  for (const std::string_view text : texts) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) {
      return absl::InvalidArgumentError(
          fmt::format("invalid --header {}: expected KEY=VALUE", text));
    }
    headers.push_back({text.substr(0, equals), text.substr(equals + 1)});
  }
  return headers;
}

struct Input {
  std::string name = {};  // file name; empty: standard input
  int fd = -1;
};

// Reads an input file or standard input, and appends its records to the topic.
class InputProducer {
 public:
  InputProducer(const ProduceCommand& command, const Log& log, const Topic& topic,
                std::vector<Header> headers, std::optional<absl::Time> timestamp, Output* output)
      : command_(command),
        log_(log),
        topic_(topic),
        delimiter_(ParseDelimiter(command.key_delimiter)),
        headers_(std::move(headers)),
        timestamp_(timestamp),
        output_(output) {
    for (const std::string& header : command.headers) header_bytes_ += header.size();
  }

  absl::Status Run(const Input& input) {
    name_ = input.name;
    text::TextDecoder decoder;
    RecordSplitter splitter(command_.json);
    bool more = true;
    while (more) {
      EVENTLOG_ASSIGN_OR_RETURN(more, Gather(input.fd, &decoder));
      EVENTLOG_RETURN_IF_ERROR(AppendInput(!more, &splitter));
    }
    return absl::OkStatus();
  }

 private:
  // Reads until enough lines are buffered or the next read would block. Returns false at the end of
  // the input.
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
      if (read_bytes == 0) return false;
      for (std::size_t at = had_bytes; (at = input_.find('\n', at)) != input_.npos; ++at) ++lines;
    } while (lines < kGatherLines && input_.size() < kGatherBytes && WaitUntilReady(fd, POLLIN, 0));
    return true;
  }

  // Appends the complete records that have been read. `all` is true at the end of the input.
  absl::Status AppendInput(bool all, RecordSplitter* splitter) {
    std::string_view left = input_;
    for (;;) {
      const auto text = splitter->Next(all, &left);
      if (text.ok() && !text->has_value()) break;
      if (text.ok() && !FitsOneAppend(record_bytes_ + (*text)->size() + header_bytes_)) {
        EVENTLOG_RETURN_IF_ERROR(AppendRecords());
      }
      absl::Status added = text.status();
      if (added.ok()) added = command_.json ? AddJson(**text) : Add(**text);
      if (!added.ok()) {
        EVENTLOG_RETURN_IF_ERROR(AppendRecords());
        return AtLine(added, splitter->line(), "later lines were not");
      }
      lines_.push_back(splitter->line());
      record_bytes_ += (*text)->size() + header_bytes_;
      if (records_.size() >= kAppendLines) EVENTLOG_RETURN_IF_ERROR(AppendRecords());
    }
    EVENTLOG_RETURN_IF_ERROR(AppendRecords());
    input_.erase(0, input_.size() - left.size());
    return absl::OkStatus();
  }

  // A large append goes into one segment, so it must not exceed the topic's segment size. That is
  // looked up only when it matters, because a guest must read the topic to describe it.
  bool FitsOneAppend(std::size_t bytes) {
    if (bytes <= kMinSegmentBytes) return true;
    if (segment_bytes_ == 0) {
      const auto described = log_.DescribeTopic(command_.topic);
      segment_bytes_ = described.ok() ? static_cast<std::size_t>(described->options.segment_bytes)
                                      : kMinSegmentBytes;
    }
    return bytes <= std::min(kAppendBytes, segment_bytes_);
  }

  absl::Status Add(std::string_view line) {
    if (line.ends_with('\r') && !std::exchange(has_warned_about_crlf_, true)) {
      Note(InputName() +
           " has Windows line endings, and the records keep their carriage returns; to remove "
           "them, convert it first, for example with sed 's/\\r$//'");
    }
    if (!has_warned_about_bytes_ && (line.find('\0') != line.npos || !text::IsUtf8(line))) {
      has_warned_about_bytes_ = true;
      Note(InputName() +
           " is not UTF-8 text, and is stored unconverted; if it is text in another encoding, "
           "convert it first, for example with iconv -f UTF-16LE or iconv -f WINDOWS-1252");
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
    if (parsed.has_bare_time && !has_warned_about_unit_) {
      // Only warn if the timestamp does not look like milliseconds. The input may have been
      // exported from a record that really has this timestamp.
      const absl::Status unit = text::CheckMilliseconds(
          InputName() + ": \"timestamp\"", absl::ToUnixMillis(parsed.record.timestamp));
      has_warned_about_unit_ = !unit.ok();
      if (has_warned_about_unit_) Note(std::string(unit.message()));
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

  // Appends the pending records. If the log rejects one of them, appends only the records that
  // precede it, and returns the error.
  absl::Status AppendRecords() {
    absl::Span<const ProducerRecord> records = records_;
    absl::Status status = topic_.AppendAll(records, &metadata_);
    if (const auto failed = FailedIndex(status); failed.has_value() && *failed < records.size()) {
      records = records.subspan(0, *failed);
      EVENTLOG_RETURN_IF_ERROR(topic_.AppendAll(records, &metadata_));
      EVENTLOG_RETURN_IF_ERROR(PrintOffsets());
      return AtLine(status, lines_[*failed], "later lines were not");
    }
    if (!status.ok()) {
      return lines_.empty() ? status
                            : AtLine(status, lines_.front(), "this and later lines may be missing");
    }
    records_.clear();
    lines_.clear();
    parsed_.clear();
    record_bytes_ = 0;
    return PrintOffsets();
  }

  std::string InputName() const { return name_.empty() ? "the input" : name_; }

  // Prefixes an error with the number of the input line that caused it. `rest` tells the user
  // whether the remaining lines were appended.
  absl::Status AtLine(const absl::Status& status, int64_t line, std::string_view rest) const {
    const std::string place =
        name_.empty() ? fmt::format("line {}", line) : fmt::format("{}:{}", name_, line);
    return internal::Annotate(status,
                              fmt::format("{} (earlier lines were appended, {})", place, rest));
  }

  absl::Status PrintOffsets() {
    if (!command_.print_offsets) return absl::OkStatus();
    // A pipe takes PIPE_BUF bytes atomically, so its reader sees no partial line after a kill.
    constexpr std::size_t kMaxLineBytes = 32;
    std::string lines;
    for (const RecordMetadata& record : metadata_) {
      lines += fmt::format("{} {}\n", record.partition, record.offset);
      if (lines.size() + kMaxLineBytes <= PIPE_BUF && &record != &metadata_.back()) continue;
      // If the offsets cannot be printed, continue to append records anyway. Output remembers the
      // error, and the CLI reports it on exit.
      if (!output_->Append(lines).ok() || !output_->Flush().ok()) break;
      lines.clear();
    }
    return absl::OkStatus();
  }

  const ProduceCommand& command_;
  const Log& log_;
  const Topic& topic_;
  const std::string delimiter_;
  const std::vector<Header> headers_;
  const std::optional<absl::Time> timestamp_;
  Output* const output_;
  std::size_t header_bytes_ = 0;
  std::size_t segment_bytes_ = 0;  // 0: not looked up yet
  std::string name_;               // input file name
  bool has_warned_about_bytes_ = false;
  bool has_warned_about_crlf_ = false;
  bool has_warned_about_unit_ = false;
  std::string input_;                    // input that was read but not yet appended
  std::vector<ProducerRecord> records_;  // views into input_ or parsed_
  std::vector<int64_t> lines_;           // line number at which each record starts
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
      EVENTLOG_RETURN_IF_ERROR(text::CheckMilliseconds("--timestamp", time_ms));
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
  // Wait for input before opening the log. The input may be piped from a `consume` of the same log,
  // which closes the log before it prints.
  WaitUntilReady(inputs.front().fd, POLLIN);
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(command.directory, OpenMode::kCreateIfMissing));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log.OpenTopic(command.topic, options));
  InputProducer producer(command, log, topic, std::move(headers), timestamp, output);
  const absl::Status status = ProduceAll(inputs, &producer);
  const absl::Status closed = log.Close();
  if (absl::IsInvalidArgument(status)) {
    // The input data is invalid. Report the error here and exit with 1, because main.cc would treat
    // InvalidArgument as a command-line usage error.
    Note(Describe(status));
    return kExitFailed;
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  EVENTLOG_RETURN_IF_ERROR(closed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
