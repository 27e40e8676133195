// Prints records for `consume`, applying its filters and its --max limit.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/record_filter.h"
#include "cli/record_format.h"
#include "text/record_json.h"

namespace eventlog::inline v1::cli {

class RecordPrinter {
 public:
  // `output` must outlive this object.
  RecordPrinter(const ConsumeCommand& command, RecordFormat format, Output* output);

  // Returns whether the --max limit has been reached.
  bool has_all() const { return left_ <= 0; }
  // Returns whether the --max limit has been reached or a stop signal has arrived.
  bool done() const;
  // Prints the record if it passes the filter. Returns the errors of Output.
  absl::Status Print(const text::RecordFields& record);
  // Flushes the output buffer.
  absl::Status Flush() { return output_->Flush(); }

 private:
  const RecordFormat format_;
  const RecordFilter filter_;
  Output* const output_;
  int64_t left_;
  std::string text_;
};

}  // namespace eventlog::inline v1::cli
