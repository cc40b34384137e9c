//! Log storage of one shard for openraft: its entries, vote and committed position.
//!
//! Invariant: an entry is readable as soon as `append` has returned, but acknowledged only after its sync. A
//! vote, a truncation and a purge return only after theirs. Otherwise a power loss could drop a committed
//! entry, or let this node vote twice in one term.
//!
//! Decision: `committed` is written with the next append, because a sync of its own would double the syncs of
//! a write. After a crash it may be older than the applied position. A lone voter then applies the rest after
//! its election, before it serves.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;

use super::hold::Hold;
use super::recent::{OnDisk, RecentEntries};
use super::writer::{Item, Request, Waiting};
use super::{Log, frame, region};
use crate::raft::{Entry, LogId, Types, Vote};

const VOTE: &[u8] = b"vote";
const COMMITTED: &[u8] = b"committed";
const PURGED: &[u8] = b"purged";
/// Key of the truncation mark: the last valid index, while later entries still exist in the files.
const END: &[u8] = b"end";
/// Key of a mark for a removed replica whose other data has not been deleted yet.
const FORGOTTEN: &[u8] = b"forgotten";
/// Key of the last entry that the shard had before any removal of its replica.
const HELD: &[u8] = b"held";

type GrowthCallback = Box<dyn Fn(u64) + Send + Sync>;

#[derive(Default)]
struct State {
    vote: Option<Vote>,
    committed: Option<LogId>,
    committed_written: bool,
    purged: Option<LogId>,
    last: Option<LogId>,
    /// First index of the log, unless `purged` is later.
    first: u64,
    end_marked: bool,
    forgotten: bool,
    held: Option<LogId>,
    /// A read has found a damaged entry.
    has_damage: bool,
    recent: RecentEntries,
}

/// Log of one shard. Clones share it.
#[derive(Clone)]
pub struct ShardLog(Arc<Inner>);

struct Inner {
    log: Arc<Log>,
    shard: ShardId,
    state: Mutex<State>,
    hold: Mutex<Hold>,
    /// Held while entries are deleted from the files, so that the deletions are written in order.
    deleting: tokio::sync::Mutex<()>,
    /// Bytes appended since the last snapshot.
    grown: AtomicU64,
    /// Callback that is called after each append with the bytes since the last snapshot.
    on_growth: Mutex<Option<GrowthCallback>>,
}

impl ShardLog {
    /// Opens the log of a shard and reads its state.
    pub fn open(log: &Arc<Log>, shard: ShardId) -> Result<Self, StorageError> {
        let value = |key| log.value(shard, key);
        let mut state = State {
            vote: value(VOTE).as_deref().map(codec::decode).transpose()?,
            purged: value(PURGED).as_deref().map(codec::decode).transpose()?,
            committed_written: true,
            forgotten: value(FORGOTTEN).is_some(),
            held: value(HELD).as_deref().map(codec::decode::<Option<LogId>>).transpose()?.flatten(),
            first: log.first_index(shard),
            ..State::default()
        };
        let mut grown = 0;
        if let Some(bytes) = value(COMMITTED) {
            (state.committed, grown) = codec::decode(&bytes)?;
        }
        let end = value(END).as_deref().map(codec::decode::<Option<u64>>).transpose()?;
        state.end_marked = end.is_some();
        let written = log.last_index(shard);
        // A mark of `None` invalidates all entries.
        let last = match end {
            Some(end) => end.min(written),
            None => written,
        };
        let purged = state.purged.as_ref().map(|id| id.index());
        if written.is_some() && state.first > purged.map_or(0, |purged| purged + 1) {
            let first = state.first;
            return Err(StorageError::Damaged(format!(
                "entries before {first} of shard {shard} were purged"
            )));
        }
        state.last = match last.filter(|last| purged.is_none_or(|purged| *last > purged)) {
            None => state.purged,
            Some(last) => match log.read(shard, last, last + 1) {
                Ok(mut entries) => {
                    let missing =
                        || StorageError::Damaged(format!("entry {last} of shard {shard}"));
                    Some(entries.pop().ok_or_else(missing)?.log_id)
                }
                // A snapshot can replace a damaged entry that is committed.
                Err(error) => Some(state.committed.filter(|id| id.index() == last).ok_or(error)?),
            },
        };
        Ok(Self(Arc::new(Inner {
            log: log.clone(),
            shard,
            state: Mutex::new(state),
            hold: Mutex::new(log.first_hold),
            deleting: tokio::sync::Mutex::default(),
            grown: AtomicU64::new(grown),
            on_growth: Mutex::default(),
        })))
    }

    /// Sets a callback that is called after each append with the bytes appended since the last
    /// snapshot.
    pub fn on_growth(&self, callback: impl Fn(u64) + Send + Sync + 'static) {
        *self.0.on_growth.lock() = Some(Box::new(callback));
    }

    /// Subtracts `bytes`, which a new snapshot covers, from the bytes since the last snapshot.
    pub fn snapshot_taken(&self, bytes: u64) {
        let less = |grown: u64| Some(grown.saturating_sub(bytes));
        // The closure always returns a value.
        let _ = self.0.grown.try_update(Ordering::Relaxed, Ordering::Relaxed, less);
    }

    /// Returns the number of bytes appended since the last snapshot.
    pub fn grown(&self) -> u64 {
        self.0.grown.load(Ordering::Relaxed)
    }

    /// Returns the file to name when an entry is damaged.
    pub fn damaged_file(&self) -> PathBuf {
        self.0.log.damaged_file()
    }

    /// Checks whether Raft has read a damaged entry, which ends its instance.
    pub fn has_damage(&self) -> bool {
        self.0.state.lock().has_damage
    }

    /// Returns [`Self::has_damage`], and resets it.
    pub fn take_damage(&self) -> bool {
        std::mem::take(&mut self.0.state.lock().has_damage)
    }

    /// Returns the last purged entry.
    pub fn purged(&self) -> Option<LogId> {
        self.0.state.lock().purged
    }

    /// Returns the last entry.
    pub fn last(&self) -> Option<LogId> {
        self.0.state.lock().last
    }

    /// Returns the last entry that is known to be committed.
    pub fn committed(&self) -> Option<LogId> {
        self.0.state.lock().committed
    }

    /// Returns the term of the last vote; 0 if there is none.
    pub fn voted_term(&self) -> u64 {
        self.0.state.lock().vote.as_ref().map_or(0, |vote| vote.leader_id.term)
    }

    /// Deletes everything except the vote and the last position. Marks that the other data of the
    /// shard must also be deleted.
    pub async fn forget(&self) -> io::Result<()> {
        let _deleting = self.0.deleting.lock().await;
        let written = self.0.log.last_index(self.0.shard);
        let items = {
            let mut state = self.0.state.lock();
            let vote = state.vote.take();
            let held = state.held.max(state.last);
            // The last entries of the stopped replica may still wait to be written.
            let last = written.max(state.last.map(|last| last.index));
            let compact = Item::Compact(last.map_or(0, |last| last + 1));
            let kept = [Item::Put(HELD, bytes(&held)?), Item::Put(FORGOTTEN, Vec::new())];
            let committed_written = true;
            let forgotten = true;
            *state = State { vote, held, committed_written, forgotten, ..State::default() };
            let deleted = [COMMITTED, PURGED, END].map(Item::Delete);
            deleted.into_iter().chain([compact]).chain(kept).collect()
        };
        self.0.grown.store(0, Ordering::Relaxed);
        self.0.log.write(self.0.shard, items).await
    }

    /// Checks whether the replica still lacks entries that it had before its removal.
    ///
    /// Invariant: a node that lacks them starts no election, and votes for no candidate that lacks
    /// them. A member that was offline during the removal still counts this node as a voter.
    /// Together they could elect a leader without entries that this node has helped to commit.
    pub fn lacks_earlier_entries(&self) -> bool {
        let state = self.0.state.lock();
        state.last < state.held
    }

    /// Returns the last entry that the shard had before any removal of its replica.
    pub fn held(&self) -> Option<LogId> {
        self.0.state.lock().held
    }

    /// Checks whether other data of a removed replica still has to be deleted.
    pub fn is_removal_pending(&self) -> bool {
        self.0.state.lock().forgotten
    }

    /// Records that all data of a removed replica was deleted.
    pub async fn finish_removal(&self) -> io::Result<()> {
        if !std::mem::take(&mut self.0.state.lock().forgotten) {
            return Ok(());
        }
        self.0.log.write(self.0.shard, vec![Item::Delete(FORGOTTEN)]).await
    }

    /// Writes the pending committed position. Returns once everything appended so far is durable.
    pub async fn flush(&self) -> io::Result<()> {
        let item = self.0.committed_item(&mut self.0.state.lock())?;
        self.0.log.write(self.0.shard, item.into_iter().collect()).await
    }

    /// Reads entries `from..until`; only entries outside of the log's range may be missing.
    pub fn entries(&self, from: u64, until: u64) -> Result<Vec<Entry>, StorageError> {
        let inner = &*self.0;
        let (from, until, split, recent) = {
            let mut state = inner.state.lock();
            state.recent.shrink();
            let (from, until) = state.bounded(from, until);
            let split = state.recent.first().unwrap_or(until).clamp(from, until);
            (from, until, split, state.recent.range(split, until))
        };
        let on_disk = |from| inner.log.read(inner.shard, from, split);
        let read = if from < split { on_disk(from) } else { Ok(Vec::new()) };
        // What was purged or truncated while this read ran may be missing, and nothing else.
        let bounds = inner.state.lock().bounded(from, until);
        if read.is_err() && bounds != (from, until) {
            return self.entries(bounds.0, bounds.1);
        }
        let mut entries = read?;
        let (from, until) = bounds;
        entries.extend(recent);
        entries.retain(|entry| (from..until).contains(&entry.log_id.index()));
        let whole = (from..until).eq(entries.iter().map(|entry| entry.log_id.index()));
        if whole {
            return Ok(entries);
        }
        let shard = inner.shard;
        Err(StorageError::Damaged(format!("gap in the log of shard {shard}: {from} to {until}")))
    }
}

impl ShardLog {
    /// Locks the hold on purged entries. A change takes effect with the next purge or [`Self::trim`].
    ///
    /// Invariant: the caller calls no other method of the log while it has the guard. An append locks the
    /// state first and then the hold, so the opposite order could deadlock.
    pub fn hold(&self) -> MutexGuard<'_, Hold> {
        self.0.hold.lock()
    }

    /// Ends the hold on all entries that are purged now.
    pub fn release_purged(&self) {
        let until = self.purged().map_or(0, |purged| purged.index() + 1);
        self.hold().release(until);
    }

    /// Returns the index of the first entry in the files, if it is purged.
    pub fn first_held(&self) -> Option<u64> {
        let Inner { log, shard, .. } = &*self.0;
        let first = log.last_index(*shard).map(|_| log.first_index(*shard))?;
        (first <= self.purged()?.index()).then_some(first)
    }

    /// Deletes the purged entries that are no longer held.
    pub async fn trim(&self) -> io::Result<()> {
        let _deleting = self.0.deleting.lock().await;
        let Some((first, purged)) = self.first_held().zip(self.purged()) else { return Ok(()) };
        let kept = self.hold().first_kept(purged.index() + 1);
        if first < kept {
            // The write of a cancelled purge may be missing.
            let items = vec![Item::Put(PURGED, bytes(&purged)?), Item::Compact(kept)];
            self.0.log.write(self.0.shard, items).await?;
            self.0.log.free_files();
        }
        Ok(())
    }

    /// Reads the first entries of `from..until`, also held ones. Returns `None` if the entry `from` was deleted.
    pub fn entries_with_held(
        &self,
        from: u64,
        until: u64,
    ) -> Result<Option<Vec<Entry>>, StorageError> {
        let entries = self.entries(from, until)?;
        let Some(purged) = self.purged().filter(|purged| purged.index() >= from) else {
            return Ok(Some(entries));
        };
        let is_held = self.first_held().is_some_and(|first| first <= from);
        let until = until.min(purged.index() + 1);
        is_held.then(|| self.0.log.read(self.0.shard, from, until)).transpose()
    }
}

impl State {
    /// Returns the part of `from..until` that is in the log.
    fn bounded(&self, from: u64, until: u64) -> (u64, u64) {
        let from = from.max(self.first).max(self.purged.as_ref().map_or(0, |id| id.index() + 1));
        let until = until.min(self.last.as_ref().map_or(0, |id| id.index() + 1));
        (from, until.max(from))
    }
}

impl Inner {
    /// Returns the committed position as an item, unless it is written already.
    fn committed_item(&self, state: &mut State) -> io::Result<Option<Item>> {
        if state.committed_written {
            return Ok(None);
        }
        state.committed_written = true;
        let value = bytes(&(&state.committed, self.grown.load(Ordering::Relaxed)))?;
        Ok(Some(Item::Put(COMMITTED, value)))
    }

    fn frame_all(
        &self,
        state: &mut State,
        entries: Vec<Entry>,
        on_disk: &OnDisk,
    ) -> io::Result<Item> {
        let mut frames = Vec::with_capacity(entries.len());
        let mut grown = 0;
        for entry in entries {
            let frame = frame::encode(self.shard, &entry).map_err(io::Error::other)?;
            grown += frame.value.len();
            if state.last.is_none() {
                state.first = entry.log_id.index();
            }
            state.last = Some(entry.log_id);
            state.recent.push(entry, frame.value.len(), on_disk);
            frames.push(frame);
        }
        self.grown.fetch_add(grown as u64, Ordering::Relaxed);
        self.hold.lock().record_append(grown as u64);
        Ok(Item::Append(frames))
    }
}

fn bytes<T: Serialize>(value: &T) -> io::Result<Vec<u8>> {
    codec::encode(value).map_err(io::Error::other)
}

impl RaftLogReader<Types> for ShardLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        let from = match range.start_bound() {
            Bound::Included(from) => *from,
            Bound::Excluded(before) => before + 1,
            Bound::Unbounded => 0,
        };
        let until = match range.end_bound() {
            Bound::Included(last) => last + 1,
            Bound::Excluded(until) => *until,
            Bound::Unbounded => u64::MAX,
        };
        let entries = self.entries(from, until);
        if let Err(StorageError::Damaged(_)) = entries {
            self.0.state.lock().has_damage = true;
        }
        entries.map_err(io::Error::other)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.0.state.lock().vote)
    }
}

impl RaftLogStorage<Types> for ShardLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let state = self.0.state.lock();
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: state.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.0.state.lock().vote = Some(*vote);
        self.0.log.write(self.0.shard, vec![Item::Put(VOTE, bytes(vote)?)]).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        let mut state = self.0.state.lock();
        if state.committed != committed {
            state.committed = committed;
            state.committed_written = false;
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let on_disk = OnDisk::default();
        let items = {
            let mut state = self.0.state.lock();
            let mut items = Vec::with_capacity(3);
            items.extend(self.0.committed_item(&mut state)?);
            if std::mem::take(&mut state.end_marked) {
                items.push(Item::Delete(END));
            }
            items.push(self.0.frame_all(&mut state, entries, &on_disk)?);
            items
        };
        let waiting = Waiting::Flushed { callback, on_disk };
        self.0.log.send(Request::Write { region: region(self.0.shard), items, waiting }).await?;
        if let Some(callback) = &*self.0.on_growth.lock() {
            callback(self.grown());
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        let end = last.as_ref().map(|id| id.index());
        {
            let mut state = self.0.state.lock();
            if state.last <= last {
                return Ok(());
            }
            state.recent.truncate_after(end);
            state.last = last;
            state.end_marked = true;
        }
        self.0.log.write(self.0.shard, vec![Item::Put(END, bytes(&end)?)]).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        let _deleting = self.0.deleting.lock().await;
        let behind = self.0.log.last_index(self.0.shard).map_or(0, |last| last + 1);
        let mut items = vec![Item::Put(PURGED, bytes(&upto)?)];
        {
            let mut state = self.0.state.lock();
            // A received snapshot may be ahead of the log. The files must have no gap before the next entry.
            let has_all = state.last.is_some_and(|last| last >= upto && last.index >= upto.index);
            let needed = upto.index() + 1;
            let first = if has_all { self.0.hold.lock().first_kept(needed) } else { needed };
            items.push(Item::Compact(first));
            state.recent.purge(upto.index());
            state.purged = state.purged.max(Some(upto));
            if state.last.as_ref() < Some(&upto) {
                // All entries are purged, and the next entry follows the purged one.
                state.last = Some(upto);
                if std::mem::take(&mut state.end_marked) {
                    // Also removes the entries that the mark has invalidated, which are all
                    // written. Without the mark they would be valid again.
                    items.extend([Item::Compact(behind), Item::Delete(END)]);
                }
            }
        }
        self.0.log.write(self.0.shard, items).await?;
        self.0.log.free_files();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn entries_and_votes_are_read_and_written_alike() {
        let formats = [
            ("entry", Format::of_value::<Entry>()),
            ("vote", Format::of_value::<Vote>()),
            ("log_id", Format::of_value::<LogId>()),
        ];
        golden::check("golden/log.txt", &formats);
    }
}
