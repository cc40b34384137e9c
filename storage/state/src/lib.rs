//! Records, commands and rules of the core: tenants, users, sessions and organizations.
//! `state_machine::apply` is a pure function of a proposal and the records. This crate performs no I/O.

pub mod cluster;
pub mod composition;
pub mod features;
pub mod frame;
pub mod identity;
pub mod space;

// Decision: all debug builds contain this module. With a Cargo feature instead, the tests would need a second
// build of the crate, and could not reuse that of the program.
#[cfg(any(test, debug_assertions))]
pub mod testing;
