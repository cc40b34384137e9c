//! The data about a user that tokens and `/userinfo` contain.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::roles::Grants;
use janua_state::identity::sessions::Method;
use janua_state::identity::users::{Profile, User};
use serde::{Deserialize, Serialize};

use crate::admission_review::AdmissionReview;
use crate::{Failure, LiveFamily, scopes};

/// Time of the last change of an account. It is absent if there was none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ProfileUpdate(Timestamp);

impl Record for ProfileUpdate {
    const KIND: u16 = 216;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

pub(crate) fn update_user(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), StorageError> {
    if context.contains::<User>(user)? {
        context.put::<ProfileUpdate>(user, &ProfileUpdate(context.now))?;
        AdmissionReview::start(context, user)?;
    }
    Ok(())
}

/// The data about a user and the login, at one time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserClaims {
    /// `sub`
    pub subject: String,
    pub profile: Profile,
    /// `updated_at`, with the scope `profile`.
    pub updated: Option<Timestamp>,
    /// `org` with the sources of `roles` and `permissions`, with the scope `organization`.
    pub organization: Option<(OrganizationId, Grants)>,
    /// `org` of a login that is `restricted`.
    pub restriction: Option<OrganizationId>,
    /// `act.sub` of an impersonated session, and the latest expiry of its tokens.
    pub impersonation: Option<(String, Timestamp)>,
    /// `sid`
    pub browser: SessionId,
    /// `amr`
    pub methods: Vec<Method>,
    /// `auth_time`
    pub authenticated: Timestamp,
    /// `iat`
    pub issued: Timestamp,
}

impl LiveFamily {
    /// Reads the claims of some scopes, except `groups`.
    ///
    /// Invariant: the claims name an organization only if its rules accept the session. Applications trust
    /// the token, so a login without a required second factor would otherwise still get the member's roles
    /// there.
    pub fn claims(
        &self,
        view: &View<'_>,
        granted: &[String],
        now: Timestamp,
    ) -> Result<UserClaims, Failure> {
        let has = |scope: &str| granted.iter().any(|name| name == scope);
        let Self { authorization, user, .. } = self;
        let mut claims = UserClaims {
            subject: authorization.subject(),
            profile: user.profile.clone(),
            updated: None,
            organization: None,
            restriction: self.restriction,
            impersonation: self.session.impersonator.clone().map(|id| (id, self.session.expires)),
            browser: authorization.browser,
            methods: authorization.methods.clone(),
            authenticated: authorization.authenticated,
            issued: now,
        };
        if has(scopes::PROFILE) {
            let update = view.get::<ProfileUpdate>(authorization.user)?;
            claims.updated = Some(update.map_or(claims.profile.created, |update| update.0));
        }
        if has(scopes::ORGANIZATION)
            && let Some(member) = self.accepted_member(view, now)?
        {
            claims.organization = Some((member.organization, view.grants(&member)?));
        }
        Ok(claims)
    }
}
