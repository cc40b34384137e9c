//! The schedule, the threshold of held runs, and runs beside logins.

use janua_base::space::SpaceState;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::identity::groups::{Group, GroupMember, GroupSource};
use janua_state::identity::users::{Status, User};
use janua_state::testing::{HOUR, World, user};

use super::{accept, connect, entry, log_in, new_world};
use crate::groups::GroupEntry;
use crate::runs::*;
use crate::{AcceptEntry, Delete, Entry, ReserveGroup};

fn numbered(number: u8) -> Entry {
    entry(number, &format!("u{number}"), number)
}

/// Plans the run in progress, for a directory with this number of users in one group.
fn plan(world: &World, users: u8) -> (RunRef, Plan) {
    let run = world.list::<Run>(()).pop().expect("a run");
    let group = GroupEntry { id: vec![1], name: "staff".into() };
    let scanned = |number| ScannedUser {
        dn: String::new(),
        entry: Box::new(numbered(number)),
        groups: vec![group.group_id(run.connection)],
        new_user: user(number),
    };
    let users = (1..=users).map(scanned).collect();
    let scan = Scan { users, groups: vec![(String::new(), group)], ..Scan::default() };
    let plan = Plan::new(&world.view(), &run, scan).expect("a plan");
    (RunRef { connection: run.connection, revision: 0, number: run.number }, plan)
}

/// Proposes each change twice, and ends the run.
fn complete(world: &mut World, (run, plan): (RunRef, Plan)) -> Run {
    let changes: Vec<_> = plan.changes.into_iter().map(|(_, change)| change).collect();
    for changes in changes.chunks(60).flat_map(|chunk| [chunk.to_vec(), chunk.to_vec()]) {
        world.propose_as(Principal::System, ApplyChanges { run, changes }).expect("changes");
    }
    let result = RunResult { is_held: plan.is_held, ..RunResult::default() };
    world.propose_as(Principal::System, FinishRun { run, result }).expect("an end");
    assert_eq!(world.propose(ApplyChanges { run, changes }), Err(Rejection::LdapRunEnded));
    world.list::<Run>(()).pop().expect("a run")
}

fn scheduled_run(world: &mut World, users: u8) -> Run {
    world.pass(HOUR);
    world.sweep();
    complete(world, plan(world, users))
}

#[test]
fn a_run_is_held_above_ten_users_and_ten_percent() {
    let world = &mut new_world();
    let connection = connect(world, 1, false).id;
    assert_eq!(scheduled_run(world, 110).counts, Counts { created: 110, ..Counts::default() });
    for (users, suspended) in [(98, 0), (99, 11), (88, 0), (89, 10)] {
        assert_eq!(scheduled_run(world, users).counts.suspended, suspended, "{users}");
    }
    let confirm = Some(scheduled_run(world, 70).id);
    (0..52).for_each(|_| drop(scheduled_run(world, 60)));
    assert_eq!((world.count::<Run>(), world.count_events("ldap.run_held")), (51, 55));
    world.propose(StartRun { connection, is_dry: false, confirm }).expect("a run");
    assert_eq!(complete(world, plan(world, 60)).counts.suspended, 19);

    world.propose(Delete { id: connection }).expect("a deletion");
    world.sweep();
    assert_eq!(world.count::<Run>() + world.count::<Absence>() + world.count::<Schedule>(), 0);
    assert_eq!(
        (world.list::<Group>(())[0].source, world.count::<GroupMember>()),
        (GroupSource::Api, 0)
    );
}

#[test]
fn neither_a_run_nor_a_login_undoes_the_newer_result_of_the_other() {
    let world = &mut new_world();
    let to = connect(world, 1, false);
    let connection = to.id;
    let read = world.now;
    scheduled_run(world, 3);
    world.propose(StartRun { connection, is_dry: false, confirm: None }).expect("a run");
    let planned = plan(world, 1);
    for number in [1, 2] {
        let account = accept(world, &to, numbered(number)).expect("a login without groups");
        log_in(world, &account, number).expect("a session");
    }
    complete(world, planned);
    let slow = AcceptEntry {
        connection,
        revision: 0,
        read,
        entry: numbered(3),
        groups: Vec::new(),
        new_user: user(9),
    };
    world.propose_as(Principal::System, slow).expect("the account");
    assert_eq!([world.user(2).status, world.user(3).status], [Status::Active, Status::Suspended]);
    assert_eq!(world.count::<GroupMember>(), 0);
}

#[test]
fn a_login_without_a_session_neither_changes_groups_nor_delays_a_run() {
    let world = &mut new_world();
    let to = connect(world, 1, false);
    scheduled_run(world, 2);
    world.propose(StartRun { connection: to.id, is_dry: false, confirm: None }).expect("a run");
    let accounts = [1, 2].map(|number| accept(world, &to, numbered(number)).expect("an account"));
    let mut policy = world.view().login_policy().expect("no fault");
    for (terms, session, members) in [(Some("1"), 1, 2), (None, 2, 1)] {
        policy.terms.version = terms.map(Into::into);
        world.change(|context| Ok(context.put((), &policy)?));
        log_in(world, &accounts[0], session).expect("a step or a session");
        assert_eq!(world.count::<GroupMember>(), members);
    }
    complete(world, plan(world, 1));
    assert_eq!(world.count::<GroupMember>(), 0);
}

#[test]
fn max_staleness_bounds_the_renewals_of_accounts_that_no_run_confirms() {
    let world = &mut new_world();
    let to = connect(world, 1, false);
    scheduled_run(world, 20);
    for number in [1, 20] {
        let account = world.get::<User>(user(number)).expect("an account");
        log_in(world, &account, number).expect("a session");
    }
    let fail_after = |world: &mut World, hours: u32| {
        world.pass(HOUR * hours);
        world.sweep();
        let run = plan(world, 0).0;
        let result = RunResult { error: Some("rejected".into()), ..RunResult::default() };
        world.propose_as(Principal::System, FinishRun { run, result }).expect("an end");
    };
    let stale = Some(Rejection::ReauthenticationRequired);
    fail_after(world, 23);
    world.refresh(1, 101).expect("a refresh during a short outage");
    fail_after(world, 1);
    assert_eq!(world.refresh(101, 102).err(), stale);
    accept(world, &to, numbered(1)).expect("a login");
    world.refresh(101, 102).expect("a refresh after the login");

    world.pass(HOUR * 24);
    assert_eq!(world.refresh(102, 103).err(), stale);
    assert_eq!(scheduled_run(world, 5).status, RunStatus::Held);
    world.refresh(102, 103).expect("a refresh of a user who is present");
    assert_eq!(world.refresh(20, 120).err(), stale);
    scheduled_run(world, 20);
    world.pass(HOUR * 25);
    world.refresh(20, 120).expect("a refresh after a successful run");
}

#[test]
fn a_full_disk_stops_new_accounts_but_no_suspension() {
    let world = &mut new_world();
    connect(world, 1, false);
    scheduled_run(world, 2);
    world.disk = SpaceState::Low;
    let run = scheduled_run(world, 3);
    assert_eq!((run.status, run.counts.created), (RunStatus::Failed, 0));
    assert_eq!(world.count_events("ldap.run_failed"), 1);
    assert_eq!(scheduled_run(world, 1).counts.suspended, 1);
}

#[test]
fn the_first_entry_with_the_name_of_a_reserved_group_keeps_its_id() {
    let world = &mut new_world();
    let connection = connect(world, 1, false).id;
    let reserve = ReserveGroup::of(&world.view(), "staff", None).unwrap().expect("a command");
    let id = reserve.id();
    world.propose(reserve).expect("a group");
    for users in [2, 3] {
        scheduled_run(world, users);
        let groups = world.list::<Group>(());
        assert_eq!((groups.len(), groups[0].id), (1, id));
        assert_eq!(groups[0].source, GroupSource::Ldap(connection));
        assert_eq!(world.count::<GroupMember>(), usize::from(users));
    }
    assert_eq!(ReserveGroup::of(&world.view(), "other", None).unwrap(), None);
}
