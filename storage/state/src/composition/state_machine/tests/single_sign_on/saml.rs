//! SAML connections: responses, refreshes of metadata, and reminders.

use super::*;
use crate::features::accounts::Delete;
use crate::features::upstream::{
    AcceptResponse, AssertionId, Begin, Flow, LogInUnsolicited, Purpose, ReceivedResponse,
    RecordFailure, UsedAssertion, VerifiedLogin,
};
use crate::frame::notice::NoticeKind;
use crate::identity::single_sign_on::saml::{
    BeginRefresh, CertificateReminder, Failure, IdpMetadata, RecordRefresh, RefreshTimer,
    SamlSettings, Warning,
};
use crate::testing::fixtures::saml::{URL, metadata};

const EXPIRING: &str = "organization.connection_expiring";

fn assertion(id: &str) -> AssertionId {
    AssertionId { id: id.into(), expires: START.after(HOUR) }
}

fn valid(id: &str) -> Result<VerifiedLogin, Failure> {
    let account = employee(1, "alice");
    Ok(VerifiedLogin { assertion: assertion(id), account, attributes: Default::default() })
}

impl World {
    fn saml(&self) -> SamlSettings {
        let stored = self.get::<Connection>((organization(1), connection(1)));
        stored.expect("a connection").saml().expect("SAML").clone()
    }

    fn replace_metadata(&mut self, metadata: IdpMetadata) {
        self.change_connection(ConnectionChanges {
            metadata: Some(metadata),
            ..Default::default()
        });
    }

    fn begin_flow(&mut self, number: u8, provider: ConnectionId) {
        let flow = Flow {
            provider: provider.to_string(),
            issuer: "https://login1.example".into(),
            secrets: encrypted(b"secrets"),
            redirect_uri: String::new(),
            return_to: String::new(),
            page_state: None,
            browser: secret(number, 0),
            purpose: Purpose::LogIn,
            claim: None,
            response: None,
            exchanged: None,
            is_plain_login: false,
            scope: String::new(),
        };
        self.propose(Begin { state: secret(number, 1), flow }).expect("a flow");
    }

    /// Posts a response to a flow. Returns the reason of the stored failure.
    fn respond(
        &mut self,
        number: u8,
        login: Result<VerifiedLogin, Failure>,
    ) -> Result<Option<String>, Rejection> {
        let state = secret(number, 1);
        let response = ReceivedResponse { code: secret(number, 2), login };
        self.propose(AcceptResponse { connection: connection(1), state, response })?;
        let flow = self.get::<OneTimeToken>(state).expect("a token").payload::<Flow>();
        let stored = flow.expect("no fault").expect("a flow").response.expect("a response");
        Ok(stored.login.err().map(|failure| failure.reason))
    }

    fn enter_unsolicited(&mut self, number: u8, id: &str) -> Result<FlowOutcome, Rejection> {
        let login = CompleteProviderLogin {
            account: employee(1, "alice"),
            new_user: user(number),
            may_register: true,
            needs_verified_email: false,
            notice: notice(),
            next: NextStep::IssueCode {
                code: secret(number, 3),
                challenge: None,
                page_state: None,
            },
            tokens: None,
        };
        self.propose(LogInUnsolicited { assertion: assertion(id), login })
    }

    fn refresh_metadata(&mut self, url: &str, metadata: Option<IdpMetadata>) {
        let record = RecordRefresh { connection: connection(1), url: url.into(), metadata };
        self.propose_as(Principal::System, record).expect("a reply");
    }

    /// Lets days pass. Returns the number of reminders so far.
    fn reminders_after(&mut self, days: u32) -> usize {
        self.pass(DAY * days);
        self.sweep();
        self.sweep();
        self.count_events(EXPIRING)
    }
}

#[test]
fn the_first_response_ends_a_flow_and_changes_no_account() {
    let mut world = World::with_saml();
    let failure = Failure { reason: "audience".into(), message: "another".into(), at: START };
    (1..=2).for_each(|number| world.begin_flow(number, connection(1)));
    assert_eq!(world.respond(1, valid("a")), Ok(None));
    assert_eq!(world.respond(2, Err(failure.clone())), Ok(Some("audience".into())));
    for number in 1..=2 {
        assert_eq!(world.respond(number, valid("b")), Err(Rejection::InvalidToken));
    }
    assert_eq!(world.saml().last_failure, Some(failure));
    assert_eq!(world.count::<User>(), 0);
}

#[test]
fn a_response_needs_a_flow_of_its_connection_and_issuer() {
    let mut world = World::with_saml();
    world.begin_flow(1, connection(2));
    assert_eq!(world.respond(1, valid("a")), Err(Rejection::InvalidToken));
    world.begin_flow(2, connection(1));
    world.replace_metadata(IdpMetadata { entity_id: "urn:other".into(), ..metadata(&[100]) });
    assert_eq!(world.respond(2, valid("a")), Err(Rejection::InvalidToken));
}

#[test]
fn an_assertion_is_accepted_once_also_after_its_record_has_expired() {
    let mut world = World::with_saml();
    (1..=2).for_each(|number| world.begin_flow(number, connection(1)));
    assert_eq!(world.respond(1, valid("a")), Ok(None));
    assert_eq!(world.respond(2, valid("a")), Ok(Some("replay".into())));
    world.pass(HOUR);
    world.sweep();
    assert_eq!(world.count::<UsedAssertion>(), 0);
    world.begin_flow(3, connection(1));
    assert_eq!(world.respond(3, valid("a")), Ok(Some("time".into())));
}

#[test]
fn a_stored_response_is_erased_with_the_account_of_its_address() {
    let mut world = World::with_saml();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.begin_flow(1, connection(1));
    assert_eq!(world.respond(1, valid("a")), Ok(None));
    world.must(request(Principal::Operator, &Delete { user: user(5) }));
    assert_eq!(world.get::<OneTimeToken>(secret(1, 1)), None);
}

#[test]
fn an_unsolicited_response_needs_the_setting_and_logs_in_once() {
    let mut world = World::with_saml();
    assert_eq!(world.enter_unsolicited(5, "a"), Err(Rejection::InvalidToken));
    let idp_initiated_page = Some(Some("https://app.example/cb".into()));
    world.change_connection(ConnectionChanges { idp_initiated_page, ..Default::default() });
    assert_eq!(world.enter_unsolicited(5, "a"), Ok(FlowOutcome::CodeIssued));
    assert_eq!(world.role_in(1, 5), Some(MEMBER));
    assert_eq!(world.enter_unsolicited(6, "a"), Err(Rejection::InvalidToken));
    world.change_connection(ConnectionChanges { is_enabled: Some(false), ..Default::default() });
    assert_eq!(world.enter_unsolicited(6, "b"), Err(Rejection::InvalidToken));
}

#[test]
fn a_refresh_replaces_only_metadata_with_the_same_url_and_entity_id() {
    let mut world = World::with_saml();
    world.refresh_metadata("https://former.example", Some(metadata(&[50])));
    let other = IdpMetadata { entity_id: "urn:other".into(), ..metadata(&[50]) };
    for read in [None, Some(other)] {
        world.refresh_metadata(URL, read);
        assert_eq!(world.saml().metadata, Some(metadata(&[100])));
        assert_eq!(world.saml().warnings(START), [Warning::MetadataUnavailable]);
    }
    for _ in 0..2 {
        world.refresh_metadata(URL, Some(metadata(&[100, 200])));
    }
    assert_eq!(world.saml().metadata, Some(metadata(&[100, 200])));
    assert_eq!(world.saml().warnings(START), []);
    assert_eq!(world.count_events("organization.connection_updated"), 1);
}

#[test]
fn unknown_keys_cause_at_most_four_refreshes_in_any_minute() {
    let mut world = World::with_saml();
    let mut allowed = Vec::new();
    for second in (0..90).step_by(10) {
        if world.propose(BeginRefresh { connection: connection(1) }) == Ok(true) {
            allowed.push(second);
        }
        world.pass(Duration::from_secs(10));
    }
    assert_eq!(allowed, [0, 10, 20, 30, 60, 70, 80]);
}

#[test]
fn the_timer_of_a_refresh_repeats_until_a_result_is_recorded() {
    let mut world = World::with_saml();
    let due = |world: &World| world.get::<RefreshTimer>(connection(1)).map(|timer| timer.due);
    assert_eq!(due(&world), Some(START.after(6 * HOUR)));
    world.pass(6 * HOUR);
    world.sweep();
    assert_eq!(due(&world), Some(START.after(6 * HOUR + Duration::from_secs(60))));
    world.refresh_metadata(URL, None);
    assert_eq!(due(&world), Some(START.after(12 * HOUR)));
    world.replace_metadata(IdpMetadata { url: None, ..metadata(&[100]) });
    assert_eq!(due(&world), None);
}

#[test]
fn owners_are_reminded_once_30_and_7_days_before_the_last_certificate_expires() {
    let mut world = World::with_saml();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.set_up(1, organizations::Transfer { user: user(5) });
    world.replace_metadata(metadata(&[10, 100]));
    assert_eq!([69, 1].map(|days| world.reminders_after(days)), [0, 1]);
    let mails: Vec<_> = world.notices().into_iter().map(|mail| (mail.kind, mail.to)).collect();
    assert_eq!(mails, [(NoticeKind::CertificateExpiring, "alice@acme1.example".into())]);
    world.refresh_metadata(URL, Some(metadata(&[100])));
    assert_eq!([22, 1, 1, 30].map(|days| world.reminders_after(days)), [1, 2, 2, 2]);
    let saml = world.saml();
    let end = START.after(100 * DAY);
    assert_eq!(saml.warnings(START.after(69 * DAY)), []);
    assert_eq!(saml.warnings(START.after(70 * DAY)), [Warning::CertificateExpiring(end)]);
    assert_eq!(saml.warnings(end), [Warning::CertificateExpired(end)]);
}

#[test]
fn a_renewal_moves_the_reminders_and_a_deletion_ends_all_timers() {
    let mut world = World::with_saml();
    world.refresh_metadata(URL, Some(metadata(&[100, 200])));
    assert_eq!([99, 96, 1].map(|days| world.reminders_after(days)), [0, 1, 1]);
    world.replace_metadata(metadata(&[250]));
    world.set_up(1, DeleteConnection { id: connection(1) });
    assert_eq!((world.count::<CertificateReminder>(), world.count::<RefreshTimer>()), (0, 0));
}

#[test]
fn a_failure_is_recorded_without_a_flow() {
    let mut world = World::with_saml();
    let failure = Failure { reason: "account".into(), message: "suspended".into(), at: START };
    world
        .propose(RecordFailure {
            connection: connection(1),
            failure: failure.clone(),
            is_fault: false,
        })
        .unwrap();
    assert_eq!(world.saml().last_failure, Some(failure));
}
