//! Model-based test: random actions of a stranger with an organization, beside an honest user and an honest organization.
//!
//! The stranger reads only the mail of `evil.example`. The honest user is gullible: she opens every link, accepts every
//! invitation and links the stranger's provider. After each step, `checks` verifies that she has lost nothing, and that
//! the stranger reads none of her data.
//!
//! `JANUA_SEEDS` sets the number of sequences, and `JANUA_SEED_FROM` the first seed.

mod checks;
mod honest;
mod stranger;

use std::collections::BTreeSet;

use janua_base::ids::{ConnectionId, MagicLinkId, OrganizationId};
use janua_base::rate::Rate;
use janua_base::upstream_account::Account;
use janua_state::features::magic_links;
use janua_state::features::upstream::{CompleteProviderLogin, FlowOutcome, NextStep};
use janua_state::frame::level::Bucket;
use janua_state::frame::limits::ActionLimit;
use janua_state::frame::permission::Permissions;
use janua_state::identity::groups::IndexedValues;
use janua_state::identity::organizations;
use janua_state::identity::organizations::{Invitation, InvitationId, InvitationLimits, Invite};
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::identity::single_sign_on::{AddDomain, Connection, CreateConnection};
use janua_state::testing::fixtures::accounts::{account, provider_login};

use super::*;
use crate::scim::{IssueToken, UserData};
use crate::tests::given_name;

/// The number of steps of a sequence.
const STEPS: u8 = 30;

/// The number of sequences in an ordinary test run.
const SEQUENCES: u64 = 100;

/// Numbers of the two organizations that exist from the start. Their owners, connections and tokens have the same.
const CORP: u8 = 1;
const EVIL: u8 = 2;

const HONEST_IP: &str = "198.51.100.7";
const HOSTILE_IP: &str = "203.0.113.66";
const HOSTILE_ADDRESSES: [&str; 2] = ["first@evil.example", "second@evil.example"];
const SECRET_NAME: &str = "Secret";
const NO_LIMIT: ActionLimit = ActionLimit { bucket: Bucket::MagicLink, rate: Rate::OFF };

/// An action with its name. It returns `None` if it was rejected or impossible.
type Action = (&'static str, fn(&mut Model) -> Option<()>);

fn connection(number: u8) -> ConnectionId {
    ConnectionId::new(1, number.into())
}

fn scim_token(number: u8) -> SecretHash {
    secret(number, 200)
}

/// The things that one party holds.
#[derive(Clone, Default)]
struct Possessions {
    sessions: Vec<Principal>,
    /// Tokens in the mails that the party can read.
    mails: Vec<SecretHash>,
    /// Organizations that the party has created.
    organizations: Vec<u8>,
}

struct Model {
    world: World,
    random: u64,
    /// Number of the step. Everything that a step creates has this number.
    step: u8,
    /// Address of the honest user.
    address: &'static str,
    /// Account of the honest user, once she has signed in.
    account: Option<UserId>,
    /// The organizations that the honest user has joined or selected.
    consented: BTreeSet<OrganizationId>,
    honest: Possessions,
    hostile: Possessions,
    /// Organization and token of each directory of the stranger.
    directories: Vec<(u8, SecretHash)>,
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut model = Self {
            world: new_world(),
            random: seed,
            step: 0,
            address: ["alice@corp.example", "alice@mail.example"][seed as usize % 2],
            account: None,
            consented: BTreeSet::new(),
            honest: Possessions { organizations: vec![CORP], ..Possessions::default() },
            hostile: Possessions { organizations: vec![EVIL], ..Possessions::default() },
            directories: vec![(EVIL, scim_token(EVIL))],
        };
        for (number, domain) in [(CORP, "corp.example"), (EVIL, "evil.example")] {
            model.step = number;
            let owner = model.log_in_by_mail(&format!("owner@{domain}")).expect("an owner");
            model.create_organization(owner).expect("an organization");
            let add =
                AddDomain { domain: domain.into(), txt_value: String::new(), is_verified: true };
            model.act(Principal::Operator, number, add).expect("a domain");
            model.connect(owner, number).expect("a connection");
            let issue = IssueToken { token: scim_token(number), grace_ms: 0 };
            model.act(owner, number, issue).expect("a token");
        }
        model.hostile.sessions.push(acting(EVIL));
        model
    }

    /// Selects one of the items (SplitMix64).
    fn pick<T: Clone>(&mut self, items: &[T]) -> Option<T> {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        items.get(((bits ^ (bits >> 31)) as usize).checked_rem(items.len())?).cloned()
    }

    /// Selects one of the last three items. The newest ones are most likely still valid.
    fn pick_recent<T: Clone>(&mut self, items: fn(&Self) -> &Vec<T>) -> Option<T> {
        let recent: Vec<_> = items(self).iter().rev().take(3).cloned().collect();
        self.pick(&recent)
    }

    fn send<C: Command>(&mut self, principal: Principal, command: C) -> Option<C::Reply> {
        self.world.propose_as(principal, command).ok()
    }

    fn act<C: Command>(&mut self, by: Principal, number: u8, command: C) -> Option<C::Reply> {
        let authorization = Authorization { organization: Some(org(number)), ..by.into() };
        let command = EncodedCommand::new(&command).expect("a command");
        decode_reply(self.world.outcome_of(TENANT, authorization, command)).ok()
    }

    /// Gives a mailed token to the reader of an address.
    fn deliver(&mut self, address: &str, token: SecretHash) {
        if address == self.address {
            self.honest.mails.push(token);
        } else if address.ends_with("@evil.example") {
            self.hostile.mails.push(token);
        }
    }

    fn next_step(&self) -> NextStep {
        NextStep::LogIn(new_login(self.step, temporary(self.step)))
    }

    fn log_in_by_mail(&mut self, address: &str) -> Option<Principal> {
        let mail = mail(self.step, 1, Channel::Mail);
        let token = mail.token;
        let new_user = user(self.step);
        let next = self.next_step();
        let send = magic_links::Send {
            id: MagicLinkId::new(1, self.step.into()),
            email: address.into(),
            redirect_url: None,
            may_sign_up: true,
            mail,
            limit: NO_LIMIT,
            device_token: None,
        };
        self.send(Principal::Anonymous, send)?;
        let redeem = magic_links::Redeem {
            token,
            new_user,
            may_sign_up: true,
            proof: Default::default(),
            notice: notice(),
            next,
        };
        session_of(self.send(Principal::Anonymous, redeem)?)
    }

    fn log_in_by_connection(&mut self, account: Account) -> Option<Principal> {
        let login = CompleteProviderLogin {
            account,
            new_user: user(self.step),
            ..provider_login(self.next_step())
        };
        session_of(self.send(Principal::Anonymous, login)?)
    }

    fn create_organization(&mut self, by: Principal) -> Option<()> {
        let organization = new_organization(org(self.step), self.step);
        self.send(
            by,
            organizations::Create { organization, has_derived_slug: false, owner: None },
        )?;
        Some(())
    }

    /// Creates the connection of an organization, which has its number.
    fn connect(&mut self, by: Principal, number: u8) -> Option<()> {
        let connection = Connection {
            protocol: oidc(&format!("https://login{number}.example")),
            is_enabled: true,
            ..Connection::new(connection(number), org(number), START)
        };
        self.act(by, number, CreateConnection { connection }).map(drop)
    }

    fn invite(&mut self, by: Principal, number: u8, address: &str, role: SystemRole) -> Option<()> {
        let mail = mail(self.step, 2, Channel::Mail);
        let invitation = Invitation {
            id: InvitationId::new(1, self.step.into()),
            organization: org(number),
            email: address.into(),
            role: RoleId::System(role),
            permissions: Permissions::default(),
            message: None,
            redirect_url: None,
            invited_by: None,
            mail: None,
            delivery_error: None,
            token: mail.token,
            created: START,
            expires: START,
        };
        let invitation =
            self.act(by, number, Invite { invitation, mail, limit: InvitationLimits::default() })?;
        self.deliver(address, invitation.token);
        Some(())
    }
}

fn session_of(outcome: FlowOutcome) -> Option<Principal> {
    match outcome {
        FlowOutcome::LoggedIn { login: LoginOutcome::Started(started), .. } => {
            Some(principal_of(&started))
        }
        _ => None,
    }
}

fn principal_of(started: &StartedSession) -> Principal {
    Principal::User { user: started.profile.id, session: started.claims.session }
}

/// An account at the provider of an organization.
fn provider_account(number: u8, subject: &str, address: &str) -> Account {
    Account {
        provider: connection(number).to_string(),
        issuer: format!("https://login{number}.example"),
        subject: subject.into(),
        email: Some(address.into()),
        email_verified: true,
        ..account()
    }
}

fn resource(address: &str) -> UserData {
    UserData {
        attributes: format!(r#"{{"userName":"{address}"}}"#),
        indexed: IndexedValues::default(),
        email: Some(address.into()),
        profile: given_name(None),
        password: None,
        is_active: None,
    }
}

/// Runs one sequence, and adds the names of the accepted actions.
fn run(seed: u64, accepted: &mut BTreeSet<&'static str>) {
    let mut model = Model::new(seed);
    let mut trace = Vec::new();
    for step in 10..10 + STEPS {
        let is_hostile = model.pick(&[true, true, false]) == Some(true);
        let (actions, address) =
            if is_hostile { (stranger::ACTIONS, HOSTILE_IP) } else { (honest::ACTIONS, HONEST_IP) };
        (model.step, model.world.origin.ip_address) = (step, Some(address.into()));
        // Most attempts are rejected and change nothing.
        let mut attempts = (0..8).filter_map(|_| {
            let (name, action) = model.pick(actions)?;
            action(&mut model).map(|()| name)
        });
        let Some(name) = attempts.next() else { continue };
        trace.push(name);
        accepted.insert(name);
        if let Err(finding) = checks::all(&mut model) {
            panic!("seed {seed}: {finding}, after {trace:#?}");
        }
    }
}

#[test]
fn a_hostile_organization_harms_nobody_outside_it() {
    let setting = |name: &str| std::env::var(name).ok().map(|text| text.parse().expect("a number"));
    let first: u64 = setting("JANUA_SEED_FROM").unwrap_or(0);
    let seeds = first..first + setting("JANUA_SEEDS").unwrap_or(SEQUENCES);
    let mut accepted = BTreeSet::new();
    seeds.clone().for_each(|seed| run(seed, &mut accepted));
    if seeds.count() as u64 >= SEQUENCES {
        for (name, _) in stranger::ACTIONS.iter().chain(honest::ACTIONS) {
            assert!(accepted.contains(name), "never accepted: {name}");
        }
    }
}
