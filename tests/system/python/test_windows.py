"""Workers on Windows."""

import re
import sys

import pytest

from processes import Processes

pytestmark = pytest.mark.skipif(sys.platform != "win32", reason="needs Windows")


@pytest.mark.parametrize("crash", ["os.abort()", "faulthandler._read_null()"])
def test_a_crash_names_the_running_job(processes: Processes, crash: str) -> None:
    worker = processes.start(f"""
        import faulthandler
        jobs = eventlog.open(directory).queue('jobs')
        jobs.task(name='bad')(lambda: {crash}).put()
        jobs.run()
        """)
    status, output = worker.finish()
    assert status != 0
    assert len(re.findall(r"the process crashed while it was running job \S+ of jobs \(bad\)", output)) == 1


def test_ctrl_break_lets_the_running_job_finish(processes: Processes) -> None:
    worker = processes.start("""
        jobs = eventlog.open(directory).queue('jobs')

        @jobs.task
        def slow():
            signal.raise_signal(signal.SIGBREAK)
            time.sleep(0.5)
            print('finished')

        slow.put()
        jobs.run()
        """)
    assert worker.finish() == (0, "finished\n")
