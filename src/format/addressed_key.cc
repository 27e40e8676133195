#include "format/addressed_key.h"

#include <cstdint>

#include "base/bytes.h"

namespace eventlog::inline v1::internal {

std::string EncodeAddressedKey(const AddressedKey& addressed) {
  std::string bytes(kAddressMark);
  AppendString(&bytes, addressed.group);
  AppendLe(&bytes, static_cast<uint8_t>(addressed.key.is_null() ? 0 : 1));
  bytes += addressed.key.view();
  return bytes;
}

std::optional<AddressedKey> DecodeAddressedKey(std::string_view key) {
  if (!key.starts_with(kAddressMark)) return std::nullopt;
  ByteReader reader(key.substr(kAddressMark.size()));
  const std::string_view group = reader.ReadString();
  const auto has_key = reader.Read<uint8_t>();
  if (!reader.ok() || has_key > 1 || (has_key == 0 && reader.remaining() > 0)) return std::nullopt;
  const std::string_view inner = key.substr(key.size() - reader.remaining());
  return AddressedKey{group, has_key == 1 ? BytesView(inner) : BytesView()};
}

}  // namespace eventlog::inline v1::internal
