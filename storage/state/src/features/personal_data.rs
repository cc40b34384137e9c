//! Data about a user, as the use cases return it to the HTTP layer.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use serde_json::Value;

use crate::features::mfa::Factors;
use crate::frame::pagination::PageRequest;
use crate::frame::view::View;
use crate::identity::device_tokens::{DeviceToken, DeviceTokens};
use crate::identity::groups::Scope;
use crate::identity::linked_accounts::Identity;
use crate::identity::organizations::suspensions::RetainedSuspension;
use crate::identity::organizations::{Invitation, Member, Organization};
use crate::identity::roles::ResourceGrant;
use crate::identity::sessions::Session;
use crate::identity::users::{Device, FormerAddress, LdapIdentity, ManagedUser, Passkey, User};

/// All data about a user.
#[derive(Debug)]
pub struct Export {
    /// The user, as administrators see them.
    pub user: ManagedUser,
    /// Devices from which the user logged in.
    pub devices: Vec<Device>,
    pub device_tokens: Vec<DeviceToken>,
    /// Email addresses and usernames that the account has had.
    pub former_names: Vec<String>,
    pub accepted_terms: Option<String>,
    pub ldap: Option<LdapIdentity>,
    /// Names of the direct groups of the tenant.
    pub groups: Vec<String>,
    pub memberships: Vec<MembershipData>,
    /// Names of the organizations that the user has left while suspended.
    pub retained_suspensions: Vec<String>,
    /// Open invitations to the verified email address, each with the name of its organization.
    pub invitations: Vec<(String, Invitation)>,
    pub factors: SecondFactors,
    /// Passkeys, oldest first.
    pub passkeys: Vec<Passkey>,
    /// Accounts at providers that are login methods of the user.
    pub identities: Vec<Identity>,
    /// Active sessions, oldest first.
    pub sessions: Vec<Session>,
    /// Events about the user, as in the audit log, oldest first.
    pub events: Vec<Value>,
    /// Sequence number after which the next page of events starts, if there is one.
    pub next: Option<u64>,
}

impl Export {
    /// Reads the data of a user, without sessions and events.
    pub fn of(view: &View<'_>, user: User, now: Timestamp) -> Result<Self, StorageError> {
        let id = user.profile.id;
        let mut memberships = Vec::new();
        for (organization, member) in view.organizations_of(id)? {
            memberships.push(MembershipData::of(view, organization.name, &member)?);
        }
        let mut retained_suspensions = Vec::new();
        for RetainedSuspension(organization) in view.list::<RetainedSuspension>(id)? {
            retained_suspensions
                .extend(view.get::<Organization>(organization)?.map(|one| one.name));
        }
        let mut invitations = Vec::new();
        for invitation in view.invitations_for(&user, &PageRequest::all(), now)?.items {
            let organization = view.get::<Organization>(invitation.organization)?;
            invitations.extend(organization.map(|one| (one.name, invitation)));
        }
        Ok(Self {
            devices: user.devices.clone(),
            device_tokens: view.get::<DeviceTokens>(id)?.map(|all| all.0).unwrap_or_default(),
            former_names: view
                .list::<FormerAddress>(id)?
                .into_iter()
                .map(|one| one.email)
                .collect(),
            accepted_terms: user.accepted_terms.clone(),
            ldap: user.ldap.clone(),
            groups: group_names(view, Scope::Tenant, id)?,
            memberships,
            retained_suspensions,
            invitations,
            factors: SecondFactors::of(view, id)?,
            passkeys: view.list(id)?,
            identities: view.list(id)?,
            sessions: Vec::new(),
            events: Vec::new(),
            next: None,
            user: ManagedUser::new(view, user, now)?,
        })
    }
}

/// The data about a user in one organization.
#[derive(Debug)]
pub struct MembershipData {
    pub organization_name: String,
    pub member: Member,
    /// Display names of the member's roles, the main one first.
    pub role_names: Vec<String>,
    /// Names of the groups from the directory and from logins.
    pub groups: Vec<String>,
    pub resources: Vec<ResourceGrant>,
}

impl MembershipData {
    fn of(
        view: &View<'_>,
        organization_name: String,
        member: &Member,
    ) -> Result<Self, StorageError> {
        let member = view.effective_member(member)?.into_owned();
        let mut role_names = Vec::new();
        for role in member.roles() {
            let content = view.role_content(member.organization, role)?;
            role_names.push(content.map_or_else(|| role.name(), |(name, _)| name));
        }
        let mut groups = group_names(view, Scope::Organization(member.organization), member.user)?;
        for name in member.login_groups.iter().flat_map(|login| &login.names) {
            if !groups.contains(name) {
                groups.push(name.clone());
            }
        }
        let resources = view.all_resource_grants(&member)?;
        Ok(Self { organization_name, member, role_names, groups, resources })
    }
}

fn group_names(view: &View<'_>, scope: Scope, user: UserId) -> Result<Vec<String>, StorageError> {
    view.scim_groups_of(scope, user)?.map(|group| group.map(|group| group.name)).collect()
}

/// Second factors of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecondFactors {
    /// Time since which codes of an app are required; `None` without an app.
    pub totp: Option<Timestamp>,
    /// Number of unused backup codes.
    pub backup_codes: usize,
    /// Number of passkeys.
    pub passkeys: usize,
}

impl SecondFactors {
    /// Reads the second factors of a user.
    pub fn of(view: &View<'_>, user: UserId) -> Result<Self, StorageError> {
        let factors: Factors = view.get(user)?.unwrap_or_default();
        Ok(Self {
            totp: factors.totp.map(|app| app.enrolled),
            backup_codes: factors.backup_codes.len(),
            passkeys: view.list::<Passkey>(user)?.len(),
        })
    }
}
