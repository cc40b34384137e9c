//! Typed calls of the API: users, organizations, roles, events, and the operation of the cluster.
//!
//! A call passes the same rules as a request to the REST API, but in memory. It works on any node, and needs no key.
//!
//! | handle | acts as | rate limit |
//! |---|---|---|
//! | [`Node::tenant`](crate::Node::tenant) | your backend, with all rights in one tenant | none for `limits.api` |
//! | [`Session::client`](crate::Session::client) | a signed-in user, with that user's rights | that of the session |
//! | [`Node::cluster`](crate::Node::cluster) | the operator | none for `limits.api` |
//!
//! ```
//! use janua::api::{NewInvitation, NewOrganization, NewUser};
//!
//! # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let janua = janua::Node::temporary().await?;
//! let tenant = janua.tenant("default");
//! let ada = tenant.users().create(NewUser::with_email("ada@example.com").first_name("Ada")).await?;
//! let acme = tenant.organizations().create(NewOrganization::named("Acme").owner(&ada.id)).await?;
//! tenant.invitations(&acme.id).create(NewInvitation::to("bob@example.com").role("admin")).await?;
//!
//! let members = tenant.members(&acme.id).list().all().await?;
//! assert_eq!(members[0].role, "owner");
//! # Ok(()) }
//! ```
//!
//! If another node leads the tenant, a call moves there.

mod audit;
mod call;
mod cluster;
mod error;
mod events;
mod fields;
mod list;
mod members;
mod organizations;
mod roles;
mod users;

use std::net::IpAddr;

#[doc(no_inline)]
pub use http::{Method, StatusCode};
#[doc(no_inline)]
pub use serde_json::{Value, json};

pub use self::audit::{AuditEvent, NewEvent};
pub use self::call::Call;
pub(crate) use self::call::Client;
pub use self::cluster::{Backup, Cluster, ClusterStatus, Health, NodeStatus};
pub use self::error::{ApiError, Detail};
pub use self::events::{Event, EventCursor, EventKind, Events, InvalidEventCursor, Subscription};
pub use self::list::List;
pub use self::members::{Invitation, Invitations, Member, Members, NewInvitation, RoleSource};
pub use self::organizations::{
    JoinableOrganization, Membership, NewOrganization, Organization, OrganizationChanges,
    OrganizationSettings, Organizations, RoleMapping, SetupLink, SetupLinks,
};
pub use self::roles::{NewPermission, NewRole, Permission, Role, RoleChanges, Roles};
pub use self::users::{NewUser, Status, User, UserChanges, UserSession, UserSessions, Users};

/// The typed calls in one tenant, as your backend or as a user. Clones share the node, so it suits axum's `State`.
///
/// It does not keep the node running. The audit log names the backend as `operator`.
#[derive(Debug, Clone)]
pub struct Tenant(Client);

impl Tenant {
    pub(crate) fn new(client: Client) -> Self {
        Self(client)
    }

    /// Returns the calls for users.
    pub fn users(&self) -> Users {
        Users(self.0.clone())
    }

    /// Returns the calls for the sessions of a user.
    pub fn sessions(&self, user_id: &str) -> UserSessions {
        UserSessions { client: self.0.clone(), user: user_id.into() }
    }

    /// Returns the calls for organizations.
    pub fn organizations(&self) -> Organizations {
        Organizations(self.0.clone())
    }

    /// Returns the calls for the members of an organization.
    pub fn members(&self, organization_id: &str) -> Members {
        Members { client: self.0.clone(), organization: organization_id.into() }
    }

    /// Returns the calls for the invitations of an organization.
    pub fn invitations(&self, organization_id: &str) -> Invitations {
        Invitations { client: self.0.clone(), organization: organization_id.into() }
    }

    /// Returns the calls for the links with which an organization sets up single sign-on and SCIM.
    pub fn setup_links(&self, organization_id: &str) -> SetupLinks {
        SetupLinks { client: self.0.clone(), organization: organization_id.into() }
    }

    /// Returns the calls for permissions, and for the roles that all organizations share.
    pub fn roles(&self) -> Roles {
        Roles { client: self.0.clone(), organization: None }
    }

    /// Returns the calls for the roles of one organization.
    pub fn roles_of(&self, organization_id: &str) -> Roles {
        Roles { client: self.0.clone(), organization: Some(organization_id.into()) }
    }

    /// Lists the audit log, newest first.
    pub fn audit_log(&self) -> List<AuditEvent> {
        List::new(self.0.call(Method::POST, "/audit/events"), "events")
    }

    /// Prepares a stream of [`Events`], with which your application follows changes without a webhook.
    pub fn events(&self) -> Subscription {
        Subscription::new(self.0.clone())
    }

    /// Prepares a call of any other endpoint. A running node documents them all at `/docs`, below its public URL.
    ///
    /// The path is not encoded. Do not put a visitor's text into it: the backend may also call the operator's endpoints.
    ///
    /// ```
    /// # async fn example(tenant: janua::api::Tenant) -> Result<(), janua::ApiError> {
    /// use janua::api::{Method, Value, json};
    ///
    /// let settings = json!({ "settings": { "accessKeys": { "enabled": true } } });
    /// let changed: Value = tenant.call(Method::PATCH, "/tenant").json(&settings).send().await?;
    /// # Ok(()) }
    /// ```
    pub fn call(&self, method: Method, path: &str) -> Call {
        self.0.call(method, path)
    }

    /// Returns calls that the audit log records with this IP address, in place of loopback.
    ///
    /// Set the visitor's address before you [`call`](Self::call) a login endpoint. All visitors would otherwise share
    /// one `limits.authentication`.
    #[must_use]
    pub fn for_visitor(&self, address: IpAddr) -> Self {
        Self(self.0.clone().at_address(address))
    }
}
