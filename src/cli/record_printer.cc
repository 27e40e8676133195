#include "cli/record_printer.h"

#include <limits>
#include <utility>

#include "cli/stop.h"

namespace eventlog::inline v1::cli {

RecordPrinter::RecordPrinter(const ConsumeCommand& command, RecordFormat format, Output* output)
    : format_(std::move(format)),
      filter_(command.key, command.headers),
      output_(output),
      left_(command.max_records.value_or(std::numeric_limits<int64_t>::max())) {}

bool RecordPrinter::done() const { return has_all() || StopRequested(); }

absl::Status RecordPrinter::Print(const text::RecordFields& record) {
  if (!filter_.Matches(record)) return absl::OkStatus();
  --left_;
  text_.clear();
  format_.Append(record, output_->is_terminal(), &text_);
  return output_->AppendRaw(text_);
}

}  // namespace eventlog::inline v1::cli
