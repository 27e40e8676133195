// Restricts host name resolution to glibc's built-in "files" and "dns" lookups. This file is linked
// only into the static executable. By default, glibc would load the NSS modules listed in
// /etc/nsswitch.conf, which belong to the machine's own C library and may be incompatible.
#include <nss.h>

namespace eventlog::inline v1::cli {

[[maybe_unused]] const int kHostsAreFound = __nss_configure_lookup("hosts", "files dns");

}  // namespace eventlog::inline v1::cli
