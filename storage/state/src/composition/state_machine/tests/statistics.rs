//! Counters of a tenant.

use super::*;
use crate::features::accounts::{Create, Delete, Import, ImportedUser};
use crate::identity::organizations;
use crate::identity::statistics::{DayCounts, KEPT_DAYS, Totals};

impl World {
    /// Sign-ups, logins and failed logins of the last days.
    fn days(&self, days: u64) -> Vec<(u64, u64, u64)> {
        let counts = |day: DayCounts| (day.sign_ups, day.logins, day.failed_logins);
        self.view().last_days(self.now, days).expect("days").into_iter().map(counts).collect()
    }
}

#[test]
fn the_totals_follow_creations_and_deletions() {
    let mut world = World::with_organization(&[]);
    world.propose(Create::from(new_user(2))).expect("a user");
    assert_eq!(world.register(1).err(), Some(Rejection::EmailAlreadyExists));
    assert_eq!(world.view().totals().expect("totals"), Totals { users: 2, organizations: 1 });
    world.act(Principal::Operator, organizations::Delete).expect("a deletion");
    world.propose(Delete { user: user(2) }).expect("a deletion");
    assert_eq!(world.view().totals().expect("totals"), Totals { users: 1, organizations: 0 });
}

#[test]
fn a_day_counts_its_own_events_and_no_import() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let users = vec![ImportedUser::with_email(user(2), email(2))];
    world.propose(Import::of_users(users)).expect("an import");
    world.pass(2 * DAY);
    world.log_in(1, 10, 100).expect("a login");
    for _ in 0..2 {
        assert!(world.guess_wrong(1).is_err());
    }
    assert_eq!(world.days(3), [(1, 0, 0), (0, 0, 0), (0, 1, 2)]);

    world.pass(DAY * KEPT_DAYS as u32);
    assert_eq!(world.days(3), [(0, 0, 0); 3], "the records are those of earlier days");
    assert!(world.guess_wrong(1).is_err());
    assert_eq!((world.days(1), world.count::<DayCounts>()), (vec![(0, 0, 1)], 2));
}
