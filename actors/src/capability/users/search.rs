//! Search for users. An address, an id or an external id is found by an index.
//!
//! Every other search is a scan. It reads a limited number of accounts, and its cursor continues the search.

use std::ops::ControlFlow;

use janua_base::email::EmailAddress;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::capability::users::{ManagedUser, Status, User};
use janua_state::pagination::{Cursor, Page, PageRequest};
use janua_state::view::View;
use unicode_normalization::UnicodeNormalization;

use crate::error::RequestError;
use crate::tenant::TenantRef;

/// Maximum difference between the time in a user's id and the time of creation.
const SLACK_MS: u64 = 60_000;

/// Filters of a user search.
#[derive(Debug, Clone, Default)]
pub struct Search {
    /// Part of the address, name or phone number in any case, or the user's id.
    pub text: Option<String>,
    /// Exact address.
    pub email: Option<EmailAddress>,
    /// Id in another system.
    pub external_id: Option<String>,
    /// Status of the account.
    pub status: Option<Status>,
    /// Verification status of the address.
    pub email_verified: Option<bool>,
    /// Created at this time or later.
    pub created_after: Option<Timestamp>,
    /// Created before this time.
    pub created_before: Option<Timestamp>,
}

impl TenantRef {
    /// Searches for users, in the order of their creation.
    pub async fn search_users(
        &self,
        mut search: Search,
        mut request: PageRequest,
    ) -> Result<Page<ManagedUser>, RequestError> {
        search.text = search.text.as_deref().map(plain).filter(|text| !text.is_empty());
        let records = self.0.shard.read().await?;
        let (tenant, now) = (self.0.clone(), self.0.node.clock.now());
        {
            let view = tenant.view(&records);
            if let Some(page) = search.by_index(&view, &request)? {
                return page.try_filter_map(|user| Ok(Some(ManagedUser::new(&view, user, now)?)));
            }
        }
        self.scan(self.party(None), move || {
            // Ids are in the order of their times.
            let id_at = |ms| UserId::new(ms, 0);
            let first = search.created_after.map(|at| id_at(at.0.saturating_sub(SLACK_MS)));
            let last = search.created_before.map(|at| id_at(at.0.saturating_add(SLACK_MS)));
            request.cursor = request.cursor.or_else(|| first.map(Cursor::at));
            let view = tenant.view(&records);
            let page = view.page((), &request, |user: &User| match last {
                Some(last) if user.profile.id > last => ControlFlow::Break(()),
                _ => ControlFlow::Continue(search.matches(user)),
            })?;
            page.try_filter_map(|user| Ok(Some(ManagedUser::new(&view, user, now)?)))
        })
        .await
    }
}

impl Search {
    /// The result of a search that needs no scan. A text that is the address of no user may be a part of one.
    fn by_index(
        &self,
        view: &View<'_>,
        request: &PageRequest,
    ) -> Result<Option<Page<User>>, StorageError> {
        let text = self.text.as_deref().unwrap_or_default();
        let found = if let Ok(id) = text.parse::<UserId>() {
            view.get::<User>(id)?
        } else if let Ok(email) = text.parse::<EmailAddress>()
            && let Some(user) = view.user_by_email(email.as_str())?
        {
            Some(user)
        } else if let Some(email) = &self.email {
            view.user_by_email(email.as_str())?.filter(|user| self.matches(user))
        } else if let Some(id) = &self.external_id {
            return view.users_by_external_id(id, request, |user| self.matches(user)).map(Some);
        } else {
            return Ok(None);
        };
        let found = found.filter(|user| self.matches_filters(user));
        Ok(Some(Page::of(found, request, |user| user.profile.id)))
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
            && self.created_after.is_none_or(|at| profile.created >= at)
            && self.created_before.is_none_or(|at| profile.created < at)
            && self.email.as_ref().is_none_or(|email| profile.email == email.as_str())
    }
}

/// True if the address, name or phone number contains a text in the form of `plain`.
fn matches_text(user: &User, text: &str) -> bool {
    let profile = &user.profile;
    let names = [profile.first_name.as_deref(), profile.last_name.as_deref()];
    let names: Vec<_> = names.into_iter().flatten().collect();
    profile.email.contains(text)
        || plain(&names.join(" ")).contains(text)
        || profile.phone_number.as_deref().is_some_and(|number| number.contains(text))
}

fn plain(text: &str) -> String {
    text.to_lowercase().nfc().collect()
}

#[cfg(test)]
mod tests {
    use janua_state::capability::users::Profile;

    use super::*;

    fn user(number: usize) -> User {
        User {
            profile: Profile {
                id: UserId::new(number as u64, 0),
                email: format!("user{number}@example.com"),
                first_name: Some("J\u{f6}rg".into()),
                last_name: Some("M\u{fc}ller".into()),
                email_verified: false,
                pending_email: None,
                phone_number: None,
                phone_verified: false,
                avatar: None,
                mfa_enabled: false,
                created: Timestamp(number as u64),
                last_active: Timestamp(number as u64),
                metadata: "{}".into(),
            },
            password: None,
            status: Status::Active,
            suspended_by: Default::default(),
            devices: Vec::new(),
            sessions: 0,
            owner_verified: false,
            password_removed: false,
            external_id: None,
            directory_id: None,
            app_metadata: "{}".into(),
            import_digest: None,
        }
    }

    #[test]
    fn names_match_regardless_of_case_and_unicode_form() {
        for (text, found) in
            [("M\u{dc}LLER", true), ("jo\u{308}rg m", true), ("g m", true), ("muller", false)]
        {
            let search = Search { text: Some(plain(text)), ..Search::default() };
            assert_eq!(search.matches(&user(1)), found, "{text}");
        }
    }
}
