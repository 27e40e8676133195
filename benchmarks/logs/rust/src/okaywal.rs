//! okaywal in its best case: one prewritten segment holds the whole run, so it never checkpoints.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};

use crate::job::{Job, Tally, print_throughput};
use crate::load::measure_load;

/// An upper bound of what okaywal adds to an entry with one chunk.
const ENTRY_OVERHEAD_BYTES: u64 = 32;
const SPARE_BYTES: u64 = 1 << 20;

/// Counts the records during recovery, which is okaywal's only way to scan a log.
#[derive(Debug)]
struct RecoveryCounter {
    value_bytes: usize,
    recovered: Arc<Mutex<Tally>>,
}

impl LogManager for RecoveryCounter {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        for chunk in entry.read_all_chunks()?.unwrap_or_default() {
            self.recovered
                .lock()
                .unwrap()
                .add_record(&chunk, self.value_bytes);
        }
        Ok(())
    }

    fn checkpoint_to(
        &mut self,
        _: EntryId,
        _: &mut SegmentReader,
        _: &WriteAheadLog,
    ) -> io::Result<()> {
        panic!("the run must fit into one segment")
    }
}

/// Returns the log and the records that it already contained.
fn open(job: &Job) -> (WriteAheadLog, Tally) {
    assert!(job.durable, "okaywal always calls fsync");
    let records_with_warm_up = job.max_records * 5 / 4;
    let segment_bytes =
        records_with_warm_up * (job.value_bytes as u64 + ENTRY_OVERHEAD_BYTES) + SPARE_BYTES;
    let recovered = Arc::new(Mutex::new(Tally::default()));
    let log = Configuration::default_for(&job.directory)
        .preallocate_bytes(
            segment_bytes
                .try_into()
                .expect("a segment is limited to 4 GiB"),
        )
        .checkpoint_after_bytes(u64::MAX)
        .open(RecoveryCounter {
            value_bytes: job.value_bytes,
            recovered: Arc::clone(&recovered),
        })
        .unwrap();
    let tally = *recovered.lock().unwrap();
    (log, tally)
}

pub fn append(job: &Job) {
    let (log, _) = open(job);
    measure_load(job, |_, value| {
        let mut entry = log.begin_entry().unwrap();
        entry.write_chunk(value).unwrap();
        entry.commit().unwrap();
    });
}

pub fn replay(job: &Job) {
    let start = Instant::now();
    let (_log, tally) = open(job);
    print_throughput(tally.count, start.elapsed(), tally);
}
