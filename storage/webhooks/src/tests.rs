//! Webhooks: their cursors, deliveries and limits.

use janua_base::ids::{EventId, OrganizationId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{EncodedCommand, Rejection};
use janua_state::frame::notice::Item;
use janua_state::frame::record::Record;
use janua_state::identity::organizations::{self, Leave, Organization};
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::testing::{
    DAY, HOUR, START, TENANT, World, acting, decode_reply, encrypted, encrypted_secret, golden,
    new_organization, org, replay,
};

use crate::{
    Attempt, AttemptResult, CAPABILITY, Changes, Create, Cursor, Delete, Delivery, DeliveryId,
    DeliveryLog, DeliveryReport, DeliveryState, FailedDelivery, Header, LOGGED, Ordering,
    Redeliver, Replay, ReplayEvents, ReportDeliveries, RotateSecret, Settings, Update, Webhook,
    WebhookId,
};

const HOOK: WebhookId = WebhookId::from_bytes([7; 16]);

fn create(id: WebhookId) -> Create {
    let settings = Settings {
        url: "https://api.example.com/hooks".into(),
        events: vec!["*".into()],
        description: None,
        is_active: true,
        ordering: Ordering::Window,
    };
    Create { id, settings, secret: encrypted_secret(b"secret"), headers: Vec::new(), max: 20 }
}

fn delivery(number: u8, at: Timestamp, state: DeliveryState) -> Delivery {
    let status = if state == DeliveryState::Delivered { 200 } else { 500 };
    Delivery {
        id: DeliveryId::new(at.unix_ms(), number.into()),
        sequence: number.into(),
        event: EventId::new(1, number.into()),
        event_type: "user.created".into(),
        attempts: 1,
        last_attempt: Attempt {
            at,
            url: "https://api.example.com/hooks".into(),
            duration_ms: 5,
            result: AttemptResult::Response { status, body: String::new() },
        },
        state,
        holds_since: None,
        earlier_attempts: 0,
    }
}

fn new_world() -> World {
    World::with_extension(&CAPABILITY, &[Cursor::KIND, FailedDelivery::KIND, DeliveryLog::KIND])
}

/// Steps and queries for the webhook `HOOK`.
trait WithWebhook {
    fn with_webhook() -> Self;
    fn report(&mut self, cursor: Cursor, deliveries: Vec<Delivery>);
    fn cursor(&self) -> Cursor;
    fn webhook(&self) -> Webhook;
}

impl WithWebhook for World {
    fn with_webhook() -> Self {
        let mut world = new_world();
        world.propose(create(HOOK)).expect("a webhook");
        world
    }

    fn report(&mut self, cursor: Cursor, deliveries: Vec<Delivery>) {
        let report = DeliveryReport {
            tenant: TENANT,
            webhook: HOOK,
            cursor: Some(cursor),
            deliveries,
            has_lost_failure: false,
        };
        let report = ReportDeliveries { reports: vec![report] };
        assert_eq!(self.propose_for(TenantNumber::CLUSTER, report), Ok(1));
    }

    fn cursor(&self) -> Cursor {
        self.get::<Cursor>(HOOK).expect("a cursor")
    }

    fn webhook(&self) -> Webhook {
        self.get::<Webhook>(HOOK).expect("a webhook")
    }
}

/// Registers users until the tenant has this number of events.
fn fill(world: &mut World, events: u64) {
    for number in 2.. {
        if world.events().len() as u64 >= events {
            break;
        }
        world.register(number).expect("a session");
    }
}

fn set_active(is_active: bool) -> Update {
    let changes = Changes { is_active: Some(is_active), ..Changes::default() };
    Update { id: HOOK, changes, secret: None, headers: None }
}

fn at(position: u64) -> Cursor {
    Cursor { position, ..Cursor::default() }
}

#[test]
fn a_cursor_starts_behind_the_last_event_and_never_goes_back() {
    let mut world = new_world();
    world.register(1).expect("a session");
    world.propose(create(HOOK)).expect("a webhook");
    let start = world.cursor().position;
    assert_eq!(start, world.events().len() as u64);
    world.report(at(start + 5), Vec::new());
    assert_eq!(world.cursor().position, start, "a restore has removed that event");
    fill(&mut world, start + 5);
    world.report(at(start + 5), Vec::new());
    world.report(at(start + 2), Vec::new());
    assert_eq!(world.cursor().position, start + 5);
}

#[test]
fn headers_do_not_follow_a_webhook_to_another_url() {
    let mut world = World::with_webhook();
    let headers = vec![Header { name: "Authorization".into(), value: encrypted(b"value") }];
    let mut update = |url: &str, headers| {
        let changes = Changes { url: Some(url.into()), ..Changes::default() };
        world
            .propose(Update { id: HOOK, changes, secret: None, headers })
            .expect("a webhook")
            .headers
    };
    assert_eq!(update("https://a.example/", Some(headers.clone())), headers);
    assert_eq!(update("https://a.example/", None), headers);
    assert_eq!(update("https://a.example/other", None), []);
}

#[test]
fn only_failed_deliveries_have_records_and_the_log_is_bounded() {
    let mut world = World::with_webhook();
    let delivered = (0..60).map(|number| delivery(number, START, DeliveryState::Delivered));
    world.report(at(60), delivered.collect());
    assert_eq!(world.count::<FailedDelivery>(), 0);
    let DeliveryLog(log) = world.get(HOOK).expect("a log");
    assert_eq!((log.len(), log[0].sequence), (LOGGED, 10));

    let failed = delivery(61, START, DeliveryState::Retrying { next: START.after(HOUR) });
    world.report(at(61), vec![failed.clone()]);
    assert_eq!(world.count::<FailedDelivery>(), 1);
    world.report(at(61), vec![Delivery { state: DeliveryState::Delivered, ..failed }]);
    assert_eq!(world.count::<FailedDelivery>(), 0);
}

#[test]
fn dead_deliveries_displace_none_that_is_retried() {
    let mut world = World::with_webhook();
    let retrying = delivery(1, START, DeliveryState::Retrying { next: START.after(HOUR) });
    let dead = (1..=1100).map(|ms| delivery(2, START.after_ms(ms), DeliveryState::Dead));
    world.report(at(2), std::iter::once(retrying.clone()).chain(dead).collect());
    let failed = Delivery::failed(&world.view(), HOOK).expect("deliveries");
    assert_eq!((failed.len(), &failed[0]), (1000, &retrying));
}

#[test]
fn a_webhook_is_switched_off_after_five_days_without_success() {
    let mut world = World::with_webhook();
    fill(&mut world, 9);
    let failing = Cursor { failing_since: Some(world.now), ..at(9) };
    let retrying = delivery(1, START, DeliveryState::Retrying { next: START });
    world.pass(4 * DAY);
    world.report(failing.clone(), vec![retrying.clone()]);
    assert!(world.webhook().is_active);
    world.pass(DAY);
    world.report(failing, Vec::new());
    let webhook = world.webhook();
    assert_eq!((webhook.is_active, webhook.disabled), (false, Some(world.now)));
    assert_eq!(world.events().last().map(String::as_str), Some("webhook.disabled"));

    // It continues where it has stopped, and has five more days.
    let webhook = world.propose(set_active(true)).expect("a webhook");
    assert_eq!((webhook.is_active, webhook.disabled), (true, None));
    assert_eq!(world.cursor(), at(9));
    assert_eq!(Delivery::failed(&world.view(), HOOK).expect("deliveries"), [retrying]);
}

#[test]
fn a_delivery_that_fails_while_its_webhook_is_switched_off_is_retried_later() {
    let mut world = World::with_webhook();
    world.propose(set_active(false)).expect("a webhook");
    let retrying = delivery(1, START, DeliveryState::Retrying { next: START.after(HOUR) });
    world.report(at(1), vec![retrying.clone()]);
    world.propose(set_active(true)).expect("a webhook");
    assert_eq!(Delivery::failed(&world.view(), HOOK).expect("deliveries"), [retrying]);
}

#[test]
fn a_dead_delivery_can_be_sent_again_and_holds_nothing_up() {
    let mut world = World::with_webhook();
    let dead = Delivery { holds_since: Some(START), ..delivery(1, START, DeliveryState::Dead) };
    world.report(at(1), vec![dead.clone()]);
    let again = |delivery| Redeliver { webhook: HOOK, delivery };
    assert_eq!(world.propose(again(dead.id)), Ok(()));
    let failed = Delivery::failed(&world.view(), HOOK).expect("deliveries");
    assert_eq!(failed[0].state, DeliveryState::Retrying { next: world.now });
    assert_eq!((failed[0].attempts, failed[0].holds_since), (0, None));
    assert_eq!(failed[0].earlier_attempts, 1);
    let unknown = again(DeliveryId::new(1, 99));
    assert_eq!(world.propose(unknown), Err(Rejection::NotFound));
}

#[test]
fn a_replay_ends_with_its_last_event() {
    let mut world = World::with_webhook();
    fill(&mut world, 50);
    world.report(at(50), Vec::new());
    world.propose(ReplayEvents { webhook: HOOK, after: 10, last: 100 }).expect("a replay");
    let replay = world.cursor().replay.expect("a replay");
    assert_eq!((replay.position, replay.last), (10, 50));
    // A report from before the request changes nothing.
    world.report(at(50), Vec::new());
    assert_eq!(world.cursor().replay, Some(replay));
    let reported = |position| Cursor { replay: Some(Replay { position, ..replay }), ..at(50) };
    world.report(reported(30), Vec::new());
    assert_eq!(world.cursor().replay.map(|replay| replay.position), Some(30));
    world.report(reported(50), Vec::new());
    assert_eq!(world.cursor().replay, None);
}

#[test]
fn a_second_replay_keeps_the_rest_of_the_first() {
    let mut world = World::with_webhook();
    fill(&mut world, 50);
    world.report(at(50), Vec::new());
    for (after, last, span) in
        [(10, 20, (10, 20)), (30, 40, (10, 40)), (5, 8, (5, 40)), (45, 45, (5, 40))]
    {
        world.propose(ReplayEvents { webhook: HOOK, after, last }).expect("a replay");
        let replay = world.cursor().replay.expect("a replay");
        assert_eq!((replay.position, replay.last), span);
    }
}

#[test]
fn an_organization_manages_its_own_webhooks_only() {
    let mut world = new_world();
    let organization = OrganizationId::from_bytes([3; 16]);
    let acme = new_organization(organization, 3);
    let found = organizations::Create { organization: acme, has_derived_slug: false, owner: None };
    world.propose(found).expect("an organization");
    let own = WebhookId::from_bytes([8; 16]);
    world.propose(create(HOOK)).expect("a webhook");
    let authorization =
        Authorization { organization: Some(organization), ..Principal::Operator.into() };
    let inside = |command: EncodedCommand, world: &mut World| {
        let outcome = world.outcome_of(TENANT, authorization.clone(), command);
        decode_reply::<Webhook>(outcome)
    };
    let created = inside(EncodedCommand::new(&create(own)).expect("a command"), &mut world);
    assert_eq!(created.expect("a webhook").organization, Some(organization));
    let update = |id| {
        EncodedCommand::new(&Update {
            id,
            changes: Changes::default(),
            secret: None,
            headers: None,
        })
        .expect("a command")
    };
    assert!(inside(update(own), &mut world).is_ok());
    assert_eq!(inside(update(HOOK), &mut world), Err(Rejection::NotFound));

    let delete = EncodedCommand::new(&organizations::Delete).expect("a command");
    assert!(world.outcome_of(TENANT, authorization.clone(), delete).result.is_ok());
    world.sweep();
    assert!(world.get::<Organization>(organization).is_none());
    assert!(world.get::<Webhook>(own).is_none() && world.get::<Webhook>(HOOK).is_some());
}

#[test]
fn a_deleted_webhook_leaves_no_records() {
    let mut world = World::with_webhook();
    let before = world.webhook().secret;
    let rotate = RotateSecret { id: HOOK, secret: encrypted_secret(b"other"), grace_ms: 1000 };
    let rotated = world.propose(rotate).expect("a webhook");
    assert_eq!(rotated.previous_secret.map(|(secret, _)| secret), Some(before));
    world.report(at(1), vec![delivery(1, START, DeliveryState::Dead)]);
    assert_eq!(world.propose(Delete { id: HOOK }), Ok(()));
    assert_eq!((world.count::<Webhook>(), world.count::<Cursor>()), (0, 0));
    assert_eq!(world.count::<FailedDelivery>(), 0);
}

/// A stranger has registered address 1, and owns organization 1 with the accounts 1 and 2. These create webhooks.
fn with_webhooks_of(authors: &[u8]) -> World {
    let mut world = new_world();
    world.found_organization(&[RoleId::System(SystemRole::Owner)]);
    for &author in authors {
        world.act(acting(author), create(WebhookId::new(1, author.into()))).expect("a webhook");
    }
    world
}

fn active(world: &World) -> Vec<bool> {
    world.list::<Webhook>(()).into_iter().map(|webhook| webhook.is_active).collect()
}

#[test]
fn the_first_proof_of_an_address_disables_the_webhooks_of_its_account() {
    let mut world = with_webhooks_of(&[1, 2]);
    world.origin.ip_address = Some("192.0.2.7".into());
    world.log_in_by_mail(1);
    assert_eq!(active(&world), [false, true]);
    let event = world.all_events().into_iter().find(|event| event.name == "webhook.disabled");
    let event = event.expect("an event");
    assert_eq!((event.organization, event.ip_address), (Some(org(1)), None));
    let mail = world.notices().pop().expect("a mail");
    let key = "mail.item_webhook".into();
    let id = WebhookId::new(1, 1).to_string();
    assert_eq!(mail.sections[0].items, [Item::Text { key, id, user: None }]);
}

#[test]
fn the_first_proof_of_the_only_member_disables_the_webhooks_of_former_members() {
    let mut world = with_webhooks_of(&[2]);
    world.propose_as(acting(2), Leave { organization: org(1) }).expect("a removal");
    world.log_in_by_mail(1);
    assert_eq!(active(&world), [false]);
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

#[test]
fn a_lost_failure_switches_the_webhook_off_before_its_event() {
    let mut world = World::with_webhook();
    let before = world.cursor();
    fill(&mut world, before.position + 1);
    let cursor = Some(at(before.position + 1));
    let deliveries = Vec::new();
    let report = DeliveryReport {
        tenant: TENANT,
        webhook: HOOK,
        cursor,
        deliveries,
        has_lost_failure: true,
    };
    world
        .propose_for(TenantNumber::CLUSTER, ReportDeliveries { reports: vec![report] })
        .expect("a report");
    assert!(!world.webhook().is_active);
    assert_eq!(world.cursor(), before);
}
