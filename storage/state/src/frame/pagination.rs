//! Pages of lists. A cursor marks the end of a page by a key, so that the next page neither skips nor repeats an item
//! when others are added or removed.
//!
//! The first page counts the items of the list. The cursor contains their number, and later pages read only their own
//! items.

use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::key_part::KeyPart;
use serde::{Deserialize, Serialize};

use crate::frame::record::{self, Record};
use crate::frame::view::View;

/// Maximum number of records that one request reads besides those that its offset skips. The next page continues where it has stopped.
pub const MAX_RECORDS_READ: usize = 50_000;

/// A requested page.
#[derive(Debug, Clone, Default)]
pub struct PageRequest {
    /// End of the previous page.
    pub cursor: Option<Cursor>,
    /// The number of items to skip after the cursor.
    pub offset: usize,
    /// Maximum number of items on the page.
    pub limit: usize,
}

impl PageRequest {
    /// Requests all items of a short list.
    pub fn all() -> Self {
        Self { limit: usize::MAX, ..Self::default() }
    }
}

/// End of a page. Clients receive it as opaque text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// The end of the key of the last record that was read.
    position: Vec<u8>,
    /// The number of items up to the position or, if it is known, of the whole list.
    count: u32,
    /// True if `count` is the number of all items.
    is_total: bool,
}

/// The text is no cursor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a cursor")]
pub struct InvalidCursor;

impl Cursor {
    /// A cursor at a position. The items before it are not counted.
    pub fn at(position: impl KeyPart) -> Self {
        let mut bytes = Vec::new();
        position.append(&mut bytes);
        Self { position: bytes, count: 0, is_total: false }
    }

    /// The end of the key of the last record that was read.
    pub fn position(&self) -> &[u8] {
        &self.position
    }

    /// The number of items of the whole list, if it is known.
    pub fn total(&self) -> Option<u32> {
        self.is_total.then_some(self.count)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&URL_SAFE_NO_PAD.encode(codec::encode(self).map_err(|_| fmt::Error)?))
    }
}

impl FromStr for Cursor {
    type Err = InvalidCursor;

    fn from_str(text: &str) -> Result<Self, InvalidCursor> {
        let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| InvalidCursor)?;
        codec::decode(&bytes).map_err(|_| InvalidCursor)
    }
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    pub items: Vec<T>,
    /// The number of items in the list when its first page was read, or at least this many if the list is very long.
    pub total: u32,
    /// End of the page, if there may be another one.
    pub next: Option<Cursor>,
}

impl<T> Page<T> {
    /// Converts the items, except those for which `convert` returns `None`.
    pub fn try_filter_map<U, E>(
        self,
        mut convert: impl FnMut(T) -> Result<Option<U>, E>,
    ) -> Result<Page<U>, E> {
        let Self { items, total, next } = self;
        let items = items.into_iter().filter_map(|item| convert(item).transpose());
        Ok(Page { items: items.collect::<Result<_, _>>()?, total, next })
    }

    /// Selects a page of a short list that was read completely, in the order of the positions.
    pub fn of<K: KeyPart>(
        items: impl IntoIterator<Item = T>,
        request: &PageRequest,
        position: impl Fn(&T) -> K,
    ) -> Self {
        let mut page = PageBuilder::new(request, usize::MAX);
        for item in items {
            let cursor = Cursor::at(position(&item));
            let is_later = request.cursor.as_ref().is_none_or(|end| end.position < cursor.position);
            if is_later && page.add(&cursor.position, Some(item)).is_break() {
                break;
            }
        }
        page.finish()
    }
}

/// Collects one page while a list is read in the order of its keys.
pub struct PageBuilder<'r, T> {
    request: &'r PageRequest,
    max_read: usize,
    /// The number of all items, if it is known without reading them.
    total: Option<u32>,
    items: Vec<T>,
    /// The number of items up to the last position.
    count: u32,
    skipped: usize,
    read: usize,
    last_position: Vec<u8>,
    /// Position of the last item on a full page, and the number of items up to it.
    end: Option<(Vec<u8>, u32)>,
    has_more: bool,
    is_stopped: bool,
}

impl<'r, T> PageBuilder<'r, T> {
    /// Starts a page. At most `max_read` records are read for it, besides those that the offset skips.
    pub fn new(request: &'r PageRequest, max_read: usize) -> Self {
        let cursor = request.cursor.as_ref();
        Self {
            request,
            max_read,
            total: cursor.and_then(Cursor::total),
            items: Vec::new(),
            count: cursor.filter(|cursor| !cursor.is_total).map_or(0, |cursor| cursor.count),
            skipped: 0,
            read: 0,
            last_position: Vec::new(),
            end: None,
            has_more: false,
            is_stopped: false,
        }
    }

    /// Sets the number of all items, which therefore need not be counted. Later pages keep that of the first one.
    pub fn with_total(self, total: u32) -> Self {
        Self { total: self.total.or(Some(total)), ..self }
    }

    /// Adds the next record; `None` for one that is not in the list. Breaks when nothing more has to be read.
    pub fn add(&mut self, position: &[u8], item: Option<T>) -> ControlFlow<()> {
        if self.read - self.skipped == self.max_read {
            self.is_stopped = true;
            return ControlFlow::Break(());
        }
        self.read += 1;
        self.last_position.clear();
        self.last_position.extend_from_slice(position);
        let Some(item) = item else { return ControlFlow::Continue(()) };
        self.count = self.count.saturating_add(1);
        if self.skipped < self.request.offset {
            self.skipped += 1;
        } else if self.items.len() < self.request.limit {
            self.items.push(item);
            if self.items.len() == self.request.limit {
                self.end = Some((position.to_vec(), self.count));
            }
        } else {
            self.has_more = true;
            if self.total.is_some() {
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(())
    }

    /// The page with everything that was added.
    pub fn finish(self) -> Page<T> {
        let total = self.total.unwrap_or(self.count);
        let is_total = self.total.is_some() || !self.is_stopped;
        let end = if self.has_more {
            self.end
        } else {
            self.is_stopped.then_some((self.last_position, self.count))
        };
        let next = end.map(|(position, count)| {
            let count = if is_total { total } else { count };
            Cursor { position, count, is_total }
        });
        Page { items: self.items, total, next }
    }
}

impl View<'_> {
    /// Reads one page of the records whose keys begin with these parts. `select` returns false for a record that is
    /// not in the list, and breaks behind the last one that is.
    pub fn page<R: Record>(
        &self,
        parts: impl KeyPart,
        request: &PageRequest,
        mut select: impl FnMut(&R) -> ControlFlow<(), bool>,
    ) -> Result<Page<R>, StorageError> {
        let range = record::range::<R>(self.tenant, parts);
        self.page_of_range(&range, PageBuilder::new(request, MAX_RECORDS_READ), |value| {
            let record = record::decode(value)?;
            Ok(select(&record).map_continue(|is_selected| is_selected.then_some(record)))
        })
    }

    /// Reads one page of all records of a type, whose number is known. It reads no others.
    pub fn page_of_all<R: Record>(
        &self,
        request: &PageRequest,
        total: u32,
    ) -> Result<Page<R>, StorageError> {
        let page = PageBuilder::new(request, MAX_RECORDS_READ).with_total(total);
        self.page_of_range(&record::range::<R>(self.tenant, ()), page, |value| {
            Ok(ControlFlow::Continue(Some(record::decode(value)?)))
        })
    }

    /// Reads one page of the records in a range of keys. `select` returns the item of a record.
    pub(crate) fn page_of_range<T>(
        &self,
        range: &[u8],
        page: PageBuilder<'_, T>,
        mut select: impl FnMut(&[u8]) -> Result<ControlFlow<(), Option<T>>, StorageError>,
    ) -> Result<Page<T>, StorageError> {
        self.page_of_entries(range, page, |_, value| select(value))
    }

    /// Reads one page of a range. `select` receives the key without `range`, and the value.
    pub(crate) fn page_of_entries<T>(
        &self,
        range: &[u8],
        mut page: PageBuilder<'_, T>,
        mut select: impl FnMut(&[u8], &[u8]) -> Result<ControlFlow<(), Option<T>>, StorageError>,
    ) -> Result<Page<T>, StorageError> {
        let cursor = page.request.cursor.as_ref();
        let after = cursor.map(|cursor| [range, &cursor.position].concat());
        let mut error = None;
        self.records.scan(range, after.as_deref(), &mut |key, value| match select(
            &key[range.len()..],
            value,
        ) {
            Ok(selected) => page.add(&key[range.len()..], selected?),
            Err(failed) => {
                error = Some(failed);
                ControlFlow::Break(())
            }
        })?;
        error.map_or(Ok(page.finish()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads the page from the list of the even numbers below this one.
    fn page(request: &PageRequest, below: u8, max_read: usize) -> (Page<u8>, usize) {
        let mut page = PageBuilder::new(request, max_read);
        let start = request.cursor.as_ref().map_or(0, |cursor| cursor.position()[0] + 1);
        let read = (start..below).take_while(|number| {
            page.add(&[*number], (number % 2 == 0).then_some(*number)).is_continue()
        });
        let read = read.count();
        (page.finish(), read)
    }

    #[test]
    fn the_pages_of_a_list_contain_each_item_once() {
        for max_read in [3, 100] {
            let mut request = PageRequest { limit: 2, ..PageRequest::default() };
            let mut found = Vec::new();
            let mut totals = Vec::new();
            loop {
                let (page, _) = page(&request, 10, max_read);
                found.extend(page.items);
                totals.push(page.total);
                request.cursor = page.next;
                if request.cursor.is_none() {
                    break;
                }
            }
            assert_eq!(found, [0, 2, 4, 6, 8]);
            assert!(totals.is_sorted() && totals.last() == Some(&5), "{totals:?}");
        }
    }

    #[test]
    fn a_later_page_reads_only_its_own_items() {
        let mut request = PageRequest { limit: 2, ..PageRequest::default() };
        let (first, read) = page(&request, 100, 1000);
        assert_eq!((first.items, first.total, read), (vec![0, 2], 50, 100));
        request.cursor = first.next;
        let (second, read) = page(&request, 100, 1000);
        assert_eq!((second.items, second.total), (vec![4, 6], 50));
        assert!(read < 10, "{read}");
    }

    #[test]
    fn a_page_by_offset_has_the_total_of_the_list() {
        for (offset, items, has_more) in
            [(0, vec![0, 2], true), (3, vec![6, 8], false), (9, vec![], false)]
        {
            let request = PageRequest { limit: 2, offset, cursor: None };
            let (page, _) = page(&request, 10, 100);
            assert_eq!((page.items, page.total, page.next.is_some()), (items, 5, has_more));
        }
    }

    #[test]
    fn an_offset_may_exceed_the_limit_of_read_records() {
        let request = PageRequest { limit: 2, offset: 50, cursor: None };
        let mut page = PageBuilder::new(&request, 10);
        let read =
            (0..100_u8).take_while(|number| page.add(&[*number], Some(*number)).is_continue());
        assert_eq!(read.count(), 60);
        assert_eq!(page.finish().items, [50, 51]);
    }

    #[test]
    fn a_cursor_survives_its_text() {
        let cursor = Cursor { position: vec![1, 255], count: 70_000, is_total: true };
        assert_eq!(cursor.to_string().parse(), Ok(cursor));
        for text in ["", "me", "AQ", "????"] {
            assert_eq!(text.parse::<Cursor>(), Err(InvalidCursor), "{text}");
        }
    }
}
