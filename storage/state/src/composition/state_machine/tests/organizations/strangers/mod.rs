//! Organizations as strangers: the credentials of their members, the events that they read, and proofs of addresses.

mod audiences;
mod authors;
mod erasure;
mod first_proof;
mod snapshots;

use janua_provisioning_state::scim::{IssueToken, ScimToken};
use janua_provisioning_state::setup_links::{CreateSetupLink, SetupLink};

use super::*;
use crate::composition::state_machine::tests::fixtures::update_account;
use crate::features::accounts::{Action, Manage};
use crate::features::audit::EventFilter;
use crate::frame::notice::{Item, NoticeKind};
use crate::frame::outbox::Message;
use crate::identity::organizations::InvitationLimits;
use crate::identity::single_sign_on::DomainOwner;
use crate::identity::{email_verification, users};

const SCIM: SecretHash = SecretHash([201; 32]);
const LINK: SecretHash = SecretHash([202; 32]);

impl World {
    /// Later requests come from this IP address.
    fn move_to(&mut self, address: &str) {
        let user_agent = Some(format!("agent at {address}"));
        self.origin = Origin { ip_address: Some(address.into()), user_agent };
    }

    /// Organization 1 verifies the domain of all users, or removes it.
    fn set_domain(&mut self, is_verified: bool) {
        self.change(|context| {
            context.delete::<DomainOwner>("example.com");
            if is_verified {
                context.put::<DomainOwner>("example.com", &DomainOwner(org(1)))?;
            }
            Ok(())
        });
    }

    /// A member issues an invitation of user 9, a setup link and a SCIM token.
    fn issue_credentials(&mut self, by: u8) {
        self.act(acting(by), invite(9, ADMIN, 50)).expect("an invitation");
        let limit = InvitationLimits::default();
        let connection = janua_base::ids::ConnectionId::new(1, 1);
        let link = CreateSetupLink { token: LINK, connection, ttl_ms: WEEK_MS, mail: None, limit };
        self.act(acting(by), link).expect("a link");
        self.act(acting(by), IssueToken { token: SCIM, grace_ms: 0 }).expect("a token");
    }

    /// The numbers of invitations, setup links and SCIM tokens.
    fn credentials(&self) -> [usize; 3] {
        [self.count::<Invitation>(), self.count::<SetupLink>(), self.count::<ScimToken>()]
    }

    fn set_name(&mut self, principal: Principal, name: &str) {
        let changes = ProfileChanges {
            first_name: Some(Some(name.into())),
            metadata: Some(format!("{{\"name\":\"{name}\"}}")),
            ..ProfileChanges::default()
        };
        self.propose_as(principal, UpdateProfile { changes }).expect("a profile");
    }

    /// The events that an organization reads of an action. Its audit log and its stream agree.
    fn seen_by(&mut self, number: u8, action: impl FnOnce(&mut Self)) -> Vec<Event> {
        let after = self.view().audit_head().expect("a head").sequence;
        action(self);
        let filter = EventFilter { organization: Some(org(number)), ..EventFilter::default() };
        let streamed = self.view().next_events(&filter, after, 1000).expect("events").events;
        let found = self.view().find_events(&filter, &PageRequest::all()).expect("events").items;
        assert!(found.iter().all(|(_, is_valid)| *is_valid));
        let found = found.into_iter().rev().map(|(event, _)| event);
        assert_eq!(found.filter(|event| event.sequence > after).collect::<Vec<_>>(), streamed);
        streamed
    }

    /// Takes all steps that are due.
    fn finish_steps(&mut self) {
        while expiry::earliest(&self.records).expect("no fault").is_some_and(|at| at <= self.now) {
            self.remove_expired();
        }
    }
}

/// A user in the session of `verify_ownership`.
fn verified_owner(number: u8) -> Principal {
    Principal::User { user: user(number), session: session(100 + number) }
}

fn names(events: &[Event]) -> Vec<&str> {
    events.iter().map(|event| event.name.as_str()).collect()
}

fn has_origin(event: &Event) -> bool {
    event.ip_address.is_some() || event.user_agent.is_some()
}
