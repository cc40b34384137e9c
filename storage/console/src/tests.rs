//! Administrators: their links, their authority and the end of their sessions.

use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_state::frame::administrator::{AdministratorId, Role};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{Command, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::authorship::Ending;
use janua_state::identity::tenants::Tenant;
use janua_state::identity::users::User;
use janua_state::testing::{
    DAY, HOUR, START, TENANT, World, decode_reply, email, encrypted, golden, new_session, notice,
    replay, request, secret, session, user,
};

use crate::{
    CAPABILITY, CompleteRoleLoss, EndAuthorship, ExpireSession, Invite, IssueFirstLink, IssueLink,
    LoginMethod, NewLink, Redeem, Remove, RequestedGrant, ResendInvitation, RoleLoss,
    StartDevServerSession, Update,
};

const CONSOLE: TenantNumber = TenantNumber::CLUSTER;

fn id(number: u8) -> AdministratorId {
    user(number).into()
}

fn link(number: u8) -> NewLink {
    NewLink { token: secret(0, number), ttl_ms: 1_800_000 }
}

fn operator(number: u8) -> Principal {
    Principal::Administrator { id: id(number), session: session(number), role: Role::Operator }
}

fn new_world() -> World {
    World::with_extension(&CAPABILITY, &[])
}

/// Steps in the tenant `console`.
trait WithConsole {
    fn administer<C: Command>(&mut self, by: Principal, command: C) -> Result<(), Rejection>;
    fn issue_first_link(&mut self, number: u8);
    fn invite_operator(&mut self, number: u8);
    fn redeem(&mut self, number: u8) -> Result<(), Rejection>;
}

impl WithConsole for World {
    fn administer<C: Command>(&mut self, by: Principal, command: C) -> Result<(), Rejection> {
        decode_reply::<C::Reply>(self.outcome(CONSOLE, request(by, &command))).map(drop)
    }

    fn issue_first_link(&mut self, number: u8) {
        let first = IssueFirstLink { id: id(number), link: link(number) };
        self.administer(Principal::System, first).expect("a link");
    }

    fn invite_operator(&mut self, number: u8) {
        let invite = Invite {
            id: id(number),
            email: email(number),
            name: "Ada".into(),
            grants: vec![RequestedGrant { role: Role::Operator, tenant: None }],
            link: link(number),
            mail: notice(),
            limit: janua_state::identity::organizations::InvitationLimits::default(),
        };
        self.administer(Principal::Operator, invite).expect("an account");
    }

    /// Redeems a link, and starts the session with the same number.
    fn redeem(&mut self, number: u8) -> Result<(), Rejection> {
        let redeem = Redeem {
            token: link(number).token,
            email: email(number),
            name: "Ada".into(),
            method: LoginMethod::Password {
                hash: "phc".into(),
                seed: encrypted(b"s"),
                time_step: 1,
            },
            session: new_session(number),
        };
        self.administer(Principal::Anonymous, redeem)
    }
}

#[test]
fn of_two_first_links_only_one_creates_an_operator() {
    let mut world = new_world();
    world.issue_first_link(1);
    world.issue_first_link(2);
    assert_eq!(world.redeem(2), Ok(()));
    assert_eq!(world.redeem(1), Err(Rejection::InvalidToken));
    assert!(world.redeem(2).is_err());
}

#[test]
fn all_sessions_of_a_dev_server_belong_to_one_operator() {
    let mut world = new_world();
    for number in [1, 2] {
        let start = StartDevServerSession { id: id(number), session: new_session(number) };
        world.administer(Principal::Anonymous, start).expect("a session");
    }
    let all = View::new(&world.records, CONSOLE).list::<crate::Administrator>(()).expect("a list");
    assert!(matches!(&all[..], [one] if one.id == id(1) && one.roles().is_operator()), "{all:?}");
}

#[test]
fn a_resent_invitation_replaces_its_link_until_it_is_accepted() {
    let mut world = new_world();
    world.invite_operator(1);
    let resend = |number| ResendInvitation {
        id: id(1),
        link: link(number),
        mail: notice(),
        limit: janua_state::identity::organizations::InvitationLimits::default(),
    };
    assert_eq!(world.administer(Principal::Operator, resend(2)), Ok(()));
    assert_eq!(world.redeem(1), Err(Rejection::InvalidToken));
    assert_eq!(world.redeem(2), Ok(()));
    let late = world.administer(Principal::Operator, resend(3));
    assert_eq!(late, Err(Rejection::InvitationAccepted));
}

#[test]
fn a_link_expires() {
    let mut world = new_world();
    world.invite_operator(1);
    world.pass(HOUR);
    assert!(world.redeem(1).is_err());
    world.administer(Principal::Operator, IssueLink { id: id(1), link: link(2) }).expect("a link");
    assert_eq!(world.redeem(2), Ok(()));
}

#[test]
fn two_operators_cannot_remove_each_other() {
    let mut world = new_world();
    for number in [1, 2] {
        world.invite_operator(number);
        world.redeem(number).expect("a session");
    }
    let demotion = |number| Update { id: id(number), name: None, grants: Some(Vec::new()) };
    assert_eq!(world.administer(operator(1), demotion(2)), Ok(()));
    let admitted_earlier = world.administer(operator(2), Remove { id: id(1) });
    assert_eq!(admitted_earlier, Err(Rejection::InsufficientPermissions));
    assert_eq!(world.administer(operator(1), demotion(1)), Err(Rejection::LastOperator));
    assert_eq!(world.administer(operator(1), Remove { id: id(2) }), Ok(()));
}

#[test]
fn an_idle_session_ends_for_good() {
    let mut world = new_world();
    world.issue_first_link(1);
    world.redeem(1).expect("a session");
    let expire = |idle_timeout| ExpireSession { user: user(1), session: session(1), idle_timeout };
    assert_eq!(world.propose_for(CONSOLE, expire(HOUR)), Ok(false));
    world.pass(HOUR);
    assert_eq!(world.propose_for(CONSOLE, expire(HOUR)), Ok(true));
    assert_eq!(world.propose_for(CONSOLE, expire(DAY)), Ok(true));
}

#[test]
fn the_loss_of_a_role_is_recorded_until_the_tenants_have_followed_it() {
    let mut world = new_world();
    for number in [1, 2] {
        world.invite_operator(number);
        world.redeem(number).expect("a session");
    }
    world.administer(operator(1), Remove { id: id(2) }).expect("a removal");
    let losses = |world: &World| View::new(&world.records, CONSOLE).list::<RoleLoss>(()).unwrap();
    let loss = losses(&world).pop().expect("a loss");
    assert!(loss.concerns(TenantNumber::DEFAULT));
    let complete = CompleteRoleLoss { administrator: id(2), sequence: loss.sequence };
    world.administer(Principal::System, complete).expect("a completion");
    assert!(losses(&world).is_empty());
}

#[test]
fn the_end_of_an_authorship_takes_steps_and_spares_what_a_later_role_has_issued() {
    let mut world = new_world();
    let tenant = Tenant {
        id: janua_base::ids::TenantId::default_tenant(),
        number: TENANT,
        name: "Acme".into(),
        slug: "acme".into(),
        created: START,
        settings: "{}".into(),
        revision: 1,
        key: encrypted(b"key"),
        signing_key: 1,
    };
    world.change(|context| Ok(context.put::<Tenant>((), &tenant)?));
    for number in 1..=250 {
        world.register(number).expect("a user");
        world.change(|context| {
            context.principal = operator(1);
            context.record_author::<User>(user(number), Ending::listed("user", number))
        });
    }
    for (until, expected) in [(None, 250), (Some(Timestamp::from_unix_ms(1)), 0)] {
        let tenants = vec![(TENANT, until)];
        let first = world.propose(EndAuthorship { administrator: id(1), tenants, after: None });
        let first = first.expect("a step");
        assert!(!first.next.tenants.is_empty());
        let last = world.propose(first.next).expect("a step");
        assert!(last.next.tenants.is_empty());
        assert_eq!(first.remaining.len() + last.remaining.len(), expected);
    }
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    golden::check(golden::formats([&CAPABILITY]));
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    new_world();
    replay::check();
}
