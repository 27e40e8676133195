// Decompresses the codecs that Kafka clients use: gzip, snappy, LZ4 and zstd.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "format/codec.h"
#include "kafka/protocol/error_code.h"

namespace eventlog::inline v1::kafka {

// Whether the blocks of an LZ4 frame depend on earlier ones. Java consumers cannot read such
// frames.
bool HasLinkedBlocks(std::string_view lz4);

// Decompresses the untrusted `bytes` into *to. On failure, returns kCorruptMessage,
// kMessageTooLarge (the output exceeds `most` bytes), kInvalidRecord (data follows an LZ4 frame) or
// kUnsupportedCompressionType.
ErrorCode Uncompress(internal::Codec codec, std::string_view bytes, std::size_t most,
                     std::string* to);

}  // namespace eventlog::inline v1::kafka
