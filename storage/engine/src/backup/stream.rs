//! Encryption of an archive: a head in clear with a proof of its writer, then encrypted chunks.
//! They use AES-256-GCM under a key of this archive alone. The nonce of a chunk contains its number
//! and a flag for the last one. This is the STREAM construction of Hoang, Reyhanitabar, Rogaway and
//! Vizár (2015). So moved, omitted, repeated or foreign chunks do not decrypt, and a truncated
//! archive is detected.

use std::io::{self, Read};

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use sha2::{Digest, Sha256};

use super::ArchiveError;
use super::recovery_key::{Recipient, RecoveryKey, RecoveryPublicKey};

const MAGIC: &[u8; 8] = b"JANUABAK";
const VERSION: u32 = 3;
/// The version of Janua 0.2.0 and 0.3.0. Its encryption and its archives of ranges have the present form.
const PREVIOUS_VERSION: u32 = 2;
/// Length of the address: magic, version, public half of the recovery key, ephemeral public key.
const ADDRESS: usize = 8 + 4 + 32 + 32;
/// Length of the head: the address, and a MAC of it under a key that only the cluster and the
/// recovery key can derive.
const HEAD: usize = ADDRESS + 32;
/// Bytes of content in a chunk; the last one may have fewer.
const CHUNK: usize = 64 * 1024;
const TAG: usize = 16;
/// Length of the head and the first chunk.
pub const START_BYTES: usize = HEAD + 4 + CHUNK + TAG;
/// Flag in the length of the last chunk.
const LAST: u32 = 1 << 31;

/// Encrypts an archive.
pub struct Encryptor {
    chunks: Chunks,
    pending: Vec<u8>,
    /// Digest of the content so far.
    pub(super) digest: Sha256,
}

impl Encryptor {
    /// Starts an archive with `random` as its ephemeral private key, and returns the head.
    pub fn new(to: &Recipient, random: &[u8; 32]) -> Result<(Self, Vec<u8>), StorageError> {
        let (key, ephemeral) = to.encrypt(random)?;
        let address = [&MAGIC[..], &VERSION.to_be_bytes(), &to.public.0, &ephemeral].concat();
        let head = [&address[..], &proof(&key, &address)].concat();
        let chunks = Chunks::new(&key, &head)?;
        Ok((Self { chunks, pending: Vec::with_capacity(CHUNK), digest: Sha256::new() }, head))
    }

    /// Accepts content, and appends full chunks to `out`.
    pub fn push(&mut self, mut content: &[u8], out: &mut Vec<u8>) -> Result<(), StorageError> {
        self.digest.update(content);
        while !content.is_empty() {
            // A full chunk is kept until more content arrives, since it may be the last.
            if self.pending.len() == CHUNK {
                self.chunks.encrypt(&mut self.pending, false, out)?;
            }
            let (now, later) = content.split_at(content.len().min(CHUNK - self.pending.len()));
            self.pending.extend_from_slice(now);
            content = later;
        }
        Ok(())
    }

    /// Appends the last chunk to `out`.
    pub fn finish(mut self, out: &mut Vec<u8>) -> Result<(), StorageError> {
        self.chunks.encrypt(&mut self.pending, true, out)
    }
}

/// Decrypts an archive while it is read. All returned content is authentic; truncation is ruled out
/// only when the end has been reached.
pub struct Decryptor<R> {
    source: R,
    chunks: Chunks,
    at: u64,
    content: Vec<u8>,
    used: usize,
    ended: bool,
    /// True if the archive has [`PREVIOUS_VERSION`].
    pub(super) is_older: bool,
    /// Digest of the content that was taken.
    pub(super) digest: Sha256,
}

impl<R: Read> Decryptor<R> {
    /// Reads the head. Rejects an archive for another key, or from a cluster that does not have
    /// this key.
    pub fn new(mut source: R, key: &RecoveryKey) -> Result<Self, ArchiveError> {
        let mut head = [0; HEAD];
        let read = fill(&mut source, &mut head)?;
        let magic = &head[..read.min(MAGIC.len())];
        if magic.is_empty() || magic != &MAGIC[..magic.len()] {
            return Err(ArchiveError::Foreign);
        }
        if read < HEAD {
            return Err(ArchiveError::CutShort { at: read as u64 });
        }
        let version = u32::from_be_bytes([head[8], head[9], head[10], head[11]]);
        if version < PREVIOUS_VERSION {
            return Err(ArchiveError::Obsolete);
        }
        if version > VERSION {
            return Err(ArchiveError::Newer { found: version, known: VERSION });
        }
        let wanted = RecoveryPublicKey(public_key(&head[12..]));
        let given = key.public()?;
        if wanted != given {
            let wanted = wanted.fingerprint();
            let given = given.fingerprint();
            return Err(ArchiveError::WrongKey { wanted, given });
        }
        let key = key.decrypt(&public_key(&head[44..]))?;
        let (address, given_proof) = head.split_at(ADDRESS);
        verify_slices_are_equal(&proof(&key, address), given_proof)
            .map_err(|_| ArchiveError::NotAuthentic)?;
        let chunks = Chunks::new(&key, &head)?;
        Ok(Self {
            source,
            chunks,
            at: HEAD as u64,
            content: Vec::new(),
            used: 0,
            ended: false,
            is_older: version < VERSION,
            digest: Sha256::new(),
        })
    }

    /// Fills `buffer`.
    pub fn take(&mut self, mut buffer: &mut [u8]) -> Result<(), ArchiveError> {
        while !buffer.is_empty() {
            if self.used == self.content.len() {
                if self.ended {
                    return Err(ArchiveError::Damaged("its content ends too early".into()));
                }
                self.next_chunk()?;
                continue;
            }
            let length = buffer.len().min(self.content.len() - self.used);
            let (now, later) = buffer.split_at_mut(length);
            now.copy_from_slice(&self.content[self.used..self.used + length]);
            self.digest.update(&*now);
            self.used += length;
            buffer = later;
        }
        Ok(())
    }

    /// Checks that nothing follows the end.
    pub fn end(mut self) -> Result<(), ArchiveError> {
        if !self.ended && self.used == self.content.len() {
            self.next_chunk()?;
        }
        let nothing_left = self.used == self.content.len();
        let mut more = [0];
        if self.ended && nothing_left && fill(&mut self.source, &mut more)? == 0 {
            Ok(())
        } else {
            Err(ArchiveError::Damaged("it has trailing data".into()))
        }
    }

    fn next_chunk(&mut self) -> Result<(), ArchiveError> {
        let mut length = [0; 4];
        self.read(&mut length)?;
        let length = u32::from_be_bytes(length);
        let last = length & LAST != 0;
        let length = (length & !LAST) as usize;
        if !(TAG..=CHUNK + TAG).contains(&length) {
            return Err(ArchiveError::Damaged(format!("no part of it begins at {}", self.at)));
        }
        let mut content = std::mem::take(&mut self.content);
        content.resize(length, 0);
        self.read(&mut content)?;
        let decrypted = self.chunks.decrypt(&mut content, last);
        decrypted.map_err(|()| {
            ArchiveError::Damaged(format!(
                "the part that ends at byte {} cannot be decrypted",
                self.at
            ))
        })?;
        (self.content, self.used, self.ended) = (content, 0, last);
        Ok(())
    }

    fn read(&mut self, buffer: &mut [u8]) -> Result<(), ArchiveError> {
        let read = fill(&mut self.source, buffer)?;
        self.at += read as u64;
        if read == buffer.len() { Ok(()) } else { Err(ArchiveError::CutShort { at: self.at }) }
    }
}

/// Chunks of one archive, in order.
struct Chunks {
    key: LessSafeKey,
    /// SHA-256 of the head, which authenticates every chunk.
    head: [u8; 32],
    next: u64,
}

impl Chunks {
    fn new(key: &Key, head: &[u8]) -> Result<Self, StorageError> {
        let unusable = |_| StorageError::Damaged("a key of the wrong length".into());
        let key = key.derive("janua backup chunks");
        let key = UnboundKey::new(&AES_256_GCM, key.expose()).map_err(unusable)?;
        Ok(Self { key: LessSafeKey::new(key), head: Sha256::digest(head).into(), next: 0 })
    }

    fn nonce(&mut self, last: bool) -> Nonce {
        let mut nonce = [0; 12];
        nonce[..8].copy_from_slice(&self.next.to_be_bytes());
        nonce[11] = u8::from(last);
        self.next += 1;
        Nonce::assume_unique_for_key(nonce)
    }

    fn encrypt(
        &mut self,
        content: &mut Vec<u8>,
        last: bool,
        out: &mut Vec<u8>,
    ) -> Result<(), StorageError> {
        let nonce = self.nonce(last);
        self.key
            .seal_in_place_append_tag(nonce, Aad::from(self.head), content)
            .map_err(|_| StorageError::Damaged("a part that cannot be encrypted".into()))?;
        let length = content.len() as u32 | if last { LAST } else { 0 };
        out.extend_from_slice(&length.to_be_bytes());
        out.extend_from_slice(content);
        content.clear();
        Ok(())
    }

    fn decrypt(&mut self, content: &mut Vec<u8>, last: bool) -> Result<(), ()> {
        let nonce = self.nonce(last);
        let decrypted = self.key.open_in_place(nonce, Aad::from(self.head), content);
        let length = decrypted.map_err(|_| ())?.len();
        content.truncate(length);
        Ok(())
    }
}

fn proof(key: &Key, address: &[u8]) -> [u8; 32] {
    key.derive("janua backup head").mac(address)
}

fn public_key(bytes: &[u8]) -> [u8; 32] {
    std::array::from_fn(|at| bytes[at])
}

/// Reads until the buffer is full or the source ends.
fn fill(source: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match source.read(&mut buffer[filled..]) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> RecoveryKey {
        RecoveryKey::new([3; 32])
    }

    fn content() -> Vec<u8> {
        (0..3 * CHUNK as u32 + 100).map(|number| number as u8).collect()
    }

    fn encrypted(content: &[u8], random: u8) -> Vec<u8> {
        encrypted_to(&key().recipient().expect("a key"), content, random)
    }

    fn encrypted_to(to: &Recipient, content: &[u8], random: u8) -> Vec<u8> {
        let (mut encryptor, mut bytes) = Encryptor::new(to, &[random; 32]).expect("an encryptor");
        for chunk in content.chunks(1000) {
            encryptor.push(chunk, &mut bytes).expect("encryption");
        }
        encryptor.finish(&mut bytes).expect("encryption");
        bytes
    }

    fn decrypted(bytes: &[u8], length: usize) -> Result<Vec<u8>, ArchiveError> {
        let mut decryptor = Decryptor::new(bytes, &key())?;
        let mut content = vec![0; length];
        decryptor.take(&mut content)?;
        decryptor.end()?;
        Ok(content)
    }

    #[test]
    fn encrypted_data_can_be_decrypted() {
        for length in [0, 1, CHUNK, CHUNK + 1, 3 * CHUNK + 100] {
            let content = &content()[..length];
            assert_eq!(decrypted(&encrypted(content, 1), length).expect("decryption"), content);
        }
    }

    #[test]
    fn every_truncation_is_detected() {
        let bytes = encrypted(&content(), 1);
        let content = content();
        let ends = [0, 7, 20, HEAD, HEAD + 2, HEAD + 500, HEAD + 4 + CHUNK + TAG, bytes.len() - 1];
        for end in ends {
            assert!(decrypted(&bytes[..end], content.len()).is_err(), "cut at {end}");
        }
    }

    #[test]
    fn every_flipped_bit_is_detected() {
        let bytes = encrypted(&content(), 1);
        let content = content();
        for at in (0..bytes.len()).step_by(997).chain(0..HEAD + 4) {
            let mut bytes = bytes.clone();
            bytes[at] ^= 1;
            assert!(decrypted(&bytes, content.len()).is_err(), "flipped at {at}");
        }
    }

    #[test]
    fn moved_parts_are_detected() {
        let bytes = encrypted(&content(), 1);
        let content = content();
        let part = 4 + CHUNK + TAG;
        let places = |order: [usize; 2], from: &[u8]| {
            let [first, second] = order.map(|index| &from[HEAD + index * part..][..part]);
            [&bytes[..HEAD], first, second, &bytes[HEAD + 2 * part..]].concat()
        };
        assert!(decrypted(&places([0, 1], &bytes), content.len()).is_ok());
        assert!(decrypted(&places([1, 0], &bytes), content.len()).is_err());
        assert!(decrypted(&places([0, 0], &bytes), content.len()).is_err());
        assert!(decrypted(&places([0, 1], &encrypted(&content, 2)), content.len()).is_err());
        let left_out = [&bytes[..HEAD + part], &bytes[HEAD + 2 * part..]].concat();
        assert!(decrypted(&left_out, content.len() - CHUNK).is_err());
        assert!(decrypted(&[&bytes[..], b"x"].concat(), content.len()).is_err());
    }

    #[test]
    fn an_archive_without_the_private_key_is_rejected() {
        let genuine = key().recipient().expect("a key");
        let forged = Recipient { authentication: Key::new([5; 32]), ..genuine };
        let forged = encrypted_to(&forged, b"content", 1);
        assert!(matches!(decrypted(&forged, 7), Err(ArchiveError::NotAuthentic)));
        // The head of a genuine archive does not help either.
        let spliced = [&encrypted(b"content", 1)[..HEAD], &forged[HEAD..]].concat();
        assert!(matches!(decrypted(&spliced, 7), Err(ArchiveError::Damaged(_))));
    }

    #[test]
    fn another_key_is_recognized_by_its_fingerprint() {
        let bytes = encrypted(b"content", 1);
        let refused = Decryptor::new(&bytes[..], &RecoveryKey::new([4; 32])).err();
        let Some(ArchiveError::WrongKey { wanted, given }) = refused else { panic!("it opens") };
        assert_eq!(wanted, key().public().expect("a key").fingerprint());
        assert_ne!(wanted, given);
    }
}
