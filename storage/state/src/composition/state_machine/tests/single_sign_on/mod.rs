//! Single sign-on: addresses that a connection verifies, membership and domains.

mod address_subjects;
mod authority;
mod disabled;
mod failures;
mod former_members;
mod guests;
mod invitations;
mod joining;
mod people;
mod removals;
mod role_mapping;
mod saml;

use janua_base::ids::ConnectionId;
use janua_base::pkce::Proof;
use janua_base::upstream_account::Account;

use super::*;
use crate::features::password_login::LogIn;
use crate::features::upstream::{
    CompleteProviderLogin, FlowOutcome, NextStep, RecordTestLogin, RedeemCode,
};
use crate::frame::permission::Permission;
use crate::identity::linked_accounts::Identity;
use crate::identity::organizations::{Member, SettingsChanges, Update};
use crate::identity::roles::RoleId;
use crate::identity::single_sign_on::{
    AddDomain, Connection, ConnectionChanges, DeleteConnection, RemoveDomain, TestLogin,
    UpdateConnection, VerifyDomain,
};
use crate::identity::{organizations, sessions};
use crate::testing::fixtures::accounts::update_account;
use crate::testing::fixtures::roles::{ADMIN, MEMBER, VIEWER};
use crate::testing::fixtures::single_sign_on::{SETUP, connection, employee, organization};

impl World {
    fn change_settings(&mut self, settings: SettingsChanges) {
        let changes = organizations::Changes { settings, ..organizations::Changes::default() };
        self.set_up(1, Update { changes });
    }
}

#[test]
fn the_first_login_creates_account_membership_and_session_in_one_entry() {
    let mut world = World::with_connections();
    let session = world.enter(5, employee(1, "alice")).expect("a session");
    assert!(session.profile.email_verified);
    assert_eq!(world.role_in(1, 5), Some(MEMBER));
    assert_eq!(world.role_in(2, 5), None);
    let session = world.get::<sessions::Session>((user(5), super::session(5))).expect("a session");
    assert_eq!(session.connection, Some((organization(1), connection(1))));
    assert!(world.has_event("organization.member_added"));
}

#[test]
fn a_provider_verifies_no_address_of_another_organization() {
    let mut world = World::with_connections();
    let foreign = Account { email: Some("bob@acme2.example".into()), ..employee(1, "bob") };
    assert_eq!(world.enter(5, foreign).err(), Some(Rejection::AddressNotManaged));
    let unverified = Account { email_verified: false, ..employee(1, "bob") };
    assert_eq!(world.enter(5, unverified).err(), Some(Rejection::AddressNotManaged));
    let nameless = Account { email: None, ..employee(1, "bob") };
    assert_eq!(world.enter(5, nameless).err(), Some(Rejection::EmailRequired));
    // A linked account signs in whatever its address is now, but verifies nothing.
    world.enter(5, employee(1, "bob")).expect("a session");
    let moved = Account { email: Some("bob@acme2.example".into()), ..employee(1, "bob") };
    assert_eq!(world.enter(6, moved).expect("a session").profile.id, user(5));
    assert!(world.view().user_by_email("bob@acme2.example").expect("no fault").is_none());
}

#[test]
fn an_unverified_account_passes_to_the_employee() {
    let mut world = World::with_connections();
    let stranger = Registration {
        user: NewUser {
            password: Some("$argon2id$".into()),
            ..NewUser::with_email(user(1), "alice@acme1.example".into())
        },
        session: Some(new_session(1)),
        hides_accounts: false,
    };
    world.propose(Register(stranger)).expect("an account");
    let session = world.enter(5, employee(1, "alice")).expect("a session");
    assert_eq!(session.profile.id, user(1));
    assert!(world.user(1).password.is_none() && session.password_removed);
    assert!(world.get::<sessions::Session>((user(1), super::session(1))).is_none());
}

#[test]
fn required_single_sign_on_accepts_only_the_own_connection() {
    let mut world = World::with_connections();
    world.register(1).expect("a session");
    world.must(update_account(|update| update.email_verified = Some(true)));
    world.verify_domain(1, "example.com").expect("a domain");
    let own = Account { email: Some(email(1)), ..employee(1, "one") };
    world.enter(5, own.clone()).expect("a session");
    world.change_settings(SettingsChanges {
        sso_required: Some(true),
        ..SettingsChanges::default()
    });
    let log_in = |session| LogIn {
        user: user(1),
        verified: 1,
        rehashed: None,
        new: new_login(session, temporary(session)),
    };
    assert_eq!(world.propose(log_in(6)).err(), Some(Rejection::SsoRequired));
    world.enter(7, own.clone()).expect("a session");
    // A code that is exchanged later starts a session of the connection too.
    let next = NextStep::IssueCode { code: SETUP, challenge: None, page_state: None };
    let login = CompleteProviderLogin {
        account: own,
        new_user: user(9),
        may_register: true,
        needs_verified_email: false,
        notice: notice(),
        next,
        tokens: None,
    };
    world.propose(login).expect("a code");
    let new = new_login(8, temporary(8));
    world.propose(RedeemCode { code: SETUP, proof: Proof::None, new }).expect("a session");
    let session = world.get::<sessions::Session>((user(1), super::session(8))).expect("a session");
    assert_eq!(session.connection, Some((organization(1), connection(1))));
}

#[test]
fn allowed_domains_apply_to_those_who_join() {
    let mut world = World::with_connections();
    world.change_settings(SettingsChanges {
        allowed_domains: Some(vec!["other.example".into()]),
        ..SettingsChanges::default()
    });
    assert_eq!(world.enter(5, employee(1, "al")).err(), Some(Rejection::DomainNotAllowed));
    assert!(world.get::<User>(user(5)).is_none());
}

#[test]
fn another_issuer_replaces_the_linked_accounts_and_another_subject_does_not() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    let recycled = Account { subject: "another person".into(), ..employee(1, "alice") };
    assert_eq!(world.enter(6, recycled).err(), Some(Rejection::IdentityAlreadyLinked));
    world.change_connection(ConnectionChanges {
        issuer: Some("https://new.example".into()),
        ..ConnectionChanges::default()
    });
    let moved = Account {
        issuer: "https://new.example".into(),
        subject: "alice at the new one".into(),
        ..employee(1, "alice")
    };
    assert_eq!(world.enter(6, moved).expect("a session").profile.id, user(5));
    assert_eq!(world.list::<Identity>(user(5)).len(), 1);
}

#[test]
fn a_client_secret_is_not_kept_for_another_issuer() {
    let mut world = World::with_connections();
    let has_secret = |world: &World| {
        let present = world.get::<Connection>((organization(1), connection(1)));
        present.expect("a connection").oidc().expect("a client").client_secret.is_some()
    };
    let issuer = |issuer: &str| ConnectionChanges {
        issuer: Some(issuer.into()),
        ..ConnectionChanges::default()
    };
    let secret = || Some(Some(encrypted(b"secret")));
    world.change_connection(ConnectionChanges {
        client_secret: secret(),
        ..ConnectionChanges::default()
    });
    world.change_connection(issuer("https://login1.example"));
    assert!(has_secret(&world), "the issuer is the same");
    world.change_connection(issuer("https://mallory.example"));
    assert!(!has_secret(&world));
    world.change_connection(ConnectionChanges {
        client_secret: secret(),
        ..issuer("https://new.example")
    });
    assert!(has_secret(&world), "it was entered for this issuer");
}

#[test]
fn a_deleted_or_disabled_connection_is_no_login_method() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    let methods = |world: &World| world.view().identities_of(user(5)).expect("no fault").len();
    assert_eq!(methods(&world), 1);
    let off = ConnectionChanges { is_enabled: Some(false), ..ConnectionChanges::default() };
    world.change_connection(off);
    assert_eq!(methods(&world), 0);
    assert_eq!(world.enter(6, employee(1, "alice")).err(), Some(Rejection::NotFound));
    world.set_up(1, DeleteConnection { id: connection(1) });
    assert_eq!(world.enter(6, employee(1, "alice")).err(), Some(Rejection::NotFound));
}

#[test]
fn a_verified_domain_belongs_to_one_organization() {
    let mut world = World::with_connections();
    assert_eq!(world.verify_domain(2, "acme1.example").err(), Some(Rejection::DomainTaken));
    let domain = "new.example".to_owned();
    world.set_up(
        1,
        AddDomain { domain: domain.clone(), txt_value: "right".into(), is_verified: false },
    );
    let wrong = VerifyDomain { domain, txt_value: "wrong".into() };
    let rejected = world.act_in(Principal::Operator, 1, wrong);
    assert_eq!(rejected.err(), Some(Rejection::DomainNotVerified));
    world.set_up(1, organizations::Delete);
    world.verify_domain(2, "acme1.example").expect("its owner is gone");
    world.sweep();
    let owner = world.view().organization_by_address(Some("x@acme1.example")).expect("no fault");
    assert_eq!(owner, Some(organization(2)));
}

#[test]
fn a_removed_domain_can_be_verified_by_another_organization() {
    let mut world = World::with_connections();
    let domain = "acme1.example";
    assert!(world.verify_domain(2, domain).is_err());
    world.set_up(1, RemoveDomain { domain: domain.into() });
    assert!(world.verify_domain(2, domain).is_ok());
}

#[test]
fn a_test_login_is_recorded_and_creates_no_account() {
    let mut world = World::with_connections();
    let login = Ok(employee(1, "alice"));
    let test = RecordTestLogin { connection: connection(1), login, attributes: Default::default() };
    assert_eq!(world.propose(test), Ok(FlowOutcome::Tested));
    assert_eq!(world.count::<TestLogin>(), 1);
    assert!(world.view().user_by_email("alice@acme1.example").expect("no fault").is_none());
}

#[test]
fn a_test_login_reports_the_result_of_a_real_one() {
    use crate::identity::organizations::{RemoveMember, SetRole};
    use crate::identity::single_sign_on::TestResult;

    let test = |world: &mut World| {
        world.pass(HOUR);
        let login = Ok(employee(1, "alice"));
        let attributes = Default::default();
        world.propose(RecordTestLogin { connection: connection(1), login, attributes }).ok();
        world.list::<TestLogin>((organization(1), connection(1))).pop().expect("a test").result
    };
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a login");
    world.set_up(1, SetRole { user: user(5), role: Some(ADMIN), permissions: None });
    assert_eq!(test(&mut world), TestResult::Accepted(vec![ADMIN]));
    world.set_up(1, RemoveMember { user: user(5) });
    assert!(matches!(test(&mut world), TestResult::Refused(rule) if rule.contains("removed")));
    assert_eq!(world.role_in(1, 5), None);
}
