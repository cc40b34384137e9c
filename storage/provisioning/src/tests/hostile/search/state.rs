//! A state of the search: the records of the real state machine, beside the model.

use janua_base::ids::{CredentialId, TenantNumber};
use janua_state::features::mfa::Factors;
use janua_state::features::password_reset::Reset;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::permission::{self, Permission};
use janua_state::identity::groups::{Group, Scope, UserGroup};
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::organizations::Member;
use janua_state::identity::sessions::{Method, Session};
use janua_state::identity::single_sign_on::{Connection, Domain};
use janua_state::identity::users::Passkey;
use janua_state::testing::fixtures::key_management;
use janua_state::testing::fixtures::single_sign_on::connection;

use super::model::{AccountHistory, Credential, Model};
use super::*;
use crate::scim::ScimUser;

/// A tenant in which no party acts. It has an account with the address of the person.
pub(super) const OTHER_TENANT: TenantNumber = TenantNumber(2);

/// Number of the user who is the `admin`. The owner is user 1.
pub(super) const ADMIN_USER: u8 = 2;

/// Name of each group. The name alone gives no role.
pub(super) const GROUP_NAME: &str = "owner";

pub(super) struct State {
    pub world: World,
    pub model: Model,
    /// Number of the last step. Everything that a step creates has its number.
    pub number: u8,
    /// The record of the account, as the last step has left it.
    pub account: Option<User>,
    /// True if the last step may have changed something.
    pub has_changed: bool,
    /// The credentials that the last step has presented.
    pub presented: Vec<Credential>,
}

/// The abstract form of a state. It omits ids, times, events and mails. The search treats states with one key as equal.
pub(super) type Key = (Model, Vec<(Credential, String)>, String);

/// The token of a credential.
pub(super) fn token_of(kind: Kind, number: u8) -> SecretHash {
    secret(number, kind as u8)
}

/// The hash of the password that a step has set.
pub(super) fn password_of(number: u8) -> String {
    format!("$argon2id${number}")
}

pub(super) fn passkey_of(number: u8) -> CredentialId {
    CredentialId::new(1, number.into())
}

impl State {
    /// A tenant with the users of the owner and the `admin`. The organization and the searched account do not exist yet.
    pub fn new() -> Self {
        let mut world = new_world();
        for number in [1, ADMIN_USER] {
            world.register(number).expect("a session");
        }
        let mut scopes: Vec<_> = permission::catalogue().iter().map(|entry| entry.id).collect();
        scopes.push("users:support");
        scopes.retain(|scope| !Permission::new(scope).is_privileged());
        world.secret_key(&scopes);
        let mut namesake = registration(3, Some(new_session(3)));
        namesake.user.email = Some(Address::OfPerson.email().into());
        world.propose_for(OTHER_TENANT, Register(namesake)).expect("an account");
        Self {
            world,
            model: Model::default(),
            number: 10,
            account: None,
            has_changed: false,
            presented: Vec::new(),
        }
    }

    /// A copy for the next step, one second later.
    pub fn next(&self) -> Self {
        let records = self.world.records.clone();
        let now = self.world.now.after_ms(1000);
        Self {
            world: World { records, now, ..World::new() },
            model: self.model.clone(),
            number: self.number + 1,
            account: self.account.clone(),
            has_changed: false,
            presented: Vec::new(),
        }
    }

    pub fn read_account(&mut self) {
        let view = self.world.view();
        let read = |address: Address| view.user_by_email(address.email()).expect("no fault");
        self.account = Address::ALL.into_iter().find_map(read);
    }

    pub fn id(&self) -> Option<UserId> {
        Some(self.account.as_ref()?.profile.id)
    }

    pub fn address(&self) -> Option<Address> {
        let profile = &self.account.as_ref()?.profile;
        Address::ALL.into_iter().find(|address| profile.has_email(address.email()))
    }

    /// Returns the number of a party's credential, and records its use.
    pub fn present(&mut self, party: Party, kind: Kind) -> Option<u8> {
        let credential = self.model.held(party, kind)?;
        self.presented.push(credential);
        Some(credential.number)
    }

    /// The principal of a party in its session of the account. The owner obtains one through the connection.
    pub fn in_account(&mut self, party: Party) -> Option<Principal> {
        let user = self.id()?;
        Some(Principal::User { user, session: session(self.present(party, Kind::Session)?) })
    }

    /// The principal of a party. The person and the stranger need a session of the account.
    pub fn principal(&mut self, party: Party) -> Option<Principal> {
        Some(match party {
            Party::Person | Party::Stranger => self.in_account(party)?,
            Party::Owner => acting(1),
            Party::Admin => acting(ADMIN_USER),
            Party::LimitedKey => {
                Principal::ApiKey { key: key_management::id(201), secret: token(201) }
            }
            Party::TenantDirectory | Party::Backend => Principal::Operator,
        })
    }

    /// Sends a command. Returns `None` if it is rejected.
    pub fn send<C: Command>(
        &mut self,
        by: impl Into<Authorization>,
        command: C,
    ) -> Option<C::Reply> {
        let command = EncodedCommand::new(&command).expect("a command");
        let reply = decode_reply(self.world.outcome_of(TENANT, by.into(), command)).ok()?;
        self.has_changed = true;
        Some(reply)
    }

    /// The stored values of a credential that later steps depend on; `None` if its record is gone or used up.
    pub fn stored(&self, credential: &Credential) -> Option<String> {
        let Credential { kind, number, .. } = *credential;
        let world = &self.world;
        let hash = token_of(kind, number);
        let token = || world.get::<OneTimeToken>(hash).filter(|token| token.used.is_none());
        match kind {
            Kind::Session => {
                let stored = world.get::<Session>((self.id()?, session(number)))?;
                let has_asked = self.model.account.asking_session == Some(number);
                let is_trusted = stored.methods.contains(&Method::ProviderMfa);
                let has_factor = stored.methods.iter().any(|one| one.is_second_factor());
                let is_recent =
                    stored.has_recent_factor(&world.view(), world.now).expect("no fault");
                let holders = self
                    .model
                    .credentials
                    .iter()
                    .filter(|one| (one.kind, one.number) == (kind, number));
                let flags = [has_factor, is_recent, is_trusted, has_asked];
                Some(format!("{flags:?} {}", holders.count()))
            }
            Kind::Password => {
                let password = self.account.as_ref()?.password.as_ref()?;
                (password.phc == password_of(number)).then(String::new)
            }
            Kind::App => {
                let app = world.get::<Factors>(self.id()?)?.totp?;
                (app.last_step >= number.into()).then(String::new)
            }
            Kind::Passkey => {
                let passkey = world.get::<Passkey>((self.id()?, passkey_of(number)))?;
                Some(passkey.needs_first_factor.to_string())
            }
            Kind::PasswordLink => {
                let Reset { generation, .. } = token()?.payload().expect("no fault")?;
                let is_current = generation == self.account.as_ref()?.generation();
                Some(format!("{is_current} {}", generation == 0))
            }
            Kind::Confirmation => {
                self.account.as_ref()?.profile.pending_email.as_ref()?;
                token().map(|_| String::new())
            }
            Kind::UndoLink => {
                let mut others = self.model.credentials.iter();
                let is_later = others.any(|other| other.kind == kind && other.number < number);
                token().map(|_| is_later.to_string())
            }
            Kind::MagicLink | Kind::SetupLink | Kind::Invitation => token().map(|_| String::new()),
            Kind::Connection => {
                world.get::<Connection>((org(1), connection(1)))?.is_enabled.then(String::new)
            }
            Kind::ScimToken => world.get::<ScimToken>(hash).map(|_| String::new()),
        }
    }

    /// Removes from the model what has no record any more. It cannot return, because no id is used twice.
    pub fn forget_removed(&mut self) {
        let mut credentials = self.model.credentials.clone();
        credentials.retain(|credential| self.stored(credential).is_some());
        self.model.credentials = credentials;
        self.model.end_proofs_without_factor();
        let Some(id) = self.id() else {
            self.model.account = AccountHistory::default();
            return;
        };
        self.model.account.is_linked &= !self.world.list::<Identity>(id).is_empty();
        self.model.account.allows_disowning &= self.model.oldest_factor().is_some();
        self.model.account.has_kept_passkey &= self.model.has(Kind::Passkey);
        self.model.account.needs_passkey &= self.model.has(Kind::Passkey);
        if !self.model.has(Kind::Confirmation) {
            self.model.account.asking_session = None;
        }
    }

    pub fn key(&self) -> Key {
        let mut model = self.model.clone();
        model.account.asking_session = None;
        let mut credentials = Vec::new();
        for credential in std::mem::take(&mut model.credentials) {
            let stored = self.stored(&credential).expect("a record");
            credentials.push((Credential { number: 0, ..credential }, stored));
        }
        credentials.sort();
        let admin = self.world.member(ADMIN_USER).map(|member| member.permissions);
        let groups = self.world.list::<Group>(()).len();
        let records = (self.describe_account(), self.describe_authority(), admin, groups);
        (model, credentials, format!("{records:?}"))
    }

    /// The stored values of the account that later steps depend on.
    fn describe_account(&self) -> Option<String> {
        let User { profile, status, was_verified, is_self_registered, needs_kept_factor, .. } =
            self.account.as_ref()?;
        let world = &self.world;
        let id = profile.id;
        let address = (&profile.email, profile.email_verified, profile.pending_email.is_some());
        let is_unconfirmed = world.get::<Factors>(id).is_some_and(|factors| factors.unconfirmed);
        let members = [org(1), org(2)].map(|organization| {
            let member = world.get::<Member>((organization, id))?;
            let roles = (member.role, member.role_source, member.login_groups);
            Some((roles, member.admission, member.is_suspended))
        });
        let directories = [Scope::Organization(org(1)), Scope::Tenant].map(|scope| {
            (
                world.get::<ScimUser>((scope, id)).is_some(),
                world.list::<UserGroup>((scope, id)).len(),
            )
        });
        let link = world.list::<Identity>(id).pop();
        let link = link.map(|link| (link.depends_on_domain, link.account.email));
        let flags = [*was_verified, *is_self_registered, *needs_kept_factor, is_unconfirmed];
        Some(format!("{address:?} {status:?} {flags:?} {members:?} {directories:?} {link:?}"))
    }

    /// Everything that gives the authority of an owner, without ids.
    pub fn describe_authority(&self) -> String {
        let world = &self.world;
        let members = world.list::<Member>(org(1)).into_iter();
        let owners: Vec<_> = members.filter(Member::is_owner).map(|one| one.user).collect();
        let is_owner = [Some(user(1)), Some(user(ADMIN_USER)), self.id()]
            .map(|id| id.is_some_and(|id| owners.contains(&id)));
        let domains = world.list::<Domain>(org(1)).into_iter();
        let domains: Vec<_> = domains.map(|one| (one.domain, one.verified.is_some())).collect();
        let connections = world.list::<Connection>(org(1));
        let issuers: Vec<_> = connections.iter().map(Connection::issuer).collect();
        let mapping = world.view().role_mapping(org(1)).expect("no fault");
        let tokens: Vec<_> = world.list::<ScimToken>(()).iter().map(|one| one.author).collect();
        let links = world.list::<SetupLink>(()).len();
        format!("{is_owner:?} {domains:?} {issuers:?} {mapping:?} {tokens:?} {links}")
    }
}
