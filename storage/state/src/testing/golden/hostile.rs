//! Random bytes in the place of proposals, outcomes and events.

use janua_base::codec::{self, VERSION};
use janua_base::golden::from_hex;
use serde::de::DeserializeOwned;

use super::FILE;
use crate::frame::command::{EncodedCommand, Outcome, Proposal};
use crate::frame::event::Event;

/// Memory that one byte of input may cost: the size of the largest element that one byte can encode.
const BYTES_PER_BYTE: u64 = 1024;

/// Measures the memory that decoding takes.
type Cost = fn(&[u8]) -> u64;

/// Most memory that decoding takes at a time.
fn cost<T: DeserializeOwned>(input: &[u8]) -> u64 {
    allocation_counter::measure(|| drop(codec::decode::<T>(input))).bytes_max
}

/// Returns a number below `sides`, from a linear congruential generator.
fn roll(state: &mut u64, sides: usize) -> usize {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
    (*state >> 33) as usize % sides.max(1)
}

/// Random bytes, or a valid value with a few random bytes in it.
fn hostile(dice: &mut u64, valid: &[Vec<u8>]) -> Vec<u8> {
    let mut input = match roll(dice, 2) {
        0 => (0..roll(dice, 300)).map(|_| roll(dice, 256) as u8).collect(),
        _ => valid[roll(dice, valid.len())].clone(),
    };
    for _ in 0..roll(dice, 4) {
        let at = roll(dice, input.len());
        if let Some(byte) = input.get_mut(at) {
            // The markers of long integers make long lengths.
            *byte = if roll(dice, 2) == 0 { 250 + roll(dice, 6) } else { roll(dice, 256) } as u8;
        }
    }
    input.splice(..input.len().min(1), [VERSION]);
    input
}

#[test]
fn random_bytes_neither_panic_nor_cost_more_than_their_size() {
    let golden = std::fs::read_to_string(FILE).expect("a golden file");
    let lines = golden.lines().filter_map(|line| line.rsplit_once(' '));
    let valid: Vec<_> = lines.map(|(_, hex)| from_hex(hex)).collect();
    let costs: [(&str, Cost); 4] = [
        ("Proposal", cost::<Proposal>),
        ("EncodedCommand", cost::<EncodedCommand>),
        ("Outcome", cost::<Outcome>),
        ("Event", cost::<Vec<Event>>),
    ];
    let mut dice = 1;
    for _ in 0..20_000 {
        let input = hostile(&mut dice, &valid);
        for (name, cost) in &costs {
            let memory = cost(&input);
            let max = BYTES_PER_BYTE * (input.len() as u64 + 1);
            assert!(memory <= max, "{name} takes {memory} bytes for {input:?}");
        }
    }
}
