//! Records and commands of SCIM and setup links.

pub mod scim;
pub mod setup_links;
#[cfg(test)]
mod tests;

use janua_state::frame::capability::{Capability, CommandType, JobType, RecordType, TokenType};
use janua_state::identity::callbacks::Callbacks;

/// Registration of the extension.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<scim::Write>(),
        CommandType::of::<scim::Remove>(),
        CommandType::of::<scim::SaveGroup>(),
        CommandType::of::<scim::DeleteGroup>(),
        CommandType::of::<scim::AddGroupMember>(),
        CommandType::of::<scim::RemoveGroupMember>(),
        CommandType::of::<scim::IssueToken>(),
        CommandType::of::<scim::RevokeToken>(),
        CommandType::of::<scim::RecordRequest>(),
        CommandType::of::<setup_links::CreateSetupLink>(),
        CommandType::of::<setup_links::RevokeSetupLinks>(),
        CommandType::of::<setup_links::CompleteSetup>(),
    ],
    records: &[
        RecordType::of::<scim::ScimToken>(),
        RecordType::of::<scim::CurrentScimToken>(),
        RecordType::of::<scim::ScimUser>(),
        RecordType::of::<scim::PendingMembers>(),
        RecordType::of::<scim::ScimClientRequests>(),
        RecordType::of::<scim::DirectoryState>(),
        RecordType::of::<setup_links::SetupLink>(),
    ],
    jobs: &[JobType::of::<scim::MemberChanges>(), JobType::of::<scim::GroupUpdate>()],
    tokens: &[TokenType::of::<setup_links::SetupToken>()],
    credentials: &[scim::credential::CREDENTIAL, setup_links::credential::CREDENTIAL],
    events: &[
        scim::TOKEN_REVOKED,
        setup_links::SETUP_LINK_CREATED,
        setup_links::SETUP_LINK_REVOKED,
        setup_links::SETUP_COMPLETED,
    ],
    callbacks: Callbacks {
        erase_user: Some(scim::erase_user),
        // A SCIM resource is no way into its account.
        reset_account: Some(|_, _, _| Ok(())),
        end_membership: Some(scim::end_membership),
        withdraw_credentials: Some(|context, withdrawal, ended| {
            Ok(scim::credential::withdraw_all(context, withdrawal, ended)?
                && setup_links::credential::withdraw_all(context, withdrawal, ended)?)
        }),
        describe_end: Some(|_, event, found| {
            found.scim_tokens += u32::from(event.event_type == scim::TOKEN_REVOKED);
            found.setup_links += u32::from(event.event_type == setup_links::SETUP_LINK_REVOKED);
            Ok(())
        }),
        is_provisioned: Some(scim::is_provisioned),
        list_failures: Some(scim::list_failures),
        directory_status: Some(scim::directory_status),
        erase_organization: Some(scim::erase_organization),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};
