//! Setup links, by which a customer's administrator verifies domains and connects an identity provider without an
//! account. A link is valid until the setup is completed, the link is revoked, or it expires.

pub(crate) mod credential;

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::EventType;
use janua_state::frame::feature_set::{Feature, Features};
use janua_state::frame::one_time_token::{OneTimeToken, TokenPayload};
use janua_state::frame::outbox::{OutgoingMessage, Urgency};
use janua_state::frame::permission::Permission;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::subject_index::Subject;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::KeyAuthority;
use janua_state::identity::authorship::Ending;
use janua_state::identity::organizations;
use janua_state::identity::organizations::{AUTHOR_ID, InvitationLimits, credential_withdrawal};
use janua_state::identity::single_sign_on::{CONNECTION_UPDATED, Connection, TestLogin};
use serde::{Deserialize, Serialize};

/// Maximum number of links of an organization that can be used at the same time.
const MAX_LINKS: usize = 20;

/// The scope with which a secret key creates a link.
const LINK_SCOPE: Permission = Permission::new("settings:write");

/// A setup link was created.
pub const SETUP_LINK_CREATED: EventType =
    EventType::new("organization.setup_link_created", "Setup link created").about("organizationId");

/// A setup link was revoked, or has ended with the authority of its author.
pub const SETUP_LINK_REVOKED: EventType =
    EventType::new("organization.setup_link_revoked", "Setup link revoked")
        .about("organizationId")
        .with(&[AUTHOR_ID]);

/// The setup by a link was completed.
pub const SETUP_COMPLETED: EventType =
    EventType::new("organization.setup_completed", "Setup by a link completed")
        .about("organizationId");

/// A link that can be used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetupLink {
    pub organization: OrganizationId,
    /// The member who created the link; `None` if a server did.
    pub author: Option<UserId>,
    /// The administrator of the console who created the link, if one did.
    pub administrator: Option<AdministratorId>,
    /// The secret key that created the link, if one did.
    pub key: Option<KeyAuthority>,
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

impl ImpersonalReply for SetupLink {}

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

/// Rejects the holder of a link, who manages no links.
fn require_no_link(context: &ApplyContext<'_, '_>) -> Result<(), Rejection> {
    match context.principal {
        Principal::Credential { kind: credential::KIND, .. } => {
            Err(Rejection::InsufficientPermissions)
        }
        _ => Ok(()),
    }
}

impl SetupLink {
    /// The principal of a person who has presented the token of a link.
    pub const fn holder(token: SecretHash) -> Principal {
        Principal::Credential { kind: credential::KIND, token }
    }

    /// True if the server that has created the link still has that authority, or if its author is an active owner.
    fn is_backed(&self, view: &View<'_>, now: Timestamp) -> Result<bool, StorageError> {
        let Some(author) = self.author else {
            return self.key.map_or(Ok(true), |key| key.holds(view, &LINK_SCOPE, now));
        };
        let author = view.active_author(self.organization, author)?;
        Ok(author.is_some_and(|(member, _)| member.is_owner()))
    }

    /// True if a link exists, and its author still has the authority for it.
    pub fn is_live(
        view: &View<'_>,
        organization: OrganizationId,
        token: SecretHash,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        let link = view.get::<SetupLink>((organization, token))?;
        link.map_or(Ok(false), |link| link.is_backed(view, now))
    }

    /// Revokes the link, because its author has lost the authority for it.
    fn withdraw(&self, context: &mut ApplyContext<'_, '_>) {
        self.revoke(context);
        let revoked = organizations::event(SETUP_LINK_REVOKED, None, self.organization);
        context.record(credential_withdrawal::event(revoked, self.author));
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
        context.require_owner()?;
        context.require_feature(Features::WITH_SETUP_LINKS)?;
        context.require_verified_email()?;
        let organization = context.organization()?.id;
        for link in context.list::<SetupLink>(organization)? {
            if link.key.is_some() && !link.is_backed(&context.view(), context.now)? {
                link.withdraw(context);
            }
        }
        if context.list::<SetupLink>(organization)?.len() >= MAX_LINKS {
            return Err(Rejection::TooMany.into());
        }
        let connections = context.list::<Connection>(organization)?;
        let failing = connections.iter().find(|known| known.is_failing());
        let connection = failing.or(connections.first()).map_or(self.connection, |known| known.id);
        let email = self.mail.as_ref().map(|(email, _)| email.clone());
        let payload = SetupToken { organization, connection, email };
        let expires = OneTimeToken::issue(context, self.token, &payload, self.ttl_ms)?;
        let author = organizations::authors::current(context)?;
        let administrator = organizations::authors::administrator(context)?;
        let key = KeyAuthority::of_principal(context, &LINK_SCOPE)?;
        let token = self.token;
        let link = SetupLink { organization, author, administrator, key, token, expires };
        let ending = Ending::Credential { kind: credential::KIND, organization, token };
        context.record_author::<SetupLink>((organization, token), ending)?;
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
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_no_link(context)?;
        context.require_owner()?;
        let organization = context.organization()?.id;
        for link in context.list::<SetupLink>(organization)? {
            link.revoke(context);
            context.record(organizations::event(SETUP_LINK_REVOKED, None, organization));
        }
        Ok(())
    }
}

impl Command for CompleteSetup {
    const NAME: &'static str = "single_sign_on.complete_setup";
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Principal::Credential { kind: credential::KIND, token } = context.principal else {
            return Err(Rejection::InvalidToken.into());
        };
        let features = context.features()?;
        features.require(Features::WITH_SETUP_LINKS)?;
        let (found, payload) = OneTimeToken::find::<SetupToken>(context, token)?;
        found.consume(context, token)?;
        let key = (payload.organization, payload.connection);
        context.delete::<SetupLink>((payload.organization, token));
        context.record(organizations::event(SETUP_COMPLETED, None, payload.organization));
        let Some(mut connection) = context.get::<Connection>(key)? else { return Ok(false) };
        let tests = context.list::<TestLogin>(key)?;
        let has_succeeded = tests.iter().any(|test| test.result.proves_connection());
        if !connection.is_enabled && has_succeeded && features.allows(Feature::Sso) {
            connection.is_enabled = true;
            connection.put(context)?;
            context.record(connection.event(CONNECTION_UPDATED));
        }
        Ok(connection.is_enabled)
    }
}
