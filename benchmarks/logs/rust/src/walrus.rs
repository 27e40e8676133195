//! walrus with its default backend.

use std::io::ErrorKind;
use std::time::Instant;

use walrus_rust::{FsyncSchedule, ReadConsistency, Walrus};

use crate::job::{Job, Tally, print_throughput};
use crate::load::measure_load;

const TOPIC: &str = "t";
/// walrus returns at most this many entries from one batch read.
const MAX_BATCH_ENTRIES: usize = 2000;
const MAX_BATCH_BYTES: usize = 1 << 20;

fn open(job: &Job, schedule: FsyncSchedule) -> Walrus {
    // walrus reads these two settings only from the environment.
    // SAFETY: the driver opens one log, before it starts any thread.
    unsafe {
        std::env::set_var("WALRUS_DATA_DIR", &job.directory);
        std::env::set_var("WALRUS_QUIET", "1");
    }
    // The readers of the other systems do not persist their position either.
    let consistency = ReadConsistency::AtLeastOnce {
        persist_every: u32::MAX,
    };
    Walrus::with_consistency_and_schedule(consistency, schedule).unwrap()
}

/// Reads consume entries, and walrus cannot seek. Without this file, it starts at the first entry.
fn remove_read_position(job: &Job) {
    if let Err(error) = std::fs::remove_file(job.directory.join("read_offset_idx_index.db")) {
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
    }
}

pub fn append(job: &Job) {
    let schedule = if job.durable {
        FsyncSchedule::SyncEach
    } else {
        FsyncSchedule::NoFsync
    };
    let log = open(job, schedule);
    measure_load(job, |_, value| log.append_for_topic(TOPIC, value).unwrap());
}

pub fn replay(job: &Job) {
    remove_read_position(job);
    let log = open(job, FsyncSchedule::NoFsync);
    let batch_bytes = (MAX_BATCH_ENTRIES * job.value_bytes).min(MAX_BATCH_BYTES);
    let mut tally = Tally::default();
    let start = Instant::now();
    loop {
        let entries = log.batch_read_for_topic(TOPIC, batch_bytes, true).unwrap();
        if entries.is_empty() {
            break;
        }
        for entry in entries {
            tally.add_record(&entry.data, job.value_bytes);
        }
    }
    print_throughput(tally.count, start.elapsed(), tally);
}
