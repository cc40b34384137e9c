//! The size of a test that repeats one kind of step. The regular suite needs each path only a few times.
//! `tests/long/full-size` and `tests/long/continuous-backup` set `TEST_SIZE=full`, to also meet rare orders of events.

/// True in a long run.
pub fn is_full_size() -> bool {
    std::env::var("TEST_SIZE").is_ok_and(|size| size == "full")
}

/// Returns the first count in the regular suite, and the second one in a long run.
pub fn size(regular: usize, full: usize) -> usize {
    if is_full_size() { full } else { regular }
}
