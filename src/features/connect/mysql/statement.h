// Determines from the text of a statement which tables it changes. The effects of triggers, views
// and functions are not detected.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace eventlog::inline v1::mysql {

struct Statement {
  std::string verb = {};          // "INSERT"; empty if the statement does not start with a keyword
  bool has_known_tables = false;  // whether `tables` lists all tables that it changes
  std::vector<std::string> tables = {};  // such as "shop.orders"; may also include aliases
  // The effects of DDL, for which the binlog never has row events.
  std::vector<std::string> emptied = {};
  std::vector<std::string> rewritten = {};  // renamed, or with other partitions; or "shop.*"
  std::vector<std::string> cascading = {};  // with a foreign key action that changes their rows
};

// `database` is the default database for unqualified names.
Statement ReadStatement(std::string_view text, std::string_view database);

}  // namespace eventlog::inline v1::mysql
