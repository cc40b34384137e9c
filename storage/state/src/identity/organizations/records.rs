//! Records of organizations, members and invitations, with their indexes and reads.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, MessageId, OrganizationId, UserId};
use janua_base::named_enum;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, ImpersonalReply, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::feature_set::GrantedFeatures;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::permission::Permissions;
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;
use crate::identity::roles::records::RoleId;

janua_base::declare_ids! {
    /// An invitation to an organization.
    InvitationId = "inv_";
}

/// An organization. With [`SkippedText`] as `Text`, decoding allocates none of its texts.
///
/// [`SkippedText`]: janua_base::codec::SkippedText
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Organization<Text = String> {
    /// Permanent id of the organization.
    pub id: OrganizationId,
    /// Display name of the organization.
    pub name: Text,
    /// Name of the organization in URLs, unique in the tenant.
    pub slug: Text,
    /// The main domain of the organization, as its owner has entered it.
    pub domain: Option<Text>,
    /// URL of its logo, or the path of an uploaded one.
    pub logo: Option<Text>,
    /// Name of its subscription plan.
    pub plan: Text,
    pub subscription_status: Text,
    /// Id in the tenant's application, unique in the tenant.
    pub external_id: Option<Text>,
    /// A JSON object in text form.
    pub metadata: Text,
    /// The features that the backend has granted to it.
    pub features: GrantedFeatures<Text>,
    /// Maximum size of its records in bytes; `None` for the default of the tenant.
    pub storage_quota: Option<u64>,
    /// The number of its seats; `None` for no limit.
    pub max_members: Option<u32>,
    /// The rules for its members.
    pub settings: Settings<Text>,
    /// Time of creation.
    pub created: Timestamp,
}

/// The rules for the members of an organization.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings<Text = String> {
    /// The domains whose addresses may join. Any address may join if there are none.
    pub allowed_domains: Vec<Text>,
    /// True if the addresses of its verified domains sign in by single sign-on only. Guests need it to act here.
    pub sso_required: bool,
    /// True if members need a second factor.
    pub mfa_required: bool,
    /// True if impersonated sessions cannot act in the organization.
    pub forbids_impersonation: bool,
    /// Seconds without activity after which a session can no longer act in the organization.
    pub session_timeout: Option<u32>,
    /// Time of the last change of `session_timeout`.
    pub session_timeout_changed: Option<Timestamp>,
    /// An earlier timeout has elapsed for the sessions without activity after this time.
    pub idle_cutoff: Option<Timestamp>,
    /// The address ranges (CIDR) from which members may act. Every address is allowed if there are none.
    pub allowed_ip_ranges: Vec<Text>,
    /// True if the providers of the tenant never count as single sign-on.
    pub forbids_sso_fallback: bool,
}

impl<Text> Settings<Text> {
    /// True if only a connection of the organization admits its members.
    pub fn is_closed(&self) -> bool {
        self.sso_required && self.forbids_sso_fallback
    }
}

impl<Text: Serialize + DeserializeOwned> Record for Organization<Text> {
    const KIND: u16 = 23;
    const BOUND: Bound = Bound::Rate(&["account_changes"]);
    type Key<'a> = OrganizationId;
}

impl ImpersonalReply for Organization {}

/// The organization with a slug.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlugOwner(pub OrganizationId);

impl Record for SlugOwner {
    const KIND: u16 = 26;
    const BOUND: Bound = Bound::Per("Organization");
    type Key<'a> = &'a str;
}

/// The organization with an external id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalIdOwner(pub OrganizationId);

impl Record for ExternalIdOwner {
    const KIND: u16 = 131;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// Reads an organization that exists.
pub(crate) fn find(
    context: &ApplyContext<'_, '_>,
    id: OrganizationId,
) -> Result<Organization, ApplyError> {
    Ok(context.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?)
}

/// A member of an organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub organization: OrganizationId,
    pub user: UserId,
    /// The main role.
    pub role: RoleId,
    pub further_roles: Vec<RoleId>,
    pub role_source: RoleSource,
    /// The mapped groups of the last login with a connection, if it had any.
    pub login_groups: Option<LoginGroups>,
    /// Permissions that no role grants.
    pub permissions: Permissions,
    /// True if the directory of the organization has suspended the member.
    pub is_suspended: bool,
    /// Origin of the membership.
    pub admission: Admission,
    /// Time at which the user joined.
    pub joined: Timestamp,
}

impl Record for Member {
    const KIND: u16 = 22;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, UserId);

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        self.end_with_organization(context)
    }
}

impl Reply for Member {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

impl Member {
    /// Creates a member with a role that is set by hand.
    pub fn new(
        organization: OrganizationId,
        user: UserId,
        role: RoleId,
        joined: Timestamp,
    ) -> Self {
        Self {
            organization,
            user,
            role,
            further_roles: Vec::new(),
            role_source: RoleSource::Manual,
            login_groups: None,
            permissions: Permissions::default(),
            is_suspended: false,
            admission: Admission::Ordinary,
            joined,
        }
    }

    /// True if the member owns the organization.
    pub fn is_owner(&self) -> bool {
        self.role == RoleId::OWNER
    }

    /// All roles of the member.
    pub fn roles(&self) -> impl Iterator<Item = RoleId> {
        std::iter::once(self.role).chain(self.further_roles.iter().copied())
    }

    /// The same member with one role that is set by hand, and without further roles and direct permissions.
    ///
    /// Invariant: a new main role replaces everything. Otherwise an administrator could grant themselves every
    /// permission, and so survive a demotion.
    pub(crate) fn with_only_role(&self, role: RoleId) -> Self {
        Self {
            role,
            further_roles: Vec::new(),
            role_source: RoleSource::Manual,
            permissions: Permissions::default(),
            ..self.clone()
        }
    }

    /// The same member without a role. The lowest role replaces the main one, so that the loss grants as little as
    /// possible.
    pub(crate) fn without(&self, role: RoleId) -> Self {
        let mut member = self.clone();
        member.further_roles.retain(|other| *other != role);
        if member.role == role {
            member.role = RoleId::VIEWER;
        }
        member
    }

    /// Updates the index of roles and the counts.
    pub(super) fn count(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: Option<&Self>,
        after: Option<&Self>,
    ) -> Result<(), StorageError> {
        let id = self.organization;
        // The counts of a deleted organization may already be gone.
        let mut counts = context.get::<MemberCounts>(id)?.unwrap_or_default();
        let holds = |member: Option<&Self>, role| {
            member.is_some_and(|member| member.roles().any(|held| held == role))
        };
        if let Some(before) = before {
            counts.total = counts.total.saturating_sub(1);
            for role in before.roles().filter(|role| !holds(after, *role)) {
                let count = counts.by_role.entry(role).or_default();
                *count = count.saturating_sub(1);
                context.delete::<RoleHolder>((id, (role, self.user)));
            }
        }
        if let Some(after) = after {
            counts.total += 1;
            for role in after.roles().filter(|role| !holds(before, *role)) {
                *counts.by_role.entry(role).or_default() += 1;
                context.put::<RoleHolder>((id, (role, self.user)), &RoleHolder(self.user))?;
            }
        }
        counts.by_role.retain(|_, count| *count > 0);
        context.put::<MemberCounts>(id, &counts)
    }
}

named_enum! {
    /// The party that decides the roles and direct permissions of a member.
    RoleSource {
        /// Other members and the backend.
        Manual = "manual",
        /// The member's groups, by the role mapping of the organization.
        Groups = "groups",
    }
}

/// The groups that a connection has reported at a login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoginGroups {
    pub connection: ConnectionId,
    /// The groups that the role mapping names.
    pub names: Vec<String>,
}

/// Origin of a membership, as far as a proof of the address concerns it. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Admission {
    /// The account has joined, or its organization has added it.
    Ordinary,
    /// A server has added the member. No proof changes the membership.
    ByServer,
    /// The membership precedes the proof. It counts for no limit.
    BeforeProof,
    /// As `BeforeProof`, and the user has not selected the organization since. The organization has other members.
    Hidden,
}

impl Admission {
    /// True if the membership counts for the limit of a user's organizations.
    pub(super) fn is_counted(self) -> bool {
        matches!(self, Self::Ordinary | Self::ByServer)
    }
}

/// Entry of the members with a role, in the order of their ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleHolder(pub UserId);

impl Record for RoleHolder {
    const KIND: u16 = 15;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (RoleId, UserId));
}

/// The number of members and invitations of an organization.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberCounts {
    /// All members.
    pub total: u32,
    /// The members with each role.
    pub by_role: BTreeMap<RoleId, u32>,
    /// The invitations that were not accepted yet.
    pub invitations: u32,
    /// The entries in the index of deactivated members.
    pub released_seats: u32,
}

impl Record for MemberCounts {
    const KIND: u16 = 29;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl MemberCounts {
    /// The number of members with a role.
    pub fn with_role(&self, role: RoleId) -> u32 {
        self.by_role.get(&role).copied().unwrap_or_default()
    }
}

/// An invitation that was not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    pub id: InvitationId,
    pub organization: OrganizationId,
    /// Normalized address of the invited person.
    pub email: String,
    /// The main role of the new member.
    pub role: RoleId,
    /// Permissions of the new member that no role grants.
    pub permissions: Permissions,
    /// A message of the inviting person.
    pub message: Option<String>,
    /// The page of an application at which the new member arrives. Its origin is checked at each use.
    pub redirect_url: Option<String>,
    /// The member who invites; `None` if a server does.
    pub invited_by: Option<UserId>,
    /// Hash of the mailed token.
    pub token: SecretHash,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of expiry.
    pub expires: Timestamp,
    /// The last mail of the invitation.
    pub mail: Option<MessageId>,
    /// The failure of that mail, if it was given up.
    pub delivery_error: Option<DeliveryError>,
}

/// The failure of an invitation's mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryError {
    pub at: Timestamp,
    /// Status code of the mail server, if it has sent one.
    pub status_code: Option<u16>,
}

impl Record for Invitation {
    const KIND: u16 = 30;
    const BOUND: Bound = Bound::Quota;
    const RESTORATION: Restoration = Restoration::Credential("invitations");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, InvitationId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        context.delete::<OneTimeToken>(self.token);
        Ok(self.end(context)?)
    }
}

impl ImpersonalReply for Invitation {}

/// Entry of the index of invitations by the digest of their address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitee(pub OrganizationId, pub InvitationId);

impl Record for Invitee {
    const KIND: u16 = 142;
    const BOUND: Bound = Bound::Per("Invitation");
    type Key<'a> = ([u8; 17], OrganizationId);
}

/// Entry of the index of invitations by their authors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthoredInvitation(pub UserId, pub InvitationId);

impl Record for AuthoredInvitation {
    const KIND: u16 = 111;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (UserId, InvitationId));
}

impl View<'_> {
    /// The number of members of an organization.
    pub fn member_counts(&self, id: OrganizationId) -> Result<MemberCounts, StorageError> {
        Ok(self.get::<MemberCounts>(id)?.unwrap_or_default())
    }
}
