//! TODO

mod remapping;
