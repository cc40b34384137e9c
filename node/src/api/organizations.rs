//! Organizations and their setup links.

use std::collections::BTreeMap;
use std::fmt;
use std::time::SystemTime;

use http::Method;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::fields::{Fields, setters, time};
use super::{ApiError, Call, Client, List};

/// The organizations of a tenant; see [`Tenant::organizations`](super::Tenant::organizations).
#[derive(Debug, Clone)]
pub struct Organizations(pub(super) Client);

/// A customer of your product.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Organization {
    /// Permanent id, `org_…`.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Name for URLs. It is unique in the tenant.
    pub slug: String,
    /// The organization's id in your own database.
    pub external_id: Option<String>,
    /// The granted features: `sso`, `scim`, `domains`, `webhooks`, and your own, such as `app:reports`.
    pub features: Vec<String>,
    /// Maximum number of seats; `None` for no limit.
    pub max_members: Option<u32>,
    /// Number of members that count for that limit.
    pub seats_used: u32,
    /// Your own values.
    pub metadata: Map<String, Value>,
    /// Time of the creation.
    #[serde(deserialize_with = "time")]
    pub created_at: SystemTime,
}

/// An organization of a user.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Membership {
    /// The organization.
    #[serde(flatten)]
    pub organization: Organization,
    /// The [keys](super::Role::key) of the user's roles there.
    #[serde(rename = "userRoles")]
    pub roles: Vec<String>,
}

/// The rules of an organization for the sessions and access keys of its members.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct OrganizationSettings {
    /// True if members need a second factor.
    pub mfa_required: bool,
    /// True if members, and all email addresses of its verified domains, need the organization's identity provider.
    pub sso_required: bool,
    /// The networks from which members may act, as CIDRs; empty for all.
    pub allowed_ip_ranges: Vec<String>,
    /// Seconds without activity after which a member must sign in again.
    pub session_timeout: Option<u32>,
}

/// The roles that an organization gives through single sign-on and its directory.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct RoleMapping {
    /// The [key](super::Role::key) of the role with which members join.
    pub default_role: String,
    /// The key of the role that each group adds. With an entry, groups decide the roles of these members.
    pub groups: BTreeMap<String, String>,
}

/// The values of a new organization.
#[derive(Debug, Clone)]
#[must_use]
pub struct NewOrganization(Fields);

/// Changes to an organization. Other fields keep their values.
#[derive(Debug, Clone, Default)]
#[must_use]
pub struct OrganizationChanges(Fields);

impl NewOrganization {
    /// Begins an organization with a display name.
    pub fn named(name: &str) -> Self {
        Self(Fields::default().with("name", name))
    }
}

setters!(NewOrganization => {
    /// Makes the user with this id the first owner. In a call as a user, that user is the owner.
    owner(&str) = "ownerId";
});

setters!(OrganizationChanges => {
    /// Sets the display name.
    name(&str) = "name";
});

setters!(NewOrganization, OrganizationChanges => {
    /// Sets the name for URLs. A new organization derives it from its name by default.
    slug(&str) = "slug";
    /// Sets the organization's id in your own database. It is unique in the tenant.
    external_id(&str) = "externalId";
    /// Sets all granted features: `sso`, `scim`, `domains`, `webhooks`, and your own, such as `app:reports`.
    features(&[&str]) = "features";
    /// Limits the number of seats; `None` removes the limit.
    max_members(Option<u32>) = "maxMembers";
    /// Sets a JSON object with your own values.
    metadata(Value) = "metadata";
    /// Demands a second factor from all members. An access key that a member has created without one stops working,
    /// until the member signs in with a second factor and rotates it.
    mfa_required(bool) = "settings.mfaRequired";
    /// Demands a login through the organization's identity provider, also from the authors of access keys. Set up that
    /// provider first, or no member can enter.
    sso_required(bool) = "settings.ssoRequired";
    /// Lets the tenant's providers count as single sign-on while no connection is enabled.
    sso_fallback(bool) = "settings.ssoFallback";
    /// Admits members only from these networks, as CIDRs. An empty list admits all. The list also applies to owners, so
    /// only the backend can correct one that excludes them.
    allowed_ip_ranges(&[&str]) = "settings.allowedIpRanges";
    /// Sets the seconds without activity after which a member must sign in again; `None` removes the timeout.
    session_timeout(Option<u32>) = "settings.sessionTimeout";
});

impl Organizations {
    /// Creates an organization.
    ///
    /// # Errors
    ///
    /// Another organization has the slug (`slug_taken`) or the external id (`external_id_taken`).
    pub async fn create(&self, organization: NewOrganization) -> Result<Organization, ApiError> {
        self.0.call(Method::POST, "/organizations").json(&organization.0).send().await
    }

    /// Returns the organization with an id.
    ///
    /// # Errors
    ///
    /// No organization has the id (`organization_not_found`).
    pub async fn get(&self, id: &str) -> Result<Organization, ApiError> {
        self.0.at(Method::GET, "/organizations/{}", &[id]).send().await
    }

    /// Returns the rules of an organization.
    ///
    /// # Errors
    ///
    /// No organization has the id (`organization_not_found`).
    pub async fn settings(&self, id: &str) -> Result<OrganizationSettings, ApiError> {
        #[derive(Deserialize)]
        struct Reply {
            settings: OrganizationSettings,
        }
        Ok(self.0.at(Method::GET, "/organizations/{}", &[id]).send::<Reply>().await?.settings)
    }

    /// Lists all organizations; in a call as a user, those of that user.
    pub fn list(&self) -> List<Organization> {
        List::new(self.0.call(Method::GET, "/organizations"), "organizations")
    }

    /// Changes an organization. A stricter rule applies to the next request of each member.
    ///
    /// # Errors
    ///
    /// As for [`create`](Self::create), or no organization has the id.
    pub async fn update(
        &self,
        id: &str,
        changes: OrganizationChanges,
    ) -> Result<Organization, ApiError> {
        self.0.at(Method::PATCH, "/organizations/{}", &[id]).json(&changes.0).send().await
    }

    /// Returns the role mapping of an organization.
    ///
    /// # Errors
    ///
    /// No organization has the id (`organization_not_found`).
    pub async fn role_mapping(&self, id: &str) -> Result<RoleMapping, ApiError> {
        self.0.at(Method::GET, "/organizations/{}/role-mapping", &[id]).send().await
    }

    /// Replaces the role mapping of an organization. Each entry is a group and the key of its role.
    ///
    /// # Errors
    ///
    /// A role is unknown or `owner`, or an entry has a system role below the default role (`validation_error`).
    pub async fn set_role_mapping(
        &self,
        id: &str,
        default_role: &str,
        groups: &[(&str, &str)],
    ) -> Result<RoleMapping, ApiError> {
        let groups = BTreeMap::from_iter(groups.iter().copied());
        let call = self.0.at(Method::PUT, "/organizations/{}/role-mapping", &[id]);
        call.json(&json!({ "defaultRole": default_role, "groups": groups })).send().await
    }

    /// Makes another member the owner.
    ///
    /// # Errors
    ///
    /// The user is no member (`resource_not_found`).
    pub async fn transfer(&self, id: &str, user_id: &str) -> Result<Organization, ApiError> {
        let call = self.0.at(Method::POST, "/organizations/{}/transfer", &[id]);
        call.json(&json!({ "userId": user_id })).send().await
    }

    /// Deletes an organization. Its members keep their accounts.
    ///
    /// # Errors
    ///
    /// No organization has the id (`organization_not_found`).
    pub async fn delete(&self, id: &str) -> Result<(), ApiError> {
        self.0.at(Method::DELETE, "/organizations/{}", &[id]).done().await
    }

    /// In a call [as a user](crate::Session::client), accepts the invitation whose link has this token.
    ///
    /// # Errors
    ///
    /// The token is unknown or has ended (`invalid_token`), or the invitation is for another email address.
    pub async fn accept_invitation(&self, token: &str) -> Result<(), ApiError> {
        let call = self.0.call(Method::POST, "/organizations/invites/accept");
        call.json(&json!({ "token": token })).done().await
    }

    /// Turns joining by a verified domain of an organization on or off.
    ///
    /// # Errors
    ///
    /// The organization lacks the domain (`resource_not_found`), or has not verified it (`domain_not_verified`).
    pub async fn set_auto_join(&self, id: &str, domain: &str, is_on: bool) -> Result<(), ApiError> {
        let call = self.0.at(Method::PATCH, "/organizations/{}/domains/{}", &[id, domain]);
        call.json(&json!({ "autoJoin": is_on })).done().await
    }

    /// In a call [as a user](crate::Session::client), lists the organizations that the user may [join](Self::join).
    ///
    /// # Errors
    ///
    /// The session has ended.
    pub async fn joinable(&self) -> Result<Vec<JoinableOrganization>, ApiError> {
        #[derive(Deserialize)]
        struct Reply {
            organizations: Vec<JoinableOrganization>,
        }
        let call = self.0.call(Method::GET, "/users/me/joinable-organizations");
        Ok(call.send::<Reply>().await?.organizations)
    }

    /// In a call [as a user](crate::Session::client), joins an organization by the domain of the user's verified address.
    ///
    /// # Errors
    ///
    /// It is not open to the user (`organization_not_found`), or has no free seat (`member_limit_reached`).
    pub async fn join(&self, id: &str) -> Result<(), ApiError> {
        self.0.at(Method::POST, "/organizations/{}/join", &[id]).done().await
    }

    /// In a call [as a user](crate::Session::client), selects the organization in which the session acts from now on.
    ///
    /// # Errors
    ///
    /// The user is no member (`organization_not_found`), or fails a rule, such as `mfa_required`.
    pub async fn switch(&self, id: &str) -> Result<(), ApiError> {
        self.0.at(Method::POST, "/organizations/{}/switch", &[id]).done().await
    }
}

/// An organization that a user may [join](Organizations::join).
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct JoinableOrganization {
    /// Permanent id of the organization.
    pub id: String,
    /// Display name.
    pub name: String,
    /// URL of the logo.
    pub logo: Option<String>,
}

impl List<Organization> {
    /// Selects the organization with this id in your own database.
    pub fn external_id(self, id: &str) -> Self {
        self.with("externalId", id)
    }

    /// Selects organizations by a part of their name or slug.
    pub fn search(self, text: &str) -> Self {
        self.with("search", text)
    }
}

/// The setup links of one organization; see [`Tenant::setup_links`](super::Tenant::setup_links).
#[derive(Debug, Clone)]
pub struct SetupLinks {
    pub(super) client: Client,
    pub(super) organization: String,
}

/// A link with which a customer's IT staff set up single sign-on and SCIM. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SetupLink {
    /// The link. Whoever has it can configure the organization's logins.
    pub url: String,
    /// Time at which the link ends.
    #[serde(deserialize_with = "time")]
    pub expires_at: SystemTime,
}

impl fmt::Debug for SetupLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SetupLink").field("expires_at", &self.expires_at).finish_non_exhaustive()
    }
}

impl SetupLinks {
    /// Creates a link.
    ///
    /// # Errors
    ///
    /// The organization does not exist (`organization_not_found`). A user's [client](crate::Session::client) also needs
    /// the permission, and an organization with the feature `sso` or `scim` (`feature_not_enabled`).
    pub async fn create(&self) -> Result<SetupLink, ApiError> {
        self.call(Method::POST).send().await
    }

    /// Creates a link, and mails it.
    ///
    /// # Errors
    ///
    /// As for [`create`](Self::create), or the email address is invalid.
    pub async fn send(&self, email: &str) -> Result<SetupLink, ApiError> {
        self.call(Method::POST).json(&json!({ "email": email })).send().await
    }

    /// Ends all links of the organization.
    ///
    /// # Errors
    ///
    /// The organization does not exist (`organization_not_found`).
    pub async fn revoke_all(&self) -> Result<(), ApiError> {
        self.call(Method::DELETE).done().await
    }

    fn call(&self, method: Method) -> Call {
        self.client.at(method, "/organizations/{}/setup-links", &[&self.organization])
    }
}
