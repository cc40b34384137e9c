//! Resource usage of an idle cluster, compared with an idle etcd of three.

use std::time::{Duration, Instant};

use super::three;
use crate::Effort;
use crate::etcd::Etcd;
use crate::machine::{cpu_of, memory_of};
use crate::rows::memory::QUIET;
use crate::table::{Table, median, spread};

/// Duration of one CPU measurement.
const WATCHED: Duration = Duration::from_secs(20);

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let cluster = three().await;
    let etcd = Etcd::of(3).await;
    let ours = super::processes(&cluster);
    let theirs = etcd.map(|etcd| (etcd.target().processes, etcd));
    let theirs_of = theirs.as_ref().map_or(&[][..], |(processes, _)| processes.as_slice());
    tokio::time::sleep(QUIET).await;
    let mut shares = vec![];
    let mut references = vec![];
    let mut ratios = vec![];
    for _ in 0..effort.rounds {
        let spent = || [total(&ours), total(theirs_of)];
        let before = spent();
        let begun = Instant::now();
        tokio::time::sleep(WATCHED).await;
        let after = spent();
        let elapsed = begun.elapsed().as_secs_f64();
        let share = |who: usize| (after[who] - before[who]) / elapsed / 3.0 * 100.0;
        shares.push(share(0));
        references.push(share(1));
        ratios.push(share(0) / share(1));
    }
    table.add(
        "three idle nodes: CPU of each, % of a core",
        spread(&shares),
        format!("an idle etcd of three: {:.2}", median(references)),
        spread(&ratios),
        "at most 1.0",
    );
    let memory: Vec<_> = ours.iter().map(|process| memory_of(*process).0).collect();
    let none = || "–".to_owned();
    let work = "three idle nodes: resident memory of each, MB";
    table.add(work, spread(&memory), none(), none(), "60");
}

/// Returns the CPU time of all processes in seconds.
fn total(processes: &[u32]) -> f64 {
    processes.iter().map(|process| cpu_of(*process).as_secs_f64()).sum()
}
