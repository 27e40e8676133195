//! Generates numbered records on several threads, in the same way as the other drivers.

use std::ops::Range;
use std::time::{Duration, Instant};

use crate::job::{Job, Tally, print_throughput};

/// Reading the clock for every record would be a large part of an append without fsync.
const RECORDS_PER_CLOCK_READ: u64 = 64;

/// Returns the high bytes of a linear congruential generator.
pub fn incompressible_value(bytes: usize) -> Vec<u8> {
    let mut state = 1u64;
    let next_byte = |_| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 56) as u8
    };
    (0..bytes).map(next_byte).collect()
}

/// Runs the warm-up and the timed phase, and prints the result. Returns the records of both.
pub fn measure_load(job: &Job, append: impl Fn(u64, &[u8]) + Sync) -> Tally {
    let warm_up = run_phase(job, 0, job.max_records / 4, job.max_time / 4, &append);
    let start = Instant::now();
    let first_number = job.threads * job.max_records;
    let timed = run_phase(job, first_number, job.max_records, job.max_time, &append);
    let all = warm_up.plus(timed);
    print_throughput(timed.count, start.elapsed(), all);
    all
}

fn run_phase(
    job: &Job,
    first_number: u64,
    max_records: u64,
    max_time: Duration,
    append: &(impl Fn(u64, &[u8]) + Sync),
) -> Tally {
    let deadline = Instant::now() + max_time;
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..job.threads)
            .map(|thread| {
                let first = first_number + thread * max_records;
                let numbers = first..first + max_records / job.threads;
                scope.spawn(move || run_thread(job, numbers, deadline, append))
            })
            .collect();
        threads
            .into_iter()
            .map(|thread| thread.join().unwrap())
            .fold(Tally::default(), Tally::plus)
    })
}

fn run_thread(
    job: &Job,
    numbers: Range<u64>,
    deadline: Instant,
    append: &impl Fn(u64, &[u8]),
) -> Tally {
    let mut value = incompressible_value(job.value_bytes);
    let mut tally = Tally::default();
    for number in numbers {
        let reads_clock = job.durable || tally.count % RECORDS_PER_CLOCK_READ == 0;
        if reads_clock && Instant::now() > deadline {
            break;
        }
        value[..8].copy_from_slice(&number.to_le_bytes());
        append(number, &value);
        tally.count += 1;
        tally.sum += number;
    }
    tally
}
