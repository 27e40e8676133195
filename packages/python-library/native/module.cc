// eventlog._core: the calls of the library, one to one. _core.pyi has their types, and the modules
// beside it make of them what users get.
#include "calls.h"
#include "consumer.h"
#include "events.h"
#include "log.h"
#include "queue.h"
#include "records.h"
#include "topic.h"
#include "write.h"

NB_MODULE(_core, module) {
  using namespace eventlog::python;
  nb::set_leak_warnings(false);  // daemon threads and forked children keep objects to the end
  module.attr("VERSION") = EVENTLOG_VERSION;
  BindRecords(module);
  BindEvents(module);
  BindLog(module);
  BindTopic(module);
  BindConsumer(module);
  BindQueue(module);
  BindWrite(module);
}
