//! Members of organizations, and invitations.

use std::time::SystemTime;

use http::Method;
use serde::Deserialize;
use serde_json::json;

use super::fields::{Fields, setters, time};
use super::roles::custom_role_id;
use super::{ApiError, Call, Client, List, Status};

/// The members of one organization; see [`Tenant::members`](super::Tenant::members).
///
/// A role is named by its [key](super::Role::key), such as `owner`, `admin`, `member` or `viewer`.
#[derive(Debug, Clone)]
pub struct Members {
    pub(super) client: Client,
    pub(super) organization: String,
}

/// A user in an organization.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Member {
    /// Id of the user.
    pub id: String,
    /// Email address, if the account has one.
    pub email: Option<String>,
    /// Username, if the account has one.
    pub username: Option<String>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// Key of the main role.
    pub role: String,
    /// Keys of all roles, the main one first.
    pub roles: Vec<String>,
    /// The party that decides the roles.
    pub role_source: RoleSource,
    /// The permissions that the member holds.
    pub permissions: Vec<String>,
    /// State of the membership.
    pub status: Status,
    /// Time at which the user joined.
    #[serde(deserialize_with = "time")]
    pub joined_at: SystemTime,
}

/// The party that decides the roles of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RoleSource {
    /// People give the roles, for example with [`Members::set_role`].
    Manual,
    /// The roles follow from the member's groups and the role mapping of the organization.
    Groups,
}

impl Members {
    /// Lists the members.
    pub fn list(&self) -> List<Member> {
        List::new(self.call(Method::GET, "", &[]), "members")
    }

    /// Returns a member.
    ///
    /// # Errors
    ///
    /// The user is no member (`resource_not_found`).
    pub async fn get(&self, user_id: &str) -> Result<Member, ApiError> {
        self.call(Method::GET, "/{}", &[user_id]).send().await
    }

    /// Adds a user without an invitation. Only the backend may do that.
    ///
    /// # Errors
    ///
    /// The user is a member already (`member_already_exists`), or no seat is free (`member_limit_reached`).
    pub async fn add(&self, user_id: &str, role: &str) -> Result<Member, ApiError> {
        self.call(Method::POST, "", &[])
            .json(&json!({ "userId": user_id, "role": role }))
            .send()
            .await
    }

    /// Gives a member one role, which replaces all other roles and the direct permissions.
    ///
    /// # Errors
    ///
    /// The organization would lose its only owner (`last_owner`). A user gives a role with more permissions than their
    /// own (`insufficient_permissions`). Groups decide the member's roles, and the role is not `owner`
    /// (`managed_by_directory`).
    pub async fn set_role(&self, user_id: &str, role: &str) -> Result<Member, ApiError> {
        self.call(Method::POST, "/{}/role", &[user_id]).json(&json!({ "role": role })).send().await
    }

    /// Gives a member one of your own roles, in addition to the present ones.
    ///
    /// # Errors
    ///
    /// The role is `owner`, `admin`, `member` or `viewer` (`validation_error`): use [`set_role`](Self::set_role).
    /// The role or the member does not exist (`resource_not_found`). A user gives a role with more permissions than
    /// their own (`insufficient_permissions`). Groups decide the member's roles (`managed_by_directory`).
    pub async fn add_role(&self, user_id: &str, role: &str) -> Result<Member, ApiError> {
        let call = self.client.at(Method::POST, "/roles/{}/members", &[&custom_role_id(role)?]);
        let call = call.header("x-organization-id", &self.organization);
        call.json(&json!({ "userId": user_id })).send().await
    }

    /// Takes one of your own roles from a member. A member who loses the main role becomes a `viewer`, and has only
    /// the permissions of that role.
    ///
    /// # Errors
    ///
    /// As for [`add_role`](Self::add_role).
    pub async fn remove_role(&self, user_id: &str, role: &str) -> Result<(), ApiError> {
        let call = self.client.at(
            Method::DELETE,
            "/roles/{}/members/{}",
            &[&custom_role_id(role)?, user_id],
        );
        call.header("x-organization-id", &self.organization).done().await
    }

    /// Removes a member. Guards on all nodes refuse the member's next request.
    ///
    /// # Errors
    ///
    /// The user is no member (`resource_not_found`), or the only owner (`last_owner`).
    pub async fn remove(&self, user_id: &str) -> Result<(), ApiError> {
        self.call(Method::DELETE, "/{}", &[user_id]).done().await
    }

    fn call(&self, method: Method, rest: &str, ids: &[&str]) -> Call {
        let template = format!("/organizations/{{}}/members{rest}");
        self.client.at(method, &template, &[&[&*self.organization], ids].concat())
    }
}

impl List<Member> {
    /// Selects the members with a role.
    pub fn role(self, role: &str) -> Self {
        self.with("role", role)
    }

    /// Selects members by a part of their name or email address.
    pub fn search(self, text: &str) -> Self {
        self.with("search", text)
    }
}

/// The invitations of one organization; see [`Tenant::invitations`](super::Tenant::invitations).
#[derive(Debug, Clone)]
pub struct Invitations {
    pub(super) client: Client,
    pub(super) organization: String,
}

/// An open invitation.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Invitation {
    /// Id of the invitation.
    #[serde(rename = "inviteId")]
    pub id: String,
    /// Email address of the invited person.
    pub email: String,
    /// Key of the role that the person receives.
    pub role: String,
    /// Time at which the invitation ends.
    #[serde(deserialize_with = "time")]
    pub expires_at: SystemTime,
}

/// The values of a new invitation.
#[derive(Debug, Clone)]
#[must_use]
pub struct NewInvitation(Fields);

impl NewInvitation {
    /// Begins an invitation to an email address.
    pub fn to(email: &str) -> Self {
        Self(Fields::default().with("email", email))
    }
}

setters!(NewInvitation => {
    /// Sets the key of the role; `member` by default.
    role(&str) = "role";
    /// Grants permissions in addition to the role.
    permissions(&[&str]) = "permissions";
    /// Adds a personal message to the mail.
    message(&str) = "message";
    /// Sets the page that the new member opens first, in place of your home page. The tenant must allow the URL.
    redirect_url(&str) = "redirectUrl";
});

impl Invitations {
    /// Invites a person by mail. The link leads through the hosted pages into your application.
    ///
    /// # Errors
    ///
    /// The person is a member already (`member_already_exists`), or no seat is free (`member_limit_reached`).
    pub async fn create(&self, invitation: NewInvitation) -> Result<Invitation, ApiError> {
        self.call(Method::POST, "", &[]).json(&invitation.0).send().await
    }

    /// Lists the open invitations.
    pub fn list(&self) -> List<Invitation> {
        List::new(self.call(Method::GET, "", &[]), "invites")
    }

    /// Mails an invitation again, with a new link.
    ///
    /// # Errors
    ///
    /// The invitation has ended (`resource_not_found`).
    pub async fn resend(&self, id: &str) -> Result<Invitation, ApiError> {
        self.call(Method::POST, "/{}/resend", &[id]).send().await
    }

    /// Ends an invitation.
    ///
    /// # Errors
    ///
    /// The invitation has ended already (`resource_not_found`).
    pub async fn revoke(&self, id: &str) -> Result<(), ApiError> {
        self.call(Method::DELETE, "/{}", &[id]).done().await
    }

    fn call(&self, method: Method, rest: &str, ids: &[&str]) -> Call {
        let template = format!("/organizations/{{}}/invites{rest}");
        self.client.at(method, &template, &[&[&*self.organization], ids].concat())
    }
}
