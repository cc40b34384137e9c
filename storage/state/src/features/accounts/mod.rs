//! X

mod administration;
mod import;
