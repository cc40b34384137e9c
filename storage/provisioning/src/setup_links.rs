//! Setup links, by which a customer's administrator verifies domains and connects an identity provider without an
//! account. A link is valid until the setup is completed, the link is revoked, or it expires.

use crate::identity::authorship::Ending;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::features::administrators::Ending;
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{ApplyError, Charge, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::feature_set::{Feature, Features};
use janua_state::frame::one_time_token::{OneTimeToken, TokenPayload};
use janua_state::frame::outbox::{OutgoingMessage, Urgency};
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::subject_index::Subject;
use janua_state::frame::view::View;
use janua_state::identity::api_keys;
use janua_state::identity::organizations;
use janua_state::identity::organizations::{Credential, InvitationLimits, withdrawal};
use janua_state::identity::roles;
use janua_state::identity::single_sign_on::authority::{SetupChange, require_authority};
use janua_state::identity::single_sign_on::{
    CONNECTION_UPDATED, Connection, SETUP_COMPLETED, SETUP_LINK_CREATED, SETUP_LINK_REVOKED,
    TestLogin, TestResult,
};
use serde::Deserialize;
use serde::Serialize;

/// Maximum number of links of an organization that can be used at the same time.
const MAX_LINKS: usize = 20;

/// The permissions of the holder of a link.
pub(crate) static SETUP_PERMISSIONS: [Permission; 3] = [
    Permission::new("settings:read"),
    Permission::new("settings:write"),
    Permission::new("scim:write"),
];

/// A link that can be used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetupLink {
    pub organization: OrganizationId,
    /// The member who created the link; `None` if a server did.
    pub author: Option<UserId>,
    /// The administrator of the console who created the link, if one did.
    pub administrator: Option<AdministratorId>,
    /// The scopes of the secret key that created the link; all scopes if none did.
    pub scopes: Permissions,
    /// Hash of the token in the link.
    pub token: SecretHash,
    /// Time of expiry.
    pub expires: Timestamp,
}

impl Record for SetupLink {
    const KIND: u16 = 57;
    const BOUND: Bound = Bound::Quota;
    const SINGLE_USE: bool = true;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, SecretHash);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        self.revoke(context);
        Ok(())
    }
}

impl Reply for SetupLink {
    fn user(&self) -> Option<UserId> {
        None
    }
}

/// Payload of the token in a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetupToken {
    pub organization: OrganizationId,
    /// The connection that the link sets up. It may not exist yet, but its callback URL is known.
    pub connection: ConnectionId,
    /// The normalized address to which the link was sent.
    pub email: Option<String>,
}

impl TokenPayload for SetupToken {
    const NAME: &'static str = "single_sign_on.setup";

    fn subject(&self) -> Option<Subject<'_>> {
        self.email.as_deref().map(Subject::Invitee)
    }
}

/// Creates a link for the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateSetupLink {
    pub token: SecretHash,
    /// Id of the connection, if the organization has none yet.
    pub connection: ConnectionId,
    /// Lifetime in milliseconds.
    pub ttl_ms: u64,
    /// The recipient of the link, and the mail.
    pub mail: Option<(String, OutgoingMessage)>,
    /// Limits of the mail, which counts as an invitation.
    pub limit: InvitationLimits,
}

/// Revokes all links of the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeSetupLinks;

/// Completes the setup as the holder of a link, which ends with it. The connection is enabled if a test login has
/// succeeded. Replies with true if it is enabled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteSetup;

/// Rejects a link that has ended, and one of another organization.
pub(crate) fn require_setup_link(
    context: &ApplyContext<'_, '_>,
    token: SecretHash,
    authorization: &Authorization,
) -> Result<(), ApplyError> {
    let (_, payload) = OneTimeToken::find::<SetupToken>(context, token)?;
    if !context.view().has_setup_link(payload.organization, token)? {
        return Err(Rejection::InvalidToken.into());
    }
    let is_allowed = authorization.organization == Some(payload.organization)
        && authorization.permission.is_some();
    if is_allowed { Ok(()) } else { Err(Rejection::InsufficientPermissions.into()) }
}

/// Rejects the holder of a link, who manages no links.
fn require_no_link(context: &ApplyContext<'_, '_>) -> Result<(), Rejection> {
    match context.principal {
        Principal::SetupLink(_) => Err(Rejection::InsufficientPermissions),
        _ => Ok(()),
    }
}

impl View<'_> {
    /// True if a link exists, and its author still has the authority for it.
    pub fn has_setup_link(
        &self,
        organization: OrganizationId,
        token: SecretHash,
    ) -> Result<bool, StorageError> {
        let link = self.get::<SetupLink>((organization, token))?;
        link.map_or(Ok(false), |link| self.is_backed(Credential::SetupLink(&link)))
    }
}

impl SetupLink {
    /// Revokes the link, because its author has lost the authority for it.
    pub(crate) fn withdraw(&self, context: &mut ApplyContext<'_, '_>) {
        self.revoke(context);
        let revoked = organizations::event(SETUP_LINK_REVOKED, None, self.organization);
        context.record(withdrawal::event(revoked, Credential::SetupLink(self)));
    }

    fn revoke(&self, context: &mut ApplyContext<'_, '_>) {
        context.delete::<OneTimeToken>(self.token);
        context.delete::<Self>((self.organization, self.token));
    }
}

impl Command for CreateSetupLink {
    const NAME: &'static str = "single_sign_on.create_setup_link";
    type Reply = SetupLink;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<SetupLink, ApplyError> {
        require_no_link(context)?;
        require_authority(context, SetupChange::Connection)?;
        context.require_feature(Features::WITH_DOMAINS)?;
        api_keys::require_permanent_key(context)?;
        let organization = context.organization()?.id;
        // The holder of the link can issue a SCIM token.
        let granted: Permissions = [Permission::new("scim:write")].into_iter().collect();
        roles::require_grantable(context, organization, [], &granted)?;
        if context.list::<SetupLink>(organization)?.len() >= MAX_LINKS {
            return Err(Rejection::TooMany.into());
        }
        let connections = context.list::<Connection>(organization)?;
        let connection = connections.first().map_or(self.connection, |known| known.id);
        let email = self.mail.as_ref().map(|(email, _)| email.clone());
        let payload = SetupToken { organization, connection, email };
        let expires = OneTimeToken::issue(context, self.token, &payload, self.ttl_ms)?;
        let author = organizations::authors::current(context)?;
        let administrator = organizations::authors::administrator(context)?;
        let (scopes, token) = (context.scopes()?, self.token);
        let link = SetupLink { organization, author, administrator, scopes, token, expires };
        context.record_author::<SetupLink>((organization, token), Ending::SetupLink)?;
        context.put::<SetupLink>((organization, self.token), &link)?;
        if let Some((email, mail)) = self.mail {
            self.limit.take(context, organization, &email)?;
            mail.send_to(context, Subject::Invitee(&email), Urgency::Ordinary)?;
        }
        context.record(organizations::event(SETUP_LINK_CREATED, None, organization));
        Ok(link)
    }
}

impl Command for RevokeSetupLinks {
    const NAME: &'static str = "single_sign_on.revoke_setup_links";
    const CHARGE: Charge = Charge::Exempt;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_no_link(context)?;
        require_authority(context, SetupChange::Other)?;
        let organization = context.organization()?.id;
        for link in context.list::<SetupLink>(organization)? {
            link.revoke(context);
        }
        Ok(())
    }
}

impl Command for CompleteSetup {
    const NAME: &'static str = "single_sign_on.complete_setup";
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Principal::SetupLink(token) = context.principal else {
            return Err(Rejection::InvalidToken.into());
        };
        let features = context.features()?;
        features.require(Features::WITH_DOMAINS)?;
        let (found, payload) = OneTimeToken::find::<SetupToken>(context, token)?;
        found.consume(context, token)?;
        let key = (payload.organization, payload.connection);
        context.delete::<SetupLink>((payload.organization, token));
        context.record(organizations::event(SETUP_COMPLETED, None, payload.organization));
        let Some(mut connection) = context.get::<Connection>(key)? else { return Ok(false) };
        let tests = context.list::<TestLogin>(key)?;
        let has_succeeded = tests.iter().any(|test| matches!(test.result, TestResult::Accepted(_)));
        if !connection.is_enabled && has_succeeded && features.allows(Feature::Sso) {
            connection.is_enabled = true;
            connection.put(context)?;
            context.record(connection.event(CONNECTION_UPDATED));
        }
        Ok(connection.is_enabled)
    }
}
