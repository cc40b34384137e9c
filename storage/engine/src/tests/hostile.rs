//! Random bytes in the place of everything that comes from other nodes, from archives and from the disk.

use janua_base::codec::{self, VERSION};
use openraft::EntryPayload;
use serde::de::DeserializeOwned;

use super::truncation::id;
use super::{Dice, proposal};
use crate::Payload;
use crate::backup::archive::Item;
use crate::link::wire::{Hello, Incoming, Outgoing, SnapshotHead, Welcome};
use crate::raft::Entry;

/// Memory that one byte of input may cost: the size of the largest element that one byte can encode.
const BYTES_PER_BYTE: u64 = 1024;

/// Measures the memory that decoding takes.
type Cost = fn(&[u8]) -> u64;

/// Most memory that decoding takes at a time.
fn cost<T: DeserializeOwned>(input: &[u8]) -> u64 {
    allocation_counter::measure(|| drop(codec::decode::<T>(input))).bytes_max
}

/// Returns encoded payloads, and entries that contain them.
fn valid_values() -> Vec<Vec<u8>> {
    let encode = |number: u64| {
        let log_id = id(number, number);
        let entry = Entry { log_id, payload: EntryPayload::Normal(proposal(number)) };
        [codec::encode(&proposal(number)), codec::encode(&entry)]
    };
    let values = [0, 251, 1 << 16, 1 << 40].into_iter().flat_map(encode);
    values.map(|bytes| bytes.expect("an encoding")).collect()
}

/// Random bytes, or a valid value with a few random bytes in it.
fn hostile(dice: &mut Dice, valid: &[Vec<u8>]) -> Vec<u8> {
    let mut input = match dice.roll(2) {
        0 => (0..dice.roll(300)).map(|_| dice.roll(256) as u8).collect(),
        _ => valid[dice.roll(valid.len() as u64) as usize].clone(),
    };
    for _ in 0..dice.roll(4) {
        let at = dice.roll(input.len() as u64) as usize;
        if let Some(byte) = input.get_mut(at) {
            // The markers of long integers make long lengths.
            *byte = if dice.roll(2) == 0 { 250 + dice.roll(6) as u8 } else { dice.roll(256) as u8 };
        }
    }
    input.splice(..input.len().min(1), [VERSION]);
    input
}

#[test]
fn random_bytes_neither_panic_nor_cost_more_than_their_size() {
    let mut dice = Dice(1);
    let valid = valid_values();
    let costs: [(&str, Cost); 9] = [
        ("Payload", cost::<Payload>),
        ("Entry", cost::<Entry>),
        ("Outgoing", cost::<Outgoing>),
        ("Incoming", cost::<Incoming>),
        ("Hello", cost::<Hello>),
        ("Welcome", cost::<Welcome>),
        ("SnapshotHead", cost::<SnapshotHead>),
        ("Item", cost::<Item>),
        ("Bytes", cost::<Vec<u8>>),
    ];
    for _ in 0..20_000 {
        let input = hostile(&mut dice, &valid);
        for (name, cost) in &costs {
            let memory = cost(&input);
            let max = BYTES_PER_BYTE * (input.len() as u64 + 1);
            assert!(memory <= max, "{name} takes {memory} bytes for {input:?}");
        }
    }
}
