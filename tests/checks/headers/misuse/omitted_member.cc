// error: MembersSerde lacks a member
#include "eventlog/serde.h"

struct Paid {
  int64_t cents = 0;
  int64_t fee = 0;
  using Serde = eventlog::MembersSerde<&Paid::cents, &Paid::cents>;
};

std::string Encode(const Paid& paid) { return eventlog::ToBytes(paid); }
