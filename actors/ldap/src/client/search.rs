//! Searches in pages (RFC 2696), and attributes in the ranges of Active Directory.

use ldap3_proto::control::LdapControl;
use ldap3_proto::proto::{LdapOp, LdapPartialAttribute};

use super::ber::{BOOLEAN, ENUMERATED, INTEGER, SEQUENCE, STRING, element, number};
use super::{Client, Filter, GARBAGE, LdapError, require_success};

const SEARCH_REQUEST: u8 = 0x63;
const CONTROLS: u8 = 0xa0;
const PAGED_RESULTS: &str = "1.2.840.113556.1.4.319";

/// The number of entries of a page. Active Directory permits 1,000.
const PAGE_SIZE: u32 = 500;

const BROKEN_RANGE: LdapError = LdapError::Protocol("the members of a group are incomplete");

/// The parameters of a search. Aliases and references are not followed.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub base: &'a str,
    /// False if only the base is read.
    pub is_subtree: bool,
    pub filter: &'a Filter,
    pub attributes: &'a [&'a str],
}

impl<'a> Search<'a> {
    /// Creates the search of a subtree.
    pub fn below(base: &'a str, filter: &'a Filter, attributes: &'a [&'a str]) -> Self {
        Self { base, is_subtree: true, filter, attributes }
    }

    /// Encodes the request of a page or, without a cookie, of all entries.
    fn encode(&self, cookie: Option<&[u8]>) -> Vec<u8> {
        let attributes: Vec<_> =
            self.attributes.iter().flat_map(|name| element(STRING, name)).collect();
        let fields = [
            element(STRING, self.base),
            number(ENUMERATED, if self.is_subtree { 2 } else { 0 }),
            // No aliases, no size limit, no time limit, not only types.
            [ENUMERATED, INTEGER, INTEGER, BOOLEAN].map(|tag| number(tag, 0)).concat(),
            self.filter.0.clone(),
            element(SEQUENCE, attributes),
        ];
        let request = element(SEARCH_REQUEST, fields.concat());
        let Some(cookie) = cookie else { return request };
        let page =
            element(SEQUENCE, [number(INTEGER, PAGE_SIZE), element(STRING, cookie)].concat());
        let control =
            element(SEQUENCE, [element(STRING, PAGED_RESULTS), element(STRING, page)].concat());
        [request, element(CONTROLS, control)].concat()
    }
}

/// An entry as the server has sent it.
pub(crate) struct RawEntry {
    pub dn: String,
    attributes: Vec<LdapPartialAttribute>,
}

impl RawEntry {
    /// The values of an attribute. Names have no case.
    pub fn values(&self, name: &str) -> &[Vec<u8>] {
        let found = self.attributes.iter().find(|one| one.atype.eq_ignore_ascii_case(name));
        found.map_or(&[], |one| one.vals.as_slice())
    }

    /// The values of an attribute that are text, and not empty.
    pub fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        let texts = self.values(name).iter().filter_map(|value| str::from_utf8(value).ok());
        texts.filter(|text| !text.trim().is_empty())
    }

    /// The values of an attribute from the index `start`, and the start of the next range if there is one.
    pub fn range(
        &self,
        name: &str,
        start: usize,
    ) -> Result<(&[Vec<u8>], Option<usize>), LdapError> {
        let prefix = format!("{name};range=");
        for attribute in &self.attributes {
            let description = attribute.atype.to_ascii_lowercase();
            let Some(range) = description.strip_prefix(&prefix) else { continue };
            let end = range.strip_prefix(&format!("{start}-")).ok_or(BROKEN_RANGE)?;
            let next =
                end.parse::<u32>().ok().map(|end| end as usize + 1).filter(|next| *next > start);
            return if next.is_some() || end == "*" {
                Ok((&attribute.vals, next))
            } else {
                Err(BROKEN_RANGE)
            };
        }
        if start == 0 { Ok((self.values(name), None)) } else { Err(BROKEN_RANGE) }
    }
}

impl Client {
    /// Passes each entry to `visit`. Succeeds only if the last page has ended with the code 0.
    pub async fn search(
        &mut self,
        search: Search<'_>,
        visit: impl FnMut(RawEntry) -> Result<(), LdapError>,
    ) -> Result<(), LdapError> {
        self.send(&search.encode(Some(&[]))).await?;
        self.receive_entries(search, visit).await
    }

    /// Searches like `search`, but in pages only after the server has reported its size limit. Entries then occur twice.
    ///
    /// Decision: the first attempt uses no paging, because a paged search in slapd does not match the members
    /// of dynamic groups. Those groups would be missing from the result.
    pub async fn search_at_once(
        &mut self,
        search: Search<'_>,
        mut visit: impl FnMut(RawEntry) -> Result<(), LdapError>,
    ) -> Result<(), LdapError> {
        self.send(&search.encode(None)).await?;
        match self.receive_entries(search, &mut visit).await {
            Err(LdapError::Rejected { code: 4 | 11, .. }) => self.search(search, visit).await,
            result => result,
        }
    }

    async fn receive_entries(
        &mut self,
        search: Search<'_>,
        mut visit: impl FnMut(RawEntry) -> Result<(), LdapError>,
    ) -> Result<(), LdapError> {
        let mut is_paged = false;
        loop {
            let message = self.receive().await?;
            match message.op {
                LdapOp::SearchResultEntry(entry) => {
                    visit(RawEntry { dn: entry.dn, attributes: entry.attributes })?
                }
                LdapOp::SearchResultReference(_) => {}
                LdapOp::SearchResultDone(result) => {
                    require_success(result)?;
                    match cookie(message.ctrl) {
                        Some(cookie) if !cookie.is_empty() => {
                            self.send(&search.encode(Some(&cookie))).await?
                        }
                        None if is_paged => {
                            return Err(LdapError::Protocol("a page has no cookie"));
                        }
                        _ => return Ok(()),
                    }
                    is_paged = true;
                }
                _ => return Err(GARBAGE),
            }
        }
    }
}

fn cookie(controls: Vec<LdapControl>) -> Option<Vec<u8>> {
    controls.into_iter().find_map(|control| match control {
        LdapControl::SimplePagedResults { cookie, .. } => Some(cookie),
        _ => None,
    })
}
