//! Links to providers: logins without a session, and changes of the client.

use janua_base::pkce::Proof;
use janua_base::upstream_account::Account;

use super::remaining_commands::create_tenant;
use super::*;
use crate::features::upstream::{CompleteProviderLogin, FlowOutcome, NextStep, RedeemCode};
use crate::features::upstream::{IssueNonce, LogInNatively};
use crate::frame::decision::{Decision, Occasion};
use crate::identity::linked_accounts::{Identity, LINKED};
use crate::identity::tenants::Configure;
use crate::testing::fixtures::accounts::{account_of_owner, provider_login, update_account};

fn settings(client: &str) -> String {
    serde_json::json!({ "oauth": { "acme": { "clientId": client } } }).to_string()
}

/// User 1 is verified, and the provider has the client `old`.
fn scene() -> World {
    let mut world = World::new();
    let mut create = create_tenant();
    create.tenant.settings = settings("old");
    world.must(request(Principal::System, &create));
    world.register(1).expect("a session");
    world.must(update_account(|update| update.email_verified = Some(true)));
    world
}

fn at(client: Option<&str>, subject: &str) -> Account {
    Account { client_id: client.map(Into::into), subject: subject.into(), ..account_of_owner() }
}

fn log_in(world: &mut World, account: Account, session: u8) -> Result<UserId, Rejection> {
    let next = NextStep::LogIn(new_session(session));
    match world.propose(CompleteProviderLogin { account, ..provider_login(next) })? {
        FlowOutcome::LoggedIn { login, .. } => Ok(login.into_session()?.profile.id),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_login_links_only_if_the_hook_allows_it() {
    let allow = Decision::Allow { patch: None, allows_failure: false };
    for (decision, links) in [(Decision::Deny(String::new()), 0), (allow, 1)] {
        let world = &mut scene();
        world.decisions.embedded.push(Occasion::Login);
        let Err(Rejection::DecisionRequired(question)) = log_in(world, account_of_owner(), 2)
        else {
            panic!("the hook is skipped");
        };
        world.decisions.obtained.push((*question, decision));
        assert_eq!(log_in(world, account_of_owner(), 2).is_ok(), links == 1);
        assert_eq!([world.count::<Identity>(), world.count_events(LINKED.audit_name)], [links; 2]);
    }
}

#[test]
fn a_slow_login_does_not_undo_a_later_one() {
    let world = &mut scene();
    let code = temporary(9);
    world
        .propose(provider_login(NextStep::IssueCode { code, challenge: None, page_state: None }))
        .expect("a code");
    assert_eq!(world.count::<Identity>(), 0);
    world.pass(Duration::from_secs(1));
    let later = Account { first_name: Some("Later".into()), ..account_of_owner() };
    log_in(world, later.clone(), 2).expect("a session");
    world.propose(RedeemCode { code, proof: Proof::None, new: new_session(3) }).expect("a session");
    assert_eq!(world.list::<Identity>(())[0].account, later);
}

#[test]
fn a_new_client_replaces_a_link_under_the_conditions_of_a_first_link() {
    // An imported link has no client id.
    for stored in [Some("old"), None] {
        let world = &mut scene();
        assert_eq!(log_in(world, at(stored, "a"), 2), Ok(user(1)));
        assert_eq!(log_in(world, at(Some("old"), "b"), 3), Err(Rejection::IdentityAlreadyLinked));
        let settings = settings("new");
        let paths = vec!["settings.oauth".into()];
        let configure = Configure { revision: 1, settings, paths, ..Configure::default() };
        world.must(request(Principal::Operator, &configure));
        let unverified = Account { email_verified: false, ..at(Some("new"), "b") };
        assert_eq!(log_in(world, unverified, 3), Err(Rejection::AccountLinkRequired));
        assert_eq!(log_in(world, at(Some("new"), "b"), 3), Ok(user(1)));
        assert_eq!(log_in(world, at(Some("new"), "c"), 4), Err(Rejection::IdentityAlreadyLinked));
    }
}

#[test]
fn a_subject_of_a_new_client_with_another_address_is_another_person() {
    let world = &mut scene();
    assert_eq!(log_in(world, at(Some("old"), "a"), 2), Ok(user(1)));
    let other = Account { email: Some(email(9)), ..at(Some("new"), "a") };
    assert_eq!(log_in(world, other, 3), Ok(user(9)));
}

#[test]
fn a_nonce_serves_one_native_login_with_its_provider_within_ten_minutes() {
    let world = &mut scene();
    let own = account_of_owner().provider;
    let [used, late, foreign] = [7, 8, 9].map(temporary);
    for (nonce, provider) in [(used, own.as_str()), (late, own.as_str()), (foreign, "other")] {
        world.propose(IssueNonce { nonce, provider: provider.into() }).expect("a nonce");
    }
    let log_in = |world: &mut World, nonce, session| {
        let login = provider_login(NextStep::LogIn(new_session(session)));
        world.propose(LogInNatively { nonce, login }).err()
    };
    assert_eq!(log_in(world, used, 2), None);
    assert_eq!(log_in(world, used, 3), Some(Rejection::InvalidCredentials));
    assert_eq!(log_in(world, foreign, 3), Some(Rejection::InvalidCredentials));
    world.pass(Duration::from_secs(600));
    assert_eq!(log_in(world, late, 3), Some(Rejection::InvalidCredentials));
}
