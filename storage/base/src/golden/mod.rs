//! Golden files: encoded samples of types.

pub mod sampler;
