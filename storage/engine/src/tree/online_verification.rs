//! Verification of a tree during concurrent writes, in steps. The sum covers the records up to a
//! cursor, and follows their changes; records after the cursor are added later. So no copy is
//! needed, and writes hardly wait.

use std::ops::ControlFlow;

use janua_base::error::StorageError;

use super::digest::{self, Digest};
use super::{META, Tree};

/// Number of records read under one lock, small enough not to delay writes.
const CHUNK: usize = 256;

/// State of a running verification.
pub struct OnlineVerification {
    cursor: Vec<u8>,
    /// Sum of the records up to the cursor.
    pub(super) sum: Digest,
}

impl OnlineVerification {
    /// Updates the sum for a changed record.
    pub(super) fn follow(
        &self,
        sum: &mut Digest,
        key: &[u8],
        before: Option<u128>,
        now: Option<u128>,
    ) {
        if key <= self.cursor.as_slice() {
            before.into_iter().for_each(|hash| sum.remove(hash));
            now.into_iter().for_each(|hash| sum.add(hash));
        }
    }
}

impl Tree {
    /// Reads every record and compares the sum; a mismatch is damage. `pause` is called between two
    /// steps, and can end the verification.
    pub fn verify_online(
        &self,
        mut pause: impl FnMut() -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let verification = OnlineVerification { cursor: META.to_vec(), sum: Digest::default() };
        self.progress.lock().verification = Some(verification);
        let verified = loop {
            match self.verify_chunk() {
                Ok(true) if pause().is_continue() => {}
                Ok(_) => break Ok(()),
                Err(error) => break Err(error),
            }
        };
        self.progress.lock().verification = None;
        verified
    }

    /// Adds the next records, and compares the sum after the last one. Returns `true` if there are
    /// more.
    fn verify_chunk(&self) -> Result<bool, StorageError> {
        let mut progress = self.progress.lock();
        let progress = &mut *progress;
        let Some(verification) = &mut progress.verification else { return Ok(false) };
        let start = verification.cursor.clone();
        let mut count = 0;
        self.visit_between_batches(&start, b"", &mut |key, value| {
            verification.sum.add(digest::hash(key, value));
            verification.cursor.clear();
            verification.cursor.extend_from_slice(key);
            count += 1;
            if count < CHUNK { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        if count == CHUNK {
            return Ok(true);
        }
        if verification.sum != progress.meta.digest {
            return Err(self.report_damage("its records do not match its digest"));
        }
        Ok(false)
    }
}
