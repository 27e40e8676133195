// Input: an AWS config file, and a command line in it.
#include <string>

#include "connect/http/ini_file.h"
#include "connect/http/shell_words.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(aws_settings) {
  std::size_t letters = 0;
  for (const std::string& word : internal::ShellWords(input)) letters += word.size();
  EVENTLOG_ASSERT(letters <= input.size());
  const auto sections = internal::ParseIni("config", std::string(input));
  EVENTLOG_ASSERT(sections.ok() || absl::IsUnauthenticated(sections.status()));
  return sections.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
