//! Pages of lists. A cursor marks the end of a page by a key, so that the next page neither skips nor repeats an item
//! when others are added or removed.
//!
//! The first page counts the items of the list, up to a limit. The cursor contains their number, and later pages read
//! only their own items.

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

/// The number of read records after which a full page stops counting the items of its list.
const MAX_RECORDS_COUNTED: usize = 1000;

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

/// End of a page. Clients receive it as opaque text. The default one is the start of a list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// The end of the key of the last record that was read.
    position: Vec<u8>,
    /// The number of items up to the position.
    count: u32,
    total: Total,
    /// The part to which the position belongs, in a list of [two parts](Page::of_two_parts).
    part: Option<Part>,
}

/// The number of items of a whole list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Total {
    /// No page has counted the items.
    #[default]
    Unknown,
    /// The count has stopped before the end of the list.
    AtLeast(u32),
    Exact(u32),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Part {
    First,
    Second,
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
        Self { position: bytes, ..Self::default() }
    }

    /// The same position, for a reader that needs no total.
    pub fn without_count(self) -> Self {
        Self { total: Total::AtLeast(0), ..self }
    }

    /// Moves the cursor forward to a position, over records that are no items of the list.
    pub fn advance_to(&mut self, position: &[u8]) {
        if self.position.as_slice() < position {
            self.position = position.to_vec();
        }
    }

    /// The end of the key of the last record that was read.
    pub fn position(&self) -> &[u8] {
        &self.position
    }

    /// True if the cursor belongs to a list of [two parts](Page::of_two_parts).
    pub fn has_parts(&self) -> bool {
        self.part.is_some()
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
    /// The number of items in the list when its first page was read. See [`Self::is_total_minimum`].
    pub total: u32,
    /// End of the page, if there may be another one.
    pub next: Option<Cursor>,
}

impl<T> Page<T> {
    /// True if the count has stopped before the end of the list, which may therefore have more items than `total`.
    pub fn is_total_minimum(&self) -> bool {
        self.next.as_ref().is_some_and(|next| matches!(next.total, Total::AtLeast(_)))
    }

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
        let items = Vec::from_iter(items);
        let total = u32::try_from(items.len()).unwrap_or(u32::MAX);
        let mut page = PageBuilder::new(request, usize::MAX).with_total(total);
        for item in items {
            let cursor = Cursor::at(position(&item));
            let is_later = request.cursor.as_ref().is_none_or(|end| end.position < cursor.position);
            if is_later && page.add(&cursor.position, Some(item)).is_break() {
                break;
            }
        }
        page.finish()
    }

    /// Reads a page of a list that consists of two lists without common items.
    ///
    /// Decision: a page ends with the first part, even if it is not full. That part is the fast one, and its items
    /// would otherwise wait for the second.
    pub fn of_two_parts<E>(
        request: &PageRequest,
        first: impl FnOnce(&PageRequest) -> Result<Self, E>,
        second: impl FnOnce(&PageRequest) -> Result<Self, E>,
    ) -> Result<Self, E> {
        let cursor = request.cursor.clone().unwrap_or_default();
        if cursor.part == Some(Part::Second) {
            return second(request);
        }
        let page = first(request)?;
        let start = Cursor { count: page.total, part: Some(Part::Second), ..Cursor::default() };
        if page.items.is_empty() && page.next.is_none() {
            let skipped = page.total.saturating_sub(cursor.count) as usize;
            let offset = request.offset.saturating_sub(skipped);
            return second(&PageRequest { cursor: Some(start), offset, limit: request.limit });
        }
        let Self { items, total, next } = page;
        let next = next.map_or(start, |next| Cursor { part: Some(Part::First), ..next });
        Ok(Self { items, total, next: Some(Cursor { total: Total::AtLeast(total), ..next }) })
    }
}

/// Collects one page while a list is read in the order of its keys.
pub struct PageBuilder<'r, T> {
    request: &'r PageRequest,
    max_read: usize,
    max_counted: usize,
    /// The number of all items, as far as it is known without reading them.
    total: Total,
    /// True if each record is an item, so that the offset can skip records without decoding them.
    is_unfiltered: bool,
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
            max_counted: MAX_RECORDS_COUNTED,
            total: cursor.map(|cursor| cursor.total).unwrap_or_default(),
            is_unfiltered: false,
            items: Vec::new(),
            count: cursor.map_or(0, |cursor| cursor.count),
            skipped: 0,
            read: 0,
            last_position: Vec::new(),
            end: None,
            has_more: false,
            is_stopped: false,
        }
    }

    /// Starts a page of a list that an index decides. A first page reads all of it, so its total is exact.
    pub fn counting_all(request: &'r PageRequest) -> Self {
        Self { max_counted: usize::MAX, ..Self::new(request, usize::MAX) }
    }

    /// Declares that each record is an item, and sets their stored number. Later pages keep that of the first one.
    pub fn with_total(mut self, total: u32) -> Self {
        if !matches!(self.total, Total::Exact(_)) {
            self.total = Total::Exact(total);
        }
        Self { is_unfiltered: true, ..self }
    }

    /// Skips the next record if the offset covers it whatever it contains. Returns false if it has to be added.
    fn skip(&mut self) -> bool {
        let is_skipped = self.is_unfiltered && self.skipped < self.request.offset;
        if is_skipped {
            self.read += 1;
            self.skipped += 1;
            self.count = self.count.saturating_add(1);
        }
        is_skipped
    }

    /// Adds the next record; `None` for one that is not in the list. Breaks when nothing more has to be read.
    pub fn add(&mut self, position: &[u8], item: Option<T>) -> ControlFlow<()> {
        let has_counted_enough = self.has_more && self.read >= self.max_counted;
        if has_counted_enough || self.read - self.skipped == self.max_read {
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
            if self.total != Total::Unknown {
                self.is_stopped = true;
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(())
    }

    /// The page with everything that was added.
    pub fn finish(self) -> Page<T> {
        let (total, is_exact) = match self.total {
            Total::Exact(total) => (total, true),
            Total::AtLeast(total) if self.is_stopped => (total.max(self.count), false),
            Total::AtLeast(_) | Total::Unknown => (self.count, !self.is_stopped),
        };
        let end = if self.has_more {
            self.end
        } else {
            self.is_stopped.then_some((self.last_position, self.count))
        };
        let next = end.map(|(position, count)| Cursor {
            position,
            count,
            total: if is_exact { Total::Exact(total) } else { Total::AtLeast(total) },
            part: self.request.cursor.as_ref().and_then(|cursor| cursor.part),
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

    /// Reads one page of all records whose keys begin with these parts. Their number is known, so it decodes no others.
    pub fn page_of_all<R: Record>(
        &self,
        parts: impl KeyPart,
        request: &PageRequest,
        total: u32,
    ) -> Result<Page<R>, StorageError> {
        let page = PageBuilder::new(request, MAX_RECORDS_READ).with_total(total);
        self.page_of_range(&record::range::<R>(self.tenant, parts), page, |value| {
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
        self.records.scan(range, after.as_deref(), &mut |key, value| {
            if page.skip() {
                return ControlFlow::Continue(());
            }
            let position = &key[range.len()..];
            match select(position, value) {
                Ok(selected) => page.add(position, selected?),
                Err(failed) => {
                    error = Some(failed);
                    ControlFlow::Break(())
                }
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

    /// Reads a page of the numbers below this one. Returns it with the number of records that were added.
    fn long_page(request: &PageRequest, below: u32) -> (Page<u32>, usize) {
        let mut page = PageBuilder::new(request, MAX_RECORDS_READ);
        let after = request.cursor.as_ref().map(Cursor::position).unwrap_or_default();
        let later = (0..below).filter(|number| number.to_be_bytes().as_slice() > after);
        let read =
            later.take_while(|number| page.add(&number.to_be_bytes(), Some(*number)).is_continue());
        let read = read.count();
        (page.finish(), read)
    }

    #[test]
    fn a_full_page_stops_counting_a_long_list() {
        let mut request = PageRequest { limit: 50, ..PageRequest::default() };
        let (short, _) = long_page(&request, 1000);
        assert_eq!((short.total, short.is_total_minimum()), (1000, false));
        let (first, read) = long_page(&request, 100_000);
        assert_eq!((first.total, first.is_total_minimum(), read), (1000, true, 1000));
        request.cursor = first.next;
        let (second, read) = long_page(&request, 100_000);
        assert_eq!((second.items[0], second.total, second.is_total_minimum()), (50, 1000, true));
        assert_eq!(read, 50);
    }

    #[test]
    fn the_total_of_a_late_page_shows_that_the_list_continues() {
        let request = PageRequest { limit: 50, offset: 2000, cursor: None };
        let (page, _) = long_page(&request, 100_000);
        assert_eq!((page.items[0], page.total, page.is_total_minimum()), (2000, 2051, true));
    }

    /// Reads a page of the list 100, 101, 102, 0, 1, 2.
    fn page_of_two_parts(request: &PageRequest) -> Page<u32> {
        let first = |request: &PageRequest| Ok(Page::of(100..103_u32, request, |number| *number));
        let second = |request: &PageRequest| Ok(long_page(request, 3).0);
        Page::of_two_parts::<()>(request, first, second).expect("a page")
    }

    #[test]
    fn a_list_of_two_parts_continues_with_the_second() {
        let mut request = PageRequest { limit: 2, ..PageRequest::default() };
        for (items, total, is_minimum) in [
            (vec![100, 101], 3, true),
            (vec![102], 3, true),
            (vec![0, 1], 6, true),
            (vec![2], 6, false),
        ] {
            let page = page_of_two_parts(&request);
            assert_eq!((page.is_total_minimum(), page.total), (is_minimum, total));
            assert_eq!(page.items, items);
            request.cursor = page.next;
        }
        assert_eq!(request.cursor, None);
        assert_eq!(page_of_two_parts(&PageRequest { offset: 4, ..request }).items, [1, 2]);
    }

    #[test]
    fn a_cursor_survives_its_text() {
        let cursor = Cursor {
            position: vec![1, 255],
            count: 50,
            total: Total::AtLeast(70_000),
            part: Some(Part::Second),
        };
        assert_eq!(cursor.to_string().parse(), Ok(cursor));
        for text in ["", "me", "AQ", "????"] {
            assert_eq!(text.parse::<Cursor>(), Err(InvalidCursor), "{text}");
        }
    }
}
