//! Organizations: the customers of a tenant's application, each with members, roles and rules.

pub mod access;
pub mod authors;
pub mod credential_withdrawal;
mod deleted_accounts;
mod deleted_organizations;
mod directory;
mod earlier_memberships;
mod features;
mod invitation_limits;
mod invitations;
mod invitees;
mod ip_ranges;
mod lifecycle;
mod member_commands;
mod members;
mod membership_summary;
pub(super) mod records;
pub(crate) mod removed_addresses;
pub(crate) mod search;
mod seats;
pub(crate) mod suspensions;
mod timeouts;

pub use credential_withdrawal::Withdrawal;
pub(crate) use deleted_accounts::require_other_owners;
pub use deleted_organizations::Removal;
pub use directory::DirectoryStatus;
pub use earlier_memberships::FrozenAccount;
pub(crate) use earlier_memberships::{mark_earlier_memberships, reveal_membership};
pub use invitation_limits::InvitationLimits;
pub use invitations::{
    AcceptInvitation, AcceptedInvitation, InvitationToken, Invite, RegisterByInvitation,
    ResendInvitation, RevokeInvitation,
};
pub use invitees::AcceptListedInvitation;
pub(crate) use invitees::{record_delivery_error, revoke as revoke_invitation};
use janua_base::ids::{OrganizationId, UserId};
pub(crate) use lifecycle::end_sso_fallback;
pub use lifecycle::{Changes, Create, Delete, MAX_PER_USER, SettingsChanges, Update};
pub use member_commands::{AddMember, Leave, RemoveMember, SetRole, Transfer};
pub(crate) use members::member;
pub use membership_summary::{Memberships, RuleLimits, SummaryUpdate, SystemRoles};
pub use records::{
    Admission, DeliveryError, ExternalIdOwner, Invitation, InvitationId, Invitee, LoginGroups,
    Member, MemberCounts, Organization, RoleSource, Settings, SlugOwner,
};
pub(crate) use records::{RoleHolder, find};
pub use search::{ListFilter, SearchEntry};
pub(crate) use timeouts::IdleLimit;
pub use timeouts::Timeouts;

use super::single_sign_on::domain_of;
use crate::frame::capability::{Capability, CommandType, JobType, RecordType, TokenType};
use crate::frame::command::Rejection;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::{EMAIL, FIELDS};
use crate::identity::audit::resources;
use crate::identity::callbacks::Callbacks;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Update>(),
        CommandType::of::<Delete>(),
        CommandType::of::<AddMember>(),
        CommandType::of::<SetRole>(),
        CommandType::of::<RemoveMember>(),
        CommandType::of::<Leave>(),
        CommandType::of::<Transfer>(),
        CommandType::of::<Invite>(),
        CommandType::of::<ResendInvitation>(),
        CommandType::of::<RevokeInvitation>(),
        CommandType::of::<AcceptInvitation>(),
        CommandType::of::<AcceptListedInvitation>(),
        CommandType::of::<RegisterByInvitation>(),
    ],
    records: &[
        RecordType::of::<Organization>(),
        RecordType::of::<SlugOwner>(),
        RecordType::of::<ExternalIdOwner>(),
        RecordType::of::<membership_summary::TenantRules>(),
        RecordType::of::<ip_ranges::IpRanges>(),
        RecordType::of::<Member>(),
        RecordType::of::<Memberships>(),
        RecordType::of::<RoleHolder>(),
        RecordType::of::<SearchEntry>(),
        RecordType::of::<FrozenAccount>(),
        RecordType::of::<Invitation>(),
        RecordType::of::<Invitee>(),
        RecordType::of::<records::AuthoredInvitation>(),
        RecordType::of::<removed_addresses::RemovedAddress>(),
        RecordType::of::<removed_addresses::AddressHashKey>(),
        // Behind the records that it counts: the removal of an organization follows this order.
        RecordType::of::<MemberCounts>(),
        RecordType::of::<suspensions::RetainedSuspension>(),
        RecordType::of::<seats::ReleasedSeat>(),
    ],
    jobs: &[
        JobType::of::<SummaryUpdate>(),
        JobType::of::<credential_withdrawal::TenantWithdrawal>(),
        JobType::of::<credential_withdrawal::Withdrawal>(),
        JobType::of::<Removal>(),
        JobType::of::<deleted_accounts::Departure>(),
    ],
    tokens: &[TokenType::of::<InvitationToken>()],
    events: &[
        CREATED,
        UPDATED,
        DELETED,
        crate::space::organizations::WARNING,
        MEMBER_ADDED,
        MEMBER_REMOVED,
        MEMBER_SUSPENDED,
        MEMBER_REACTIVATED,
        ROLE_CHANGED,
        INVITE_CREATED,
        INVITE_RESENT,
        INVITE_ACCEPTED,
        INVITE_REVOKED,
    ],
    callbacks: Callbacks {
        erase_user: Some(deleted_accounts::erase_user),
        reset_account: Some(credential_withdrawal::after_reset),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

const ROLE: DetailType = DetailType::text("role", "The main role of the member", "member");
const INVITE_ID: DetailType =
    DetailType::text("inviteId", "Id of the invitation", "inv_01jhmvcca0000000000000000v");

/// Detail of an event about a credential that has ended with the authority of its author.
pub const AUTHOR_ID: DetailType = DetailType::text(
    "authorId",
    "Id of the author, if the credential has ended because the author lost the authority for it",
    "usr_01jhmvcca0000000000000000a",
);

/// An organization was created.
pub const CREATED: EventType = EventType::new("organization.created", "Organization created")
    .about("organizationId")
    .showing(resources::ORGANIZATION);
/// An organization was changed.
pub const UPDATED: EventType = EventType::new("organization.updated", "Organization changed")
    .about("organizationId")
    .with(&[
        FIELDS,
        DetailType::text(
            "scimTokenChange",
            "`issued` or `revoked`, if `fields` is `scimToken`",
            "issued",
        ),
    ])
    .showing(resources::ORGANIZATION);
/// An organization was deleted.
pub const DELETED: EventType =
    EventType::new("organization.deleted", "Organization deleted").about("organizationId").with(&[
        DetailType::users("memberIds", "Ids of its members, at most 1,000"),
        DetailType::number("memberCount", "Number of its members", 1),
    ]);
/// A user became a member.
pub const MEMBER_ADDED: EventType =
    EventType::new("organization.member_added", "Member added to organization")
        .with(&[ROLE])
        .showing(resources::MEMBER);
/// A user is no longer a member.
pub const MEMBER_REMOVED: EventType =
    EventType::new("organization.member_removed", "Member removed from organization")
        .showing(resources::OBJECT_NAME);
/// The directory of an organization has suspended a member.
pub const MEMBER_SUSPENDED: EventType =
    EventType::new("organization.member_suspended", "Member suspended by the directory")
        .showing(resources::MEMBER);
/// That suspension has ended.
pub const MEMBER_REACTIVATED: EventType =
    EventType::new("organization.member_reactivated", "Suspension of a member ended")
        .showing(resources::MEMBER);
/// The role or the permissions of a member were changed.
pub const ROLE_CHANGED: EventType =
    EventType::new("organization.role_changed", "Member role changed")
        .with(&[
            ROLE,
            DetailType::text("previousRole", "The main role before", "viewer"),
            DetailType::text(
                "granted",
                "New further roles and permissions, separated by commas",
                "billing:read",
            ),
            DetailType::text(
                "revoked",
                "Removed further roles and permissions, separated by commas",
                "content:read",
            ),
        ])
        .showing(resources::MEMBER);
/// An address was invited.
pub const INVITE_CREATED: EventType =
    EventType::new("organization.invite_created", "Address invited to organization")
        .about("inviteId")
        .with(&[INVITE_ID, EMAIL])
        .showing(resources::INVITATION);
/// An invitation was sent again, with another link and a new expiry.
pub const INVITE_RESENT: EventType =
    EventType::new("organization.invite_resent", "Invitation sent again")
        .about("inviteId")
        .with(&[INVITE_ID, EMAIL]);
/// An invitation was accepted.
pub const INVITE_ACCEPTED: EventType =
    EventType::new("organization.invite_accepted", "Invitation accepted")
        .about("inviteId")
        .with(&[INVITE_ID, EMAIL]);
/// An invitation was revoked.
pub const INVITE_REVOKED: EventType =
    EventType::new("organization.invite_revoked", "Invitation revoked")
        .about("inviteId")
        .with(&[INVITE_ID, EMAIL, AUTHOR_ID]);

impl Organization {
    /// True if an address may join. A list of domains admits no account without an address.
    pub fn accepts_address(&self, email: Option<&str>) -> bool {
        let domains = &self.settings.allowed_domains;
        domains.is_empty()
            || domains.iter().any(|domain| email.map(domain_of) == Some(domain.as_str()))
    }

    /// Rejects an address that may not join.
    pub fn require_address(&self, email: Option<&str>) -> Result<(), Rejection> {
        if self.accepts_address(email) { Ok(()) } else { Err(Rejection::DomainNotAllowed) }
    }
}

/// Creates an event about an organization.
pub fn event(
    event_type: EventType,
    user: impl Into<Option<UserId>>,
    organization: OrganizationId,
) -> PendingEvent {
    PendingEvent::new(event_type, user).in_organization(organization)
}
