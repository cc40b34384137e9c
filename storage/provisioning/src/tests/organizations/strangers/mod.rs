//! Organizations as strangers: the credentials of their members, the events that they read, and proofs of addresses.

mod authors;
mod first_proof;
mod snapshots;

use janua_state::features::accounts::{Action, Manage};
use janua_state::frame::notice::{Item, NoticeKind};
use janua_state::identity::organizations::InvitationLimits;
use janua_state::testing::fixtures::organizations::{mail_reader, names};

use super::*;
use crate::scim::{IssueToken, ScimToken};
use crate::setup_links::{CreateSetupLink, SetupLink};

const SCIM: SecretHash = SecretHash([201; 32]);
const LINK: SecretHash = SecretHash([202; 32]);

trait StrangersSteps {
    /// A member issues an invitation of user 9, a setup link and a SCIM token.
    fn issue_credentials(&mut self, by: u8);
    /// The numbers of invitations, setup links and SCIM tokens.
    fn credentials(&self) -> [usize; 3];
}

impl StrangersSteps for World {
    fn issue_credentials(&mut self, by: u8) {
        self.act(acting(by), invite(9, ADMIN, 50)).expect("an invitation");
        let limit = InvitationLimits::default();
        let connection = janua_base::ids::ConnectionId::new(1, 1);
        let link = CreateSetupLink { token: LINK, connection, ttl_ms: WEEK_MS, mail: None, limit };
        self.while_verified(acting(by), |world| {
            world.act(acting(by), link).expect("a link");
            world.act(acting(by), IssueToken { token: SCIM, grace_ms: 0 }).expect("a token");
        });
    }

    fn credentials(&self) -> [usize; 3] {
        [self.count::<Invitation>(), self.count::<SetupLink>(), self.count::<ScimToken>()]
    }
}
