//! Export of all personal data that is stored about a user.

use std::collections::BTreeMap;

use janua_base::ids::DeviceId;
use janua_base::timestamp::Timestamp;
use janua_state::features::personal_data::{Export, MembershipData};
use janua_state::frame::permission::Permissions;
use janua_state::identity::device_tokens::DeviceToken;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::organizations::Invitation;
use janua_state::identity::users::{Device, LdapIdentity};
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::{ManagedUser, Passkey, SecondFactorStatus, Session};
use crate::call::Call;
use crate::capability::ExportField;
use crate::error::Error;

/// All data that is stored about a user. Secrets (password hashes, tokens, codes) are excluded,
/// because they contain no personal information.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Exported {
    /// The account with its profile and custom data.
    #[schema(value_type = ManagedUser)]
    user: ManagedUser,
    /// Email addresses and usernames that the account has had before.
    #[schema(example = json!(["alice@example.org"]))]
    former_login_names: Vec<String>,
    /// Last version of the terms that the user has accepted; `null` if there is none.
    #[schema(example = "2025-01")]
    accepted_terms: Option<String>,
    /// Names of the tenant's groups of which the user is a direct member.
    #[schema(example = json!(["Sales"]))]
    groups: Vec<String>,
    /// Memberships of the user, with their roles.
    organizations: Vec<ExportedMembership>,
    /// Names of the organizations that the user has left while suspended. The suspension applies after a return.
    #[schema(example = json!(["Globex"]))]
    suspended_in: Vec<String>,
    /// Open invitations to the user's verified email address.
    invitations: Vec<ExportedInvitation>,
    /// Entries of the user in directories. With the `type` `scim`, `attributes` has everything that the directory has sent.
    #[schema(value_type = Vec<Object>)]
    directories: Vec<Value>,
    /// Active sessions of the user.
    sessions: Vec<Session>,
    /// Devices that the user has signed in from.
    devices: Vec<ExportedDevice>,
    /// Accounts at identity providers that are login methods of the user.
    identities: Vec<ExportedIdentity>,
    /// Passkeys that the user has registered.
    passkeys: Vec<Passkey>,
    /// Second factors that the user has set up, without their secrets.
    mfa: SecondFactorStatus,
    /// Applications that the user has authorized, as in `GET /users/me/grants`.
    #[schema(value_type = Vec<Object>)]
    grants: Vec<Value>,
    /// Keys of the user, without their secrets. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>, required = false)]
    credentials: Vec<Value>,
    /// Events in the audit log about the user, oldest first, up to the requested limit.
    #[schema(value_type = Vec<Object>)]
    events: Vec<Value>,
    /// True if no later events exist.
    events_complete: bool,
    /// Value of `after` for the next page of events. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 1042, nullable = false)]
    next: Option<u64>,
}

impl Exported {
    /// Converts the data about a user, and adds that of the extensions.
    pub async fn of(call: &Call, export: Export) -> Result<Self, Error> {
        let mut grants = Vec::new();
        let mut credentials = Vec::new();
        let mut directories = Vec::from_iter(export.ldap.as_ref().map(ldap_entry));
        for (field, list) in &call.app.exports {
            let entries = list(call, export.user.profile.id).await?;
            match field {
                ExportField::Grants => grants.extend(entries),
                ExportField::Credentials => credentials.extend(entries),
                ExportField::Directories => directories.extend(entries),
            }
        }
        let current = call.session().ok().map(|caller| caller.session());
        let sessions = export.sessions.into_iter().map(|one| Session::of(call, one, current));
        let devices =
            export.devices.iter().map(|one| ExportedDevice::of(one, &export.device_tokens));
        Ok(Self {
            user: ManagedUser::of(call.tenant()?, export.user),
            former_login_names: export.former_names,
            accepted_terms: export.accepted_terms,
            groups: export.groups,
            organizations: export.memberships.into_iter().map(Into::into).collect(),
            suspended_in: export.retained_suspensions,
            invitations: export.invitations.into_iter().map(Into::into).collect(),
            directories,
            sessions: sessions.collect::<Result<_, _>>()?,
            devices: devices.collect(),
            identities: export.identities.into_iter().map(ExportedIdentity::from).collect(),
            passkeys: export.passkeys.into_iter().map(Passkey::from).collect(),
            mfa: export.factors.into(),
            grants,
            credentials,
            events: export.events,
            events_complete: export.next.is_none(),
            next: export.next,
        })
    }

    /// Returns the position after which the next page of events starts, if there is one.
    pub const fn next(&self) -> Option<u64> {
        self.next
    }

    /// Appends the next page of events.
    pub fn append(&mut self, next: Self) {
        self.events.extend(next.events);
        (self.events_complete, self.next) = (next.events_complete, next.next);
    }
}

/// A device that a user has signed in from.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedDevice {
    /// Unique id of the device.
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: DeviceId,
    /// Time of the last login on this device.
    last_seen_at: Timestamp,
    /// Beginning of the device's user agent; `null` if none is stored.
    #[schema(example = "Mozilla/5.0")]
    user_agent: Option<String>,
}

/// An account at an identity provider that is a login method, with the profile data from the
/// provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedIdentity {
    /// Name of the provider, or id of the single sign-on connection.
    #[schema(example = "google")]
    provider: String,
    /// Identifier of the account at the provider.
    #[schema(example = "110248495921238986420")]
    subject: String,
    /// Email address that the provider has sent; `null` if it sent none.
    #[schema(example = "alice@example.com")]
    email: Option<String>,
    /// Given name that the provider has sent; `null` if it sent none.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name that the provider has sent; `null` if it sent none.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// URL of the profile picture at the provider; `null` if there is none.
    #[schema(example = "https://example.com/alice.png")]
    avatar: Option<String>,
    /// Time at which the identity was linked to the user.
    linked_at: Timestamp,
    /// Time of the last login with this identity, or else of the linking.
    last_used_at: Timestamp,
}

impl From<Identity> for ExportedIdentity {
    fn from(identity: Identity) -> Self {
        Self {
            provider: identity.account.provider,
            subject: identity.account.subject,
            email: identity.account.email,
            first_name: identity.account.first_name,
            last_name: identity.account.last_name,
            avatar: identity.account.avatar,
            linked_at: identity.linked,
            last_used_at: identity.last_used,
        }
    }
}

impl ExportedDevice {
    fn of(device: &Device, tokens: &[DeviceToken]) -> Self {
        let token = tokens.iter().find(|token| token.device == device.id);
        let user_agent = token.and_then(|token| token.user_agent.clone());
        Self { id: device.id, last_seen_at: device.last_seen, user_agent }
    }
}

/// A membership of a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedMembership {
    /// Id of the organization.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Roles of the member, the main one first.
    #[schema(example = json!(["member"]))]
    roles: Vec<String>,
    /// Display names of these roles, in the same order.
    #[schema(example = json!(["member"]))]
    role_names: Vec<String>,
    /// Permissions that the member has without a role.
    #[schema(example = json!(["audit:read"]))]
    permissions: Vec<String>,
    /// Permissions for single resources, by the id of the resource.
    #[schema(example = json!({ "doc_42": ["documents:read"] }))]
    resources: BTreeMap<String, Vec<String>>,
    /// Names of the member's groups in the organization's directory or identity provider.
    #[schema(example = json!(["Sales"]))]
    groups: Vec<String>,
    /// True if the organization's directory has deactivated the membership of a guest.
    suspended: bool,
    /// Time at which the user joined.
    joined_at: Timestamp,
}

impl From<MembershipData> for ExportedMembership {
    fn from(data: MembershipData) -> Self {
        let MembershipData { organization_name, member, role_names, groups, resources } = data;
        let names = |all: &Permissions| Vec::from_iter(all.iter().map(ToString::to_string));
        let resources = resources.into_iter().map(|one| (one.resource, names(&one.permissions)));
        Self {
            id: member.organization.to_string(),
            name: organization_name,
            roles: member.roles().map(|role| role.name()).collect(),
            role_names,
            permissions: names(&member.permissions),
            resources: resources.collect(),
            groups,
            suspended: member.is_suspended,
            joined_at: member.joined,
        }
    }
}

/// An open invitation of a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedInvitation {
    /// Name of the inviting organization.
    #[schema(example = "Acme")]
    organization_name: String,
    /// Role that the invitation gives.
    #[schema(example = "member")]
    role: String,
    /// Message of the inviting person; `null` if there is none.
    #[schema(example = "Welcome to the team")]
    message: Option<String>,
    /// Time at which the invitation was created.
    created_at: Timestamp,
}

impl From<(String, Invitation)> for ExportedInvitation {
    fn from((organization_name, invitation): (String, Invitation)) -> Self {
        let Invitation { role, message, created, .. } = invitation;
        Self { organization_name, role: role.name(), message, created_at: created }
    }
}

/// The link of an account to its LDAP entry. The profile and the groups have the entry's attributes.
fn ldap_entry(identity: &LdapIdentity) -> Value {
    let entry: String = identity.entry.iter().map(|byte| format!("{byte:02x}")).collect();
    json!({ "type": "ldap", "connectionId": identity.connection.to_string(), "entryId": entry })
}
