//! The rules of organizations for the sessions of their members.

use std::net::IpAddr;

use janua_base::ids::ConnectionId;
use janua_base::pkce::Proof;

use super::*;
use crate::features::upstream::RedeemCode;
use crate::frame::command::ApplyError;
use crate::identity::organizations::access::SessionRequest;
use crate::identity::organizations::{SettingsChanges, access};
use crate::identity::sessions::{Expire, Method, SelectOrganization, Session, SessionTransfer};
use crate::identity::single_sign_on::{AddDomain, Connection};

pub(super) fn configure(world: &mut World, change: impl FnOnce(&mut SettingsChanges)) {
    let mut changes = Changes::default();
    change(&mut changes.settings);
    world.act(Principal::Operator, Update { changes }).expect("an organization");
}

/// Makes the users with an address at `example.com` managed members.
pub(super) fn verify_domain(world: &mut World) {
    let add =
        AddDomain { domain: "example.com".into(), txt_value: String::new(), is_verified: true };
    world.act(Principal::Operator, add).expect("a domain");
}

fn authorize(
    world: &World,
    number: u8,
    methods: &[Method],
    address: Option<&str>,
) -> Result<(), Rejection> {
    let session = world.get::<Session>((user(number), session(number))).expect("a session");
    check(world, &Session { methods: methods.to_vec(), ..session }, address)
}

/// Checks a session that comes from a connection.
fn authorize_by(world: &World, number: u8, connection: (u8, u8)) -> Result<(), Rejection> {
    let session = world.get::<Session>((user(number), session(number))).expect("a session");
    let connection = Some((org(connection.0), ConnectionId::new(1, connection.1.into())));
    check(world, &Session { methods: vec![Method::Federated], connection, ..session }, None)
}

fn check(world: &World, session: &Session, address: Option<&str>) -> Result<(), Rejection> {
    let address = address.map(|address| address.parse::<IpAddr>().expect("an address"));
    let request = SessionRequest { session, address, now: world.now };
    match access::authorize(&world.view(), org(1), request, None) {
        Ok(_) => Ok(()),
        Err(ApplyError::Rejected(rejection)) => Err(rejection),
        Err(other) => panic!("{other:?}"),
    }
}

#[test]
fn members_act_from_allowed_addresses_only() {
    let mut world = World::with_organization(&[]);
    let ranges = ["192.168.1.0/24", "2001:db8::/32"].map(str::to_owned).to_vec();
    configure(&mut world, |settings| settings.allowed_ip_ranges = Some(ranges));
    for (address, is_allowed) in [
        (Some("192.168.1.7"), true),
        (Some("::ffff:192.168.1.7"), true),
        (Some("2001:db8:1::7"), true),
        (Some("192.168.2.7"), false),
        (Some("2001:db9::7"), false),
        (None, false),
    ] {
        let expected = if is_allowed { Ok(()) } else { Err(Rejection::IpNotAllowed) };
        assert_eq!(authorize(&world, 1, &[Method::Password], address), expected, "{address:?}");
    }
    let refused = world.act(acting(1), role(1, &[]));
    assert_eq!(refused.err(), Some(Rejection::IpNotAllowed), "a command without an address");
}

#[test]
fn members_need_a_second_factor_where_it_is_required() {
    let mut world = World::with_organization(&[]);
    configure(&mut world, |settings| settings.mfa_required = Some(true));
    for methods in [&[Method::Password][..], &[Method::MagicLink], &[Method::Federated]] {
        assert_eq!(authorize(&world, 1, methods, None), Err(Rejection::MfaRequired), "{methods:?}");
    }
    for methods in [&[Method::Password, Method::Totp][..], &[Method::Passkey]] {
        assert_eq!(authorize(&world, 1, methods, None), Ok(()), "{methods:?}");
    }
    assert!(world.refresh(1, 5).is_ok(), "the rule concerns actions in the organization");
}

#[test]
fn single_sign_on_replaces_the_second_factor_in_its_own_organization_only() {
    let mut world = World::with_organization(&[]);
    configure(&mut world, |settings| settings.mfa_required = Some(true));
    world.propose_as(acting(1), create(2)).expect("an organization");
    let add =
        AddDomain { domain: "example.com".into(), txt_value: String::new(), is_verified: true };
    let authorization = Authorization { organization: Some(org(2)), ..Principal::Operator.into() };
    world.outcome_of(TENANT, authorization, EncodedCommand::new(&add).expect("a command"));
    assert_eq!(authorize_by(&world, 1, (1, 1)), Ok(()));
    assert_eq!(authorize_by(&world, 1, (2, 2)), Err(Rejection::MfaRequired));
}

#[test]
fn single_sign_on_replaces_other_logins() {
    let mut world = World::with_organization(&[ADMIN]);
    verify_domain(&mut world);
    configure(&mut world, |settings| settings.sso_required = Some(true));
    let required = Err(Rejection::SsoRequired);
    assert_eq!(authorize(&world, 2, &[Method::Password, Method::Totp], None), required);
    assert_eq!(authorize(&world, 2, &[Method::Passkey], None), required);
    assert_eq!(authorize(&world, 2, &[Method::Federated], None), Ok(()));
    assert_eq!(authorize(&world, 1, &[Method::Passkey], None), Ok(()), "an owner gets in");
    assert_eq!(world.refresh(2, 5).err(), Some(Rejection::SsoRequired));
    assert_eq!(world.log_in(2, 6, 100).err(), Some(Rejection::SsoRequired));

    let id = ConnectionId::new(1, 1);
    let connection = |is_enabled| Connection {
        protocol: oidc("https://idp.example"),
        is_enabled,
        ..Connection::new(id, org(1), START)
    };
    world.change(|context| Ok(context.put::<Connection>((org(1), id), &connection(true))?));
    assert_eq!(authorize(&world, 2, &[Method::Federated], None), required, "another provider");
    assert_eq!(authorize_by(&world, 2, (1, 2)), required);
    assert_eq!(authorize_by(&world, 2, (1, 1)), Ok(()));
    world.change(|context| Ok(context.put::<Connection>((org(1), id), &connection(false))?));
    assert_eq!(authorize(&world, 2, &[Method::Federated], None), Ok(()));
}

#[test]
fn single_sign_on_binds_a_former_owner_who_may_no_longer_use_a_passkey() {
    let mut world = World::with_organization(&[OWNER]);
    verify_domain(&mut world);
    configure(&mut world, |settings| settings.sso_required = Some(true));
    let accepts = |world: &World, method: Method| {
        let login =
            access::Authentication { user: user(BOB), methods: &[method], connection: None };
        access::accept_login(&world.view(), login, world.now).is_ok()
    };
    assert!(accepts(&world, Method::Passkey));
    assert!(accepts(&world, Method::Federated), "Acme has no connection, so a provider counts");

    world.act(Principal::Operator, RemoveMember { user: user(BOB) }).expect("a removal");
    assert!(!accepts(&world, Method::Passkey));
    assert_eq!(world.refresh(BOB, UNUSED_TOKEN).err(), Some(Rejection::SessionRevoked));
    assert_eq!(world.log_in(BOB, 6, SESSION_LIMIT).err(), Some(Rejection::SsoRequired));
    assert!(!accepts(&world, Method::Federated));
}

#[test]
fn a_managed_user_accepts_no_invitation_to_single_sign_on_with_a_password() {
    let mut world = World::with_organization(&[]);
    verify_domain(&mut world);
    world.register(2).expect("a session");
    configure(&mut world, |settings| settings.sso_required = Some(true));
    world.act(Principal::Operator, invite(2, MEMBER, 50)).expect("an invitation");
    world.act(Principal::Operator, invite(9, MEMBER, 51)).expect("an invitation");
    let records = world.records_without_events();
    let registration = world.propose_as(Principal::Anonymous, register_by(9, 51, 9));
    assert_eq!(registration.err(), Some(Rejection::SsoRequired));
    assert_eq!(world.propose_as(acting(2), accept(2, 50)).err(), Some(Rejection::SsoRequired));
    assert_eq!(world.records_without_events(), records, "nothing else remains");
    assert_eq!(world.count_events("user.login_failed"), 0, "no login has begun");
}

#[test]
fn the_session_of_a_managed_member_ends_without_activity() {
    let mut world = World::with_organization(&[MEMBER]);
    verify_domain(&mut world);
    configure(&mut world, |settings| settings.session_timeout = Some(Some(600)));
    let expire = Expire { user: user(1), session: session(1) };
    world.pass(Duration::from_secs(600));
    assert_eq!(world.propose(expire.clone()), Err(Rejection::SessionStillValid));
    assert!(world.refresh(1, 11).is_ok(), "a refresh is an activity");
    world.pass(Duration::from_secs(120));
    assert_eq!(world.refresh(2, 12).err(), Some(Rejection::SessionExpired));
    let stream = Authorization { organization: Some(org(1)), ..acting(2).into() };
    let read = stream.verify_read(&world.view(), world.now, None);
    assert!(matches!(read, Err(ApplyError::Rejected(Rejection::SessionExpired))), "{read:?}");
    assert!(world.refresh(11, 13).is_ok());
    configure(&mut world, |settings| settings.session_timeout = Some(None));
    world.pass(HOUR);
    assert!(world.refresh(13, 14).is_ok());
}

#[test]
fn an_application_obtains_a_session_only_within_the_rules() {
    let single_sign_on = |settings: &mut SettingsChanges| settings.sso_required = Some(true);
    let timeout = |settings: &mut SettingsChanges| settings.session_timeout = Some(Some(600));
    let rules: [(fn(&mut SettingsChanges), _); 3] = [
        (|_| {}, None),
        (single_sign_on, Some(Rejection::SsoRequired)),
        (timeout, Some(Rejection::SessionExpired)),
    ];
    for (rule, rejection) in rules {
        let mut world = World::with_organization(&[MEMBER]);
        verify_domain(&mut world);
        world.keep_in_browser(2);
        let transfer =
            SessionTransfer::new(world.get::<Session>((user(2), session(2))).expect("a session"));
        world.issue(secret(2, 1), &transfer);
        configure(&mut world, rule);
        world.pass(Duration::from_secs(900));
        let code = secret(2, 1);
        let new = new_login(8, temporary(8));
        let redeemed = world.propose(RedeemCode { code, proof: Proof::None, new });
        assert_eq!(redeemed.err(), rejection);
    }
}

#[test]
fn a_session_selects_one_of_several_organizations() {
    let mut world = World::with_organization(&[]);
    let selection = |world: &World, selected| {
        world.view().default_organization(user(1), selected).expect("no fault")
    };
    assert_eq!(selection(&world, None), Some(org(1)), "the only one");
    world.propose_as(acting(1), create(2)).expect("an organization");
    assert_eq!(selection(&world, None), None);
    let access = AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 };
    let claims = world.act(acting(1), SelectOrganization { access: access.clone() });
    assert_eq!(claims.expect("claims").organization, Some(org(1)));
    let refreshed = world.refresh(1, 5).expect("a session");
    assert_eq!(refreshed.claims.organization, Some(org(1)));
    assert_eq!(selection(&world, Some(org(1))), Some(org(1)));
    world.act(acting(1), Delete).expect("a deletion");
    assert_eq!(selection(&world, Some(org(1))), Some(org(2)), "the only one that remains");
    let deleted = world.act(acting(1), SelectOrganization { access });
    assert_eq!(deleted.err(), Some(Rejection::OrganizationNotFound));
}

#[test]
fn events_name_further_roles_that_are_granted_or_revoked() {
    let mut world = World::with_organization(&[VIEWER]);
    let role_id = custom(1);
    let member = user(2);
    world.act(acting(1), role(1, &["billing:read"])).expect("a role");
    world.act(acting(1), AssignRole { role: role_id, user: member }).expect("a member");
    world.act(acting(1), UnassignRole { role: role_id, user: member }).expect("a member");
    for (event, name) in world.all_events().iter().rev().zip(["revoked", "granted"]) {
        let expected = (name.to_owned(), role_id.name().as_str().into());
        assert!(event.details.contains(&expected), "{event:?}");
    }
}
