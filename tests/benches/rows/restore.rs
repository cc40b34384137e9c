//! Peak memory of a restore and of the other offline commands, against that of the node.

use janua_tests::peak_memory;

use super::{import, shipped};
use crate::table::Table;

/// Measures the row.
pub async fn measure(table: &mut Table) {
    for users in [20_000, 100_000] {
        let node = shipped().start().await;
        import(&node.api, &node.keys().secret, 0..users, peak_memory::user).await;
        let (of_node, of_commands) = peak_memory::of_offline_commands(&node).await;
        for (command, peak) in of_commands {
            let work = format!("peak memory of `janua {command}` with {users} imported users");
            let ours = format!("{peak:.0} MB");
            let reference = format!("the node: {of_node:.0} MB");
            table.add(&work, ours, reference, format!("{:.2}", peak / of_node), "≤ 2");
        }
    }
}
