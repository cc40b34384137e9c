//! Search for users. An address, an id, an external id or a prefix is found by an index.
//!
//! Every other search is a scan. It reads a limited number of accounts, and its cursor continues the search.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_base::email::EmailAddress;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::search::searchable;
use janua_base::timestamp::Timestamp;
use janua_base::username::Username;
use janua_state::frame::pagination::{MAX_RECORDS_READ, Page, PageBuilder, PageRequest};
use janua_state::frame::view::View;
use janua_state::identity::users::{ManagedUser, Order, Status, User};
use unicode_normalization::UnicodeNormalization;

use super::Users;

/// Maximum difference between the time in a user's id and the time of creation.
const SLACK_MS: u64 = 60_000;

/// The number of records that each attempt of a search may read.
const BUDGETS: [usize; 3] = [1000, 8000, MAX_RECORDS_READ];

/// The number of entries of an index that cost as much as one account.
const ENTRIES_PER_ACCOUNT: usize = 8;

/// Filters and order of a user search.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Search {
    /// Part of the address, name or phone number in any case and without accents, or the user's id.
    pub text: Option<String>,
    /// Beginning of the address, the given name or the family name in any case, or the user's id.
    pub prefix: Option<String>,
    /// Exact address.
    pub email: Option<EmailAddress>,
    /// Exact username.
    pub username: Option<Username>,
    /// Id in another system.
    pub external_id: Option<String>,
    /// Status of the account.
    pub status: Option<Status>,
    /// Verification status of the address.
    pub email_verified: Option<bool>,
    /// True for users whom failed logins have locked, false for all others.
    pub locked: Option<bool>,
    /// Created at this time or later.
    pub created_after: Option<Timestamp>,
    /// Created before this time.
    pub created_before: Option<Timestamp>,
    pub order: Order,
}

impl Users<'_> {
    /// Searches for users.
    pub async fn search(
        self,
        mut search: Search,
        request: PageRequest,
    ) -> Result<Page<ManagedUser>, RequestError> {
        for text in [&mut search.text, &mut search.prefix] {
            *text = text.as_deref().map(plain).filter(|text| !text.is_empty());
        }
        if search.text.is_none() {
            search.text = search.prefix.take_if(|prefix| prefix.parse::<UserId>().is_ok());
        }
        // Addresses that differ in an accent belong to different users.
        let key = search.text.clone().unwrap_or_default();
        search.text = search.text.as_deref().map(searchable);
        let records = self.tenant.read().await?;
        let tenant = self.tenant.clone();
        let now = self.tenant.node().clock.now();
        {
            let view = tenant.view(&records);
            if let Some(page) = search.by_key(&view, now, &key, &request)? {
                return page.try_filter_map(|user| Ok(Some(ManagedUser::new(&view, user, now)?)));
            }
        }
        self.tenant
            .scan(self.tenant.payer(None), move || {
                let view = tenant.view(&records);
                let page = search.page(&view, now, &request)?;
                page.try_filter_map(|user| Ok(Some(ManagedUser::new(&view, user, now)?)))
            })
            .await
    }
}

impl Search {
    /// The result of a search for an id or address. A text that is the address of no user may be a part of one.
    fn by_key(
        &self,
        view: &View<'_>,
        now: Timestamp,
        text: &str,
        request: &PageRequest,
    ) -> Result<Option<Page<User>>, StorageError> {
        let found = if let Ok(id) = text.parse::<UserId>() {
            view.get::<User>(id)?
        } else if let Ok(email) = text.parse::<EmailAddress>()
            && let Some(user) = view.user_by_email(email.as_str())?
        {
            Some(user)
        } else if let Some(email) = &self.email {
            view.user_by_email(email.as_str())?.filter(|user| self.matches(user))
        } else if let Some(name) = &self.username {
            view.user_by_username(name.as_str())?.filter(|user| self.matches(user))
        } else if let Some(id) = &self.external_id {
            return self
                .page_of(view, now, Vec::from_iter(view.external_id_holder(id)?), request)
                .map(Some);
        } else {
            return Ok(None);
        };
        let found = match found {
            Some(user) if self.matches_filters(&user) && self.matches_lock(view, now, &user)? => {
                Some(user)
            }
            _ => None,
        };
        Ok(Some(Page::of(found, request, |user| self.order.position(user.profile.id))))
    }

    /// Decision: one request cannot read all accounts of a large tenant. Users whose address or name begins with the
    /// text therefore come first, from the index. Otherwise an early user would appear after many empty pages.
    fn page(
        &self,
        view: &View<'_>,
        now: Timestamp,
        request: &PageRequest,
    ) -> Result<Page<User>, StorageError> {
        if *self == (Self { order: self.order, ..Self::default() }) {
            return view.all_users(self.order, request);
        }
        if let Some(prefix) = &self.prefix {
            return self.page_by_prefix(view, now, request, prefix);
        }
        // A list keeps its order, also if the tenant grows between two pages.
        let has_parts = match &request.cursor {
            Some(cursor) => cursor.has_parts(),
            None => view.totals()?.users as usize > MAX_RECORDS_READ,
        };
        let Some(text) = self.text.as_deref().filter(|_| has_parts) else {
            return self.scan(view, now, request, MAX_RECORDS_READ, None);
        };
        let with_prefix = Self { prefix: Some(text.to_owned()), ..self.clone() };
        Page::of_two_parts(
            request,
            |request| with_prefix.page_by_prefix(view, now, request, text),
            |request| self.scan(view, now, request, MAX_RECORDS_READ, Some(text)),
        )
    }

    /// Decision: the index of prefixes is not in the order of the list. It is fast for a rare prefix, and a scan fills
    /// the page soon for a frequent one. The search tries both with growing budgets.
    fn page_by_prefix(
        &self,
        view: &View<'_>,
        now: Timestamp,
        request: &PageRequest,
        prefix: &str,
    ) -> Result<Page<User>, StorageError> {
        for budget in BUDGETS {
            if let Some(ids) = view.users_with_prefix(prefix, budget)? {
                return self.page_of(view, now, ids, request);
            }
            let page = self.scan(view, now, request, budget / ENTRIES_PER_ACCOUNT, None)?;
            if page.items.len() == request.limit || page.next.is_none() {
                return Ok(page);
            }
        }
        self.scan(view, now, request, MAX_RECORDS_READ, None)
    }

    /// One page of the users that an index has found.
    fn page_of(
        &self,
        view: &View<'_>,
        now: Timestamp,
        found: Vec<UserId>,
        request: &PageRequest,
    ) -> Result<Page<User>, StorageError> {
        let only_prefix =
            Self { prefix: self.prefix.clone(), order: self.order, ..Self::default() };
        let mut ids = Vec::with_capacity(found.len());
        for id in found {
            if *self == only_prefix {
                ids.push(id);
            } else if let Some(user) = view.get::<User>(id)?
                && self.matches(&user)
                && self.matches_lock(view, now, &user)?
            {
                ids.push(id);
            }
        }
        ids.sort_unstable_by_key(|id| self.order.position(*id));
        let page = Page::of(ids, request, |id| self.order.position(*id));
        page.try_filter_map(|id| view.get::<User>(id))
    }

    /// Reads at most `max` accounts in the order of the list. It omits the users with the prefix `listed_before`.
    fn scan(
        &self,
        view: &View<'_>,
        now: Timestamp,
        request: &PageRequest,
        max: usize,
        listed_before: Option<&str>,
    ) -> Result<Page<User>, StorageError> {
        // Ids are in the order of their times.
        let position = |ms| self.order.position(UserId::new(ms, 0));
        let earliest = self.created_after.map(|at| position(at.unix_ms().saturating_sub(SLACK_MS)));
        let latest = self.created_before.map(|at| position(at.unix_ms().saturating_add(SLACK_MS)));
        let (first, last) = match self.order {
            Order::Oldest => (earliest, latest),
            Order::Newest => (latest, earliest),
        };
        let mut cursor = request.cursor.clone();
        if let Some(first) = first {
            cursor.get_or_insert_default().advance_to(&first);
        }
        let request = PageRequest { cursor, ..*request };
        view.users(self.order, PageBuilder::new(&request, max), |user| match last {
            Some(last) if self.order.position(user.profile.id) > last => Ok(ControlFlow::Break(())),
            _ if listed_before.is_some_and(|prefix| user.profile.has_prefix(prefix)) => {
                Ok(ControlFlow::Continue(false))
            }
            _ => {
                Ok(ControlFlow::Continue(self.matches(user) && self.matches_lock(view, now, user)?))
            }
        })
    }

    /// Checks the one filter that needs another record.
    fn matches_lock(
        &self,
        view: &View<'_>,
        now: Timestamp,
        user: &User,
    ) -> Result<bool, StorageError> {
        let Some(locked) = self.locked else { return Ok(true) };
        Ok(view.locked_until(user, now)?.is_some() == locked)
    }

    fn matches(&self, user: &User) -> bool {
        self.matches_filters(user)
            && self.text.as_deref().is_none_or(|text| matches_text(user, text))
    }

    /// True if a user meets all filters but the text.
    fn matches_filters(&self, user: &User) -> bool {
        let profile = &user.profile;
        self.status.is_none_or(|status| user.status == status)
            && (self.external_id.is_none() || user.external_id == self.external_id)
            && self.email_verified.is_none_or(|verified| profile.email_verified == verified)
            && self.prefix.as_deref().is_none_or(|prefix| profile.has_prefix(prefix))
            && self.created_after.is_none_or(|at| profile.created >= at)
            && self.created_before.is_none_or(|at| profile.created < at)
            && self.email.as_ref().is_none_or(|email| profile.has_email(email.as_str()))
            && self
                .username
                .as_ref()
                .is_none_or(|name| profile.username.as_deref() == Some(name.as_str()))
    }
}

/// True if the address, name or phone number contains a text in the form of `searchable`.
fn matches_text(user: &User, text: &str) -> bool {
    let profile = &user.profile;
    profile.email.iter().chain(&profile.username).any(|name| searchable(name).contains(text))
        || searchable(&profile.full_name()).contains(text)
        || profile.phone_number.as_deref().is_some_and(|number| number.contains(text))
}

fn plain(text: &str) -> String {
    text.to_lowercase().nfc().collect()
}

#[cfg(test)]
mod tests {
    use janua_state::identity::statistics::Totals;
    use janua_state::identity::users::Profile;
    use janua_state::testing::fixtures::large_organizations::employee;
    use janua_state::testing::{MeasuredRecords, START, TENANT, World};

    use super::*;

    fn user(number: usize) -> User {
        User {
            profile: Profile {
                email: Some(format!("user{number}@example.com")),
                first_name: Some("J\u{f6}rg".into()),
                last_name: Some("M\u{fc}ller".into()),
                ..Profile::new(
                    UserId::new(number as u64, 0),
                    Timestamp::from_unix_ms(number as u64),
                )
            },
            password: None,
            status: Status::Active,
            suspended_by: Default::default(),
            devices: Vec::new(),
            accepted_terms: None,
            sessions: 0,
            was_verified: false,
            has_left_mfa_group: false,
            needs_kept_factor: false,
            required_actions: [].into(),
            is_self_registered: false,
            password_removed: false,
            password_migration: false,
            ldap: None,
            external_id: None,
            former_id: None,
            directory_id: None,
            app_metadata: "{}".into(),
            is_imported: false,
        }
    }

    /// A tenant whose users have the addresses `0@example.com` and so on. It counts as a large one.
    fn large_tenant(users: u32) -> World {
        let mut world = World::with_only_employees(users);
        let totals = Totals { users: 1_000_000, organizations: 1 };
        world.change(|context| Ok(context.put::<Totals>((), &totals)?));
        world
    }

    /// Returns a page of ids, and the number of records that it has read.
    fn read(world: &World, search: &Search, request: &PageRequest) -> (Page<UserId>, usize) {
        let records = MeasuredRecords::new(&world.records);
        let page = search.page(&View::new(&records, TENANT), START, request).expect("a page");
        let ids = page.try_filter_map(|user| Ok::<_, ()>(Some(user.profile.id)));
        (ids.expect("ids"), records.reads())
    }

    #[test]
    fn a_search_in_a_large_tenant_begins_with_the_matches_of_the_index() {
        let world = large_tenant(40);
        let search = Search { text: Some("7@".into()), order: Order::Newest, ..Search::default() };
        let request = PageRequest { limit: 25, ..PageRequest::default() };
        let (first, reads) = read(&world, &search, &request);
        assert_eq!((first.items, first.total), (vec![employee(7)], 1));
        assert!(reads < 10, "{reads}");
        let (second, _) = read(&world, &search, &PageRequest { cursor: first.next, ..request });
        assert_eq!(second.items, [37, 27, 17].map(employee));
        assert_eq!((second.total, second.next), (4, None));
    }

    #[test]
    fn a_filter_reads_a_limited_number_of_accounts_after_a_full_page() {
        let search = Search { status: Some(Status::Active), ..Search::default() };
        let request = PageRequest { limit: 25, ..PageRequest::default() };
        let (page, reads) = read(&large_tenant(1200), &search, &request);
        assert_eq!((page.items.len(), page.total, page.is_total_minimum()), (25, 1000, true));
        assert!(reads < 1010, "{reads}");
    }

    #[test]
    fn an_offset_reads_no_account_that_it_skips() {
        let mut world = large_tenant(40);
        for number in (0..20).chain(30..40) {
            let key = janua_state::frame::record::key::<User>(TENANT, employee(number));
            world.records.insert(key, b"no account".to_vec());
        }
        for order in [Order::Oldest, Order::Newest] {
            let search = Search { order, ..Search::default() };
            let offset = if order == Order::Oldest { 24 } else { 14 };
            let (page, _) = read(&world, &search, &PageRequest { offset, limit: 2, cursor: None });
            assert_eq!(page.items.len(), 2, "{order:?}");
        }
    }

    #[test]
    fn names_match_regardless_of_case_and_unicode_form() {
        for (text, found) in [
            ("M\u{dc}LLER", true),
            ("jo\u{308}rg m", true),
            ("g m", true),
            ("muller", true),
            ("miller", false),
        ] {
            let search = Search { text: Some(searchable(text)), ..Search::default() };
            assert_eq!(search.matches(&user(1)), found, "{text}");
        }
    }
}
