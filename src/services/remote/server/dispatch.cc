#include "remote/server/dispatch.h"

#include <array>

namespace eventlog::inline v1::remote {
namespace {

using internal::WireReader;

// A failed StatusOr is encoded like its Status.
template <typename Result>
std::string EncodeResult(const Result& result) {
  std::string bytes;
  internal::WireWriter(&bytes).Put(result);
  return bytes;
}

std::string MalformedCall() {
  return EncodeResult(absl::InvalidArgumentError("the server cannot decode the call"));
}

template <auto kCall>
std::optional<std::string> ExecuteCall(ServedSession& session, WireReader* reader) {
  typename CallTraits<kCall>::Arguments arguments;
  std::apply([reader](auto&... each) { reader->GetAll(each...); }, arguments);
  if (!reader->has_read_all()) return MalformedCall();
  const ResultOf<kCall> result =
      std::apply([&session](const auto&... each) { return kCall(session, each...); }, arguments);
  const ErrorReason reason = ReasonOf(StatusOf(result));
  if (reason == ErrorReason::kNotLeader && CallTraits<kCall>::kKind == CallKind::kWrite) {
    return EncodeResult(UnknownOutcome("the server has stopped leading"));
  }
  if (reason == ErrorReason::kNotLeader || reason == ErrorReason::kClosed) return std::nullopt;
  return EncodeResult(result);
}

template <auto... kCalls>
constexpr auto ExecutorsOf(calls::List<kCalls...>) {
  return std::array{&ExecuteCall<kCalls>...};
}

}  // namespace

std::optional<std::string> Execute(ServedSession& session, std::string_view call) {
  static constexpr auto kExecutors = ExecutorsOf(AllCalls());
  WireReader reader(call);
  Releases releases;
  std::size_t index = 0;
  reader.GetAll(releases, index);
  if (!reader.ok() || index >= kExecutors.size()) return MalformedCall();
  session.Release(releases);
  return kExecutors[index](session, &reader);
}

}  // namespace eventlog::inline v1::remote
