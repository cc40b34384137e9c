//! TODO

mod en;
mod es;
