#include "records.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "eventlog/job_queue.h"
#include "python_function.h"

namespace eventlog::python {
namespace {

PythonFunction to_millis("eventlog._base.time", "to_millis");
PythonFunction from_millis("eventlog._base.time", "from_millis");

[[noreturn]] void RaiseWrongType(const char* name, const char* wanted, nb::handle found) {
  nb::raise_type_error("%s must be %s, not %s", name, wanted, nb::inst_name(found).c_str());
}

nb::object Owned(PyObject* result) {
  if (result == nullptr) throw nb::python_error();
  return nb::steal(result);
}

nb::bytes ToBytes(std::string_view bytes) { return nb::bytes(bytes.data(), bytes.size()); }

template <typename Integer>
Integer ToInteger(nb::handle from, const char* name, Integer least) {
  if (PyIndex_Check(from.ptr()) == 0 || nb::isinstance<nb::bool_>(from)) {
    RaiseWrongType(name, "an int", from);
  }
  Integer number = 0;
  if (nb::try_cast(from, number) && number >= least) return number;
  throw nb::value_error((std::string(name) + " cannot be " + nb::repr(from).c_str()).c_str());
}

Headers ToHeaders(nb::handle from) {
  constexpr char kWanted[] = "a mapping, or pairs of name and value";
  Headers headers;
  const nb::object pairs = nb::hasattr(from, "items") ? from.attr("items")() : nb::borrow(from);
  for (const nb::handle pair : pairs) {
    const bool is_sequence = nb::isinstance<nb::tuple>(pair) || nb::isinstance<nb::list>(pair);
    if (!is_sequence || nb::len(pair) != 2) RaiseWrongType("headers", kWanted, from);
    headers.Add(Bytes(pair[0], "the name of a header").view().view(),
                Bytes(pair[1], "the value of a header").view());
  }
  return headers;
}

nb::dict ToDict(const Headers& headers) {
  nb::dict dict;
  for (const Header& header : headers.view()) {
    // An application that copied this header to a delayed job would cancel the delay.
    if (header.key == JobQueue::kImmediateHeader) continue;
    dict[ToText(header.key)] = ToBytes(header.value.view());
  }
  return dict;
}

nb::object TextOf(const ReadRecord& record) {
  return Owned(PyUnicode_DecodeUTF8(record.value.c_str(),
                                    static_cast<Py_ssize_t>(record.value.size()), nullptr));
}

nb::str Describe(nb::pointer_and_handle<ReadRecord> self) {
  constexpr std::size_t kShownBytes = 60;
  const ReadRecord& record = *self.p;
  const std::string_view value(record.value.c_str(), record.value.size());
  return nb::str("<{} {}/{}@{} key={!r} value={!r}{}>")
      .format(self.h.type().attr("__name__"), record.origin->topic, record.origin->partition,
              record.offset, record.key ? nb::object(ToText(*record.key)) : nb::none(),
              record.is_delete ? nb::cast(Delete{}) : ToBytes(value.substr(0, kShownBytes)),
              value.size() > kShownBytes ? "..." : "");
}

// Rebuilds a record that another process has read.
ReadRecord MakeRecord(const std::string& topic, int32_t partition, int64_t offset,
                      const Draft& draft) {
  const ProducerRecord fields = draft.view();
  Record record;
  record.offset = offset;
  record.timestamp = fields.timestamp.value_or(absl::UnixEpoch());
  if (!fields.key.is_null()) record.key.emplace(fields.key.view());
  if (!fields.value.is_null()) record.value.emplace(fields.value.view());
  record.headers = Headers(fields.headers);
  return {NewOrigin(topic, partition), std::move(record)};
}

int GetBuffer(PyObject* self, Py_buffer* buffer, int flags) {
  const ReadRecord* record = nullptr;
  if (nb::try_cast(nb::handle(self), record)) {
    return PyObject_GetBuffer(record->value.ptr(), buffer, flags);
  }
  PyErr_SetString(PyExc_TypeError, "this record was not read from a log");
  return -1;
}

}  // namespace

Bytes::Bytes(nb::handle from, const char* name) : owner_(nb::borrow(from)) {
  if (nb::isinstance<nb::str>(from)) {
    Py_ssize_t size = 0;
    if (const char* const text = PyUnicode_AsUTF8AndSize(from.ptr(), &size)) {
      view_ = std::string_view(text, static_cast<std::size_t>(size));
      return;
    }
    PyErr_Clear();  // surrogates, for example from a record key that is not UTF-8
    owner_ = Owned(PyUnicode_AsEncodedString(from.ptr(), "utf-8", "surrogateescape"));
  } else if (!nb::isinstance<nb::bytes>(from)) {
    if (PyObject_CheckBuffer(from.ptr()) == 0) RaiseWrongType(name, "str or bytes", from);
    owner_ = Owned(PyBytes_FromObject(from.ptr()));
  }
  const auto bytes = nb::borrow<nb::bytes>(owner_);
  view_ = std::string_view(bytes.c_str(), bytes.size());
}

KeyAndValue::KeyAndValue(nb::handle its_key, nb::handle its_value) {
  if (!its_key.is_none()) key = Bytes(its_key, "a key");
  if (its_value.is_none())
    throw nb::type_error("a value must not be None; use eventlog.DELETE to delete a key");
  const bool is_plain = nb::isinstance<nb::bytes>(its_value) || nb::isinstance<nb::str>(its_value);
  if (is_plain || !nb::isinstance<Delete>(its_value)) {
    value = Bytes(its_value, "a value");
  } else if (its_key.is_none()) {
    throw nb::value_error("DELETE needs a key");
  }
}

Draft::Draft(nb::handle value, nb::handle key, nb::handle headers, nb::handle timestamp,
             nb::handle partition, nb::handle expected_version)
    : contents_(key, value) {
  if (!headers.is_none()) headers_ = ToHeaders(headers);
  if (!timestamp.is_none()) {
    fields_.timestamp = absl::FromUnixMillis(nb::cast<int64_t>(to_millis(timestamp)));
  }
  if (!partition.is_none()) fields_.partition = ToInteger<int32_t>(partition, "partition", 0);
  if (!expected_version.is_none()) fields_.expected_version = ToVersion(expected_version);
}

Draft Draft::Verbatim(nb::handle key, nb::handle value, nb::handle headers,
                      std::optional<int64_t> millis) {
  const auto to_bytes = [](nb::handle from) {
    return from.is_none() ? Bytes() : Bytes(from, "a field");
  };
  Draft draft;
  draft.contents_.key = to_bytes(key);
  draft.contents_.value = to_bytes(value);
  for (const nb::handle pair : headers) {
    draft.headers_.Add(to_bytes(pair[0]).view().view(), to_bytes(pair[1]).view());
  }
  if (millis.has_value()) draft.fields_.timestamp = absl::FromUnixMillis(*millis);
  return draft;
}

ProducerRecord Draft::view() const {
  ProducerRecord record = fields_;
  record.key = contents_.key.view();
  record.value = contents_.value.view();
  record.headers = headers_.view();
  return record;
}

int64_t ToVersion(nb::handle from) {
  constexpr char kName[] = "the expected version";
  const int64_t version = ToInteger(from, kName, kNoRecord);
  return version == kNoRecord ? version : ToInteger(from, kName, kNoValue);
}

ReadRecord::ReadRecord(std::shared_ptr<const Origin> its_origin, const RecordView& view)
    : origin(std::move(its_origin)),
      offset(view.offset()),
      timestamp_ms(absl::ToUnixMillis(view.timestamp())),
      leader_epoch(view.leader_epoch()),
      is_delete(view.is_tombstone()),
      value(ToBytes(view.value())),
      headers(view.headers()) {
  if (view.has_key()) key.emplace(view.key());
}

ReadRecord::ReadRecord(std::shared_ptr<const Origin> its_origin, Record record)
    : origin(std::move(its_origin)),
      offset(record.offset),
      timestamp_ms(absl::ToUnixMillis(record.timestamp)),
      is_delete(!record.value.has_value()),
      key(std::move(record.key)),
      value(ToBytes(std::move(record.value).value_or(""))),
      headers(std::move(record.headers)) {}

TopicPartitionOffset ReadRecord::next() const {
  return {origin->topic, origin->partition, offset + 1, leader_epoch};
}

std::shared_ptr<Origin> NewOrigin(std::string_view topic, int32_t partition) {
  auto origin = std::make_shared<Origin>();
  origin->topic = topic;
  origin->partition = partition;
  return origin;
}

nb::list ToList(const ConsumerRecords& records, const std::string& log_id,
                const ConsumerGroupMetadata& group) {
  nb::list list;
  for (const absl::Span<const RecordView> partition : records.partitions()) {
    const auto origin = NewOrigin(partition.front().topic(), partition.front().partition());
    origin->log_id = log_id;
    origin->group = group;
    for (const RecordView& view : partition) list.append(ReadRecord(origin, view));
  }
  return list;
}

void BindRecords(nb::module_& module) {
  nb::class_<Delete>(module, "Delete", nb::is_final()).def("__repr__", [](Delete) {
    return "eventlog.DELETE";
  });
  module.attr("DELETE") = Delete{};

  using Any = nb::handle;
  const auto any = nb::arg().none();
  nb::class_<Draft>(module, "Draft")
      .def(nb::init<Any, Any, Any, Any, Any, Any>(), any, any, any, any, any, any)
      .def_static("verbatim", Draft::Verbatim, any, any, any, any);

  static PyType_Slot slots[] = {{Py_bf_getbuffer, reinterpret_cast<void*>(GetBuffer)},
                                {0, nullptr}};
  constexpr uint32_t kBatchRecords = 500;  // pooled objects are reused for the next batch
  using Self = const ReadRecord&;
  nb::class_<ReadRecord>(module, "Record", nb::type_slots(slots), nb::pooled(kBatchRecords),
                         "A record that was read.")
      .def(nb::init<Self>())
      .def_prop_ro("topic", [](Self self) { return ToText(self.origin->topic); })
      .def_prop_ro("partition", [](Self self) { return self.origin->partition; })
      .def_ro("offset", &ReadRecord::offset)
      .def_prop_ro("timestamp", [](Self self) { return from_millis(self.timestamp_ms); })
      .def_prop_ro("key", [](Self self) { return self.key ? ToText(*self.key) : nb::str(""); })
      .def_ro("value", &ReadRecord::value)
      .def_prop_ro("text", TextOf)
      .def_prop_ro("headers", [](Self self) { return ToDict(self.headers); })
      .def_prop_ro("has_key", [](Self self) { return self.key.has_value(); })
      .def_ro("is_delete", &ReadRecord::is_delete)
      .def("__repr__", Describe);
  module.def("make_record", MakeRecord);
}

}  // namespace eventlog::python
