//! The sender of a request: a session, or an access key.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::endpoint::{CheckReply, Rights};
use crate::api::{ApiError, Client, NewEvent, Tenant};

/// An id that no organization has. Without any id, the API would select the user's only organization.
const NO_ORGANIZATION: &str = "org_00000000000000000000000000";

/// A signed-in user, with the rights that the user had when the request arrived.
///
/// With the feature `axum`, it is an extractor for routes behind a [`Guard`](crate::Guard). A visitor without a session
/// then receives the response of [`require_login`](crate::Node::require_login). `Option<Session>` admits that visitor.
///
/// ```
/// use janua::Session;
///
/// async fn projects(session: Session) -> String {
///     let company = session.organization.as_ref().map_or("no organization", |it| &it.name);
///     format!("{} in {company}; may edit: {}", session.user.id, session.has("projects:write"))
/// }
/// ```
#[derive(Clone)]
pub struct Session {
    /// Id of the session.
    pub id: String,
    /// The user.
    pub user: SessionUser,
    /// The organization in which the session acts. Select your data by it, never by an id from the request.
    ///
    /// It is `None` if the user has selected none, has been removed, or fails one of its rules, such as `mfaRequired`.
    /// Another organization never takes its place. Behind a guard with a permission or a feature, it is always present.
    pub organization: Option<SessionOrganization>,
    /// Id of the only organization in which the session may act; see [`Sessions::allow_restricted`](crate::Sessions::allow_restricted).
    pub restricted_to: Option<String>,
    /// Id of the key or administrator who impersonates the user. Refuse payments and similar actions if there is one.
    pub actor: Option<String>,
    reply: Arc<CheckReply>,
    client: Client,
}

/// The user of a [`Session`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SessionUser {
    /// Permanent id of the user. Store this, because the email address can change.
    pub id: String,
    /// Normalized email address, if the account has one.
    pub email: Option<String>,
    /// True if the email address is verified. Anybody can register any address.
    pub email_verified: bool,
    /// Username, if the account has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// URL of the picture, if the user has uploaded one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub avatar: Option<String>,
}

/// The organization of a [`Session`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SessionOrganization {
    /// Permanent id of the organization.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Name for URLs.
    pub slug: String,
}

impl Session {
    /// `client` has the tenant and the IP address of the request.
    pub(crate) fn new(reply: Arc<CheckReply>, client: Client) -> Self {
        Self {
            id: reply.id.clone(),
            user: SessionUser {
                id: reply.user_id.clone(),
                email: reply.email.clone(),
                email_verified: reply.email_verified,
                username: reply.username.clone(),
                first_name: reply.first_name.clone(),
                last_name: reply.last_name.clone(),
                avatar: reply.avatar.clone(),
            },
            organization: match &reply.rights {
                Rights::Member { organization, .. } => Some(organization.clone()),
                _ => None,
            },
            restricted_to: reply.restricted_to.clone(),
            actor: reply.actor.clone(),
            reply,
            client,
        }
    }

    /// True if the user has a permission in the session's organization. It is false without an organization, and for a
    /// permission that the tenant has not [defined](crate::api::Roles::define_permission).
    pub fn has(&self, permission: &str) -> bool {
        self.reply.has(permission)
    }

    /// True if the session's organization has a feature, such as `app:reports`. It is false without an organization.
    pub fn has_feature(&self, feature: &str) -> bool {
        self.reply.has_feature(feature)
    }

    /// Returns the [features](crate::api::Organization::features) of the session's organization.
    pub fn features(&self) -> &[String] {
        match &self.reply.rights {
            Rights::Member { features, .. } => features,
            _ => &[],
        }
    }

    /// Returns the [keys](crate::api::Role::key) of the user's roles in the organization, such as `admin`.
    pub fn roles(&self) -> &[String] {
        match &self.reply.rights {
            Rights::Member { roles, .. } => roles,
            _ => &[],
        }
    }

    /// Returns the user's permissions in the organization, without wildcards.
    pub fn permissions(&self) -> &[String] {
        match &self.reply.rights {
            Rights::Member { permissions, .. } => permissions,
            _ => &[],
        }
    }

    /// Records an action of this user in the audit log of the session's organization. Returns the id of the event.
    ///
    /// ```
    /// use janua::api::NewEvent;
    ///
    /// async fn pay(session: janua::Session) -> Result<(), janua::ApiError> {
    ///     let paid = NewEvent::of_type("invoice.paid").target("invoice", "42", "March");
    ///     session.record_event(paid.detail("amount", 1200)).await?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    ///
    /// The event is invalid (`validation_error`), or the session has no organization (`organization_not_found`).
    pub async fn record_event(&self, event: NewEvent) -> Result<String, ApiError> {
        let event = event.ip_address(self.client.address);
        let ids = self.client().record_events(self.organization_id(), &[event]).await?;
        Ok(ids.into_iter().next().unwrap_or_default())
    }

    /// Returns typed calls that act as this user, with the user's rights, IP address and rate limit.
    ///
    /// Use it for each change that a user requests. Janua then decides who may give which role, and the audit log names
    /// the user. [`Node::tenant`](crate::Node::tenant) has all rights, so it would let an admin appoint an owner.
    ///
    /// A call that names no organization acts in the session's, and fails without one. The calls of
    /// [`users`](Tenant::users), [`sessions`](Tenant::sessions) and the shared [`roles`](Tenant::roles) are for the backend;
    /// a user has the endpoints below `/users/me`.
    ///
    /// ```
    /// async fn promote(session: janua::Session, member: &str) -> Result<(), janua::ApiError> {
    ///     let Some(organization) = &session.organization else { return Ok(()) };
    ///     session.client().members(&organization.id).set_role(member, "admin").await?;
    ///     Ok(())
    /// }
    /// ```
    pub fn client(&self) -> Tenant {
        let client = self.client.clone().in_session(&self.reply.user_id, &self.reply.id);
        Tenant::new(client.in_organization(self.organization_id()))
    }

    fn organization_id(&self) -> &str {
        match &self.reply.rights {
            Rights::Member { organization, .. } => &organization.id,
            _ => NO_ORGANIZATION,
        }
    }
}

impl PartialEq for Session {
    fn eq(&self, other: &Self) -> bool {
        self.reply == other.reply
    }
}

impl Eq for Session {}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session")
            .field("id", &self.id)
            .field("user", &self.user)
            .field("organization", &self.organization)
            .field("roles", &self.roles())
            .finish_non_exhaustive()
    }
}

/// A valid access key (`jak_…`), with which a customer's script calls your application. See [`Caller`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct AccessKey {
    /// Id of the key.
    #[serde(rename = "keyId")]
    pub id: String,
    /// Id of the user who owns a personal key; `None` for the key of an organization.
    pub user_id: Option<String>,
    /// Id of the organization in which the key acts; `None` for a personal key without one.
    pub organization_id: Option<String>,
    /// The present permissions, without wildcards.
    pub permissions: Vec<String>,
    /// The features of the key's organization; empty without one.
    pub features: Vec<String>,
}

impl AccessKey {
    /// True if the key has a permission in its organization.
    pub fn has(&self, permission: &str) -> bool {
        self.permissions.iter().any(|held| held == permission)
    }

    /// True if the key's organization has a feature.
    pub fn has_feature(&self, feature: &str) -> bool {
        self.features.iter().any(|held| held == feature)
    }
}

/// A user or a script that a [`Guard`](crate::Guard) has admitted.
///
/// With the feature `axum`, it is the extractor for a route that also serves access keys. The extractor [`Session`]
/// answers a key with 403, because a key need not have a user.
///
/// ```
/// async fn export(caller: janua::Caller) -> String {
///     format!("the projects of {:?}", caller.organization_id())
/// }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a request has one, and most are sessions")]
pub enum Caller {
    /// A signed-in user.
    Session(Session),
    /// A script with an access key.
    AccessKey(AccessKey),
}

impl Caller {
    /// Returns the id of the user; `None` for the key of an organization.
    pub fn user_id(&self) -> Option<&str> {
        match self {
            Self::Session(session) => Some(&session.user.id),
            Self::AccessKey(key) => key.user_id.as_deref(),
        }
    }

    /// Returns the id of the organization in which the caller acts. Behind a guard with a permission, there is one.
    pub fn organization_id(&self) -> Option<&str> {
        match self {
            Self::Session(session) => Some(&session.organization.as_ref()?.id),
            Self::AccessKey(key) => key.organization_id.as_deref(),
        }
    }

    /// True if the caller has a permission in that organization.
    pub fn has(&self, permission: &str) -> bool {
        match self {
            Self::Session(session) => session.has(permission),
            Self::AccessKey(key) => key.has(permission),
        }
    }

    /// True if that organization has a feature.
    pub fn has_feature(&self, feature: &str) -> bool {
        match self {
            Self::Session(session) => session.has_feature(feature),
            Self::AccessKey(key) => key.has_feature(feature),
        }
    }
}
