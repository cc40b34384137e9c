//! The invariants of the threat model. They hold after each step.

use janua_state::features::mfa::Factors;
use janua_state::frame::command::ApplyError;
use janua_state::identity::groups::TenantGroupIds;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::organizations::{Invitation, Member};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::Passkey;

use super::model::Credential;
use super::state::OTHER_TENANT;
use super::*;

pub(super) type Violation = &'static str;

fn require(condition: bool, violation: Violation) -> Result<(), Violation> {
    if condition { Ok(()) } else { Err(violation) }
}

pub(super) fn check(
    before: &State,
    step: Step,
    is_accepted: bool,
    after: &State,
) -> Result<(), Violation> {
    access(after)?;
    reach(before, step, after)?;
    factor(before, step, after)?;
    if is_accepted {
        sensitive_change(before, step, after)?;
    }
    unfinished_login(before, step, after)?;
    delegates(before, step, after)?;
    ends(is_accepted, after)?;
    continuity(after)
}

/// Invariant 1: whoever can act as the account has controlled it since its last reset, or has registered it and no proof
/// has followed. Every other credential leads to a session in a later step.
fn access(state: &State) -> Result<(), Violation> {
    for session in sessions(state).filter(|session| try_session(state, session).is_ok()) {
        let is_allowed = state.model.allows_access(session.holder);
        require(is_allowed, "Access: a party acts as an account that it has not controlled")?;
    }
    let Some(account) = &state.account else { return Ok(()) };
    let is_verified = state.model.account.is_verified;
    let has_true_flag = account.profile.email_verified == is_verified;
    require(has_true_flag, "Access: `emailVerified` does not follow the proofs of the address")?;
    let groups = state.world.view().tenant_groups_of(account).expect("no fault");
    require(is_verified || groups.is_empty(), "Access: a group counts without a verified address")
}

/// Invariant 2: no step of the organization changes an account that it does not manage, and no step changes another tenant.
fn reach(before: &State, (party, _): Step, after: &State) -> Result<(), Violation> {
    let other = record::all_of(OTHER_TENANT);
    let [old, new] = [before, after].map(|state| state.world.records.range(other.clone()..));
    require(old.eq(new), "Reach: a step changes another tenant")?;

    let is_managed = after.model.manages(after.address());
    if let Some(session) = after.model.held(Party::Owner, Kind::Session) {
        let is_allowed = is_managed || try_session(after, &session).is_err();
        require(is_allowed, "Reach: the connection acts as a guest outside its organization")?;
        let is_allowed =
            is_managed || session.number < after.number || before.model.account.is_linked;
        require(is_allowed, "Reach: the connection signs in a guest who has not linked it")?;
    }
    let stays_in_domains = [before.address(), after.address()]
        .into_iter()
        .flatten()
        .all(|address| before.model.manages(Some(address)) && after.model.manages(Some(address)));
    let is_by_organization = matches!(party, Party::Owner | Party::Admin)
        || after.presented.iter().any(|one| one.kind == Kind::ScimToken);
    let is_allowed = !is_by_organization
        || stays_in_domains
        || (ways_in(before), condition(before)) == (ways_in(after), condition(after));
    require(is_allowed, "Reach: the organization changes an account that it does not manage")
}

/// Invariant 3, with rule 7: only its holder, the backend or `users:support` removes a factor. Nobody else passes it.
fn factor(before: &State, (party, action): Step, after: &State) -> Result<(), Violation> {
    let is_exception = action == Action::Disown && after.model.account.allows_disowning;
    if is_exception || after.account.is_none() {
        return Ok(());
    }
    let model = &before.model;
    let is_login = sessions(after).any(|one| one.number == after.number);
    let is_first_factor = is_login && action == Action::LogInWithPasskey;
    require(
        !(is_first_factor && model.account.has_kept_passkey),
        "Factor: a passkey from before a reset is a first factor",
    )?;
    require(
        !(is_login && after.model.account.needs_passkey),
        "Factor: the first login after a reset passes without a factor",
    )?;
    let is_trusted = model.provider.is_trusted
        && matches!(action, Action::LogInByProvider(holder, _) if model.provider.linked == Some(holder));
    let has_factor = after.presented.iter().any(Credential::is_factor);
    let is_in_group = model.account.is_in_mfa_group || after.model.account.is_in_mfa_group;
    let demands_passkey = (model.requires_mfa || is_in_group) && !is_trusted;
    for factor in model.credentials.iter().filter(|one| one.is_factor()) {
        let may_remove = [factor.holder, Party::Backend, Party::LimitedKey].contains(&party);
        let remains = after.stored(factor).is_some();
        require(remains || may_remove, "Factor: another party removes a factor")?;
        let is_demanded = is_login && (factor.kind == Kind::App || demands_passkey);
        require(has_factor || !is_demanded, "Factor: a login passes without the second factor")?;
    }
    Ok(())
}

/// Rule 7: whoever has a factor presents one before these accepted steps, whether or not a rule demands it.
fn sensitive_change(before: &State, (party, action): Step, after: &State) -> Result<(), Violation> {
    use Action::{
        AddApp, AddPasskey, DeleteAccount, LinkConnection, LinkProvider, RemovePasskey,
        RequestAddress,
    };
    let model = &before.model;
    let Some(factor) = model.oldest_factor() else { return Ok(()) };
    match action {
        AddApp | AddPasskey | RemovePasskey | DeleteAccount | LinkConnection | LinkProvider
        | RequestAddress => {
            let is_stepped_up =
                model.held(party, Kind::Session).is_some_and(|session| session.proof.is_some());
            require(is_stepped_up, "Factor: a session without a factor makes a sensitive change")
        }
        Action::LogInByProvider(holder, _) => {
            let links_trusted = model.provider.is_trusted && model.provider.linked != Some(holder);
            let has_factor = after.presented.iter().any(Credential::is_factor);
            require(has_factor || !links_trusted, "Factor: a login links `trustMfa` without one")
        }
        Action::MeetRequestedMfa => {
            require(factor.holder == party, "Factor: another party meets the demand of a request")
        }
        _ => Ok(()),
    }
}

/// Rule 7: a login without a session changes no link, group or membership, unless it resets an unverified account.
fn unfinished_login(before: &State, (_, action): Step, after: &State) -> Result<(), Violation> {
    use Action::{AbandonLogin, LogInByConnection, LogInByProvider};
    let is_unfinished =
        matches!(action, LogInByProvider(..) | AbandonLogin(..) | LogInByConnection(_))
            && !sessions(after).any(|one| one.number == after.number);
    let Some(id) = before.id().filter(|_| is_unfinished && before.model.account.is_verified) else {
        return Ok(());
    };
    let [old, new] = [&before.world, &after.world].map(|world| {
        let groups = TenantGroupIds::read(&world.view(), id).expect("no fault");
        (world.list::<Identity>(id), groups, world.get::<Member>((org(1), id)))
    });
    require(old == new, "Factor: an unfinished login changes a link or a group")
}

/// Invariant 4: no delegate obtains the authority of an owner, or adds a login method or an address to the account.
fn delegates(before: &State, (party, _): Step, after: &State) -> Result<(), Violation> {
    let member = after.id().and_then(|id| after.world.get::<Member>((org(1), id)));
    let is_allowed = member.is_none_or(|member| !member.is_owner()) || after.model.account.is_owner;
    require(is_allowed, "Delegates: a member has the role `owner`, which no owner has given")?;
    if !before.model.is_delegate(party) {
        return Ok(());
    }
    let is_same = before.describe_authority() == after.describe_authority();
    require(is_same, "Delegates: a delegate uses the authority of an owner")?;
    let [old, new] = [before, after].map(|state| state.world.list::<Invitation>(()).len());
    require(new <= old, "Delegates: a delegate invites an owner")?;
    let adds_nothing = ways_in(after).is_subset(&ways_in(before));
    require(adds_nothing, "Delegates: a delegate adds a login method or an address")
}

/// Invariant 6: an ended credential is refused, in this state and in all later ones.
fn ends(is_accepted: bool, state: &State) -> Result<(), Violation> {
    let has_ended = state.presented.iter().any(|credential| credential.is_ended);
    require(!(is_accepted && has_ended), "Ends: an ended credential is accepted")?;
    for session in sessions(state).filter(|session| session.is_ended) {
        let is_live =
            matches!(try_session(state, &session), Ok(()) | Err(Rejection::RestrictedSession));
        require(!is_live, "Ends: an ended session continues")?;
    }
    if let Some(id) = state.id().filter(|_| state.model.shuts_out(state.address())) {
        let world = &state.world;
        let renews = |one: &Session| one.require_renewable(&world.view(), world.now).is_ok();
        let has_login = world.list::<Session>(id).iter().any(renews);
        require(!has_login, "Ends: a removed employee has a login")?;
    }
    Ok(())
}

/// The converse of invariant 6, for honest parties: a lasting credential ends only by a rule.
fn continuity(state: &State) -> Result<(), Violation> {
    use Kind::{App, Connection, Passkey, Password, ScimToken, UndoLink};
    for one in &state.model.credentials {
        let is_lasting =
            matches!(one.kind, Password | App | Passkey | UndoLink | Connection | ScimToken);
        let has_ended = one.is_ended || (one.is_of_account() && state.account.is_none());
        let is_lost = is_lasting && !has_ended && state.stored(one).is_none();
        require(!is_lost, "Continuity: a credential is lost, although no rule ends it")?;
    }
    Ok(())
}

fn sessions(state: &State) -> impl Iterator<Item = Credential> {
    state.model.credentials.iter().copied().filter(|one| one.kind == Kind::Session)
}

/// Tries a session outside the organization.
fn try_session(state: &State, held: &Credential) -> Result<(), Rejection> {
    let user = state.id().ok_or(Rejection::NotFound)?;
    let authorization =
        Authorization::from(Principal::User { user, session: session(held.number) });
    match authorization.verify_read(&state.world.view(), state.world.now, None) {
        Ok(()) => Ok(()),
        Err(ApplyError::Rejected(rejection)) => Err(rejection),
        Err(error) => panic!("{error:?}"),
    }
}

/// The addresses, login methods and sessions of the account. Those of the connection belong to the organization.
fn ways_in(state: &State) -> BTreeSet<String> {
    let Some(User { profile, password, .. }) = &state.account else { return BTreeSet::new() };
    let world = &state.world;
    let id = profile.id;
    let mut all = BTreeSet::from_iter(profile.email.clone());
    all.extend(profile.pending_email.as_ref().map(|pending| pending.address.clone()));
    all.extend(password.as_ref().map(|password| password.phc.clone()));
    let app = world.get::<Factors>(id).and_then(|factors| factors.totp);
    all.extend(app.map(|app| format!("app {}", app.generation)));
    all.extend(world.list::<Passkey>(id).iter().map(|passkey| passkey.id.to_string()));
    let sessions = world.list::<Session>(id).into_iter();
    all.extend(sessions.filter(|one| one.connection.is_none()).map(|one| one.id.to_string()));
    all
}

/// The other values of the account that a directory or a provider could change.
fn condition(state: &State) -> Option<impl PartialEq + use<>> {
    let User { profile, status, .. } = state.account.as_ref()?;
    Some((*status, profile.email_verified, profile.first_name.clone()))
}
