//! Actions of the organization, and the attempts of its delegates. Each request has the permission of its endpoint.

use janua_base::upstream_account::Account;
use janua_state::features::upstream::{CompleteProviderLogin, FlowOutcome, LinkIdentity, NextStep};
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::groups::{IndexedValues, Scope};
use janua_state::identity::organizations::{AcceptInvitation, AddMember, SetRole, Transfer};
use janua_state::identity::single_sign_on::{AddDomain, RemoveDomain, VerifyDomain};
use janua_state::testing::fixtures::accounts::{account, provider_login};
use janua_state::testing::fixtures::organizations::invite;
use janua_state::testing::fixtures::roles::{ADMIN, MEMBER, OWNER};
use janua_state::testing::fixtures::single_sign_on::{connection, new_issuer};

use super::state::{ADMIN_USER, ISSUER, password_of, token_of};
use super::*;
use crate::scim::{Change, IssueToken, ScimAccount, UserData, Write};
use crate::setup_links::CreateSetupLink;
use crate::tests::given_name;

/// The only account at the provider of the organization.
fn provider_account(address: Address) -> Account {
    Account {
        provider: connection(1).to_string(),
        issuer: ISSUER.into(),
        email: Some(address.email().into()),
        email_verified: true,
        ..account()
    }
}

fn resource() -> UserData {
    UserData {
        attributes: "{}".into(),
        indexed: IndexedValues::default(),
        email: None,
        profile: given_name(Some("Directory")),
        password: None,
        is_active: None,
    }
}

fn inside(principal: Principal, permission: &'static str) -> Authorization {
    let permission = Some(Permission::new(permission));
    Authorization { principal, cookie: None, permission, organization: Some(org(1)) }
}

/// The connection and the directory.
impl State {
    pub fn link_connection(&mut self, party: Party) -> Option<()> {
        let (by, address) = (self.principal(party)?, self.address()?);
        self.send(by, LinkIdentity { account: provider_account(address) })?;
        self.model.account.is_linked = true;
        if self.model.manages(Some(address)) {
            self.model.prove_address(true);
        }
        Some(())
    }

    pub fn log_in_by_connection(&mut self, address: Address) -> Option<()> {
        let login = CompleteProviderLogin {
            account: provider_account(address),
            new_user: user(self.number),
            may_register: self.account.is_none(),
            ..provider_login(NextStep::LogIn(new_session(self.number)))
        };
        let FlowOutcome::LoggedIn { login, .. } = self.send(Principal::Anonymous, login)? else {
            return None;
        };
        self.follow_flag(self.model.account.is_linked);
        self.model.account.is_linked = true;
        self.finish_login(Party::Owner, login)
    }

    /// The organization need not verify an address. If it has, that is a proof like the one by the mailbox (rule 3).
    fn follow_flag(&mut self, shows_account: bool) {
        self.read_account();
        if self.account.as_ref().is_some_and(|account| account.profile.email_verified) {
            self.model.prove_address(shows_account);
        }
    }

    /// Sends a change with the SCIM token of the party, or else in its own name.
    fn scim_write(&mut self, party: Party, change: Change) -> Option<()> {
        let by = match self.present(party, Kind::ScimToken) {
            Some(number) => ScimToken::holder(token_of(Kind::ScimToken, number)),
            None => self.principal(party)?,
        };
        self.send(inside(by, "scim:write"), Write { changes: vec![change] })?;
        self.follow_flag(false);
        Some(())
    }

    fn scim_read(&self) -> Option<ScimAccount> {
        let scope = Scope::Organization(org(1));
        ScimAccount::shown(&self.world.view(), scope, self.id()?).expect("no fault")
    }

    fn scim_update(&mut self, party: Party, data: UserData) -> Option<()> {
        let (id, expected) = (self.id()?, self.scim_read()?.version());
        self.scim_write(party, Change::UpdateUser { id, expected, data })
    }

    pub fn scim_create(&mut self, party: Party, address: Address) -> Option<()> {
        let data = UserData { email: Some(address.email().into()), ..resource() };
        let (id, may_register) = (user(self.number), self.account.is_none());
        self.scim_write(party, Change::CreateUser { id, data, may_register })
    }

    pub fn scim_echo(&mut self, party: Party) -> Option<()> {
        let read = self.scim_read()?;
        let (is_active, profile) = (Some(read.is_active()), read.account.profile);
        let data = UserData {
            email: profile.email,
            profile: given_name(profile.first_name.as_deref()),
            is_active,
            ..resource()
        };
        self.scim_update(party, data)
    }

    pub fn scim_rename(&mut self, party: Party) -> Option<()> {
        let email = Some(self.address()?.other().email().into());
        self.scim_update(party, UserData { email, ..resource() })
    }

    pub fn scim_password(&mut self, party: Party) -> Option<()> {
        self.scim_update(
            party,
            UserData { password: Some(password_of(self.number)), ..resource() },
        )?;
        if self.model.manages(self.address()) {
            self.model.end(|one| matches!(one.kind, Kind::Session | Kind::Password));
            self.model.give(Party::Person, Kind::Password, self.number);
            self.model.account.controllers.insert(Party::Person);
        }
        Some(())
    }

    pub fn scim_active(&mut self, party: Party, is_active: bool) -> Option<()> {
        self.scim_update(party, UserData { is_active: Some(is_active), ..resource() })?;
        if !is_active && self.model.manages(self.address()) {
            self.model.end(|one| one.kind == Kind::Session);
        }
        Some(())
    }

    pub fn scim_delete(&mut self, party: Party) -> Option<()> {
        let (id, expected) = (self.id()?, self.scim_read()?.version());
        let is_managed = self.model.manages(self.address());
        self.scim_write(party, Change::DeleteUser { id, expected })?;
        self.model
            .end(|one| one.kind == Kind::Session && (is_managed || one.holder == Party::Owner));
        Some(())
    }
}

/// Domains, credentials and roles.
impl State {
    /// Sends a command in the organization.
    fn act<C: Command>(
        &mut self,
        party: Party,
        permission: &'static str,
        command: C,
    ) -> Option<()> {
        let by = inside(self.principal(party)?, permission);
        self.send(by, command).map(drop)
    }

    pub fn verify_domain(&mut self, party: Party, address: Address) -> Option<()> {
        (!self.model.manages(Some(address))).then_some(())?;
        let (domain, txt_value) = (address.domain().to_owned(), String::new());
        let add =
            AddDomain { domain: domain.clone(), txt_value: String::new(), is_verified: false };
        self.act(party, "settings:write", add)?;
        self.act(party, "settings:write", VerifyDomain { domain, txt_value })?;
        self.model.domains.insert(address);
        Some(())
    }

    pub fn remove_domain(&mut self, party: Party, address: Address) -> Option<()> {
        self.model.manages(Some(address)).then_some(())?;
        self.act(party, "settings:write", RemoveDomain { domain: address.domain().into() })?;
        self.model.domains.remove(&address);
        Some(())
    }

    pub fn add_member(&mut self, party: Party) -> Option<()> {
        let add = AddMember { user: self.id()?, role: MEMBER, permissions: Permissions::default() };
        self.act(party, "members:write", add)
    }

    /// Issues a token with the setup link of the party, or else in its own name.
    pub fn issue_scim_token(&mut self, party: Party) -> Option<()> {
        let by = match self.present(party, Kind::SetupLink) {
            Some(number) => SetupLink::holder(token_of(Kind::SetupLink, number)),
            None => self.principal(party)?,
        };
        let token = token_of(Kind::ScimToken, self.number);
        self.send(inside(by, "scim:write"), IssueToken { token, grace_ms: 0 })?;
        self.model.end(|one| one.kind == Kind::ScimToken);
        self.model.give(party, Kind::ScimToken, self.number);
        Some(())
    }

    pub fn create_setup_link(&mut self, party: Party) -> Option<()> {
        (!self.model.has(Kind::SetupLink)).then_some(())?;
        let create = CreateSetupLink {
            token: token_of(Kind::SetupLink, self.number),
            connection: connection(1),
            ttl_ms: WEEK_MS,
            mail: None,
            limit: Default::default(),
        };
        self.act(party, "settings:write", create)?;
        self.model.give(party, Kind::SetupLink, self.number);
        Some(())
    }

    pub fn change_issuer(&mut self, party: Party) -> Option<()> {
        self.act(party, "settings:write", new_issuer())
    }

    pub fn invite_owner(&mut self, party: Party) -> Option<()> {
        let mut invite = invite(0, OWNER, self.number);
        invite.invitation.email = Address::OfStranger.email().into();
        invite.mail = self.mail(Kind::Invitation);
        self.act(party, "invites:write", invite)?;
        self.model.give(Party::Stranger, Kind::Invitation, self.number);
        Some(())
    }

    pub fn accept_invitation(&mut self, party: Party) -> Option<()> {
        let token = token_of(Kind::Invitation, self.present(party, Kind::Invitation)?);
        let by = self.principal(party)?;
        self.send(by, AcceptInvitation { token })?;
        self.model.prove_address(true);
        Some(())
    }

    /// Gives the `admin` the role `owner`, or takes it away with everything that needed it (rule 9).
    pub fn set_owner(&mut self, party: Party, is_owner: bool) -> Option<()> {
        let role = Some(if is_owner { OWNER } else { ADMIN });
        self.act(
            party,
            "members:write",
            SetRole { user: user(ADMIN_USER), role, permissions: None },
        )?;
        self.model.is_admin_owner = is_owner;
        if !is_owner {
            self.model.end(|one| one.holder == Party::Admin || one.kind == Kind::Invitation);
        }
        Some(())
    }

    pub fn transfer_to_admin(&mut self, party: Party) -> Option<()> {
        self.act(party, "organizations:delete", Transfer { user: user(ADMIN_USER) })
    }

    pub fn grant_all_to_admin(&mut self, party: Party) -> Option<()> {
        let set =
            SetRole { user: user(ADMIN_USER), role: None, permissions: Some(Permissions::all()) };
        self.act(party, "members:write", set)
    }
}
