//! Use cases of administrators.
