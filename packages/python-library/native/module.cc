// eventlog._core: one-to-one bindings of the library's calls. _core.pyi declares their types, and
// the other Python modules build the public API on them.
#include <utility>

#include "calls.h"
#include "connector.h"
#include "consumer.h"
#include "event_store.h"
#include "events.h"
#include "jobs.h"
#include "log.h"
#include "plain_json.h"
#include "process.h"
#include "queue.h"
#include "records.h"
#include "stored_events.h"
#include "subscription.h"
#include "topic.h"
#include "view_coordinator.h"
#include "write.h"

namespace eventlog::python {
namespace {

// In free-threaded Python, nanobind takes a lock to free an object. The interpreter's shutdown can
// stop a daemon thread that has just been granted that lock, and would then wait for it forever.
// So during the shutdown, the module's objects are destroyed, but their memory is not freed.
void AvoidLocksAtShutdown([[maybe_unused]] const nb::module_& module) {
#ifdef Py_GIL_DISABLED
  static destructor free_object = nullptr;  // the same for all of nanobind's classes
  for (const nb::handle value : nb::dict(module.attr("__dict__")).values()) {
    if (!value.is_type() || !nb::type_check(value)) continue;
    destructor& slot = reinterpret_cast<PyTypeObject*>(value.ptr())->tp_dealloc;
    free_object = std::exchange(slot, [](PyObject* object) {
      Py_IsFinalizing() != 0 ? nb::inst_destruct(object) : free_object(object);
    });
  }
#endif
}

}  // namespace
}  // namespace eventlog::python

NB_MODULE(_core, module) {
  using namespace eventlog::python;
  nb::set_leak_warnings(false);  // daemon threads and forked children never free their objects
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
  BindPlainJson(module);
  BindWrite(module);
  BindStoredEvents(module);
  BindEventStore(module);
  BindSubscription(module);
  BindViewCoordinator(module);
  AvoidLocksAtShutdown(module);
}
