// The console's HTML page. The build combines the sources in page/ into one file.
#pragma once

#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns the page, with a Content-Security-Policy that allows only its own script.
net::HttpResponse ConsolePage();

}  // namespace eventlog::inline v1::kafka
