//! Notices about changed login methods.

use super::fixtures::{passkey, reset, set_password};
use super::*;
use crate::features::{passkeys, upstream};
use crate::frame::notice::NoticeKind::{self, *};
use crate::testing::fixtures::accounts::{account, update_account};

impl World {
    fn count_notices(&self, kind: NoticeKind) -> usize {
        self.notices().iter().filter(|notice| notice.kind == kind && notice.to == email(1)).count()
    }
}

fn set_by_server() -> Request {
    update_account(|update| update.password = Some("other".into()))
}

#[test]
fn each_change_of_a_login_method_has_one_notice() {
    let world = World::with_stranger();
    let added = [MfaAdded, PasskeyAdded, AccountLinked, PasswordChanged];
    assert_eq!(added.map(|kind| world.count_notices(kind)), [1, 1, 1, 0]);
    for (change, kind) in [
        (set_password(false), PasswordChanged),
        (reset(), PasswordChanged),
        (set_by_server(), PasswordChanged),
        (request(acting(1), &passkeys::Remove { id: passkey().id }), PasskeyRemoved),
        (request(acting(1), &upstream::Unlink { provider: account().provider }), AccountUnlinked),
    ] {
        let mut world = World::with_stranger();
        world.must(change);
        assert_eq!(world.count_notices(kind), 1, "{kind:?}");
    }
}

#[test]
fn the_limit_of_notices_rejects_no_change() {
    let mut world = World::unverified();
    for _ in 0..25 {
        world.must(set_by_server());
    }
    assert_eq!(world.count_notices(PasswordChanged), 20);
}
