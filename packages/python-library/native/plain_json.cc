#include "plain_json.h"

namespace eventlog::python {
namespace {

constexpr int kMaxPlainDepth = 64;  // also ends a cycle

// NOLINTNEXTLINE(misc-no-recursion): `depth` limits it
bool IsPlainJson(nb::handle value, int depth) {
  PyObject* const object = value.ptr();
  if (PyUnicode_CheckExact(object) || PyLong_CheckExact(object) || PyFloat_CheckExact(object) ||
      PyBool_Check(object) || value.is_none()) {
    return true;
  }
  if (depth == kMaxPlainDepth) return false;
  bool is_plain = true;
  if (PyList_CheckExact(object)) {
    for (const nb::handle item : nb::iter(value)) {
      is_plain = is_plain && IsPlainJson(item, depth + 1);
    }
    return is_plain;
  }
  if (!PyDict_CheckExact(object)) return false;
  for (const auto [key, item] : nb::borrow<nb::dict>(value)) {
    is_plain = is_plain && PyUnicode_CheckExact(key.ptr()) && IsPlainJson(item, depth + 1);
  }
  return is_plain;
}

}  // namespace

void BindPlainJson(nb::module_& module) {
  module.def(
      "is_plain_json", [](nb::handle value) { return IsPlainJson(value, 0); }, nb::arg().none());
}

}  // namespace eventlog::python
