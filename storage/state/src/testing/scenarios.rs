//! Steps that many tests share: an organization with members, and the first proof of an address.

use janua_base::ids::MagicLinkId;

use super::*;
use crate::features::magic_links::{MagicLink, Redeem};
use crate::features::upstream::NextStep;
use crate::frame::notice::Notice;
use crate::frame::outbox::{Content, Message};
use crate::frame::permission::Permissions;
use crate::identity::organizations::{AddMember, Create, Member};
use crate::identity::roles::RoleId;

impl World {
    /// Organization 1 of user 1, with members whose roles are `others`: users 2, 3 …
    pub fn with_organization(others: &[RoleId]) -> Self {
        let mut world = Self::new();
        world.found_organization(others);
        world
    }

    /// Does the same in an existing state machine.
    pub fn found_organization(&mut self, others: &[RoleId]) {
        self.register(1).expect("a session");
        self.propose_as(
            acting(1),
            Create {
                organization: new_organization(org(1), 1),
                has_derived_slug: false,
                owner: None,
            },
        )
        .expect("an organization");
        for (number, role) in (2..).zip(others) {
            self.register(number).expect("a session");
            self.add(number, *role).expect("a member");
        }
    }

    pub fn add(&mut self, number: u8, role: RoleId) -> Result<Member, Rejection> {
        let add = AddMember { user: user(number), role, permissions: Permissions::default() };
        self.act(Principal::Operator, add)
    }

    /// Proposes a command in organization 1.
    pub fn act<C: Command>(
        &mut self,
        principal: Principal,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let authorization =
            Authorization { principal, cookie: None, permission: None, organization: Some(org(1)) };
        let command = EncodedCommand::new(&command).expect("a command");
        decode_reply(self.outcome_of(TENANT, authorization, command))
    }

    /// The reader of a user's address signs in by a magic link, without a proof of the account.
    pub fn log_in_by_mail(&mut self, number: u8) {
        let User { profile, .. } = self.user(number);
        let token = secret(number, 99);
        let generation = self.user(number).generation();
        let id = MagicLinkId::new(1, 1);
        let link = MagicLink {
            id,
            email: profile.email.expect("an address"),
            generation,
            redirect_url: None,
            may_sign_up: false,
        };
        self.issue(token, &link);
        let next = NextStep::LogIn(new_login(100 + number, temporary(100 + number)));
        let redeem = Redeem {
            token,
            new_user: user(200),
            may_sign_up: false,
            proof: Default::default(),
            notice: notice(),
            next,
        };
        self.propose_as(Principal::Anonymous, redeem).expect("a login");
    }

    pub fn notices(&self) -> Vec<Notice> {
        let contents = self.list::<Message>(()).into_iter().map(|message| message.content);
        let notice = |content| match content {
            Content::Notice(notice) => Some(notice),
            Content::Encrypted(_) => None,
        };
        contents.filter_map(notice).collect()
    }
}
