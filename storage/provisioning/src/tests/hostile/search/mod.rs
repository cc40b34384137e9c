//! Complete search of small worlds, against the real state machine.
//!
//! A world has a searched account, two addresses in two domains, a start and a list of steps. The search tries every
//! step in every state, breadth first, until no new state appears. A violation therefore has a shortest sequence.
//!
//! - `worlds` lists the steps of each world.
//! - `model` records who holds which credential and who controls what. It reads no record.
//! - `account`, `backend`, `directory`, `organization` and `provider` turn an action into commands, and update the model.
//! - `state` joins records and model, and decides which states are equal.
//! - `invariants` compares the records with the model after each step.
//!
//! `tests/long/mutations` plants faults in the state machine, and demands that the search finds each one.

mod account;
mod backend;
mod directory;
mod invariants;
mod model;
mod organization;
mod provider;
mod state;
mod worlds;

use std::collections::{BTreeSet, VecDeque};

use janua_state::identity::organizations::Member;
use janua_state::identity::roles::SystemRole;
use model::{Address, Kind, Party};
use state::{ADMIN_USER, State};

use super::*;

/// The proof of the account that a party presents together with a mailed link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// Only its browser, which may have registered the account.
    Browser,
    Session,
    Password,
}

/// The claim `groups` of a provider. Whoever signs in can omit it, by editing `scope`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    Sent,
    Omitted,
}

/// An action of a party. It may take several commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Action {
    // Logins. They continue with the second factor, if the party holds one.
    Register(Address),
    LogInWithPassword,
    LogInWithPasskey,
    LogInByMail(Evidence),
    /// Logs in by mail, and removes the second factors instead of presenting one.
    Disown,
    /// The provider of the organization reports this address.
    LogInByConnection(Address),
    /// Uses the account of this party at the provider of the tenant. That of another party is stolen.
    LogInByProvider(Party, Claim),
    /// Does the same, but never redeems the code of the callback.
    AbandonLogin(Party, Claim),
    /// Copies a credential of the person.
    Steal(Kind),

    // Mailed links.
    VerifyAddress(Evidence),
    ResetPassword(Evidence),
    /// Requests a magic link, and keeps it for a later step.
    RequestMagicLink,
    OpenMagicLink,
    /// Signs the person in with a magic link of the party.
    ForwardMagicLink,
    RequestPasswordLink,
    OpenPasswordLink,
    /// Requests the address that the account does not have.
    RequestAddress,
    ConfirmAddress(Evidence),
    UndoAddress,

    // Changes in a session.
    /// Presents a factor that the party holds.
    StepUp,
    /// Enters an application that demands a factor with `acr_values`. No stored rule shows that demand.
    MeetRequestedMfa,
    SetPassword,
    AddApp,
    AddPasskey,
    RemovePasskey,
    LinkConnection,
    LinkProvider,
    UnlinkProvider,
    AcceptInvitation,
    /// Founds a further organization, so that a directory cannot delete the account.
    FoundSecondOrganization,
    Leave,
    DeleteAccount,

    // Changes by the backend.
    ResetAccount,
    RemoveFactors,
    /// Gives the account the other address, unverified.
    ReplaceAddress,
    /// Sets `emailVerified` to false.
    Unverify,
    /// Sets `login.mfa`.
    RequireMfa(bool),
    /// Creates a group of the tenant, and names it in `login.mfaGroupIds`.
    CreateMfaGroup,
    SetGroupMember(bool),
    /// Names that group in the `groupMapping` of the provider.
    MapMfaGroup,
    /// Sets `trustMfa` for the provider.
    TrustProvider,

    // Requests of a directory.
    ScimCreate(Address),
    /// Sends back the values that it has just read.
    ScimEcho,
    ScimRename,
    /// Sets a password, which the person receives.
    ScimPassword,
    ScimActive(bool),
    ScimDelete,
    /// Creates a group with the account.
    ScimGroup,

    // Changes of the organization.
    /// Creates the organization and its connection.
    Found,
    VerifyDomain(Address),
    RemoveDomain(Address),
    /// Sets `mfaRequired`.
    RequireMfaOfMembers,
    /// Sets `ssoRequired`.
    RequireSso(bool),
    AddAdmin,
    AddMember,
    SetRole(SystemRole),
    RemoveMember,
    /// Maps the group of the account to a role.
    MapGroup(SystemRole),
    SetDefaultRole(SystemRole),
    IssueScimToken,
    CreateSetupLink,
    ChangeIssuer,
    /// Invites the address of the stranger as an owner.
    InviteOwner,
    PromoteAdmin,
    DemoteAdmin,
    TransferToAdmin,
    /// Gives the `admin` the permission `*`.
    GrantAllToAdmin,
}

type Step = (Party, Action);

/// The extent of a search without a violation.
#[derive(Debug, PartialEq, Eq)]
struct Coverage {
    states: usize,
    /// The actions that were refused for every party in every state.
    refused: Vec<Action>,
}

/// Visits every state that these actions of these parties reach after the steps of `setup`. Panics at a violation.
fn search(setup: &[&[Step]], parties: &[(Party, &[Action])]) -> Coverage {
    let steps: Vec<Step> = parties
        .iter()
        .flat_map(|(party, actions)| actions.iter().map(|action| (*party, *action)))
        .collect();
    let mut refused: BTreeSet<_> = steps.iter().map(|(_, action)| *action).collect();
    let mut start = State::new();
    for step in setup.concat() {
        start = start.next();
        assert!(start.run(step).is_some(), "the setup is refused: {step:?}");
        start.forget_removed();
    }
    let mut seen = BTreeSet::from([start.key()]);
    let mut queue = VecDeque::from([(start, Vec::new())]);
    while let Some((before, path)) = queue.pop_front() {
        let mut next = before.next();
        for &step in &steps {
            let is_accepted = next.run(step).is_some();
            if is_accepted {
                refused.remove(&step.1);
            }
            if !next.has_changed {
                continue;
            }
            let mut after = std::mem::replace(&mut next, before.next());
            let path = [&path[..], &[step]].concat();
            if let Err(violation) = invariants::check(&before, step, is_accepted, &after) {
                let lines = path.iter().map(|(party, action)| format!("\n  {party:?}: {action:?}"));
                panic!("Violation of {violation}{}", lines.collect::<String>());
            }
            after.forget_removed();
            if seen.insert(after.key()) {
                queue.push_back((after, path));
            }
        }
    }
    Coverage { states: seen.len(), refused: refused.into_iter().collect() }
}

impl State {
    /// Takes a step. Returns `None` if it is impossible or refused; its first commands may still have had an effect.
    fn run(&mut self, (party, action): Step) -> Option<()> {
        self.presented.clear();
        let result = match action {
            Action::Register(address) => self.register(party, address),
            Action::LogInWithPassword => self.log_in_with_password(party),
            Action::LogInWithPasskey => self.log_in_with_passkey(party),
            Action::LogInByMail(evidence) => self.log_in_by_mail(party, evidence),
            Action::Disown => self.disown(party),
            Action::LogInByConnection(address) => self.log_in_by_connection(address),
            Action::LogInByProvider(holder, claim) => self.log_in_by_provider(party, holder, claim),
            Action::AbandonLogin(holder, claim) => self.abandon_login(party, holder, claim),
            Action::Steal(kind) => self.steal(party, kind),
            Action::VerifyAddress(evidence) => self.verify_address(party, evidence),
            Action::ResetPassword(evidence) => self.reset_password(party, evidence),
            Action::RequestMagicLink => self.request_magic_link(party),
            Action::OpenMagicLink => self.log_in_by_kept_link(party),
            Action::ForwardMagicLink => self.forward_magic_link(party),
            Action::RequestPasswordLink => self.request_password_link(party),
            Action::OpenPasswordLink => self.open_password_link(party, Evidence::Browser),
            Action::RequestAddress => self.request_address(party),
            Action::ConfirmAddress(evidence) => self.confirm_address(party, evidence),
            Action::UndoAddress => self.undo_address(party),
            Action::StepUp => self.step_up(party),
            Action::MeetRequestedMfa => self.meet_requested_mfa(party),
            Action::SetPassword => self.set_password(party),
            Action::AddApp => self.add_app(party),
            Action::AddPasskey => self.add_passkey(party),
            Action::RemovePasskey => self.remove_passkey(party),
            Action::LinkConnection => self.link_connection(party),
            Action::LinkProvider => self.link_provider(party),
            Action::UnlinkProvider => self.unlink_provider(party),
            Action::AcceptInvitation => self.accept_invitation(party),
            Action::FoundSecondOrganization => self.create_organization(party, 2),
            Action::Leave => self.leave(party),
            Action::DeleteAccount => self.delete_account(party),
            Action::ResetAccount => self.reset_account(party),
            Action::RemoveFactors => self.remove_factors(party),
            Action::ReplaceAddress => self.replace_address(party),
            Action::Unverify => self.unverify(party),
            Action::RequireMfa(is_required) => self.require_mfa(is_required),
            Action::CreateMfaGroup => self.create_mfa_group(party),
            Action::SetGroupMember(is_member) => self.set_group_member(party, is_member),
            Action::MapMfaGroup => self.map_mfa_group(),
            Action::TrustProvider => self.trust_provider(),
            Action::ScimCreate(address) => self.scim_create(party, address),
            Action::ScimEcho => self.scim_echo(party),
            Action::ScimRename => self.scim_rename(party),
            Action::ScimPassword => self.scim_password(party),
            Action::ScimActive(is_active) => self.scim_active(party, is_active),
            Action::ScimDelete => self.scim_delete(party),
            Action::ScimGroup => self.scim_group(party),
            Action::Found => self.found(party),
            Action::VerifyDomain(address) => self.verify_domain(party, address),
            Action::RemoveDomain(address) => self.remove_domain(party, address),
            Action::RequireMfaOfMembers => self.require_mfa_of_members(party),
            Action::RequireSso(is_required) => self.require_sso(party, is_required),
            Action::AddAdmin => self.add_member(party, user(ADMIN_USER), SystemRole::Admin),
            Action::AddMember => self.add_member(party, self.id()?, SystemRole::Member),
            Action::SetRole(role) => self.set_role(party, role),
            Action::RemoveMember => self.remove_member(party),
            Action::MapGroup(role) => self.map_group(party, role),
            Action::SetDefaultRole(role) => self.set_default_role(party, role),
            Action::IssueScimToken => self.issue_scim_token(party),
            Action::CreateSetupLink => self.create_setup_link(party),
            Action::ChangeIssuer => self.change_issuer(party),
            Action::InviteOwner => self.invite_owner(party),
            Action::PromoteAdmin => self.set_owner(party, true),
            Action::DemoteAdmin => self.set_owner(party, false),
            Action::TransferToAdmin => self.transfer_to_admin(party),
            Action::GrantAllToAdmin => self.grant_all_to_admin(party),
        };
        if self.has_changed {
            self.read_account();
            self.model.add_controllers(self.address());
            let member = self.id().and_then(|id| self.world.get::<Member>((org(1), id)));
            self.model.account.is_removed &= member.is_none();
        }
        result
    }
}
