"""Four processes enqueue and process jobs in one queue, and are killed at random moments.

EVENTLOG_SEED repeats the random choices of a run, and EVENTLOG_KILLS makes it longer.
"""

import os
import random
import signal
import time
from collections import Counter
from pathlib import Path

import pytest

import eventlog
from processes import Process, Processes, eventually

# Each line of the diary file is one write(2), made after the call that it records has returned.
WORKER = """
    import itertools
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1})
    print('waits')
    signal.sigwait({signal.SIGUSR1})
    diary = os.open(directory + '.diary', os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    note = lambda *words: os.write(diary, ' '.join(words).encode() + b'\\n')
    log = eventlog.open(directory)
    jobs, results = log.queue('jobs', tries=1000, backoff=0.001), log.topic('results')

    def put():
        for number in itertools.count():
            if os.path.exists(directory + '.enough'):
                return
            jobs.put(name := f'{os.getpid()}.{time.monotonic_ns()}-{number}')
            note('put', name)
            time.sleep(0.002)

    def work(job):
        note('begun', job.text)
        time.sleep(0.001)
        if int(job.text.split('-')[1]) % 2:
            note('finished', job.text)
            job.done()
        else:
            with log.write() as write:
                write.append(results, job.value).done(job)
        note('accepted', job.text)

    putter = threading.Thread(target=put)
    putter.start()
    print('works')
    jobs.run(work, threads=2)
    putter.join()
"""


@pytest.mark.parametrize("durability", ["disk", "process"])
def test_kills_lose_no_job_and_never_redeliver_an_accepted_one(
    directory: Path, processes: Processes, durability: eventlog.Durability
) -> None:
    seed = int(os.environ.get("EVENTLOG_SEED", random.getrandbits(32)))
    print(f"EVENTLOG_SEED={seed}")
    choices = random.Random(seed)
    with eventlog.open(directory) as log:
        log.topic("jobs", durability=durability)
        log.topic("results", durability=durability)

    waiting: list[Process] = []

    def start() -> Process:
        if not waiting:  # interpreters start several times faster while no worker is running
            for _ in range(104):
                waiting.append(processes.start(WORKER))
                assert waiting[-1].line() == "waits"
        worker = waiting.pop()
        worker.send_signal(signal.SIGUSR1)
        assert worker.line() == "works"
        return worker

    workers = [start() for _ in range(4)]  # oldest first, which is usually the owner
    for _ in range(int(os.environ.get("EVENTLOG_KILLS", "100"))):
        time.sleep(choices.uniform(0, 0.06))
        victim = workers.pop(choices.choice([0, 0, 1, 2, 3]))
        victim.kill()
        assert victim.finish()[0] == -signal.SIGKILL
        workers.append(start())
    directory.with_suffix(".enough").touch()
    with eventlog.open(directory) as log:
        eventually(lambda: log.lag("jobs.workers") == 0)
        for worker in workers:
            worker.terminate()
        assert {worker.finish()[0] for worker in workers} <= {0, -signal.SIGTERM}
        left = {job.text for job in log.queue("jobs", timeout=0.1)}  # enqueued just before the end
        stored, results = (Counter(record.text for record in log.read(name)) for name in ("jobs", "results"))
        assert log.topics() == ["jobs", "results"]  # no dead letters

    told: dict[str, Counter[str]] = {word: Counter() for word in ("put", "begun", "finished", "accepted")}
    for word, name in map(str.split, directory.with_suffix(".diary").read_text().splitlines()):
        assert word != "begun" or name not in told["accepted"]
        told[word][name] += 1
    assert set(told["put"]) <= set(stored) == set(told["finished"]) | set(results) | left
    assert set(stored.values()) == set(results.values()) == {1} and not left & set(told["accepted"])
    assert max(told["begun"].values()) > 1, "no kill interrupted a job"
    print(f"{len(stored)} jobs, {sum(told['begun'].values()) - len(told['begun'])} begun again")
