//! commitlog. Its `flush` does not fsync the segment, so it has no durable mode.

use std::sync::Mutex;
use std::time::Instant;

use commitlog::message::MessageSet;
use commitlog::{CommitLog, LogOptions, ReadLimit};

use crate::job::{Job, Tally, print_throughput};
use crate::load::measure_load;

/// Ten times the default, so that the index is rarely remapped during a run.
const INITIAL_INDEX_ITEMS: usize = 1_000_000;
/// The same as eventlog's default `fetch_bytes`.
const READ_BYTES: usize = 256 << 10;

fn open(job: &Job) -> CommitLog {
    assert!(!job.durable, "commitlog has no durable mode");
    let mut options = LogOptions::new(&job.directory);
    options.index_max_items(INITIAL_INDEX_ITEMS);
    CommitLog::new(options).unwrap()
}

pub fn append(job: &Job) {
    let log = Mutex::new(open(job));
    measure_load(job, |_, value| {
        log.lock().unwrap().append_msg(value).unwrap();
    });
    log.into_inner().unwrap().flush().unwrap();
}

pub fn replay(job: &Job) {
    let log = open(job);
    let mut tally = Tally::default();
    let start = Instant::now();
    while tally.count < log.next_offset() {
        let messages = log
            .read(tally.count, ReadLimit::max_bytes(READ_BYTES))
            .unwrap();
        for message in messages.iter() {
            tally.add_record(message.payload(), job.value_bytes);
        }
    }
    print_throughput(tally.count, start.elapsed(), tally);
}
