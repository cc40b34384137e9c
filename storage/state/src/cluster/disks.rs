//! The nodes that have only their reserve of disk space. Each node reports its own disk.

use janua_base::space::SpaceState;
use serde::{Deserialize, Serialize};

use super::Node;
use super::events::{STORAGE_INSUFFICIENT, STORAGE_RECOVERED};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Detail;
use crate::frame::record::{Bound, Record};

/// The shortage of a node. The record exists only while it lasts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LowDisk {
    pub node: u64,
    pub state: SpaceState,
}

impl Record for LowDisk {
    const KIND: u16 = 187;
    const BOUND: Bound = Bound::Per("Node");
    type Key<'a> = u64;
}

/// Records the start, a new state or the end of a shortage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportDisk {
    pub node: u64,
    /// `Normal` ends the shortage.
    pub state: SpaceState,
    /// The data directory.
    pub path: String,
    pub free_bytes: u64,
    pub reserve_bytes: u64,
}

impl Command for ReportDisk {
    const NAME: &'static str = "cluster.report_disk";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let node = context.get::<Node>(self.node)?.ok_or(Rejection::NotFound)?;
        let was_low = context.contains::<LowDisk>(node.id)?;
        let is_low = self.state != SpaceState::Normal;
        if is_low {
            context.put::<LowDisk>(node.id, &LowDisk { node: node.id, state: self.state })?;
        } else {
            context.delete::<LowDisk>(node.id);
        }
        context.tenant_changed();
        if was_low == is_low {
            return Ok(());
        }
        let event_type = if is_low { STORAGE_INSUFFICIENT } else { STORAGE_RECOVERED };
        let event = node
            .event(event_type)
            .with("diskPath", self.path.as_str())
            .with("diskFreeBytes", Detail::Number(self.free_bytes))
            .with("diskReserveBytes", Detail::Number(self.reserve_bytes));
        context.record(event);
        Ok(())
    }
}
