// A program whose other headers define common words as macros, and that has its own operators for
// Record.
#include <sys/sysmacros.h>
#include <syslog.h>
#include <termios.h>

#include <sstream>

// As <QObject> does.
#define emit
#define forever for (;;)
#define signals public
#define slots

#include "eventlog/aggregates.h"
#include "eventlog/connector.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/streams.h"
#include "eventlog/testing/test_broker.h"

bool operator==(const eventlog::Record& left, const eventlog::Record& right) {
  return left.key == right.key;
}
std::ostream& operator<<(std::ostream& out, const eventlog::Record& /*record*/) {
  return out << "own";
}

int main() {
  using eventlog::EmitStrategy;
  std::ostringstream text;
  emit text << eventlog::Record();
  const auto windows =
      WithEmitStrategy(eventlog::TimeWindows{.size = absl::Hours(1)}, EmitStrategy::kOnWindowClose);
#undef emit
  return text.str() == "own" && eventlog::Record{.offset = 1} == eventlog::Record{.offset = 2} &&
                 windows.emit == EmitStrategy::kOnWindowClose
             ? 0
             : 1;
}
