//! Creation, rotation and revocation of keys.

use std::time::Duration;

use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::EventType;
use janua_state::frame::notice::{Item, Notice, NoticeKind};
use janua_state::frame::permission::Permissions;
use janua_state::identity::authorship::Ending;
use janua_state::identity::organizations::{Member, access, credential_withdrawal};
use janua_state::identity::roles::{require_grantable, require_known, require_role};
use janua_state::identity::sessions::Method;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::{
    AccessKey, AccessKeyId, Author, Authority, CREATED, KeySettings, Owner, REVOKED, ROTATED,
};

/// The secret of a new or rotated key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSecret {
    pub hash: SecretHash,
    pub prefix: String,
    /// Maximum age of the login that receives it: the proposer's `sessions.fresh`.
    pub max_login_age: Duration,
}

/// Creates a key. An expiry outside `accessKeys.maxTtl` is [`Rejection::ExpiryOutOfRange`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub id: AccessKeyId,
    pub name: String,
    pub authority: Authority,
    /// `None` for the latest time.
    pub expires: Option<Timestamp>,
    pub secret: NewSecret,
}

/// Replaces the secret of a key. The principal becomes its author.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotate {
    pub owner: Owner,
    pub id: AccessKeyId,
    pub secret: NewSecret,
}

/// Removes a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revoke {
    pub owner: Owner,
    pub id: AccessKeyId,
}

impl Command for Create {
    const NAME: &'static str = "access_keys.create";
    type Reply = AccessKey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AccessKey, ApplyError> {
        let Self { id, name, mut authority, expires, secret } = self;
        let owner = authority.owner();
        let created = context.now;
        require_owner(context, owner)?;
        let latest = created.after(KeySettings::require_enabled(&context.view())?.max_ttl);
        let author = author(context, &authority, &secret)?;
        let expires = expires.unwrap_or(latest);
        if expires <= created || expires > latest {
            return Err(Rejection::ExpiryOutOfRange.into());
        }
        if owner.hashes(&context.view())?.len() >= owner.max_keys() {
            return Err(Rejection::TooMany.into());
        }
        prepare(context, &mut authority)?;
        let NewSecret { hash, prefix, .. } = secret;
        let provider = provider(context, owner)?;
        let key =
            AccessKey { id, name, authority, author, provider, hash, prefix, created, expires };
        issue(context, key, CREATED)
    }
}

impl Command for Rotate {
    const NAME: &'static str = "access_keys.rotate";
    type Reply = AccessKey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AccessKey, ApplyError> {
        require_owner(context, self.owner)?;
        let former = self.owner.key(&context.view(), self.id, context.now)?;
        KeySettings::require_enabled(&context.view())?;
        let author = author(context, &former.authority, &self.secret)?;
        let provider = provider(context, self.owner)?;
        former.delete(context);
        let NewSecret { hash, prefix, .. } = self.secret;
        issue(context, AccessKey { author, provider, hash, prefix, ..former }, ROTATED)
    }
}

impl Command for Revoke {
    const NAME: &'static str = "access_keys.revoke";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_owner(context, self.owner)?;
        let key = self.owner.key(&context.view(), self.id, context.now)?;
        key.delete(context);
        context.record(key.event(REVOKED));
        Ok(())
    }
}

/// Rejects a principal that does not act for the owner. The authorization of the proposal has checked the permission.
fn require_owner(context: &ApplyContext<'_, '_>, owner: Owner) -> Result<(), ApplyError> {
    let acts_for_owner = match (owner, context.principal) {
        (Owner::Organization(id), _) => context.organization_id() == Some(id),
        (Owner::User(id), Principal::User { user, .. }) => user == id,
        (Owner::User(id), principal) => principal.is_server() && context.contains::<User>(id)?,
    };
    if acts_for_owner { Ok(()) } else { Err(Rejection::NotFound.into()) }
}

/// Checks that the principal may receive a secret. Returns `None` for a server.
fn author(
    context: &ApplyContext<'_, '_>,
    authority: &Authority,
    secret: &NewSecret,
) -> Result<Option<Author>, ApplyError> {
    if context.principal.is_server() {
        return Ok(None);
    }
    let session = context.session()?;
    let view = context.view();
    if access::restriction(&view, session.user, session.connection)?.is_some() {
        return Err(Rejection::RestrictedSession.into());
    }
    if context.now.distance(session.authenticated) >= secret.max_login_age {
        return Err(Rejection::ReauthenticationRequired.into());
    }
    session.require_mfa_rule(&view)?;
    // A remembered device replaces the second factor for no sensitive change.
    if session.methods.contains(&Method::RememberedDevice)
        && !session.has_recent_factor(&view, context.now)?
    {
        return Err(Rejection::MfaRequired.into());
    }
    if let Some(organization) = authority.organization() {
        access::authorize(&view, organization, context.request_of(&session), None)?;
    }
    Ok(Some(Author {
        user: session.user,
        issued: context.now,
        methods: session.methods,
        connection: session.connection,
    }))
}

/// The provider with which a new personal secret ends: that of the login, or for a server the user's directory.
fn provider(
    context: &ApplyContext<'_, '_>,
    owner: Owner,
) -> Result<Option<(String, Timestamp)>, ApplyError> {
    let Owner::User(id) = owner else { return Ok(None) };
    if !context.principal.is_server() {
        return Ok(context.session()?.provider);
    }
    let directory = context.get::<User>(id)?.and_then(|user| user.ldap_provider());
    Ok(directory.map(|name| (name, context.now)))
}

/// Checks the role or the permissions of a new key. A personal key without an organization has none.
fn prepare(context: &ApplyContext<'_, '_>, authority: &mut Authority) -> Result<(), ApplyError> {
    match authority {
        Authority::Role { organization, role } => {
            *role = require_role(context, *organization, *role)?
        }
        Authority::User { organization: None, permissions, .. } => {
            *permissions = Permissions::default();
        }
        Authority::User { user, organization: Some(organization), permissions } => {
            let member = context.get::<Member>((*organization, *user))?;
            let held = context.view().grants(&member.ok_or(Rejection::OrganizationNotFound)?)?;
            require_known(context, permissions)?;
            if let Some(missing) = permissions.iter().find(|one| !held.include(one)) {
                return Err(Rejection::MissingPermission(missing.clone()).into());
            }
        }
    }
    Ok(())
}

/// Stores a key with a new secret. It must be valid, and grant no more than the principal holds.
fn issue(
    context: &mut ApplyContext<'_, '_>,
    key: AccessKey,
    event: EventType,
) -> Result<AccessKey, ApplyError> {
    // Each verification limits a personal key to the permissions of its user.
    if let Authority::Role { organization, role } = key.authority {
        require_grantable(context, organization, [role], &Permissions::default())?;
    }
    key.check(&context.view(), context.now, |_| true)?;
    key.save(context)?;
    context.record_author::<AccessKey>(key.hash, Ending::listed("access_key", key.id))?;
    context.record(key.event(event));
    if let Owner::User(user) = key.authority.owner() {
        Notice::send_or_reject(context, NoticeKind::AccessKeyIssued, user)?;
    } else {
        let user = key.author_id();
        let text = if user.is_some() { "mail.item_key_author" } else { "mail.item_key" };
        let items = [Item::Text { key: text.into(), id: key.id.to_string(), user }];
        let organization = context.organization()?;
        credential_withdrawal::notify_owners(
            context,
            &organization,
            (NoticeKind::CredentialIssued, &items[..]),
            None,
        )?;
    }
    Ok(key)
}
