//! The three states of a disk, and of the quota of a tenant.

use crate::named_enum;

named_enum! {
    /// State of a disk or a quota, from good to bad.
    #[derive(Default)]
    SpaceState {
        /// A disk above its reserve, or a tenant below its quota.
        #[default]
        Normal = "normal",
        /// A disk in its reserve, or a tenant with up to twice its quota.
        Low = "low",
        /// The last 2 MiB of a disk, or a tenant beyond twice its quota.
        Full = "full",
    }
}
