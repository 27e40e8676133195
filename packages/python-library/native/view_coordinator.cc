#include "view_coordinator.h"

#include <cstdint>
#include <optional>
#include <string>

#include "eventlog/internal/view_coordinator.h"
#include "stored_events.h"

namespace eventlog::python {
namespace {

using event_store_internal::ViewCoordinator;

nb::tuple PlanView(ViewCoordinator& coordinator, std::optional<int64_t> checkpoint,
                   const std::string& owner, const std::string& detail, bool lacks_table,
                   bool is_new) {
  const StoredView stored = {{owner, detail}, checkpoint.has_value(), lacks_table, is_new};
  const event_store_internal::ViewPlan plan =
      Run([&] { return coordinator.Plan(checkpoint.value_or(kStartPosition), stored); });
  return nb::make_tuple(plan.checkpoint, plan.claim.owner, plan.claim.detail, plan.resets);
}

}  // namespace

void BindViewCoordinator(nb::module_& module) {
  nb::class_<ViewCoordinator>(module, "ViewCoordinator")
      .def(
          "__init__",
          [](ViewCoordinator* self, const EventStore& store, nb::handle name, int32_t version,
             nb::handle query, bool can_reset) {
            new (self) ViewCoordinator(store, {FromText(name), version, ToQuery(query), can_reset});
          },
          nb::keep_alive<1, 2>())
      .def("check_name", [](ViewCoordinator& self) { Run([&] { return self.CheckName(); }); })
      .def("announce", [](ViewCoordinator& self) { Run([&] { return self.Announce(); }); })
      .def("request_check", [](ViewCoordinator& self) { Run([&] { return self.RequestCheck(); }); })
      .def("plan", PlanView, nb::arg().none(), nb::arg(), nb::arg(), nb::arg(), nb::arg())
      .def("finish", [](ViewCoordinator& self) { Run([&] { return self.Finish(); }); })
      .def("admit", [](ViewCoordinator& self, int64_t from, int64_t to) {
        return Run([&] { return self.Admit(from, to); });
      });
}

}  // namespace eventlog::python
