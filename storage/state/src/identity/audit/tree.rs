//! Merkle tree over the audit chain, with the hashes of RFC 9162 §2.1. A leaf is the chain hash of an event, so that the
//! erasure of personal values leaves every proof valid.
//!
//! Only complete subtrees of at least `BLOCK` leaves are stored. Smaller ones are computed from the events.

use ct_merkle::{indices_for_consistency_proof, indices_for_inclusion_proof};
use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Number of leaves of the smallest stored subtrees.
pub(super) const BLOCK: u64 = 16;

/// Root of a complete subtree. The key contains the number of its leaves and its position among subtrees of this size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MerkleNode([u8; 32]);

impl Record for MerkleNode {
    const KIND: u16 = 85;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = (u64, u64);
}

/// A proof about the tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proof {
    /// Number of leaves of the tree.
    pub size: u64,
    /// Root of the tree.
    pub root: [u8; 32],
    /// The hashes of the proof, in the order of RFC 9162.
    pub hashes: Vec<[u8; 32]>,
}

/// Stores the subtrees that an event completes.
pub(super) fn add_nodes(
    context: &mut ApplyContext<'_, '_>,
    sequence: u64,
) -> Result<(), StorageError> {
    let mut size = BLOCK;
    while size <= sequence && sequence.is_multiple_of(size) {
        // A restored file may lack events. That fails its proofs, and must not stop the shard.
        let Some(root) = context.view().find_subtree(sequence - size, sequence)? else { break };
        context.put::<MerkleNode>((size, sequence / size - 1), &MerkleNode(root))?;
        size *= 2;
    }
    Ok(())
}

/// Removes both halves of each subtree that ends with a removed event. Later proofs need only its root.
pub(super) fn remove_nodes(context: &mut ApplyContext<'_, '_>, sequence: u64) {
    let mut half = BLOCK;
    while half < sequence && sequence.is_multiple_of(2 * half) {
        context.delete::<MerkleNode>((half, sequence / half - 2));
        context.delete::<MerkleNode>((half, sequence / half - 1));
        half *= 2;
    }
}

impl View<'_> {
    /// Root of the tree over the first events.
    pub fn audit_root(&self, size: u64) -> Result<[u8; 32], StorageError> {
        if size == 0 { Ok(Sha256::digest([]).into()) } else { self.subtree(0, size) }
    }

    /// Proves that an event is in the tree of the first `size` events. `None` if its hash is no longer kept,
    /// or if it is not in that tree.
    pub fn inclusion_proof(&self, sequence: u64, size: u64) -> Result<Option<Proof>, StorageError> {
        if sequence <= self.leaves_without_hash()? || !self.has_tree(sequence, size)? {
            return Ok(None);
        }
        self.proof(size, indices_for_inclusion_proof(size, sequence - 1)).map(Some)
    }

    /// Proves that the tree of the first `from` events is a prefix of that of the first `to` events. `None` if one of the
    /// trees is unknown: it is empty, larger than the log, or older than the events that are kept.
    pub fn consistency_proof(&self, from: u64, to: u64) -> Result<Option<Proof>, StorageError> {
        if !self.has_tree(from, to)? {
            return Ok(None);
        }
        self.proof(to, indices_for_consistency_proof(from, to - from)).map(Some)
    }

    /// True if both trees can be computed from the stored subtrees and events.
    fn has_tree(&self, smaller: u64, larger: u64) -> Result<bool, StorageError> {
        let first = self.leaves_without_hash()?.max(1);
        Ok(first <= smaller && smaller <= larger && larger <= self.audit_head()?.sequence)
    }

    /// The number of removed events of which only the roots of subtrees remain.
    fn leaves_without_hash(&self) -> Result<u64, StorageError> {
        Ok(self.audit_checkpoint()?.sequence / BLOCK * BLOCK)
    }

    fn proof(&self, size: u64, nodes: Vec<u64>) -> Result<Proof, StorageError> {
        let hashes = nodes.into_iter().map(|node| {
            let (start, end) = leaves_below(node);
            self.subtree(start, end.min(size))
        });
        Ok(Proof { size, root: self.audit_root(size)?, hashes: hashes.collect::<Result<_, _>>()? })
    }

    /// Root of the subtree over the leaves from `start` to `end`, which is not included.
    fn subtree(&self, start: u64, end: u64) -> Result<[u8; 32], StorageError> {
        let missing =
            || StorageError::Damaged(format!("an event up to {end} is missing in the audit log"));
        self.find_subtree(start, end)?.ok_or_else(missing)
    }

    fn find_subtree(&self, start: u64, end: u64) -> Result<Option<[u8; 32]>, StorageError> {
        let size = end - start;
        if size == 1 {
            let leaf = |hash| Sha256::new().chain_update([0]).chain_update(hash).finalize().into();
            return Ok(self.chain_hash_of(end)?.map(leaf));
        }
        if size >= BLOCK
            && size.is_power_of_two()
            && let Some(MerkleNode(root)) = self.get::<MerkleNode>((size, start / size))?
        {
            return Ok(Some(root));
        }
        let middle = start + size.div_ceil(2).next_power_of_two();
        let Some(left) = self.find_subtree(start, middle)? else { return Ok(None) };
        let Some(right) = self.find_subtree(middle, end)? else { return Ok(None) };
        Ok(Some(
            Sha256::new()
                .chain_update([1])
                .chain_update(left)
                .chain_update(right)
                .finalize()
                .into(),
        ))
    }
}

/// The leaves below a node in the numbering of `ct_merkle`: leaves have the even numbers, and a node stands between its
/// subtrees.
fn leaves_below(node: u64) -> (u64, u64) {
    let size = 1 << node.trailing_ones();
    let start = (node + 1 - size) / 2;
    (start, start + size)
}

#[cfg(test)]
mod tests {
    use ct_merkle::mem_backed_tree::MemoryBackedTree;
    use ct_merkle::{ConsistencyProof, InclusionProof, RootHash};
    use janua_base::ids::TenantNumber;

    use super::super::tests::chain_of;
    use super::*;

    fn root(view: &View<'_>, size: u64) -> RootHash<Sha256> {
        RootHash::new(view.audit_root(size).expect("a root").into(), size)
    }

    #[test]
    fn proofs_are_those_of_rfc_9162() {
        let memory = chain_of(70);
        let view = View::new(&memory, TenantNumber(1));
        let mut expected = MemoryBackedTree::<Sha256, [u8; 32]>::new();
        for event in view.events_after(0, 70).expect("events") {
            expected.push(event.hash);
            let size = event.sequence;
            assert!(root(&view, size) == expected.root(), "{size}");
        }
        let leaf = |sequence: u64| view.chain_hash_of(sequence).expect("a read").expect("an event");
        for (sequence, size) in [(1, 1), (1, 2), (17, 17), (33, 70), (64, 64), (70, 70), (20, 67)] {
            let proof = view.inclusion_proof(sequence, size).expect("a read").expect("a proof");
            let proof = InclusionProof::from_bytes(proof.hashes.concat());
            let root = root(&view, size);
            root.verify_inclusion(&leaf(sequence), sequence - 1, &proof).expect("a valid proof");
            assert!(root.verify_inclusion(&[1; 32], sequence - 1, &proof).is_err());
        }
        for (from, to) in [(1, 70), (16, 70), (33, 70), (69, 70), (70, 70), (3, 7), (48, 64)] {
            let proof = view.consistency_proof(from, to).expect("a read").expect("a proof");
            let proof = ConsistencyProof::try_from_bytes(proof.hashes.concat()).expect("a proof");
            let valid = root(&view, to).verify_consistency(&root(&view, from), &proof);
            assert!(valid.is_ok(), "{from} to {to}");
        }
        for (from, to) in [(0, 5), (6, 5), (5, 71)] {
            assert_eq!(view.consistency_proof(from, to).expect("a read"), None);
        }
    }
}
