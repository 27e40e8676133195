//! The command line and the output of the driver.

use std::path::PathBuf;
use std::time::Duration;

pub struct Job {
    pub system: String,
    pub operation: String,
    pub directory: PathBuf,
    pub value_bytes: usize,
    pub threads: u64,
    pub durable: bool,
    pub max_records: u64,
    pub max_time: Duration,
}

impl Job {
    pub fn from_arguments() -> Self {
        let arguments: Vec<String> = std::env::args().skip(1).collect();
        let [
            system,
            operation,
            directory,
            bytes,
            threads,
            durable,
            records,
            seconds,
        ] = <[String; 8]>::try_from(arguments)
            .expect("expected: SYSTEM OPERATION DIRECTORY BYTES THREADS DURABLE RECORDS SECONDS");
        Self {
            system,
            operation,
            directory: directory.into(),
            value_bytes: bytes.parse().expect("BYTES must be an integer"),
            threads: threads.parse().expect("THREADS must be an integer"),
            durable: durable == "1",
            max_records: records.parse().expect("RECORDS must be an integer"),
            max_time: Duration::from_secs_f64(seconds.parse().expect("SECONDS must be a number")),
        }
    }
}

/// Identifies a set of records, so that a reader's set can be compared with a writer's.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    pub count: u64,
    /// The sum of the record numbers.
    pub sum: u64,
}

impl Tally {
    pub fn plus(self, other: Self) -> Self {
        Self {
            count: self.count + other.count,
            sum: self.sum + other.sum,
        }
    }

    /// Counts a record that was read. Every driver touches both ends of the value.
    pub fn add_record(&mut self, value: &[u8], expected_bytes: usize) {
        assert_eq!(value.len(), expected_bytes, "a record has the wrong size");
        std::hint::black_box(value[expected_bytes - 1]);
        self.count += 1;
        self.sum += u64::from_le_bytes(value[..8].try_into().unwrap());
    }
}

pub fn print_throughput(timed_records: u64, elapsed: Duration, all: Tally) {
    println!(
        "= {timed_records} {} {} {}",
        elapsed.as_secs_f64(),
        all.count,
        all.sum
    );
}
