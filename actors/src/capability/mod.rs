//! Capabilities, each with the same file name in every crate.
