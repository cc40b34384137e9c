//! Tests of the decoder: it reads what bincode writes, and hostile input costs no more than its size.

use std::collections::BTreeMap;
use std::fmt::Debug;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::*;

/// Marker of a length of eight bytes.
const EIGHT_BYTES: u8 = 253;

#[derive(Debug, Default, Clone, PartialEq, Serialize, Deserialize)]
struct Everything {
    unsigned: (u8, u16, u32, u64, u128, usize),
    signed: (i8, i16, i32, i64),
    floats: (f32, f64),
    is_true: bool,
    text: String,
    characters: Vec<char>,
    optional: [Option<u16>; 2],
    map: BTreeMap<String, Vec<u64>>,
    unit: (),
    variants: Vec<Variant>,
    nested: Option<Box<Everything>>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
enum Variant {
    Unit,
    Newtype(Id),
    Tuple(u8, String),
    Struct { id: Id, bytes: [u8; 3] },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Id(u64);

#[track_caller]
fn comes_back<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    assert_eq!(decode::<T>(&encode(value).expect("an encoding")).expect("a value"), *value);
}

#[test]
fn every_kind_of_value_comes_back() {
    let lowest = Everything {
        signed: (i8::MIN, i16::MIN, i32::MIN, i64::MIN),
        floats: (f32::MIN, f64::EPSILON),
        ..Everything::default()
    };
    let highest = Everything {
        unsigned: (u8::MAX, u16::MAX, u32::MAX, u64::MAX, u128::MAX, usize::MAX),
        signed: (i8::MAX, i16::MAX, i32::MAX, i64::MAX),
        floats: (f32::MAX, f64::MAX),
        is_true: true,
        text: "grüße".repeat(100),
        characters: vec!['a', 'ß', '€', '𝄞'],
        optional: [None, Some(7)],
        map: BTreeMap::from([("a".into(), vec![]), ("b".into(), vec![250, 251, 1 << 16, 1 << 32])]),
        unit: (),
        variants: vec![
            Variant::Unit,
            Variant::Newtype(Id(1)),
            Variant::Tuple(2, "two".into()),
            Variant::Struct { id: Id(3), bytes: [1, 2, 3] },
        ],
        nested: Some(Box::new(lowest.clone())),
    };
    comes_back(&lowest);
    comes_back(&highest);
    for bits in 0..64 {
        let power = 1_u64 << bits;
        comes_back(&[power - 1, power, power.wrapping_mul(3)]);
        comes_back(&[power.cast_signed(), -(power >> 1).cast_signed()]);
    }
}

#[track_caller]
fn is_refused_cheaply<T: DeserializeOwned>(input: &[u8]) {
    let memory = allocation_counter::measure(|| assert!(decode::<T>(input).is_err()));
    assert!(memory.bytes_max < 1024, "{memory:?} for {} bytes of input", input.len());
}

#[test]
fn a_length_beyond_the_input_is_rejected_before_memory_is_taken() {
    for length in [8_u64, 1 << 20, 1 << 40, 1 << 60, u64::MAX] {
        let input = [&[VERSION, EIGHT_BYTES][..], &length.to_le_bytes()].concat();
        is_refused_cheaply::<String>(&input);
        is_refused_cheaply::<Vec<u8>>(&input);
        is_refused_cheaply::<Vec<Everything>>(&input);
        is_refused_cheaply::<BTreeMap<u64, String>>(&input);
        // Elements without a size would cost time instead.
        is_refused_cheaply::<Vec<()>>(&input);
    }
}

#[derive(Debug, Deserialize)]
struct Nested(#[expect(dead_code, reason = "only decoded")] Option<Box<Self>>);

#[test]
fn endless_nesting_is_rejected() {
    // Each byte is the tag of one more level.
    let endless = [&[VERSION][..], &vec![1; 1_000_000]].concat();
    let problem = decode::<Nested>(&endless).expect_err("a refusal").to_string();
    assert!(problem.contains("nested too deeply"), "{problem}");
}
