// Starts the servers of other projects that tests talk to.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "support/catch.h"

namespace eventlog::test {

// Runs `command` in `directory`, and appends its output to the file "log" there.
inline pid_t StartServer(std::vector<std::string> command, const std::string& directory) {
  std::vector<char*> words;
  for (std::string& word : command) words.push_back(word.data());
  words.push_back(nullptr);
  const pid_t process = fork();
  REQUIRE(process >= 0);
  if (process != 0) return process;
  if (chdir(directory.c_str()) != 0) _exit(126);
  const int log = open("log", O_WRONLY | O_CREAT | O_APPEND, 0600);
  if (dup2(log, 1) < 0 || dup2(log, 2) < 0) _exit(126);
  execv(words[0], words.data());
  _exit(127);
}

}  // namespace eventlog::test
