//! The writes that a full disk and the quota of a tenant reject, and the use of that quota.

use janua_base::space::SpaceState::{self, Full, Low, Normal};

use super::mails::register;
use super::*;
use crate::features::accounts;
use crate::frame::administrator::Role;
use crate::frame::capability::registry;
use crate::identity::passwords::Lockout;
use crate::identity::tenants::{Configure, Tenant};
use crate::identity::{sessions, users};
use crate::space::TenantStorage;

impl World {
    fn set_tenant_quota(&mut self, quota: Option<u64>) {
        self.change(|context| Ok(crate::space::set_quota(context, quota)?));
    }

    /// The use of the tenant, which must equal the size of its lasting records.
    fn tenant_use(&self) -> u64 {
        let counted = self.records.iter().filter(|(key, _)| {
            let (tenant, kind) = record::type_of(key).expect("a key");
            tenant == TENANT && registry().record(kind).is_ok_and(|one| one.bound.is_lasting())
        });
        let size: usize = counted.map(|(key, value)| key.len() + value.len()).sum();
        assert_eq!(self.get::<TenantStorage>(()).expect("a record").used, size as u64);
        size as u64
    }

    fn set_name_length(&mut self, length: usize) -> Result<(), Rejection> {
        let changes =
            users::Changes { first_name: Some(Some("n".repeat(length))), ..Default::default() };
        self.propose_as(acting(1), accounts::Update { changes }).map(drop)
    }
}

/// Brings the disk or the quota into a state, and returns the rejection of that limit.
type Limit = fn(&mut World, SpaceState) -> Rejection;

const LIMITS: [Limit; 2] = [
    |world, state| {
        world.disk = state;
        Rejection::InsufficientStorage
    },
    |world, state| {
        let used = world.get::<TenantStorage>(()).expect("a record").used;
        world.set_tenant_quota([None, Some(used), Some(used / 3)][state as usize]);
        Rejection::TenantQuotaExceeded
    },
];

/// A tenant with a signed-in user, a secret key, and a second key.
fn tenant() -> (World, Principal) {
    let mut world = World::new();
    world.propose(super::remaining_commands::create_tenant()).expect("a tenant");
    world.register(1).expect("a user");
    let key = world.secret_key(&["*"]);
    (world, key)
}

fn configure(world: &World, settings: &str) -> Configure {
    Configure {
        revision: world.get::<Tenant>(()).expect("a tenant").revision,
        name: "Acme".into(),
        settings: settings.into(),
        storage_quota: None,
        paths: vec!["settings.any".into()],
        address: None,
        held_urls: None,
        ends_passkeys: false,
        changes_values: true,
        providers: Vec::new(),
    }
}

#[test]
fn each_state_of_a_disk_and_of_a_quota_accepts_its_commands() {
    type Case = fn(&mut World, Principal) -> Request;
    fn rename() -> accounts::Update {
        accounts::Update {
            changes: users::Changes { first_name: Some(None), ..Default::default() },
        }
    }
    fn manage(action: accounts::Action) -> accounts::Manage {
        accounts::Manage { user: user(1), action }
    }
    const RETENTION: &str = r#"{"auditRetentionDays":7}"#;
    // Each request, with the worst states of the disk and of the quota that accept it.
    let cases: [(Case, [SpaceState; 2]); 11] = [
        (|_, _| request(acting(1), &rename()), [Normal; 2]),
        (|_, _| request(Principal::Anonymous, &register(2, None, 1)), [Normal; 2]),
        (|_, key| request(key, &accounts::Reactivate { user: user(1) }), [Low; 2]),
        (|world, key| request(key, &configure(world, RETENTION)), [Low; 2]),
        (|world, _| request(Principal::Anonymous, &world.refresh_command(1, 50)), [Low, Full]),
        (|_, _| request(acting(1), &users::DeleteOwnAccount { verified: Some(1) }), [Low, Full]),
        (|_, _| request(acting(1), &sessions::Revoke { session: session(1) }), [Full; 2]),
        (|_, key| request(key, &manage(accounts::Action::Suspend)), [Full; 2]),
        (|_, _| request(Principal::Operator, &accounts::Unlock { user: user(1) }), [Full; 2]),
        (|world, _| request(Principal::Operator, &configure(world, "{}")), [Full; 2]),
        (
            |world, _| {
                let id = user(9).into();
                let role = Role::Admin;
                request(
                    Principal::Administrator { id, session: session(9), role },
                    &configure(world, "{}"),
                )
            },
            [Low; 2],
        ),
    ];
    for (number, (case, worst)) in cases.into_iter().enumerate() {
        for ((limit, worst), state) in LIMITS
            .into_iter()
            .zip(worst)
            .flat_map(|limit| SpaceState::ALL.map(|state| (limit, state)))
        {
            let (mut world, key) = tenant();
            let request = case(&mut world, key);
            let rejection = limit(&mut world, state);
            assert!(!rejection.is_kept());
            let expected = if state <= worst { Ok(()) } else { Err(rejection) };
            assert_eq!(world.send(request), expected, "case {number}, {state:?}");
        }
    }
}

#[test]
fn a_low_state_accepts_a_login_only_to_an_existing_account() {
    for limit in LIMITS {
        let (mut world, _) = tenant();
        for number in [1, 2] {
            let rejection = limit(&mut world, Low);
            let expected = if number == 1 { Ok(()) } else { Err(rejection) };
            let send = super::mails::send_link(email(number), number.into(), true);
            world.must(request(Principal::Anonymous, &send));
            let redeem = super::mails::redeem_link(number.into(), number + 10, true);
            assert_eq!(world.send(request(Principal::Anonymous, &redeem)), expected);
        }
    }
}

#[test]
fn outside_the_normal_state_a_failed_login_is_counted_and_stores_no_event() {
    for limit in LIMITS {
        let (mut world, _) = tenant();
        limit(&mut world, Low);
        let events = world.events();
        for _ in 0..POLICY.attempts {
            assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
        }
        assert!(world.list::<Lockout>(())[0].locked_until.is_some());
        assert_eq!(world.events(), events);
    }
}

#[test]
fn events_count_for_the_tenant_until_retention_removes_them() {
    let mut world = World::new();
    world.set_tenant_quota(None);
    world.register(1).expect("a user");
    let registered = world.tenant_use();
    world.refresh(1, 50).expect("a refresh");
    assert_eq!(world.tenant_use(), registered);
    started(world.log_in(1, 2, 100));
    assert!(world.guess_wrong(1).is_err());
    assert!(world.tenant_use() > registered);
    world.change(|context| Ok(audit::configure_retention(context, r#"{"auditRetentionDays":1}"#)?));
    world.pass(Duration::from_secs(2 * 24 * 3600));
    world.sweep();
    assert!(world.tenant_use() < registered);
}

#[test]
fn retention_and_a_backlog_of_expired_records_take_turns() {
    let mut world = World::new();
    world.change(|context| Ok(audit::configure_retention(context, r#"{"auditRetentionDays":1}"#)?));
    world.register(1).expect("a user");
    for round in 0..600 {
        world.set_name_length(1 + round % 2).expect("a name");
    }
    world.change(|context| {
        for number in 0..5000 {
            let at = context.now.after(DAY * 2 + Duration::from_secs(number));
            context.add_expiry(at, &record::key::<audit::Checkpoint>(TenantNumber(99), ()))?;
        }
        Ok(())
    });
    world.pass(DAY * 400);
    let due = |world: &World, max| {
        expiry::due_entries(&world.records, world.now, max, |_, _| false).expect("no fault")
    };
    let removed_events =
        |world: &World| world.view().audit_checkpoint().expect("no fault").sequence;
    let backlog = due(&world, usize::MAX).len();
    while removed_events(&world) < 600 {
        let entries = due(&world, 100);
        assert!(!entries.is_empty());
        world.propose_for(TenantNumber::CLUSTER, RemoveExpired { entries }).expect("a step");
    }
    let removed = backlog - due(&world, usize::MAX).len();
    assert!((200..2500).contains(&removed), "{removed} of {backlog} entries");
}
