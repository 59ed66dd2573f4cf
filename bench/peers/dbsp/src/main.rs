//! The job of changes.lua with DBSP, the engine of Feldera.
//!
//!     changes INPUT OUTPUT DATA
//!
//! A row of the output is "weight,country,orders,cents". Each second it takes a checkpoint, and
//! publishes the rows that this covers. It cannot go on from a checkpoint.
use dbsp::circuit::{CircuitConfig, CircuitStorageConfig};
use dbsp::operator::Update;
use dbsp::typed_batch::IndexedZSetReader;
use dbsp::utils::Tup2;
use dbsp::Runtime;
use feldera_types::config::{StorageConfig, StorageOptions};
use serde::Deserialize;
use std::error::Error;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::time::{Duration, Instant};

#[global_allocator]
static ALLOCATOR: dbsp::mimalloc::MiMalloc = dbsp::mimalloc::MiMalloc;

const WORKERS: usize = 2;
const EVENTS_OF_TRANSACTION: usize = 50_000; // as in Flink's mini-batches
const COMMIT_INTERVAL: Duration = Duration::from_secs(1);

type Order = Tup2<u64, i64>; // customer, cents

#[derive(Deserialize)]
struct Row<'a> {
    id: u64,
    #[serde(default)]
    customer: u64,
    #[serde(default)]
    cents: i64,
    #[serde(default)]
    country: &'a str,
}

#[derive(Deserialize)]
struct Source<'a> {
    table: &'a str,
}

#[derive(Deserialize)]
struct Event<'a> {
    #[serde(borrow)]
    before: Option<Row<'a>>,
    after: Option<Row<'a>>,
    source: Source<'a>,
}

fn publish(folder: &Path, number: usize, rows: &[u8]) -> std::io::Result<()> {
    let mut file = File::create(folder.join(".part"))?;
    file.write_all(rows)?;
    file.sync_all()?;
    fs::rename(folder.join(".part"), folder.join(format!("part-{number:06}")))
}

fn main() -> Result<(), Box<dyn Error>> {
    let [_, input, output, data]: [String; 4] =
        Vec::from_iter(std::env::args()).try_into().map_err(|_| "changes INPUT OUTPUT DATA")?;
    fs::create_dir_all(&output)?;
    fs::create_dir_all(&data)?;
    let storage = StorageConfig { path: data, cache: Default::default() };
    let storage = CircuitStorageConfig::for_config(storage, StorageOptions::default())?;
    let config = CircuitConfig::with_workers(WORKERS).with_storage(Some(storage));
    let (mut dbsp, handles) = Runtime::init_circuit(config, |circuit| {
        let (orders, orders_input) = circuit.add_input_map::<u64, Order, (), _>(|_, _| ());
        let (customers, customers_input) = circuit.add_input_map::<u64, String, (), _>(|_, _| ());
        let totals = orders
            .map_index(|(_, Tup2(customer, cents))| (*customer, *cents))
            .join_index(&customers, |_, cents, country| Some((country.clone(), *cents)))
            .aggregate_linear(|cents| Tup2(1i64, *cents));
        Ok((orders_input, customers_input, totals.accumulate_output()))
    })?;
    let (mut orders, mut customers, totals) = handles;

    let mut events = BufReader::with_capacity(1 << 18, File::open(input)?);
    let (mut line, mut rows) = (Vec::new(), Vec::new());
    let (mut order_changes, mut customer_changes) = (Vec::new(), Vec::new());
    let (mut commits, mut committed) = (0, Instant::now());
    loop {
        line.clear();
        let is_end = events.read_until(b'\n', &mut line)? == 0;
        if !is_end {
            let event: Event = sonic_rs::from_slice(&line)?;
            let id = event.after.as_ref().or(event.before.as_ref()).ok_or("no row")?.id;
            if event.source.table == "orders" {
                let order = event.after.map(|row| Tup2(row.customer, row.cents));
                order_changes.push(Tup2(id, order.map_or(Update::Delete, Update::Insert)));
            } else {
                let country = event.after.map(|row| row.country.to_owned());
                customer_changes.push(Tup2(id, country.map_or(Update::Delete, Update::Insert)));
            }
            if order_changes.len() + customer_changes.len() < EVENTS_OF_TRANSACTION {
                continue;
            }
        }
        orders.append(&mut order_changes);
        customers.append(&mut customer_changes);
        dbsp.transaction()?;
        for (country, Tup2(count, cents), weight) in totals.concat().consolidate().iter() {
            writeln!(rows, "{weight},{country},{count},{cents}")?;
        }
        if is_end || committed.elapsed() >= COMMIT_INTERVAL {
            let checkpoint = dbsp.checkpoint().prepare()?.commit()?;
            publish(Path::new(&output), commits, &rows)?;
            checkpoint.publish()?;
            rows.clear();
            (commits, committed) = (commits + 1, Instant::now());
        }
        if is_end {
            return dbsp.kill().map_err(|_| "a worker has failed".into());
        }
    }
}
