// Character escaping for untrusted text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace eventlog::inline v1::text {

// Appends an ASCII character to the contents of a JSON string, escaping it if necessary.
void AppendEscaped(char letter, std::string* to);

// Makes *text safe for a terminal, starting at position `from`. Control characters, including
// Unicode's line separators and bidirectional controls, become JSON escapes, and invalid UTF-8
// bytes become \xNN. Tabs, line feeds and all other text are unchanged.
void ShowControls(std::size_t from, std::string* text);
// Like ShowControls, and also escapes tabs and line feeds. For a name in a line of a report.
std::string OnOneLine(std::string_view text);

}  // namespace eventlog::inline v1::text
