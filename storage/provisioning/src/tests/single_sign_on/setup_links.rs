//! Setup links, and the test logins of their holders.

use janua_state::features::upstream::RecordTestLogin;
use janua_state::identity::organizations::InvitationLimits;
use janua_state::identity::single_sign_on::{TestLogin, TestResult};

use super::*;
use crate::scim::{RecordRequest, ScimClientRequests};
use crate::setup_links::{CompleteSetup, CreateSetupLink, RevokeSetupLinks};

trait SetupLinksSteps {
    fn record_request(&mut self, status: u16);
    fn statuses(&self) -> Vec<u16>;
    fn with_setup_link() -> Self;
}

impl SetupLinksSteps for World {
    fn record_request(&mut self, status: u16) {
        let organization = organization(1);
        let request = "GET /scim/v2/Users".into();
        let record = RecordRequest { organization, request, status, reason: None, token: token(1) };
        self.propose(record).expect("a reply");
    }

    fn statuses(&self) -> Vec<u16> {
        let recorded = self.get::<ScimClientRequests>(organization(1));
        let requests = recorded.map(|recorded| recorded.requests).unwrap_or_default();
        requests.iter().map(|request| request.status).collect()
    }

    fn with_setup_link() -> Self {
        let mut world = extended(Self::with_connections);
        world.set_up(1, DeleteConnection { id: connection(1) });
        world.set_up(1, create_link());
        world
    }
}

pub(super) fn create_link() -> CreateSetupLink {
    let limit = InvitationLimits::default();
    CreateSetupLink { token: SETUP, connection: connection(7), ttl_ms: WEEK_MS, mail: None, limit }
}

fn draft() -> CreateConnection {
    let connection = Connection {
        protocol: oidc("https://new.example"),
        ..Connection::new(connection(7), organization(1), START)
    };
    CreateConnection { connection }
}

#[test]
fn a_setup_link_is_valid_for_its_organization_until_it_is_completed() {
    let mut world = World::with_setup_link();
    let holder = SetupLink::holder(SETUP);
    let denied = Some(Rejection::InsufficientPermissions);
    assert_eq!(world.act_in(holder, 2, draft()).err(), denied);
    assert_eq!(world.act_in(holder, 1, RevokeSetupLinks).err(), denied);
    let other = Authorization {
        permission: Some(Permission::new("organizations:delete")),
        ..authorization(holder, 1)
    };
    let delete = EncodedCommand::new(&organizations::Delete).expect("a command");
    assert_eq!(world.outcome_of(TENANT, other, delete).result.err(), denied);
    world.act_in(holder, 1, draft()).expect("a connection");

    assert_eq!(world.act_in(holder, 1, CompleteSetup), Ok(false), "nothing was tested");
    assert_eq!(world.act_in(holder, 1, draft()).err(), Some(Rejection::TokenUsed));
    assert!(!world.view().connection(connection(7)).expect("no fault").expect("one").is_enabled);
}

#[test]
fn a_successful_test_enables_the_connection() {
    let mut world = World::with_setup_link();
    let holder = SetupLink::holder(SETUP);
    world.act_in(holder, 1, draft()).expect("a connection");
    let id = connection(7);
    let test = |login| RecordTestLogin { connection: id, login, attributes: Default::default() };
    assert_eq!(world.propose(test(Err("invalid_client".into()))), Ok(FlowOutcome::Tested));
    world.pass(HOUR);
    world.propose(test(Ok(employee(2, "bob")))).expect("a result");
    world.pass(HOUR);
    world.propose(test(Ok(employee(1, "alice")))).expect("a result");
    let results: Vec<_> = world.list::<TestLogin>((organization(1), id));
    let results: Vec<_> = results.into_iter().map(|test| test.result).collect();
    let expected = [
        TestResult::Failed("invalid_client".into()),
        TestResult::AddressRejected,
        TestResult::Accepted(vec![MEMBER]),
    ];
    assert_eq!(results, expected);
    assert!(world.view().user_by_email("alice@acme1.example").expect("no fault").is_none());
    assert_eq!(world.act_in(holder, 1, CompleteSetup), Ok(true));
    world.enter(5, Account { provider: id.to_string(), ..employee(1, "alice") }).expect("a login");
}

#[test]
fn a_setup_link_ends_when_it_is_revoked_or_expires() {
    let mut world = World::with_setup_link();
    world.set_up(1, RevokeSetupLinks);
    assert_eq!(world.count_events("organization.setup_link_revoked"), 1);
    let holder = SetupLink::holder(SETUP);
    assert_eq!(world.act_in(holder, 1, draft()).err(), Some(Rejection::InvalidToken));
    let mut world = World::with_setup_link();
    world.pass(7 * DAY);
    assert_eq!(world.act_in(holder, 1, draft()).err(), Some(Rejection::InvalidToken));
}

#[test]
fn the_latest_requests_of_a_directory_are_recorded_during_the_setup() {
    let mut world = World::with_setup_link();
    (201..=212).for_each(|status| world.record_request(status));
    let latest: Vec<_> = (203..=212).collect();
    assert_eq!(world.statuses(), latest);
    world.act_in(SetupLink::holder(SETUP), 1, CompleteSetup).expect("an end");
    world.record_request(404);
    assert_eq!(world.statuses(), latest);
    world.pass(Duration::from_millis(WEEK_MS));
    world.sweep();
    assert_eq!(world.statuses(), Vec::<u16>::new());
}
