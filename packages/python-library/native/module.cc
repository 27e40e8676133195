// eventlog._core: one-to-one bindings of the library's calls. _core.pyi declares their types, and
// the other Python modules build the public API on them.
#include "calls.h"
#include "connector.h"
#include "consumer.h"
#include "event_store.h"
#include "events.h"
#include "jobs.h"
#include "log.h"
#include "process.h"
#include "queue.h"
#include "records.h"
#include "stored_events.h"
#include "subscription.h"
#include "topic.h"
#include "write.h"

NB_MODULE(_core, module) {
  using namespace eventlog::python;
  nb::set_leak_warnings(false);  // daemon threads and forked children never free their objects
  CatchThreadExits();
  module.attr("VERSION") = EVENTLOG_VERSION;
  BindProcess(module);
  BindRecords(module);
  BindEvents(module);
  BindLog(module);
  BindTopic(module);
  BindConnector(module);
  BindConsumer(module);
  BindQueue(module);
  BindJobs(module);
  BindWrite(module);
  BindStoredEvents(module);
  BindEventStore(module);
  BindSubscription(module);
}
