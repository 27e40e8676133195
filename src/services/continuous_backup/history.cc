#include "continuous_backup/history.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "eventlog/random.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Enough for the header of any version, and for EncryptedStore to read only its first part.
constexpr int64_t kHeaderReadBytes = kMaxHeaderBytes;

absl::StatusOr<PointHeader> DecodeHeaderOf(ObjectStore* store, int64_t number,
                                           std::string_view bytes) {
  auto header = DecodePointHeader(bytes);
  if (header.ok() && header->number != number) {
    header = Corrupt(kPointFormat.name, "it was stored under another name");
  }
  if (header.ok()) return header;
  return Annotate(header.status(), store->location() + "/" + PointName(number));
}

uint64_t NewWriterId() {
  char bytes[sizeof(uint64_t)];
  Random::System()->Fill(absl::MakeSpan(bytes));
  return LoadLe<uint64_t>(bytes);
}

// `name` was just stored with `bytes`.
absl::Status CheckStoreWorks(ObjectStore* store, const std::string& name, std::string_view bytes) {
  const absl::StatusOr<std::string> stored = ReadObject(store, name);
  if (!absl::IsDataLoss(stored.status())) EVENTLOG_RETURN_IF_ERROR(stored);
  if (!stored.ok() || *stored != bytes) {
    return absl::FailedPreconditionError(
        fmt::format("{} cannot hold a backup: it accepted {} bytes for {}, but {}",
                    store->location(), bytes.size(), name,
                    stored.ok() ? fmt::format("returns {} other bytes", stored->size())
                                : std::string(stored.status().message())));
  }
  const absl::Status repeated = store->PutIfAbsent(name, bytes);
  if (absl::IsAlreadyExists(repeated)) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(repeated);
  return absl::FailedPreconditionError(
      store->location() +
      " overwrites existing objects despite `If-None-Match`, so two backups could corrupt it");
}

}  // namespace

absl::Status MissingObject(const ObjectStore& store, const std::string& name) {
  return MakeError(ErrorReason::kDurableDataMissing,
                   fmt::format("{}/{} is missing", store.location(), name));
}

absl::StatusOr<std::string> ReadObject(ObjectStore* store, const std::string& name,
                                       int64_t max_bytes) {
  auto bytes = store->Get(name, max_bytes);
  if (!absl::IsNotFound(bytes.status())) return bytes;
  return MissingObject(*store, name);
}

absl::StatusOr<PointHeader> ReadPointHeader(ObjectStore* store, int64_t number) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto bytes,
                            ReadObject(store, PointName(number), kHeaderReadBytes));
  return DecodeHeaderOf(store, number, bytes);
}

absl::StatusOr<StoredPoint> ReadPoint(ObjectStore* store, int64_t number) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes, ReadObject(store, PointName(number)));
  EVENTLOG_ASSIGN_OR_RETURN(const PointHeader header, DecodeHeaderOf(store, number, bytes));
  auto body = DecodePointBody(bytes);
  if (body.ok()) return StoredPoint{header, *std::move(body), std::ssize(bytes)};
  return Annotate(body.status(), store->location() + "/" + PointName(number));
}

absl::StatusOr<std::vector<ListedPoint>> ListPoints(ObjectStore* store, int64_t most,
                                                    int64_t limit) {
  std::vector<ListedPoint> points;
  std::string after = most < kMaxPointNumber ? PointName(most + 1) : "";
  for (int64_t wanted = limit; wanted > 0; wanted = limit - std::ssize(points)) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto objects,
                              store->ListWithSizes(kPointsFolder, after, wanted));
    for (const auto& [name, bytes] : objects) {
      if (const auto number = ParsePointName(name)) points.push_back({*number, bytes});
    }
    if (std::ssize(objects) < wanted) break;
    after = objects.back().name;
  }
  return points;
}

absl::StatusOr<std::vector<ListedPoint>> ListChain(ObjectStore* store, int64_t base_point,
                                                   int64_t last) {
  EVENTLOG_ASSIGN_OR_RETURN(auto chain, ListPoints(store, last, last - base_point));
  std::erase_if(chain, [=](const ListedPoint& point) { return point.number <= base_point; });
  std::reverse(chain.begin(), chain.end());
  return chain;
}

absl::StatusOr<int64_t> FindEndOfChain(ObjectStore* store, const PointHeader& point) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto chain, ListChain(store, point.base.point, point.number));
  int64_t complete = point.base.point;
  for (const ListedPoint& each : chain) {
    if (each.number == complete + 1) complete = each.number;
  }
  return complete;
}

absl::StatusOr<NewestPoint> FindNewestPoint(ObjectStore* store) {
  NewestPoint newest;
  for (int64_t most = kMaxPointNumber, expiries = 0;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto listed, ListPoints(store, most, 1));
    if (listed.empty()) return newest;
    newest.number = std::max(newest.number, listed.front().number);
    const auto header = ReadPointHeader(store, listed.front().number);
    if (!absl::IsDataLoss(header.status())) {
      EVENTLOG_ASSIGN_OR_RETURN(newest.header, header);
      return newest;
    }
    // If the point has expired since the listing, there is a newer one.
    const bool has_expired =
        ReasonOf(header.status()) == ErrorReason::kDurableDataMissing && ++expiries < 10;
    most = has_expired ? kMaxPointNumber : listed.front().number - 1;
  }
}

absl::StatusOr<NewestPoint> RequireNewestPoint(ObjectStore* store) {
  EVENTLOG_ASSIGN_OR_RETURN(NewestPoint newest, FindNewestPoint(store));
  if (newest.header.has_value() && newest.header->last_restorable() > 0) return newest;
  if (newest.number > (newest.header.has_value() ? newest.header->number : 0)) {
    return Annotate(ReadPointHeader(store, newest.number).status(), "no point can be restored");
  }
  if (newest.number == 0) {  // a start point precedes every chunk, and never expires
    EVENTLOG_ASSIGN_OR_RETURN(const auto chunks, store->List(kChunksFolder, "", 1));
    if (!chunks.empty()) {
      return MakeError(
          ErrorReason::kDurableDataMissing,
          store->location() + " has chunks of a backup, but all its restore points are missing");
    }
  }
  return MakeError(
      ErrorReason::kDirectoryNotFound,
      store->location() + (newest.number == 0
                               ? " contains no continuous backup"
                               : " has no restore point: its first upload is unfinished"));
}

absl::StatusOr<std::optional<PointHeader>> FindPointUpTo(ObjectStore* store, int64_t most,
                                                         int64_t least) {
  constexpr int64_t kListedBelowMissing = 16;
  bool has_seen_only_starts = false;
  while (most >= least) {
    const auto header = ReadPointHeader(store, most);
    if (header.ok()) {
      if (!header->is_start()) return *header;
      most = header->previous;
      continue;
    }
    if (!absl::IsDataLoss(header.status())) return header.status();
    EVENTLOG_ASSIGN_OR_RETURN(const auto older, ListPoints(store, most - 1, kListedBelowMissing));
    const auto other = std::find_if(older.begin(), older.end(), [](const ListedPoint& point) {
      return !IsStartPointSize(point.bytes);
    });
    // Expiry leaves only start points, and there may be very many.
    if (other == older.end() &&
        (std::ssize(older) < kListedBelowMissing || std::exchange(has_seen_only_starts, true))) {
      break;
    }
    most = other == older.end() ? older.front().number : other->number;
  }
  return std::nullopt;
}

absl::StatusOr<PointBoundary> FindBoundary(
    ObjectStore* store, int64_t oldest, int64_t newest,
    absl::FunctionRef<absl::StatusOr<bool>(const PointHeader&)> is_before) {
  PointBoundary boundary;
  // Steps back by growing distances first, so that the cost does not depend on the older points.
  for (int64_t least = oldest, most = newest, distance = 0; least <= most;
       distance = std::min(8 * distance + 8, kMaxPointNumber)) {
    const int64_t middle = std::max(most - distance, least + (most - least) / 2);
    EVENTLOG_ASSIGN_OR_RETURN(const auto point, FindPointUpTo(store, middle, least));
    EVENTLOG_ASSIGN_OR_RETURN(const bool before, point.has_value() ? is_before(*point) : true);
    if (point.has_value()) (before ? boundary.before : boundary.after) = point;
    if (before) {
      least = middle + 1;
    } else {
      most = point->number - 1;
    }
  }
  return boundary;
}

absl::StatusOr<std::optional<PointHeader>> FindOldestPoint(ObjectStore* store, int64_t newest) {
  std::map<int64_t, bool> expired;  // by the number of a base's point
  const auto has_expired = [&](const PointHeader& point) -> absl::StatusOr<bool> {
    const auto [known, is_new] = expired.try_emplace(point.base.point, false);
    if (!is_new) return known->second;
    for (const std::string& name : {PointName(point.base.point), ChunkName(point.base.manifest)}) {
      const absl::Status read = ReadObject(store, name, /*max_bytes=*/1).status();
      if (absl::IsDataLoss(read)) return known->second = true;
      EVENTLOG_RETURN_IF_ERROR(read);
    }
    return false;
  };
  EVENTLOG_ASSIGN_OR_RETURN(const auto boundary, FindBoundary(store, 1, newest, has_expired));
  return boundary.after;
}

absl::Status PutPoint(ObjectStore* store, int64_t number, std::string_view bytes) {
  absl::Status put = store->PutIfAbsent(PointName(number), bytes);
  if (!absl::IsAlreadyExists(put)) return put;
  // An earlier attempt may have succeeded, and only its response was lost. The header has the
  // writer's ID and the checksum of the rest.
  EVENTLOG_ASSIGN_OR_RETURN(const auto stored,
                            ReadObject(store, PointName(number), kPointFormat.header_bytes));
  return stored == bytes.substr(0, kPointFormat.header_bytes) ? absl::OkStatus() : put;
}

absl::StatusOr<PointHeader> PutStartPoint(
    ObjectStore* store,
    absl::FunctionRef<absl::StatusOr<PointHeader>(const PointHeader&)> prepare) {
  constexpr int kMaxAttempts = 100;
  for (int i = 0; i < kMaxAttempts; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const NewestPoint newest, FindNewestPoint(store));
    const PointHeader last = newest.header.value_or(PointHeader());
    EVENTLOG_ASSIGN_OR_RETURN(PointHeader start, prepare(last));
    start.previous = last.last_restorable();
    start.number = start.start = newest.number + 1;
    start.writer = NewWriterId();
    const std::string bytes = EncodePoint(start, "");
    const absl::Status put = PutPoint(store, start.number, bytes);
    if (absl::IsAlreadyExists(put)) continue;
    EVENTLOG_RETURN_IF_ERROR(put);
    EVENTLOG_RETURN_IF_ERROR(CheckStoreWorks(store, PointName(start.number), bytes));
    return start;
  }
  return absl::UnavailableError("cannot take over " + store->location() +
                                ": another backup writes to it too quickly; stop that backup");
}

RestorePoint DescribePoint(const PointHeader& point) {
  return {absl::FromUnixMillis(point.time_ms), point.generation, point.restore_bytes};
}

std::string FormatPointTime(int64_t time_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(time_ms),
                          absl::UTCTimeZone());
}

}  // namespace eventlog::inline v1::internal
