#include "process.h"

#include <unistd.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <string>
#include <string_view>
#include <tuple>

#include "system.h"

namespace eventlog::python {
namespace {

// A line that is written to stderr if the process crashes. A signal handler reads it, so it is
// neither allocated nor locked.
struct CrashNote {
  std::atomic<bool> is_taken = false;
  std::atomic<std::size_t> size = 0;
  std::array<char, 368> text = {};
};

std::array<CrashNote, 256> crash_notes;
std::atomic<pid_t> crash_notes_pid = 0;  // a forked child does not report its parent's notes

void WriteCrashNotes() {
  constexpr std::string_view kHead = "eventlog: the process crashed while it was running ";
  for (const CrashNote& note : crash_notes) {
    if (note.size == 0 || crash_notes_pid != getpid()) continue;
    std::ignore = write(STDERR_FILENO, kHead.data(), unsigned{kHead.size()});
    std::ignore = write(STDERR_FILENO, note.text.data(), static_cast<unsigned>(note.size));
    std::ignore = write(STDERR_FILENO, "\n", 1);
  }
}

void RemoveCrashNote(std::size_t index) {
  if (index >= crash_notes.size()) return;
  crash_notes[index].size = 0;
  crash_notes[index].is_taken = false;
}

// Returns the argument for RemoveCrashNote. If all notes are in use, the text is dropped.
std::size_t AddCrashNote(const std::string& text) {
  std::size_t index = 0;
  while (index < crash_notes.size() && crash_notes[index].is_taken.exchange(true)) ++index;
  if (index == crash_notes.size()) return index;
  CrashNote& note = crash_notes[index];
  note.size = text.copy(note.text.data(), note.text.size());
  return index;
}

void ReportCrashes() {
  const pid_t before = crash_notes_pid.exchange(getpid());
  if (before != 0 && before != getpid()) {
    for (std::size_t i = 0; i < crash_notes.size(); ++i) RemoveCrashNote(i);
  }
  HandleCrashes(WriteCrashNotes);
}

// Raises an exception of this type in another thread.
void RaiseInThread(std::size_t thread, nb::handle type) {
  PyThreadState_SetAsyncExc(static_cast<unsigned long>(thread), type.ptr());
}

}  // namespace

void BindProcess(nb::module_& module) {
  module.def("report_crashes", ReportCrashes);
  module.def("add_crash_note", AddCrashNote);
  module.def("remove_crash_note", RemoveCrashNote);
  module.def("die_with_parent", DieWithParent);
  module.def("raise_in_thread", RaiseInThread);
}

}  // namespace eventlog::python
