//! Administrators: the accounts of the console, their roles and their setup links.
//!
//! Decision: administrators are users of the built-in tenant `console`, whose records are those of the
//! cluster. They thus reuse the sessions, passkeys and lockout of ordinary users, and the events of the
//! cluster go to the same audit log.

mod accounts;
mod dev_server;
mod grants;
mod links;
mod role_losses;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::administrator::{AdministratorId, Grant};
use janua_state::frame::capability::{Capability, CommandType, RecordType, TokenType};
use janua_state::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{Detail, EventType, PendingEvent};
use janua_state::frame::event_type::DetailType;
use janua_state::frame::event_type::details::{EMAIL, FIELDS};
use janua_state::frame::record;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::sessions::{Method, Session};
use janua_state::identity::users::{Passkey, User};
use serde::{Deserialize, Serialize};

pub use self::accounts::{Invite, InvitedAccount, Remove, ResendInvitation, Update};
pub use self::dev_server::StartDevServerSession;
pub use self::grants::{MAX_GRANTS, Manager, RequestedGrant};
pub use self::links::{IssueFirstLink, IssueLink, Link, LoginMethod, NewLink, Redeem};
pub use self::role_losses::{AuthorshipStep, CompleteRoleLoss, EndAuthorship, RoleLoss};

/// Registration of the extension.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Invite>(),
        CommandType::of::<ResendInvitation>(),
        CommandType::of::<Update>(),
        CommandType::of::<Remove>(),
        CommandType::of::<EndAuthorship>(),
        CommandType::of::<CompleteRoleLoss>(),
        CommandType::of::<IssueLink>(),
        CommandType::of::<IssueFirstLink>(),
        CommandType::of::<Redeem>(),
        CommandType::of::<ExpireSession>(),
        CommandType::of::<StartDevServerSession>(),
    ],
    records: &[
        RecordType::of::<Administrator>(),
        RecordType::of::<Operators>(),
        RecordType::of::<RoleLoss>(),
    ],
    tokens: &[TokenType::of::<Link>()],
    events: &[CREATED, UPDATED, DELETED, LINK_CREATED, LINK_REDEEMED],
    ..Capability::EMPTY
};

const ID: DetailType = DetailType::text(
    "administratorId",
    "Id of the administrator",
    "adm_01jhmvcca0000000000000000a",
);
const GRANTS: DetailType =
    DetailType::list("grants", "All roles, each with its tenant", "admin:default");

const CREATED: EventType = EventType::new("administrator.created", "Administrator created")
    .about(ID.name)
    .with(&[ID, EMAIL, GRANTS]);
const UPDATED: EventType = EventType::new("administrator.updated", "Administrator changed")
    .about(ID.name)
    .with(&[ID, FIELDS, GRANTS]);
const DELETED: EventType =
    EventType::new("administrator.deleted", "Administrator removed").about(ID.name).with(&[ID]);
const LINK_CREATED: EventType =
    EventType::new("administrator.link_created", "Setup link of an administrator created")
        .about(ID.name)
        .with(&[ID]);
const LINK_REDEEMED: EventType = EventType::new(
    "administrator.link_redeemed",
    "Login methods of an administrator set by a link",
)
.about(ID.name)
.with(&[ID]);

/// The authority of an administrator. Name, address and login methods belong to its user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Administrator {
    pub id: AdministratorId,
    /// At most one for each tenant, and one for the cluster. Some may name a deleted tenant.
    pub grants: Vec<Grant>,
    /// True once a link was redeemed.
    pub is_active: bool,
    /// The only valid link.
    link: Option<SecretHash>,
    /// The grants that administrators have added to an open invitation, each with its author.
    authors: Vec<(Grant, AdministratorId)>,
}

impl Record for Administrator {
    const KIND: u16 = 160;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = AdministratorId;
}

/// The administrators with the role `operator`, each with the value of [`Administrator::is_active`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operators(BTreeMap<AdministratorId, bool>);

impl Record for Operators {
    const KIND: u16 = 161;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl Operators {
    /// True if no account has the role.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn has_active(&self) -> bool {
        self.0.values().any(|is_active| *is_active)
    }
}

/// An administrator as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    pub id: AdministratorId,
    pub email: String,
    pub name: String,
    pub is_active: bool,
    pub grants: Vec<Grant>,
    pub methods: Vec<Method>,
    pub created: Timestamp,
    pub last_login: Option<Timestamp>,
}

impl Reply for Account {
    fn user(&self) -> Option<UserId> {
        Some(self.id.user())
    }
}

impl Administrator {
    fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        self.update_operators(context)?;
        Ok(context.put::<Self>(self.id, self)?)
    }

    /// Updates the list of operators.
    ///
    /// Invariant: the last operator cannot lose the role, because nobody could then manage the cluster in the
    /// console. An invited operator who cannot sign in yet does not replace an active one.
    fn update_operators(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut operators = context.get::<Operators>(())?.unwrap_or_default();
        if self.roles().is_operator() {
            operators.0.insert(self.id, self.is_active);
        } else if let Some(was_active) = operators.0.remove(&self.id)
            && (operators.is_empty() || (was_active && !operators.has_active()))
        {
            return Err(Rejection::LastOperator.into());
        }
        Ok(context.put::<Operators>((), &operators)?)
    }

    fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, self.id.user()).with(ID.name, self.id.to_string().as_str())
    }

    fn event_with_grants(&self, event_type: EventType) -> PendingEvent {
        let grants = self.grants.iter().map(Grant::to_string).collect();
        self.event(event_type).with(GRANTS.name, Detail::List(grants))
    }
}

impl Administrator {
    /// Reads an administrator, without the grants for deleted tenants.
    pub fn read(
        view: &View<'_>,
        id: AdministratorId,
    ) -> Result<Option<Administrator>, StorageError> {
        let Some(mut administrator) = view.get::<Administrator>(id)? else { return Ok(None) };
        for grant in std::mem::take(&mut administrator.grants) {
            if grants::is_current(view, &grant)? {
                administrator.grants.push(grant);
            }
        }
        Ok(Some(administrator))
    }
}

impl Account {
    /// Reads the account of an administrator.
    pub fn read(view: &View<'_>, id: AdministratorId) -> Result<Account, ApplyError> {
        let found = Administrator::read(view, id)?.zip(view.get::<User>(id.user())?);
        let (Administrator { grants, is_active, .. }, user) = found.ok_or(Rejection::NotFound)?;
        let methods = [
            (Method::Passkey, !view.first::<Passkey>(id.user(), 1)?.is_empty()),
            (Method::Password, user.password.is_some()),
            (Method::Totp, user.profile.mfa_enabled),
        ];
        Ok(Account {
            id,
            email: user.profile.login_name().into(),
            name: user.profile.first_name.unwrap_or_default(),
            is_active,
            grants,
            methods: methods.into_iter().filter_map(|(one, has)| has.then_some(one)).collect(),
            created: user.profile.created,
            last_login: user.devices.iter().map(|device| device.last_seen).max(),
        })
    }
}

/// Ends the session of an administrator that has expired or was idle, before a response reports it. The reply is false if
/// the session continues.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpireSession {
    pub user: UserId,
    pub session: SessionId,
    pub idle_timeout: Duration,
}

impl ExpireSession {
    /// True if the session has reached its end.
    pub fn is_due(&self, session: &Session, now: Timestamp) -> bool {
        session.expires.min(session.last_active.after(self.idle_timeout)) <= now
    }
}

impl Command for ExpireSession {
    const NAME: &'static str = "administrators.expire_session";
    const CLASS: Class = Class::Logout;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let key = (self.user, self.session);
        let Some(session) = context.get::<Session>(key)? else { return Ok(true) };
        let is_due = self.is_due(&session, context.now);
        if is_due {
            session.remove(context, &record::key::<Session>(context.tenant, key))?;
        }
        Ok(is_due)
    }
}
