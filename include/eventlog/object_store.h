// The storage that holds a continuous backup (see continuous_backup.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// An entry of ObjectStore::ListWithSizes.
struct ListedObject {
  std::string name = {};  // with its folder
  int64_t bytes = -1;     // the size that Get would return; -1: unknown
};

// A set of immutable objects. A name has the form "folder/file", and consists of lowercase letters,
// digits and '-'. Implement this class to use another kind of storage. Every method must see the
// effects of all calls that have returned, in any process.
//
// Implementations must be thread-safe. Every method may block. After an error, a change may or may
// not have been made. FailedPrecondition and Unimplemented stop a backup; it retries other errors.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Returns the store's path or URL, for messages.
  virtual std::string location() const = 0;
  // Creates the object atomically and durably. AlreadyExists: it exists, and was not changed. Of
  // several concurrent calls for one name, only one may succeed.
  [[nodiscard]] virtual absl::Status PutIfAbsent(const std::string& name,
                                                 std::string_view bytes) = 0;
  // Returns the object, or its first `max_bytes`, which is at least 1. NotFound.
  [[nodiscard]] virtual absl::StatusOr<std::string> Get(const std::string& name,
                                                        int64_t max_bytes) = 0;
  // Returns the first `limit` names in the folder that sort after the name `after`, in ascending
  // order. `after` may be empty. Returns fewer only if there are no more.
  [[nodiscard]] virtual absl::StatusOr<std::vector<std::string>> List(const std::string& folder,
                                                                      const std::string& after,
                                                                      int64_t limit) = 0;
  // Deletes the object. Returns OK if it does not exist.
  [[nodiscard]] virtual absl::Status Delete(const std::string& name) = 0;
  // Makes the calls in progress fail soon, if the store can do so. Does not block.
  virtual void Interrupt() {}
  // Like List, with the size of each object. The default reports no sizes. A truncated object is
  // then found only by a restore, and expiry sends more requests.
  [[nodiscard]] virtual absl::StatusOr<std::vector<ListedObject>> ListWithSizes(
      const std::string& folder, const std::string& after, int64_t limit) {
    absl::StatusOr<std::vector<std::string>> names = List(folder, after, limit);
    if (!names.ok()) return names.status();
    std::vector<ListedObject> objects;
    for (std::string& name : *names) objects.push_back({std::move(name)});
    return objects;
  }
};

// Returns a store in a directory, which may be on a network file system that has hard links. The
// first write creates the directory if its parent exists, and fails with FailedPrecondition if it
// contains other files. A null `file_system` is the operating system's. Link
// eventlog::continuous_backup.
[[nodiscard]] std::shared_ptr<ObjectStore> DirectoryStore(
    std::string directory, FileSystem* file_system = FileSystem::Posix());

// The location of an S3Store. The fields are those of S3SinkOptions.
struct S3StoreOptions {
  std::string bucket = {};            // never empty; must exist
  std::string prefix = {};            // the folder in the bucket; default: none
  std::string region = {};            // default: as in the AWS tools, or us-east-1
  std::string endpoint = {};          // of an S3-compatible server; default: as in the AWS tools
  TlsOptions tls = {};                // for `https`
  std::string credentials_file = {};  // default: the sources of the AWS tools
  std::string profile = {};           // default: AWS_PROFILE, then "default"
  bool virtual_host = false;          // puts the bucket into the host name of `endpoint`
  std::string proxy = {};             // the URL of an HTTP proxy
};

// Returns a store in Amazon S3, or in a compatible server that supports `If-None-Match` in a PUT.
// Sends no request. Link eventlog::s3. InvalidArgument (kInvalidOption).
[[nodiscard]] absl::StatusOr<std::shared_ptr<ObjectStore>> S3Store(S3StoreOptions options);

// Returns a store that encrypts and authenticates the objects of `store` with AES-256-GCM. Their
// names, sizes and upload times stay visible. `key_file` has one line with at least 32 random
// characters. Reading fails with FailedPrecondition if an object has another key or is not
// encrypted. Link eventlog::encrypted_store. InvalidArgument (kInvalidOption): the key is
// unreadable or too short.
[[nodiscard]] absl::StatusOr<std::shared_ptr<ObjectStore>> EncryptedStore(
    std::shared_ptr<ObjectStore> store, const std::string& key_file);

}  // namespace eventlog::inline v1
