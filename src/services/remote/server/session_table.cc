#include "remote/server/session_table.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "remote/server/dispatch.h"

namespace eventlog::inline v1::remote {
namespace {

using internal::MutexLock;

void Respond(const Transport::Answer& answer, const Response& response) {
  if (answer != nullptr) answer(EncodeMessage(response));
}

// Takes the same time wherever the passwords differ.
bool IsSamePassword(std::string_view given, std::string_view expected) {
  unsigned differences = given.size() == expected.size() ? 0 : 1;
  for (std::size_t i = 0; i < given.size() && !expected.empty(); ++i) {
    differences |= static_cast<unsigned char>(given[i] ^ expected[i % expected.size()]);
  }
  return differences == 0;
}

}  // namespace

void SessionTable::Handle(std::string_view request, Transport::Answer answer) {
  Request decoded;
  if (absl::Status valid = DecodeMessage(request, &decoded); !valid.ok()) {
    return Respond(answer, {Verdict::kRefused, std::move(valid)});
  }
  MutexLock lock(&mutex_);
  if (const auto* const piece = std::get_if<Piece>(&decoded)) return On(*piece, std::move(answer));
  if (const auto* const watch = std::get_if<Watch>(&decoded)) return On(*watch, std::move(answer));
  if (const auto* const open = std::get_if<Open>(&decoded)) return On(*open, answer);
  On(std::get<Leave>(decoded), std::move(answer));
}

// --- Sessions

absl::Status SessionTable::CheckOpen(const Open& open) const {
  if (!IsSamePassword(open.password, parts_.password)) {
    return absl::UnauthenticatedError("the password differs from that of the log's server");
  }
  if (open.session_timeout < kMinSessionTimeout || open.session_timeout > kMaxSessionTimeout) {
    return internal::MakeError(ErrorReason::kInvalidOption, "session_timeout is out of range");
  }
  if (sessions_.size() < kMaxSessions || by_client_.contains(open.client)) return absl::OkStatus();
  return absl::ResourceExhaustedError(fmt::format("the server has {} clients", kMaxSessions));
}

void SessionTable::On(const Open& open, const Transport::Answer& answer) {
  if (absl::Status valid = CheckOpen(open); !valid.ok()) {
    return Respond(answer, {Verdict::kRefused, std::move(valid)});
  }
  if (!facts_.has_value()) return Respond(answer, {Verdict::kNoSession});
  Session*& session = by_client_[open.client];
  if (session == nullptr) {
    const SessionId id = RandomId();
    session = &sessions_[id];
    session->id = id;
    session->open = open;
    session->served = std::make_unique<ServedSession>(*parts_.sessions, id, open);
    session->deadline = MonotonicNow() + open.session_timeout;
    StepAt(session->deadline);
  }
  if (open.attempt > session->open.attempt) {
    BeginEnd(session, Ending::kSuspended, absl::ZeroDuration());
  }
  if (open.attempt != session->open.attempt || session->ending.has_value()) {
    return Respond(answer, {Verdict::kBusy});
  }
  Respond(answer, {.now = parts_.sessions->log->options().clock->Now(),
                   .session = session->id,
                   .facts = facts_});
}

SessionTable::Session* SessionTable::Hear(SessionId id, const Transport::Answer& answer) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) {
    Respond(answer, {Verdict::kNoSession});
    return nullptr;
  }
  Session* const session = &found->second;
  if (!session->ending.has_value()) {
    session->deadline = MonotonicNow() + session->open.session_timeout;
  }
  return session;
}

void SessionTable::On(const Leave& leave, Transport::Answer answer) {
  Session* const session = Hear(leave.session, answer);
  if (session == nullptr) return;
  Respond(std::exchange(session->leave, std::move(answer)), {Verdict::kBusy});
  if (leave.closes && !session->is_ending) session->ending = Ending::kClosed;
  BeginEnd(session, Ending::kSuspended, absl::ZeroDuration());
}

void SessionTable::BeginEnd(Session* session, Ending ending, absl::Duration delay) {
  if (!session->ending.has_value()) session->ending = ending;
  session->deadline = std::min(session->deadline, MonotonicNow() + delay);
  AnswerWatch(session);
  EndIfDue(session);
  if (!session->is_ending) StepAt(session->deadline);
}

void SessionTable::FinishTask(Session* session) {
  constexpr absl::Duration kForLastResult = absl::Seconds(1);
  --session->running;
  if (session->ending == Ending::kSuspended && session->leave == nullptr && !facts_.has_value()) {
    session->deadline = std::max(session->deadline, MonotonicNow() + kForLastResult);
    StepAt(session->deadline);
  }
  EndIfDue(session);
}

void SessionTable::EndIfDue(Session* session) {
  const bool is_due = session->ending.has_value() && session->deadline <= MonotonicNow();
  if (!is_due || session->running > 0 || std::exchange(session->is_ending, true)) return;
  parts_.pool->Post([this, session] { End(session); });
}

// Nothing else uses `served` or changes `ending` once is_ending is set.
void SessionTable::End(Session* session) {
  session->served->End(*session->ending);
  session->served.reset();
  MutexLock lock(&mutex_);
  Respond(session->leave, {});
  for (Slot& slot : session->slots) Clear(&slot);
  by_client_.erase(session->open.client);
  sessions_.erase(SessionId{session->id});
  parts_.wake->Set();
}

// --- Calls

void SessionTable::On(const Piece& piece, Transport::Answer answer) {
  Session* const session = Hear(piece.session, answer);
  if (session == nullptr) return;
  if (piece.slot >= kSlots) return Respond(answer, {Verdict::kBusy});
  Slot* const slot = &session->slots[piece.slot];
  if (piece.sequence < slot->sequence || (piece.sequence > slot->sequence && slot->is_running)) {
    return Respond(answer, {Verdict::kBusy});
  }
  if (piece.sequence > slot->sequence) {
    const Verdict verdict = Accept(piece, *session, slot);
    if (verdict == Verdict::kRefused) {
      return Respond(answer, {verdict, absl::InvalidArgumentError("the piece is out of place")});
    }
    if (verdict != Verdict::kDone) return Respond(answer, {verdict});
    slot->sequence = piece.sequence;
    slot->is_running = piece.size > 0 && slot->call.size() == piece.size;
    if (slot->is_running) {
      ++session->running;
      parts_.pool->Post([this, session, slot] { Run(session, slot); });
    }
  }
  if (!slot->is_running) return Respond(answer, ResponseOf(*slot));
  Respond(std::exchange(slot->answer, std::move(answer)), {Verdict::kBusy});
}

Verdict SessionTable::Accept(const Piece& piece, const Session& session, Slot* slot) {
  if (piece.size == 0) {
    if (piece.offset >= slot->result.size()) return Verdict::kRefused;
    slot->result_offset = piece.offset;
    return Verdict::kDone;
  }
  if (session.ending.has_value()) return Verdict::kClosing;
  if (piece.offset == 0) {
    if (piece.size > facts_->max_call_bytes()) return Verdict::kRefused;
    Clear(slot);
    if (buffered_bytes_ >= kMaxBufferedBytes) return Verdict::kBusy;
    slot->call_size = piece.size;
    buffered_bytes_ += piece.size;
  }
  if (piece.size != slot->call_size || piece.offset != slot->call.size() ||
      piece.bytes.size() > piece.size - piece.offset) {
    return Verdict::kRefused;
  }
  slot->call.append(piece.bytes);
  slot->verdict = Verdict::kDone;
  return Verdict::kDone;
}

// Nothing else uses the slot's call while it is running.
void SessionTable::Run(Session* session, Slot* slot) {
  std::optional<std::string> result;
  if (parts_.is_writer()) result = Execute(*session->served, slot->call);
  MutexLock lock(&mutex_);
  Clear(slot);
  slot->is_running = false;
  slot->verdict = result.has_value() ? Verdict::kDone : Verdict::kClosing;
  if (result.has_value()) slot->result = *std::move(result);
  buffered_bytes_ += slot->result.size();
  Respond(std::exchange(slot->answer, nullptr), ResponseOf(*slot));
  if (slot->verdict == Verdict::kClosing) parts_.wake->Set();
  FinishTask(session);
}

// A late duplicate of the slot's last piece then receives kBusy.
void SessionTable::Clear(Slot* slot) {
  buffered_bytes_ -= std::exchange(slot->call_size, 0) + slot->result.size();
  std::string().swap(slot->call);
  std::string().swap(slot->result);
  slot->result_offset = 0;
  slot->verdict = Verdict::kBusy;
}

Response SessionTable::ResponseOf(const Slot& slot) {
  return {.verdict = slot.verdict,
          .size = slot.result.size(),
          .bytes = slot.result.substr(slot.result_offset, kPieceBytes)};
}

// --- Watches

void SessionTable::On(const Watch& watch, Transport::Answer answer) {
  Session* const session = Hear(watch.session, answer);
  if (session == nullptr) return;
  if (session->ending.has_value()) return Respond(answer, {Verdict::kClosing});
  const bool releases = watch.number > session->watch_number && !watch.releases.empty();
  if (watch.number < session->watch_number || (releases && session->is_releasing)) {
    return Respond(answer, {Verdict::kBusy});
  }
  session->watch_number = watch.number;
  for (std::size_t i = 0; i < std::min(watch.finished.size(), kSlots); ++i) {
    Slot* const slot = &session->slots[i];
    if (!slot->is_running && slot->sequence <= watch.finished[i]) Clear(slot);
  }
  if (releases) {
    session->is_releasing = true;
    ++session->running;
    parts_.pool->Post([this, session, released = watch.releases] {
      session->served->Release(released);
      MutexLock lock(&mutex_);
      session->is_releasing = false;
      FinishTask(session);
    });
  }
  std::erase_if(session->ready, [&](const auto& entry) { return entry.second <= watch.seen; });
  Respond(std::exchange(session->watch, std::move(answer)), {Verdict::kBusy});
  if (!watch.waits || !session->ready.empty()) return AnswerWatch(session);
  session->watch_due = MonotonicNow() + session->open.session_timeout / 3;
  StepAt(session->watch_due);
}

void SessionTable::AnswerWatch(Session* session) const {
  if (session->watch == nullptr) return;
  Response response = {.verdict = session->ending.has_value() ? Verdict::kClosing : Verdict::kDone,
                       .now = parts_.sessions->log->options().clock->Now(),
                       .notified = session->notified};
  for (const auto& [handle, number] : session->ready) response.ready.push_back(handle);
  Respond(std::exchange(session->watch, nullptr), response);
}

void SessionTable::NoteReady(SessionId id, HandleId handle) {
  MutexLock lock(&mutex_);
  Session& session = sessions_.at(id);
  session.ready[handle] = ++session.notified;
  AnswerWatch(&session);
}

// --- The server's thread

void SessionTable::Serve(LogFacts facts) {
  MutexLock lock(&mutex_);
  facts_ = std::move(facts);
}

void SessionTable::Suspend() {
  constexpr absl::Duration kForClientsToLeave = absl::Seconds(1);
  MutexLock lock(&mutex_);
  facts_.reset();
  for (auto& [id, session] : sessions_) BeginEnd(&session, Ending::kSuspended, kForClientsToLeave);
}

void SessionTable::StepAt(absl::Duration time) {
  if (time >= next_step_) return;
  next_step_ = time;
  parts_.wake->Set();
}

absl::Duration SessionTable::Step() {
  constexpr absl::Duration kMinInterval = absl::Milliseconds(5);  // each step visits all sessions
  MutexLock lock(&mutex_);
  const absl::Duration now = MonotonicNow();
  if (now < next_step_) return next_step_;
  absl::Duration next = absl::InfiniteDuration();
  for (auto& [id, session] : sessions_) {
    if (session.deadline <= now) BeginEnd(&session, Ending::kExpired, absl::ZeroDuration());
    if (session.deadline > now) next = std::min(next, session.deadline);
    if (session.watch_due <= now) AnswerWatch(&session);
    if (session.watch != nullptr) next = std::min(next, session.watch_due);
  }
  return next_step_ = std::max(next, now + kMinInterval);
}

bool SessionTable::empty() {
  MutexLock lock(&mutex_);
  return sessions_.empty();
}

}  // namespace eventlog::inline v1::remote
