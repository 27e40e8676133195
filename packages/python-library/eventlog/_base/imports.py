"""Makes it safe to import a feature of this package on its first use.

A child that is forked during another thread's import would wait forever for that module's lock. So such an import holds
`import_lock()`, and a fork waits for it. Each feature imports what its background threads need beforehand.
"""

import os
import sys
import threading

from eventlog._base.per_process import PerProcess

import_lock = PerProcess(threading.RLock).get

if sys.platform != "win32":
    os.register_at_fork(before=lambda: import_lock().acquire(), after_in_parent=lambda: import_lock().release())
