//! Random bytes in the place of everything that comes from other nodes, from archives and from the disk.

use serde::de::DeserializeOwned;

use super::Dice;
use crate::backup::archive::Item;
use crate::codec::{self, VERSION};
use crate::command::{EncodedCommand, Outcome, Proposal};
use crate::engine::link::wire::{Hello, Incoming, Outgoing, SnapshotHead, Welcome};
use crate::engine::raft::Entry;
use crate::event::Event;

const GOLDEN: &str = include_str!("../../../state/golden/v1.txt");
/// Memory that one byte of input may cost: the size of the largest element that one byte can encode.
const BYTES_PER_BYTE: u64 = 1024;

/// Measures the memory that decoding takes.
type Cost = fn(&[u8]) -> u64;

/// Most memory that decoding takes at a time.
fn cost<T: DeserializeOwned>(input: &[u8]) -> u64 {
    allocation_counter::measure(|| drop(codec::decode::<T>(input))).bytes_max
}

fn golden() -> Vec<Vec<u8>> {
    let digits = |text: &str, at| u8::from_str_radix(&text[at..at + 2], 16).expect("hex digits");
    let values = GOLDEN.lines().filter_map(|line| line.rsplit_once(' '));
    values.map(|(_, hex)| (0..hex.len()).step_by(2).map(|at| digits(hex, at)).collect()).collect()
}

/// Random bytes, or a valid value with a few random bytes in it.
fn hostile(dice: &mut Dice, golden: &[Vec<u8>]) -> Vec<u8> {
    let mut input = match dice.roll(2) {
        0 => (0..dice.roll(300)).map(|_| dice.roll(256) as u8).collect(),
        _ => golden[dice.roll(golden.len() as u64) as usize].clone(),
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
    let (mut dice, golden) = (Dice(1), golden());
    let costs: [(&str, Cost); 12] = [
        ("Proposal", cost::<Proposal>),
        ("EncodedCommand", cost::<EncodedCommand>),
        ("Outcome", cost::<Outcome>),
        ("Entry", cost::<Entry>),
        ("Event", cost::<Vec<Event>>),
        ("Outgoing", cost::<Outgoing>),
        ("Incoming", cost::<Incoming>),
        ("Hello", cost::<Hello>),
        ("Welcome", cost::<Welcome>),
        ("SnapshotHead", cost::<SnapshotHead>),
        ("Item", cost::<Item>),
        ("Bytes", cost::<Vec<u8>>),
    ];
    for _ in 0..20_000 {
        let input = hostile(&mut dice, &golden);
        for (name, cost) in &costs {
            let memory = cost(&input);
            let most = BYTES_PER_BYTE * (input.len() as u64 + 1);
            assert!(memory <= most, "{name} takes {memory} bytes for {input:?}");
        }
    }
}
