// error: unused-result|unused-value
#include "eventlog/streams.h"

void Run(eventlog::ProcessorContext<std::string, std::string>& context) {
  context.Forward("key", "value");
}
