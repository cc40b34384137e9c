//! The bytes that a command reads and returns.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::records::Visit;

use super::*;
use crate::features::accounts::Update;
use crate::features::password_login;
use crate::frame::size::{MAX_READ_BYTES, MAX_REPLY_BYTES};
use crate::identity::organizations::{
    self, Create, Member, SettingsChanges, SummaryUpdate, Timeouts,
};
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::users::{Changes, DeleteOwnAccount, Erasure};

/// Records that count their reads.
pub(super) struct CountedRecords<'a>(pub &'a dyn Records, pub AtomicUsize);

impl Records for CountedRecords<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.1.fetch_add(1, Ordering::Relaxed);
        self.0.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.1.fetch_add(1, Ordering::Relaxed);
        self.0.scan(prefix, after, visit)
    }
}

/// User 1 in organizations with rules, each with metadata of this size.
fn member_of(organizations: u8, bytes: usize) -> World {
    let mut world = World::new();
    world.register(1).expect("a user");
    for number in 1..=organizations {
        let mut organization = new_organization(org(number), number);
        organization.metadata = "x".repeat(bytes);
        organization.settings.session_timeout = Some(3600);
        organization.settings.sso_required = true;
        let create = Create { organization, has_derived_slug: false, owner: Some(user(1)) };
        world.propose(create).expect("an organization");
    }
    world
}

#[test]
fn a_login_and_a_refresh_read_as_many_records_with_100_organizations_as_with_two() {
    let reads = |organizations| {
        let mut world = member_of(organizations, 100);
        let refresh = world.refresh_command(1, 2);
        let new = new_login(3, temporary(3));
        let records = CountedRecords(&world.records, AtomicUsize::new(0));
        let authorization = Authorization::from(acting(1));
        let applied =
            authorization.check_with(&View::new(&records, TENANT), world.now, |context| {
                authorization.verify(context)?;
                refresh.apply(context)?;
                password_login::LogIn { user: user(1), verified: 1, rehashed: None, new }
                    .apply(context)
            });
        applied.expect("a login");
        records.1.into_inner()
    };
    assert_eq!(reads(100), reads(2));
}

#[test]
fn a_command_that_reads_too_much_is_rejected_but_no_first_proof_and_no_deletion() {
    let mut world = member_of(100, MAX_READ_BYTES / 99);
    let organization = new_organization(org(101), 101);
    let create = Create { organization, has_derived_slug: false, owner: None };
    assert_eq!(world.propose_as(acting(1), create), Err(Rejection::TooManyBytes));
    world.log_in_by_mail(1);
    let owner = Principal::User { user: user(1), session: session(101) };
    world.propose_as(owner, DeleteOwnAccount { verified: None }).expect("a deletion");
    assert!(world.count::<Member>() > 50, "large records end a step early");
    (0..200).for_each(|_| _ = world.sweep());
    assert_eq!(world.count::<Member>(), 0);
}

#[test]
fn a_command_that_returns_too_much_is_rejected() {
    let changes = Changes { metadata: Some("x".repeat(MAX_REPLY_BYTES)), ..Changes::default() };
    assert_eq!(
        member_of(0, 0).propose_as(acting(1), Update { changes }),
        Err(Rejection::TooManyBytes)
    );
}

#[test]
fn a_new_timeout_reaches_all_members_of_a_large_organization() {
    let mut world = World::with_organization(&[]);
    let ids = (0..2500).map(|number| UserId::new(9, number));
    let role = RoleId::System(SystemRole::Member);
    world.change(|context| {
        for id in ids.clone() {
            context.put::<Member>((org(1), id), &Member::new(org(1), id, role, START))?;
        }
        Ok(())
    });
    let settings = SettingsChanges { session_timeout: Some(Some(10)), ..Default::default() };
    let changes = organizations::Changes { settings, ..Default::default() };
    world.act(acting(1), organizations::Update { changes }).expect("a timeout");
    world.sweep();
    for id in ids {
        assert_eq!(Timeouts::of(&world.view(), id).expect("no fault").resolution(), 1000);
    }
}

#[test]
fn a_new_timeout_applies_before_its_job_has_reached_a_member() {
    use crate::testing::fixtures::large_organizations::employee;

    let mut world = World::with_employees(2500);
    let resolution =
        |world: &World| Timeouts::of(&world.view(), employee(2499)).expect("no fault").resolution();
    let set_timeout = |world: &mut World, seconds: u32| {
        let session_timeout = Some(Some(seconds));
        let settings = SettingsChanges { session_timeout, ..Default::default() };
        let changes = organizations::Changes { settings, ..Default::default() };
        world.operate(organizations::Update { changes }).expect("a timeout");
    };
    set_timeout(&mut world, 10);
    assert_eq!((resolution(&world), world.count_jobs::<SummaryUpdate>()), (1000, 1));
    set_timeout(&mut world, 20);
    assert_eq!((resolution(&world), world.count_jobs::<SummaryUpdate>()), (2000, 1));
    world.complete_steps();
    assert_eq!((resolution(&world), world.count_jobs::<SummaryUpdate>()), (2000, 0));
    world.operate(organizations::Delete).expect("a deletion");
    assert_eq!(resolution(&world), 3_600_000);
}

#[test]
fn old_events_with_many_readers_leave_in_small_steps_and_delay_no_erasure() {
    let mut world = member_of(100, 0);
    for time in 0..100 {
        let changes =
            Changes { first_name: Some(Some(format!("Name {time}"))), ..Changes::default() };
        world.propose_as(acting(1), Update { changes }).expect("a change");
    }
    world.change(|context| Ok(audit::configure_retention(context, r#"{"auditRetentionDays":1}"#)?));
    world.pass(Duration::from_secs(2 * 24 * 3600));
    while world.count::<Event>() >= 100 {
        world.sweep();
    }
    assert!(world.count::<Event>() > 70);
    let erasure = Erasure { user: user(2), after: 0, after_caused: 0, last: 0 };
    world.change(|context| Ok(context.queue_job(&erasure)?));
    world.sweep();
    assert_eq!(world.count_jobs::<Erasure>(), 0);
}
