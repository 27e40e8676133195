#include "replication/roster.h"

#include <algorithm>

#include "fmt/format.h"

namespace eventlog::inline v1::internal {

std::string NameOfReplica(ReplicaId id, const std::string& address) {
  return address.empty() ? fmt::format("{:016x}", id) : address;
}

const Roster::Member* Roster::Find(ReplicaId id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::string Roster::NameOf(ReplicaId id) const {
  const Member* const member = Find(id);
  return NameOfReplica(id, member == nullptr ? "" : member->address);
}

bool Roster::IsRemoved(ReplicaId id) const {
  return std::ranges::find(removed, id) != removed.end();
}

void Roster::Put(ReplicaId id, const std::string& address) {
  const Member* const known = Find(id);
  if (known == nullptr && !IsRemoved(id)) members.push_back({id, address});
  if (known == nullptr || known->address == address) return;
  // A member that only moves to the address of another one does not replace it.
  for (Member& member : members) {
    if (member.address == address) member.address.clear();
    if (member.id == id) member.address = address;
  }
}

void Roster::Remove(ReplicaId id) {
  constexpr std::size_t kMaxRemoved = 100;
  std::erase_if(members, [id](const Member& member) { return member.id == id; });
  if (removed.size() >= kMaxRemoved) removed.erase(removed.begin());
  removed.push_back(id);
}

void AppendRoster(std::string* bytes, const Roster& roster) {
  AppendLe(bytes, roster.min_in_sync);
  AppendLe(bytes, static_cast<uint32_t>(roster.members.size()));
  for (const Roster::Member& member : roster.members) {
    AppendLe(bytes, member.id);
    AppendString(bytes, member.address);
  }
  AppendLe(bytes, static_cast<uint32_t>(roster.removed.size()));
  for (const ReplicaId id : roster.removed) AppendLe(bytes, id);
}

bool ReadRoster(ByteReader* reader, Roster* roster) {
  roster->min_in_sync = reader->Read<int32_t>();
  const auto members = reader->Read<uint32_t>();
  if (members > reader->remaining() / sizeof(ReplicaId)) return false;
  roster->members.resize(members);
  for (Roster::Member& member : roster->members) {
    member.id = reader->Read<ReplicaId>();
    member.address = reader->ReadString();
  }
  const auto removed = reader->Read<uint32_t>();
  if (removed > reader->remaining() / sizeof(ReplicaId)) return false;
  roster->removed.resize(removed);
  for (ReplicaId& id : roster->removed) id = reader->Read<ReplicaId>();
  return reader->ok() && roster->min_in_sync >= 1;
}

}  // namespace eventlog::inline v1::internal
