#include "system/modes/plan.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "base/assert.h"
#include "fmt/format.h"
#include "support/lab/rng.h"

namespace eventlog::test::modes {
namespace {

constexpr std::array<std::string_view, 4> kDeploymentNames = {"memory", "disk", "shared",
                                                              "replicated"};

template <typename T>
T OneOf(Rng* rng, std::initializer_list<T> choices) {
  return choices.begin()[rng->Below(choices.size())];
}

template <typename T>
void Shuffle(Rng* rng, std::vector<T>* values) {
  for (std::size_t i = values->size(); i > 1; --i) {
    std::swap((*values)[i - 1], (*values)[rng->Below(i)]);
  }
}

std::vector<Fault> FaultsOf(Deployment deployment) {
  constexpr std::array kModes = {Mode::kMemory, Mode::kRestored, Mode::kOwner, Mode::kLeader};
  std::vector<Fault> faults;
  for (std::size_t i = 0; i < kFaultNames.size(); ++i) {
    const auto fault = static_cast<Fault>(i);
    if (Applies(fault, kModes[static_cast<std::size_t>(deployment)])) faults.push_back(fault);
  }
  return faults;
}

// Most sizes are either their minimum or their default.
Plan WithSizes(Deployment deployment, uint64_t seed, std::string directory, Rng* rng) {
  Plan plan = {.seed = seed, .directory = std::move(directory), .deployment = deployment};
  plan.tuning = {.journal_bytes = OneOf(rng, {1 << 20, 8 << 20}),
                 .max_open_files = OneOf(rng, {16, 224}),
                 .cache_bytes = OneOf(rng, {0, 4 << 20}),
                 .batch_age = OneOf(rng, {absl::Milliseconds(5), absl::Seconds(10)}),
                 .checkpoint_interval = OneOf(rng, {absl::Milliseconds(50), absl::Minutes(1)}),
                 .retention_check_interval = absl::Milliseconds(20)};
  plan.topic = {.partitions = OneOf(rng, {1, 3}),
                .durability = OneOf(rng, {Durability::kDisk, Durability::kProcess}),
                .compression_type = OneOf(rng, {CompressionType::kNone, CompressionType::kLz4}),
                .segment_bytes = OneOf(rng, {64 << 10, 64 << 10, 64 << 20}),
                .batch_bytes = OneOf(rng, {1 << 10, 64 << 10})};
  plan.is_copy_on_write = seed % 2 == 1;
  return plan;
}

std::size_t IndexOfFeature(std::string_view name) {
  const auto found = std::ranges::find(Features(), name, &Feature::name);
  EVENTLOG_ASSERT(found != Features().end());
  return static_cast<std::size_t>(found - Features().begin());
}

}  // namespace

bool Applies(Fault fault, Mode mode) {
  const bool is_replica = mode == Mode::kLeader || mode == Mode::kFollower;
  switch (fault) {
    case Fault::kSuspension:
    case Fault::kClockJump:
    case Fault::kStoppedReaders:
      return true;
    case Fault::kSuspensionAcrossFailover:
      return mode != Mode::kMemory && mode != Mode::kDisk && mode != Mode::kRestored;
    case Fault::kRestore:
      return mode != Mode::kMemory && mode != Mode::kDisk && !is_replica;
    case Fault::kStepDown:
      return mode == Mode::kOwner || mode == Mode::kGuest || mode == Mode::kReadOnly;
    default:
      return mode != Mode::kMemory;
  }
}

Plan Plan::FromSeed(uint64_t seed, std::string directory) {
  Rng rng(seed);
  const Deployment deployment =
      OneOf(&rng, {Deployment::kMemory, Deployment::kDisk, Deployment::kDisk, Deployment::kShared,
                   Deployment::kShared, Deployment::kShared, Deployment::kReplicated,
                   Deployment::kReplicated});
  Plan plan = WithSizes(deployment, seed, std::move(directory), &rng);
  plan.assignor = OneOf(&rng, {Assignor::kExclusive, Assignor::kUniform});
  for (std::size_t i = 0; i < Features().size(); ++i) plan.features.push_back(i);
  Shuffle(&rng, &plan.features);
  plan.features.resize(2 + rng.Below(6));
  const std::vector<Fault> faults = FaultsOf(deployment);
  plan.faults = faults;
  while (plan.faults.size() < 8) plan.faults.push_back(faults[rng.Below(faults.size())]);
  Shuffle(&rng, &plan.faults);
  return plan;
}

Plan Plan::WithAllFaults(Deployment deployment, std::string_view first, std::string_view last,
                         uint64_t seed, std::string directory) {
  Rng rng(seed);
  Plan plan = WithSizes(deployment, seed, std::move(directory), &rng);
  for (std::size_t i = IndexOfFeature(first); i <= IndexOfFeature(last); ++i) {
    plan.features.push_back(i);
  }
  plan.faults = FaultsOf(deployment);
  return plan;
}

std::size_t Plan::members() const {
  constexpr std::array<std::size_t, 4> kMembers = {1, 2, 4, 3};
  return kMembers[static_cast<std::size_t>(deployment)];
}

std::vector<Mode> Plan::modes() const {
  if (deployment == Deployment::kMemory) return {Mode::kMemory};
  if (deployment == Deployment::kDisk) return {Mode::kDisk, Mode::kRestored, Mode::kReadOnly};
  if (deployment == Deployment::kShared) return {Mode::kOwner, Mode::kGuest, Mode::kReadOnly};
  return {Mode::kLeader, Mode::kFollower};
}

bool Plan::IsReadOnly(std::size_t member) const {
  return (deployment == Deployment::kDisk || deployment == Deployment::kShared) &&
         member == members() - 1;
}

std::string Plan::ToString() const {
  std::string names;
  for (const std::size_t feature : features) names += Features()[feature].name + ", ";
  return fmt::format("{} log with {}{} partitions, {} durability, segments of {} bytes{}",
                     kDeploymentNames[static_cast<std::size_t>(deployment)], names,
                     topic.partitions, topic.durability == Durability::kDisk ? "disk" : "process",
                     topic.segment_bytes, is_copy_on_write ? ", as on btrfs" : "");
}

}  // namespace eventlog::test::modes
