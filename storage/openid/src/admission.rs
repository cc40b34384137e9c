//! The rule that decides who may use a client.
//!
//! Invariant: only this module evaluates the rule. Each use of a token or session calls
//! [`AccessRule::refusal`], and [`Client::diagnose`] shares its code. With a second implementation, a refresh
//! could admit a user whom the login rejects.

use std::collections::BTreeSet;
use std::net::IpAddr;

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::named_enum;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::PendingEvent;
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::applications::KeyHolder;
use janua_state::identity::groups::GroupId;
use janua_state::identity::organizations::access::{self, SessionRequest, allows_address};
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::sessions::{Method, Session};
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::events::ACCESS_DENIED;
use crate::{Authorization, Client, ClientId, Family, MfaRule, scopes};

/// The field `access` of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRule {
    /// `None` admits every user.
    pub allow: Option<AllowList>,
    pub mfa: MfaRule,
    /// An empty list allows every IP address.
    pub ip_ranges: Vec<String>,
    /// True if the client accepts impersonated sessions.
    pub allows_impersonation: bool,
    /// True if the client [needs a rule](crate::ClientSettings::needs_rule), and that rule is "every user".
    #[serde(with = "Since::<4>")]
    pub is_open_by_choice: bool,
}

/// The users of a client. One match admits, so empty lists admit nobody.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllowList {
    pub groups: Vec<GroupId>,
    pub users: Vec<UserId>,
    pub organizations: Vec<OrganizationId>,
}

named_enum! {
    /// The reason for which a client admits or refuses a user.
    AccessReason {
        Everyone = "everyone",
        User = "user",
        Group = "group",
        Organization = "organization",
        NotAllowed = "not_allowed",
        NotMember = "not_member",
        UserInactive = "user_inactive",
        ClientDisabled = "client_disabled",
        IpNotAllowed = "ip_not_allowed",
        MfaRequired = "mfa_required",
        ImpersonationNotAllowed = "impersonation_not_allowed",
        EmailNotVerified = "email_not_verified",
    }
}

impl AccessReason {
    /// True if the client admits the user.
    pub fn is_granted(self) -> bool {
        matches!(self, Self::Everyone | Self::User | Self::Group | Self::Organization)
    }
}

/// The part of a login that the rule concerns.
#[derive(Debug, Clone, Copy)]
pub struct Applicant<'a> {
    user: UserId,
    /// The record of the user, if the caller has read it.
    account: Option<&'a User>,
    methods: &'a [Method],
    /// IP addresses of the login and of the approval. A cookie that has left the network then opens no application.
    addresses: [Option<IpAddr>; 2],
}

impl<'a> Applicant<'a> {
    /// A browser with its present IP address.
    pub fn of(session: &'a Session, address: Option<IpAddr>) -> Self {
        let addresses = [login_address(session), address];
        Self { user: session.user, account: None, methods: &session.methods, addresses }
    }

    /// The same login, with the record of its user if the caller has read it.
    pub(crate) fn with_account(self, account: Option<&'a User>) -> Self {
        Self { account, ..self }
    }

    fn is_impersonated(&self) -> bool {
        self.methods.contains(&Method::Impersonation)
    }
}

pub(crate) fn login_address(session: &Session) -> Option<IpAddr> {
    session.origin.ip_address.as_ref()?.parse().ok()
}

impl Authorization {
    /// The login at the time of the approval.
    pub(crate) fn applicant<'a>(&'a self, account: Option<&'a User>) -> Applicant<'a> {
        let addresses = [self.login_address, self.address];
        Applicant { user: self.user, account, methods: &self.methods, addresses }
    }

    /// The reason for which a client no longer admits this login.
    pub(crate) fn refusal(
        &self,
        view: &View<'_>,
        client: &Client,
        account: Option<&User>,
    ) -> Result<Option<AccessReason>, StorageError> {
        client.settings.access.refusal(view, self.applicant(account))
    }

    /// True if a client still admits this login, under the same `sub`. Another user may have received the former one.
    pub(crate) fn is_admitted(
        &self,
        view: &View<'_>,
        client: &Client,
        account: Option<&User>,
    ) -> Result<bool, StorageError> {
        // Offline tokens end with the group that has allowed them.
        if client.settings.offline_groups.is_some()
            && self.access.has(scopes::OFFLINE_ACCESS)
            && let Some(user) = view.get::<User>(self.user)?
            && !client.withheld_scopes(view, None, &user, None)?.is_empty()
        {
            return Ok(false);
        }
        Ok(self.refusal(view, client, account)?.is_none()
            && client.external_subject(view, self.user)? == self.external_subject)
    }

    /// Writes the event of a denial, if the client no longer admits this login.
    pub(crate) fn record_refusal(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        if let Some(client) = context.get::<Client>(self.client)?
            && let Some(reason) = self.refusal(&context.view(), &client, None)?
        {
            client.record_denial(context, self.user, reason);
        }
        Ok(())
    }
}

impl MfaRule {
    /// True if a login with these methods meets the rule.
    pub fn is_met(self, methods: &[Method]) -> bool {
        match self {
            Self::Optional => true,
            Self::Required => methods
                .iter()
                .any(|method| method.is_second_factor() || *method == Method::ProviderMfa),
            Self::Passkey => methods.contains(&Method::Passkey),
        }
    }
}

impl AccessRule {
    /// The rule that admits every login.
    pub const OPEN: Self = Self {
        allow: None,
        mfa: MfaRule::Optional,
        ip_ranges: Vec::new(),
        allows_impersonation: false,
        is_open_by_choice: false,
    };

    /// The reason for which the rule refuses a login. A missing factor is the last one: the user can add it.
    pub fn refusal(
        &self,
        view: &View<'_>,
        applicant: Applicant<'_>,
    ) -> Result<Option<AccessReason>, StorageError> {
        let Applicant { user, account, .. } = applicant;
        if !self.find_user(view, user, account, applicant.is_impersonated())?.is_granted() {
            return Ok(Some(AccessReason::NotAllowed));
        }
        Ok(self.login_refusal(applicant))
    }

    /// The part of the rule that concerns the network and the methods of a login.
    pub(crate) fn login_refusal(&self, applicant: Applicant<'_>) -> Option<AccessReason> {
        if !applicant.addresses.iter().all(|address| allows_address(&self.ip_ranges, *address)) {
            return Some(AccessReason::IpNotAllowed);
        }
        if applicant.is_impersonated() {
            return (!self.allows_impersonation).then_some(AccessReason::ImpersonationNotAllowed);
        }
        (!self.mfa.is_met(applicant.methods)).then_some(AccessReason::MfaRequired)
    }

    /// True if `allow` admits an organization as a whole.
    pub(crate) fn admits_organization(&self, id: OrganizationId) -> bool {
        self.allow.as_ref().is_none_or(|allow| allow.organizations.contains(&id))
    }

    /// The part of the rule that concerns the account: the entry of `allow` that admits it, or `NotAllowed`.
    pub(crate) fn find_user(
        &self,
        view: &View<'_>,
        user: UserId,
        account: Option<&User>,
        is_impersonated: bool,
    ) -> Result<AccessReason, StorageError> {
        let Some(allow) = &self.allow else { return Ok(AccessReason::Everyone) };
        if allow.users.contains(&user) {
            return Ok(AccessReason::User);
        }
        let lacks_account = account.is_none() && !allow.groups.is_empty();
        let stored = if lacks_account { view.get::<User>(user)? } else { None };
        if let Some(account) = account.or(stored.as_ref())
            && account.has_effective_groups()
            && view.is_in_group(user, &allow.groups)?
        {
            return Ok(AccessReason::Group);
        }
        for organization in &allow.organizations {
            if is_active_member(view, *organization, user)?
                && (!is_impersonated || allows_impersonation(view, *organization, user)?)
            {
                return Ok(AccessReason::Organization);
            }
        }
        Ok(AccessReason::NotAllowed)
    }

    /// Removes repeated ids, and those that name nothing in the tenant. Returns the field of an unknown one.
    pub fn remove_unknown(
        &mut self,
        view: &View<'_>,
    ) -> Result<Option<&'static str>, StorageError> {
        let Some(AllowList { groups, users, organizations }) = &mut self.allow else {
            return Ok(None);
        };
        let lists = [
            ("groupIds", view.remove_unknown_groups(Some(groups))?),
            ("userIds", prune(users, |id| view.contains::<User>(id))?),
            ("organizationIds", prune(organizations, |id| view.contains::<Organization>(id))?),
        ];
        Ok(lists.into_iter().find_map(|(field, has_unknown)| has_unknown.then_some(field)))
    }

    /// The rule as responses and events show it.
    pub fn to_json(&self) -> Value {
        fn texts(ids: &[impl ToString]) -> Vec<String> {
            ids.iter().map(ToString::to_string).collect()
        }
        let allow = self.allow.as_ref().map(|allow| {
            json!({
                "groupIds": texts(&allow.groups),
                "userIds": texts(&allow.users),
                "organizationIds": texts(&allow.organizations),
            })
        });
        json!({
            "allow": allow,
            "mfa": self.mfa.name(),
            "allowedIpRanges": self.ip_ranges,
            "impersonation": self.allows_impersonation,
        })
    }
}

/// Keeps each existing id once. Returns true if one does not exist.
fn prune<T: Copy + Ord>(
    ids: &mut Vec<T>,
    exists: impl Fn(T) -> Result<bool, StorageError>,
) -> Result<bool, StorageError> {
    let mut seen = BTreeSet::new();
    for id in std::mem::take(ids) {
        if seen.insert(id) && exists(id)? {
            ids.push(id);
        }
    }
    Ok(ids.len() < seen.len())
}

pub(crate) fn is_active_member(
    view: &View<'_>,
    id: OrganizationId,
    user: UserId,
) -> Result<bool, StorageError> {
    let member = view.get::<Member>((id, user))?;
    Ok(member.is_some_and(|member| !member.is_suspended) && view.contains::<Organization>(id)?)
}

/// True if an impersonated session may use a membership. Only then does the audit log of the organization show it.
fn allows_impersonation(
    view: &View<'_>,
    id: OrganizationId,
    user: UserId,
) -> Result<bool, StorageError> {
    let Some(organization) = view.get::<Organization>(id)? else { return Ok(false) };
    let Some(member) = view.get::<Member>((id, user))? else { return Ok(false) };
    Ok(!organization.settings.forbids_impersonation && !view.is_hidden(&member)?)
}

impl Client {
    /// True if an application of any kind admits an access key. `methods` is `None` for a key that a server has issued.
    ///
    /// Invariant: a key for one organization works only in an application with an SDK, because only an SDK
    /// receives the key's organization and permissions. Behind a proxy, it would have all rights of its user.
    pub(crate) fn admits_key(
        &self,
        view: &View<'_>,
        holder: KeyHolder,
        methods: Option<&[Method]>,
        address: Option<IpAddr>,
    ) -> Result<bool, StorageError> {
        let settings = &self.settings;
        let rule = &self.settings.access;
        let is_allowed = match holder {
            KeyHolder::Member(_) | KeyHolder::Organization(_) if settings.sdk.is_none() => false,
            KeyHolder::Organization(id) => rule.admits_organization(id),
            KeyHolder::User(id) | KeyHolder::Member(id) => {
                let has_proof = !settings.requires_verified_email
                    || view.get::<User>(id)?.is_some_and(|user| user.is_verified());
                has_proof && rule.find_user(view, id, None, false)?.is_granted()
            }
        };
        let has_factor = methods.is_none_or(|methods| rule.mfa.is_met(methods));
        Ok(settings.is_enabled
            && is_allowed
            && has_factor
            && allows_address(&rule.ip_ranges, address))
    }

    /// Checks that the client admits a login, in the organization of a request. Returns the membership there.
    ///
    /// Invariant: both ways to a user's tokens, an approval and a token exchange, call this check. Otherwise
    /// a client could obtain by an exchange the tokens of a user whom its access rule rejects.
    pub(crate) fn admit(
        &self,
        view: &View<'_>,
        user: &User,
        applicant: Applicant<'_>,
        request: SessionRequest<'_>,
        organization: Option<OrganizationId>,
    ) -> Result<Option<Member>, ApplyError> {
        let settings = &self.settings;
        let restriction = access::restriction(view, applicant.user, request.session.connection)?;
        if restriction.is_some() && restriction != settings.organization {
            return Err(Rejection::RestrictedSession.into());
        }
        if settings.organization.is_some() && organization != settings.organization {
            return Err(Rejection::OrganizationNotFound.into());
        }
        let member =
            organization.map(|id| access::authorize(view, id, request, None)).transpose()?;
        if (settings.requires_verified_email && !user.is_verified())
            || settings.access.refusal(view, applicant)?.is_some()
        {
            return Err(Rejection::InsufficientPermissions.into());
        }
        Ok(member)
    }

    /// Writes the event of a denial. Like any failed login, it has none while space is short.
    pub(crate) fn record_denial(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        reason: AccessReason,
    ) {
        if context.has_space() {
            let denied = PendingEvent::new(ACCESS_DENIED, user)
                .with("clientId", self.event_id().as_str())
                .with("reason", reason.name())
                .with_snapshot(Snapshot::default().with("clientId", self.client_id()));
            context.record(denied);
        }
    }
}

/// Records that a client refuses the current session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordDenial {
    pub client: ClientId,
    /// IP address of the browser.
    pub address: Option<IpAddr>,
}

impl Command for RecordDenial {
    const NAME: &'static str = "openid.record_denial";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let session = context.session()?;
        let client = context.get::<Client>(self.client)?.ok_or(Rejection::NotFound)?;
        let applicant = Applicant::of(&session, self.address);
        if let Some(reason) = client.settings.access.refusal(&context.view(), applicant)? {
            client.record_denial(context, session.user, reason);
            Family::end_without_rights(context, session.user, &client)?;
        }
        Ok(())
    }
}
