// The source tree as input for the lint checks: paths, file contents, and code without comments.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::tidy {

inline constexpr std::size_t kNone = std::string_view::npos;  // a search found nothing

struct SourceFile {
  std::string path;  // relative to the root, with '/'
  std::string text;  // empty for binary files
};
using Tree = std::vector<SourceFile>;

// The findings of a check, one line each: "path:line: problem".
using Problems = std::vector<std::string>;

// Reads every file below `root`, except in build directories and hidden folders other than .ci.
// Binary files have no text.
Tree ReadTree(const std::string& root);

// Problems as one text, for a test's message.
std::string Listed(const Problems& problems);

// Two texts with the same length and lines as the source. Omitted characters become spaces.
struct Split {
  std::string code;      // without comments and the contents of string and character literals
  std::string comments;  // the comments alone
};
Split SplitSource(std::string_view text);

// `code` without preprocessor lines.
std::string WithoutDirectives(std::string_view code);

std::vector<std::string_view> Lines(std::string_view text);
// The line of `position`, from 1.
int LineOf(std::string_view text, std::size_t position);
// The comment right above a line, as one line of text with a space at its end.
std::string CommentAbove(const std::vector<std::string_view>& lines, int first_line);
std::string Problem(std::string_view path, int line, std::string_view what);

bool IsWordCharacter(char c);
// Positions of `word` in `text` where it is not a part of a longer word.
std::vector<std::size_t> FindWord(std::string_view text, std::string_view word);
std::string_view Trim(std::string_view text);

// "a/b/c.cc": folder "a/b", name "c.cc", stem "c".
std::string_view FolderOf(std::string_view path);
std::string_view NameOf(std::string_view path);
std::string_view StemOf(std::string_view path);
// Resolves `target` relative to `folder`, without "." and "..". Returns "/" if it leaves the tree.
std::string Resolve(std::string_view folder, std::string_view target);
bool IsCode(std::string_view path);  // *.h, *.cc

}  // namespace eventlog::tidy
