//! The data about a user that tokens and `/userinfo` contain.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::capability::organizations::access::{self, SessionRequest};
use janua_state::capability::organizations::{Admission, Member};
use janua_state::capability::roles::{Grants, RoleId};
use janua_state::capability::scim::Scope;
use janua_state::capability::sessions::Method;
use janua_state::capability::users::{Profile, User};
use janua_state::record::{Bound, Record};
use janua_state::state_machine::ApplyContext;
use janua_state::view::View;
use serde::{Deserialize, Serialize};

use crate::access::rejection_of;
use crate::{Denial, Failure, LiveFamily, scopes};

/// Maximum number of SCIM groups of one organization in the claim `groups`.
const MAX_GROUPS: usize = 200;

/// Time of the last change of an account. It is absent if there was none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ProfileUpdate(Timestamp);

impl Record for ProfileUpdate {
    const KIND: u8 = 216;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

pub(crate) fn update_user(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), StorageError> {
    if context.contains::<User>(user)? {
        context.put::<ProfileUpdate>(user, &ProfileUpdate(context.now))?;
    }
    Ok(())
}

/// The data about a user and the login, at one time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserClaims {
    pub profile: Profile,
    /// `updated_at`, with the scope `profile`.
    pub updated: Option<Timestamp>,
    /// `org` with the sources of `roles` and `permissions`, with the scope `organization` or a restricted login.
    pub organization: Option<(OrganizationId, Grants)>,
    /// `groups`, with that scope.
    pub groups: Option<Vec<String>>,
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
    /// Reads the claims of some scopes.
    ///
    /// Invariant: a token grants what the server would grant. It names no organization that would reject the session.
    /// A restricted login receives no token instead: a client would take it for an ordinary one.
    pub fn claims(
        &self,
        view: &View<'_>,
        granted: &[String],
        now: Timestamp,
    ) -> Result<UserClaims, Failure> {
        let has = |scope: &str| granted.iter().any(|name| name == scope);
        let authorization = &self.authorization;
        let mut profile = view.get::<User>(authorization.user)?.ok_or(Denial::Ended)?.profile;
        // Outcomes record the claims, and no scope contains the metadata.
        profile.metadata.clear();
        let mut claims = UserClaims {
            profile,
            updated: None,
            organization: None,
            groups: None,
            browser: authorization.browser,
            methods: authorization.methods.clone(),
            authenticated: authorization.authenticated,
            issued: now,
        };
        if has(scopes::PROFILE) {
            let update = view.get::<ProfileUpdate>(authorization.user)?;
            claims.updated = Some(update.map_or(claims.profile.created, |update| update.0));
        }
        let restriction = access::restriction(view, authorization.user, authorization.connection)?;
        let names_organization = has(scopes::ORGANIZATION) || restriction.is_some();
        if !names_organization && !has(scopes::GROUPS) {
            return Ok(claims);
        }
        let members = self.accepted_memberships(view, now)?;
        let selected = authorization.membership.map(|(organization, _)| organization);
        if names_organization
            && let Some(member) = members.iter().find(|one| Some(one.organization) == selected)
        {
            claims.organization = Some((member.organization, view.grants(member)?));
        }
        if restriction.is_some()
            && (claims.organization.is_none() || self.client.settings.organization != restriction)
        {
            return Err(Denial::Ended.into());
        }
        if has(scopes::GROUPS) {
            claims.groups = Some(self.groups(view, &members)?);
        }
        Ok(claims)
    }

    /// Fails for a restricted login while a rule of its organization rejects it.
    pub fn require_accepted(&self, view: &View<'_>, now: Timestamp) -> Result<(), Failure> {
        if self.authorization.connection.is_some() {
            self.claims(view, &[], now)?;
        }
        Ok(())
    }

    /// The memberships in which the session could act now. A hidden one counts only if the user has selected it.
    fn accepted_memberships(
        &self,
        view: &View<'_>,
        now: Timestamp,
    ) -> Result<Vec<Member>, StorageError> {
        let session = self.authorization.with_login(self.session.clone());
        let request =
            SessionRequest { session: &session, address: self.authorization.address, now };
        let selected = self.authorization.membership.map(|(organization, _)| organization);
        let mut accepted = Vec::new();
        for (organization, member) in view.rules_of(session.user)? {
            if (member.admission != Admission::Hidden || selected == Some(organization.id))
                && rejection_of(access::authorize(view, organization.id, request, None))?.is_none()
            {
                accepted.push(member);
            }
        }
        Ok(accepted)
    }

    /// Decision: only the client of an organization receives plain names. Anybody can create an organization, and name
    /// a role `admin` in it.
    fn groups(&self, view: &View<'_>, members: &[Member]) -> Result<Vec<String>, StorageError> {
        let mut groups = Vec::new();
        for member in members {
            let id = member.organization;
            match self.client.settings.organization {
                Some(only) if only == id => groups.extend(group_names(view, member)?),
                Some(_) => {}
                None => {
                    let names = group_names(view, member)?.into_iter();
                    groups.extend(names.map(|name| format!("{id}:{name}")));
                }
            }
        }
        Ok(groups)
    }
}

/// The names of a member's roles and SCIM groups.
fn group_names(view: &View<'_>, member: &Member) -> Result<Vec<String>, StorageError> {
    let mut names = Vec::new();
    for role in member.roles() {
        names.extend(match role {
            RoleId::System(_) => Some(role.name()),
            RoleId::Custom(_) => view.role(member.organization, role)?.map(|role| role.name),
        });
    }
    let groups = view.scim_groups_of(Scope::Organization(member.organization), member.user)?;
    for group in groups.take(MAX_GROUPS) {
        names.push(group?.name);
    }
    names.sort_unstable();
    names.dedup();
    Ok(names)
}
