#include "remote/client/client_session.h"

#include <utility>

namespace eventlog::inline v1::remote {

ClientSession::Outcome ClientSession::Call(std::size_t slot, std::string_view call,
                                           absl::FunctionRef<bool(const absl::Status&)> gives_up) {
  Outcome outcome = Transfer(static_cast<uint32_t>(slot), call, gives_up);
  slots_[slot].finished.store(slots_[slot].sequence);
  return outcome;
}

ClientSession::Outcome ClientSession::Transfer(
    uint32_t slot, std::string_view call, absl::FunctionRef<bool(const absl::Status&)> gives_up) {
  const auto check = [&](const absl::Status& last_error) {
    if (has_ended_.load() || lease_->has_expired()) return absl::UnavailableError("");
    return gives_up(last_error) ? absl::CancelledError() : absl::OkStatus();
  };
  if (has_ended_.load() || lease_->has_expired()) return {Outcome::kNotStarted};
  Outcome outcome;
  for (std::size_t sent = 0;;) {
    Piece piece = {id_, slot, ++slots_[slot].sequence, 0, outcome.result.size()};
    if (sent < call.size()) {
      piece = {id_, slot, piece.sequence, call.size(), sent, call.substr(sent, kPieceBytes)};
      sent += piece.bytes.size();
    }
    const absl::Duration start = MonotonicNow();
    absl::StatusOr<Response> response =
        slots_[slot].caller.Send(transport_, address_, piece, {}, check);
    if (absl::IsCancelled(response.status())) return {Outcome::kInterrupted};
    if (!response.ok() || response->verdict == Verdict::kNoSession) {
      return {sent < call.size() ? Outcome::kNotStarted : Outcome::kUnknown};
    }
    if (response->verdict == Verdict::kClosing) return {Outcome::kNotStarted};
    if (response->verdict != Verdict::kDone) return {Outcome::kRefused, "", response->refusal};
    lease_->Extend(start);
    if (sent < call.size()) continue;
    if (outcome.result.empty()) {
      outcome.result = std::move(response->bytes);
    } else {
      outcome.result += response->bytes;
    }
    if (outcome.result.size() >= response->size) return outcome;
  }
}

void ClientSession::End() {
  has_ended_.store(true);
  for (Slot& slot : slots_) slot.caller.Wake();
}

std::vector<int64_t> ClientSession::Finished() const {
  std::vector<int64_t> finished;
  for (const Slot& slot : slots_) finished.push_back(slot.finished.load());
  return finished;
}

}  // namespace eventlog::inline v1::remote
