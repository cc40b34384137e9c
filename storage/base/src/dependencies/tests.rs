//! Tests of dependencies.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::*;

const NOW: Timestamp = Timestamp::from_unix_ms(1000);

fn write(watches: &Watches, key: &str) {
    watches.change([key.as_bytes().to_vec()].iter(), || {});
}

#[test]
fn a_write_invalidates_exactly_the_values_that_have_read_its_key() {
    let watches = Watches::default();
    let other_map = Watches::default();
    let ((), of_key) = record(NOW, || watches.watch_key(b"user/1"));
    let ((), of_range) = record(NOW, || watches.watch_prefix(b"groups/1/"));
    ["user/2", "user/11", "groups/2/a", "g"].iter().for_each(|key| write(&watches, key));
    write(&other_map, "user/1");
    assert!(of_key.are_valid_at(NOW) && of_range.are_valid_at(NOW));
    write(&watches, "groups/1/new");
    assert!(of_key.are_valid_at(NOW) && !of_range.are_valid_at(NOW));
    write(&watches, "user/1");
    assert!(!of_key.are_valid_at(NOW));
}

#[test]
fn a_long_prefix_is_watched() {
    let watches = Watches::default();
    let prefix = "a".repeat(100);
    let ((), read) = record(NOW, || watches.watch_prefix(prefix.as_bytes()));
    write(&watches, &format!("{prefix}b"));
    assert!(!read.are_unchanged());
}

#[test]
fn a_value_ends_at_the_first_future_time_that_it_has_compared() {
    let (_, read) =
        record(NOW, || [900, 3000, 2000].map(|time| Timestamp::from_unix_ms(time) <= NOW));
    let valid =
        [999, 1000, 1999, 2000].map(|time| read.are_valid_at(Timestamp::from_unix_ms(time)));
    assert_eq!(valid, [false, true, true, false]);
}

#[test]
fn a_calculation_with_the_present_lasts_one_millisecond() {
    let all = [
        record(NOW, || NOW.since(Timestamp::from_unix_ms(1))).1,
        record(NOW, || Timestamp::from_unix_ms(5000).since(NOW)).1,
        record(NOW, || NOW.after(Duration::from_secs(1))).1,
        record(NOW, || NOW.unix_seconds()).1,
        record(NOW, || Timestamp::from_unix_ms(1000) < NOW).1,
    ];
    assert!(all.iter().all(|read| read.are_valid_at(NOW) && !read.are_valid_at(Timestamp::from_unix_ms(1001))));
}

#[test]
fn a_value_inherits_the_dependencies_of_a_cached_one() {
    let watches = Watches::default();
    let ((), outer) = record(NOW, || record(NOW, || watches.watch_key(b"tenant")).1.inherit());
    assert!(outer.are_unchanged());
    write(&watches, "tenant");
    assert!(!outer.are_unchanged());
    assert!(!record(NOW, || record(NOW, forbid_reuse).1.inherit()).1.are_unchanged());
}

#[test]
fn a_closed_map_invalidates_earlier_and_later_values() {
    let watches = Watches::default();
    let ((), earlier) = record(NOW, || watches.watch_key(b"a"));
    watches.close();
    let ((), later) = record(NOW, || watches.watch_key(b"b"));
    assert!(!earlier.are_unchanged() && !later.are_unchanged());
}

#[test]
fn watches_are_bounded_and_end_with_their_values() {
    let watches = Watches::default();
    watches.watch_key(b"without a computation");
    let read_many = || (0..1000_u32).for_each(|key| watches.watch_key(&key.to_be_bytes()));
    let ((), read) = record(NOW, read_many);
    assert!(!read.are_unchanged());
    assert_eq!(watches.count(), MAX_WATCHES);
    drop(read);
    assert_eq!(watches.count(), 0);
}

#[test]
fn no_value_stays_valid_after_a_concurrent_write_is_visible() {
    const WRITES: u64 = 50_000;
    let watches = Watches::default();
    let value = AtomicU64::new(0);
    let keys = [b"a".to_vec()];
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for next in 1..=WRITES {
                watches.change(keys.iter(), || value.store(next, Ordering::SeqCst));
            }
        });
        while value.load(Ordering::SeqCst) < WRITES {
            let (cached, read) = record(NOW, || {
                watches.watch_key(b"a");
                value.load(Ordering::SeqCst)
            });
            assert!(value.load(Ordering::SeqCst) == cached || !read.are_unchanged());
        }
    });
}
