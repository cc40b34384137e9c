//! Codes by email: their limits, and their link.

use super::mails::{redeem_link, send_link};
use super::*;
use crate::features::accounts::Unlock;
use crate::features::email_codes::{Send, Verify};
use crate::testing::fixtures::email_changes::secret;

const RIGHT: SecretHash = SecretHash([1; 32]);
const WRONG: SecretHash = SecretHash([2; 32]);
const INVALID: Result<(), Rejection> = Err(Rejection::InvalidCode);

impl World {
    fn send_email_code(&mut self, number: u8) {
        let link = send_link(email(1), number.into(), false);
        let send = Send { challenge: secret(500 + u16::from(number)), code: RIGHT, link };
        self.propose(send).expect("a challenge");
    }

    fn enter_email_code(&mut self, number: u8, code: SecretHash) -> Result<(), Rejection> {
        let link = redeem_link(number.into(), number, false);
        self.propose(Verify { challenge: secret(500 + u16::from(number)), code, link }).map(drop)
    }
}

#[test]
fn code_and_link_use_each_other_up_and_expire() {
    let mut world = World::new();
    world.register_verified();
    (10..13).for_each(|number| world.send_email_code(number));
    (0..4).for_each(|_| assert_eq!(world.enter_email_code(10, WRONG), INVALID));
    assert_eq!(world.enter_email_code(10, RIGHT), Ok(()));
    assert_eq!(world.enter_email_code(10, RIGHT), INVALID);
    assert_eq!(world.propose(redeem_link(10, 20, false)), Err(Rejection::TokenUsed));
    assert!(world.propose(redeem_link(11, 21, false)).is_ok());
    assert_eq!(world.enter_email_code(11, RIGHT), INVALID);
    world.pass(HOUR);
    assert_eq!(world.enter_email_code(12, RIGHT), INVALID);
}

#[test]
fn a_challenge_has_five_guesses_and_an_address_twenty_a_day() {
    for is_unlocked in [false, true] {
        let mut world = World::new();
        world.register_verified();
        for number in 10..14 {
            world.send_email_code(number);
            for code in [WRONG, WRONG, WRONG, WRONG, WRONG, RIGHT] {
                assert_eq!(world.enter_email_code(number, code), INVALID);
            }
        }
        world.pass(HOUR * 23);
        world.send_email_code(14);
        assert_eq!(world.enter_email_code(14, RIGHT), INVALID);
        assert!(world.propose(redeem_link(14, 14, false)).is_ok());
        if is_unlocked {
            world.must(request(Principal::Operator, &Unlock { user: user(1) }));
        } else {
            world.pass(HOUR);
        }
        world.send_email_code(15);
        assert_eq!(world.enter_email_code(15, RIGHT), Ok(()));
    }
}
