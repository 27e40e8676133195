// compiles
#include <any>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <variant>
#include <vector>

#include "eventlog/internal/deep_copy.h"
#include "eventlog/internal/round_trip.h"
#include "eventlog/serde.h"

using eventlog::serde_internal::CountBindings;
using eventlog::serde_internal::HasDeepCopy;
using eventlog::serde_internal::kListsAllMembers;

struct Tag {};
struct Base {
  std::string id;
  std::optional<int> count;
};
struct Derived : Tag, Base {
  std::variant<int, std::string> value;
  std::unique_ptr<int> cache;
  char name[4];
  using Serde = eventlog::MembersSerde<&Derived::id, &Derived::count,
                                       &Derived::value>::Omitting<&Derived::cache, &Derived::name>;
};
struct Mixed {
  Base base;
  std::map<int, std::vector<Base>> all;
  std::any any;
  absl::Time time;
  unsigned bits : 3;
};
struct WithArray {
  int pair[2];
};
struct WithMutex {
  int count;
  std::mutex mutex;
};

static_assert(kListsAllMembers<&Base::id, &Base::count>);
static_assert(!kListsAllMembers<&Base::id>);
static_assert(!kListsAllMembers<&WithMutex::count>);
static_assert(!kListsAllMembers<&Derived::value, &Derived::cache, &Derived::name>);
static_assert(!kListsAllMembers<&Derived::id, &Derived::value, &Derived::cache, &Derived::name>);
static_assert(CountBindings<Mixed>() == 5 && CountBindings<Derived>() == 0 &&
              CountBindings<WithArray>() == 0);

struct Tree {
  std::vector<Tree> children;
};
static_assert(HasDeepCopy<std::map<std::string, std::variant<Tag, std::vector<Base>>>>());
static_assert(!HasDeepCopy<std::vector<std::unique_ptr<int>>>() && !HasDeepCopy<Tree>() &&
              !HasDeepCopy<std::optional<std::shared_ptr<int>>>() && !HasDeepCopy<Mixed>() &&
              !HasDeepCopy<WithArray>() && !HasDeepCopy<std::pair<int, std::string_view>>());

std::string Encode(const Derived& value) { return eventlog::ToBytes(value); }
bool Compare(const Mixed& value) { return eventlog::serde_internal::IsReadAsWritten(value, value); }
