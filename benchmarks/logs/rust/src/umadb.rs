//! UmaDB's engine with the batching writer thread of its server, but without gRPC.

use std::sync::Arc;

use tokio::sync::{mpsc, oneshot, watch};
use umadb_core::db::UmaDb;
use umadb_core::mvcc::{Mvcc, StorageOptions};
use umadb_core::writer_thread_blocking::writer_thread_blocking;
use umadb_core::writer_thread_request::WriterThreadRequest;
use umadb_dcb::{DcbAppendCondition, DcbEvent, DcbEventStoreSync, DcbQuery, DcbQueryItem};
use uuid::Uuid;

use crate::job::Job;
use crate::load::{incompressible_value, measure_load};

// eventlog/commands.cc uses the same numbers.
const OLD_EVENTS: u64 = 50_000;
const OLD_STREAMS: u64 = 5_000;
const OLD_EVENTS_PER_APPEND: u64 = 1_000;
const COMMANDS_PER_STREAM: u64 = 10;

/// The page cache is off by default.
const PAGE_CACHE_MB: usize = 64;
const MAX_QUEUED_REQUESTS: usize = 1024;
const MAX_EVENTS_PER_COMMIT: usize = 2048;

struct Store {
    database: UmaDb,
    requests: mpsc::Sender<WriterThreadRequest>,
    /// The writer thread publishes each new head, as it does for the server's subscriptions.
    _head: watch::Receiver<Option<u64>>,
}

impl Store {
    fn open(job: &Job) -> Self {
        let options = StorageOptions::default()
            .db_path(&job.directory)
            .page_cache_max_mb(PAGE_CACHE_MB);
        let mvcc = Arc::new(Mvcc::new(false, options).unwrap());
        let database = UmaDb::from_arc(Arc::clone(&mvcc));
        let (requests, request_receiver) = mpsc::channel(MAX_QUEUED_REQUESTS);
        let (head_sender, head) = watch::channel(None);
        std::thread::spawn(move || {
            writer_thread_blocking(mvcc, request_receiver, head_sender, MAX_EVENTS_PER_COMMIT);
        });
        Self {
            database,
            requests,
            _head: head,
        }
    }

    /// Returns when the events are durable.
    fn append(&self, events: Vec<DcbEvent>, condition: Option<DcbAppendCondition>) {
        let (response_tx, response) = oneshot::channel();
        let request = WriterThreadRequest::Append {
            events,
            condition,
            tracking_info: None,
            response_tx,
            cancel: None,
        };
        self.requests
            .blocking_send(request)
            .expect("the writer thread has stopped");
        response.blocking_recv().unwrap().unwrap();
    }

    /// An empty store would make every index lookup unrealistically cheap.
    fn append_old_events(&self, value: &[u8]) {
        for first in (0..OLD_EVENTS).step_by(OLD_EVENTS_PER_APPEND as usize) {
            // The IDs count down, so that they differ from those of the commands.
            let events = (first..first + OLD_EVENTS_PER_APPEND)
                .map(|number| {
                    event(
                        &format!("old-{}", number % OLD_STREAMS),
                        u64::MAX - number,
                        value,
                    )
                })
                .collect();
            self.append(events, None);
        }
    }

    fn execute_command(&self, number: u64, value: &[u8]) {
        let stream = format!("entity-{}", number / COMMANDS_PER_STREAM);
        let query = DcbQuery::new().item(DcbQueryItem::new().tags([stream.as_str()]));
        let (events, head) = self
            .database
            .read_with_head(Some(query.clone()), None, false, None)
            .unwrap();
        assert_eq!(
            events.len() as u64,
            number % COMMANDS_PER_STREAM,
            "a command read the wrong number of events"
        );
        let condition = DcbAppendCondition::new(query).after(head);
        self.append(vec![event(&stream, number, value)], Some(condition));
    }
}

/// The UUID makes a conditional append idempotent, as the command ID does in eventlog.
fn event(stream: &str, id: u64, value: &[u8]) -> DcbEvent {
    // The multiplier scatters consecutive IDs, like random UUIDs.
    let uuid = Uuid::from_u128(u128::from(id) * 0x9e37_79b9_7f4a_7c15 + 1);
    DcbEvent::new()
        .event_type("Changed")
        .tags([stream])
        .data(value)
        .uuid(uuid)
}

pub fn execute_commands(job: &Job) {
    assert!(job.durable, "UmaDB always calls fsync");
    let store = Store::open(job);
    store.append_old_events(&incompressible_value(job.value_bytes));
    let commands = measure_load(job, |number, value| store.execute_command(number, value));
    assert_eq!(
        store.database.head().unwrap(),
        Some(OLD_EVENTS + commands.count),
        "the store contains the wrong number of events"
    );
}
