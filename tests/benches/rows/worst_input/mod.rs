//! CPU time and memory of the worst bodies within 1 MiB, for every endpoint with a body.

pub mod generic;
mod shapes;
mod special;

use super::meter::{Meter, report};
use super::shipped;
use crate::table::Table;

/// Measures the rows.
pub async fn measure(table: &mut Table) {
    let mut meter = Meter::start(shipped()).await;
    special::hostile(&mut meter).await;
    generic::measure(&mut meter).await;
    report(table, "hostile", std::mem::take(&mut meter.costs), "1000 ms, 100 MB");
    let mut meter = Meter::start(shipped()).await;
    special::largest_valid(&mut meter).await;
    report(table, "largest valid", meter.costs, "linear");
}
