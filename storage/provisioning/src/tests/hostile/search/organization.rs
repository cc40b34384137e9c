//! Actions of the organization, and the attempts of its delegates. Each request has the permission of its endpoint.

use janua_base::upstream_account::Account;
use janua_state::features::upstream::{CompleteProviderLogin, FlowOutcome, LinkIdentity, NextStep};
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::organizations::{
    AcceptInvitation, AddMember, Changes, Create, Leave, RemoveMember, SetRole, Transfer, Update,
};
use janua_state::identity::role_mapping::SetRoleMapping;
use janua_state::identity::roles::RoleId;
use janua_state::identity::single_sign_on::{
    AddDomain, Connection, CreateConnection, RemoveDomain, VerifyDomain,
};
use janua_state::testing::fixtures::accounts::{account, provider_login};
use janua_state::testing::fixtures::organizations::invite;
use janua_state::testing::fixtures::roles::{ADMIN, OWNER};
use janua_state::testing::fixtures::single_sign_on::{connection, mapping, new_issuer};

use super::state::{GROUP_NAME, token_of};
use super::*;
use crate::scim::IssueToken;
use crate::setup_links::CreateSetupLink;

const ISSUER: &str = "https://login.example";

/// The only account at the provider of the organization.
fn provider_account(address: Address) -> Account {
    Account {
        provider: connection(1).to_string(),
        issuer: ISSUER.into(),
        email: Some(address.email().into()),
        email_verified: true,
        groups: vec![GROUP_NAME.into()],
        ..account()
    }
}

fn inside(principal: Principal, permission: &'static str) -> Authorization {
    let permission = Some(Permission::new(permission));
    Authorization { principal, cookie: None, permission, organization: Some(org(1)) }
}

/// The connection.
impl State {
    pub fn link_connection(&mut self, party: Party) -> Option<()> {
        let by = self.principal(party)?;
        let address = self.address()?;
        self.send(by, LinkIdentity { account: provider_account(address), tokens: None })?;
        self.model.account.is_linked = true;
        if self.model.manages(Some(address)) {
            self.model.verify();
        }
        Some(())
    }

    pub fn log_in_by_connection(&mut self, address: Address) -> Option<()> {
        let connection = self.model.credentials.iter().find(|one| one.kind == Kind::Connection);
        self.presented.extend(connection);
        let login = CompleteProviderLogin {
            account: provider_account(address),
            new_user: user(self.number),
            may_register: self.account.is_none(),
            ..provider_login(NextStep::LogIn(new_session(self.number)))
        };
        let FlowOutcome::LoggedIn { login, .. } = self.send(Principal::Anonymous, login)? else {
            return None;
        };
        self.read_account();
        let is_managed = self.model.manages(Some(address));
        if is_managed && self.address() == Some(address) && !self.model.account.is_linked {
            self.model.claim(Some(Kind::Connection));
        }
        self.finish_login(Party::Owner, login)?;
        if is_managed && self.address() == Some(address) {
            self.model.verify();
        }
        self.model.account.is_linked = true;
        Some(())
    }

    fn change_mapping(&mut self, party: Party, changes: SetRoleMapping) -> Option<()> {
        self.act(party, "settings:write", changes)?;
        self.world.run_jobs();
        Some(())
    }

    pub fn map_group(&mut self, party: Party, role: SystemRole) -> Option<()> {
        self.change_mapping(party, mapping(&[(GROUP_NAME, RoleId::System(role))]))
    }

    pub fn set_default_role(&mut self, party: Party, role: SystemRole) -> Option<()> {
        let default_role = Some(RoleId::System(role));
        self.change_mapping(party, SetRoleMapping { default_role, groups: None })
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

    /// Sends a command that needs a verified email address. The search thus also covers an unverified founder's setup.
    fn set_up<C: Command>(&mut self, by: Authorization, command: C) -> Option<()> {
        let principal = by.principal;
        let command = EncodedCommand::new(&command).expect("a command");
        let send = |world: &mut World| world.outcome_of(TENANT, by, command);
        self.world.while_verified(principal, send).result.ok()?;
        self.has_changed = true;
        Some(())
    }

    pub fn create_organization(&mut self, party: Party, number: u8) -> Option<()> {
        let by = self.principal(party)?;
        let organization = new_organization(org(number), number);
        self.send(by, Create { organization, has_derived_slug: false, owner: None }).map(drop)
    }

    pub fn found(&mut self, party: Party) -> Option<()> {
        self.create_organization(party, 1)?;
        self.model.account.is_owner = party != Party::Owner;
        let connection = Connection {
            protocol: oidc(ISSUER),
            is_enabled: true,
            ..Connection::new(connection(1), org(1), START)
        };
        let by = inside(self.principal(party)?, "settings:write");
        self.set_up(by, CreateConnection { connection })?;
        self.model.give(party, Kind::Connection, self.number);
        Some(())
    }

    pub fn verify_domain(&mut self, party: Party, address: Address) -> Option<()> {
        (!self.model.manages(Some(address))).then_some(())?;
        let domain = address.domain().to_owned();
        let txt_value = String::new();
        let add =
            AddDomain { domain: domain.clone(), txt_value: String::new(), is_verified: false };
        let by = inside(self.principal(party)?, "settings:write");
        self.set_up(by, add)?;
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

    pub fn require_mfa_of_members(&mut self, party: Party) -> Option<()> {
        let mut changes = Changes::default();
        changes.settings.mfa_required = Some(true);
        self.act(party, "settings:write", Update { changes })?;
        self.world.run_jobs();
        Some(())
    }

    pub fn require_sso(&mut self, party: Party, is_required: bool) -> Option<()> {
        let mut changes = Changes::default();
        changes.settings.sso_required = Some(is_required);
        self.act(party, "settings:write", Update { changes })?;
        self.world.run_jobs();
        self.model.requires_sso = is_required;
        Some(())
    }

    pub fn leave(&mut self, party: Party) -> Option<()> {
        let by = self.in_account(party)?;
        self.send(by, Leave { organization: org(1) })
    }

    pub fn add_member(&mut self, party: Party, user: UserId, role: SystemRole) -> Option<()> {
        let role = RoleId::System(role);
        let permissions = Permissions::default();
        self.act(party, "members:write", AddMember { user, role, permissions })
    }

    pub fn set_role(&mut self, party: Party, role: SystemRole) -> Option<()> {
        let set = SetRole { user: self.id()?, role: Some(RoleId::System(role)), permissions: None };
        self.act(party, "members:write", set)?;
        self.model.account.is_owner = role == SystemRole::Owner;
        Some(())
    }

    pub fn remove_member(&mut self, party: Party) -> Option<()> {
        self.act(party, "members:write", RemoveMember { user: self.id()? })?;
        self.model.account.is_owner = false;
        self.model.account.is_removed = true;
        if self.model.shuts_out(self.address()) {
            self.model.end(|one| one.kind == Kind::Session);
        }
        Some(())
    }

    /// Issues a token with the setup link of the party, or else in its own name.
    pub fn issue_scim_token(&mut self, party: Party) -> Option<()> {
        let by = match self.present(party, Kind::SetupLink) {
            Some(number) => SetupLink::holder(token_of(Kind::SetupLink, number)),
            None => self.principal(party)?,
        };
        let token = token_of(Kind::ScimToken, self.number);
        self.set_up(inside(by, "scim:write"), IssueToken { token, grace_ms: 0 })?;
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
        let by = inside(self.principal(party)?, "settings:write");
        self.set_up(by, create)?;
        self.model.give(party, Kind::SetupLink, self.number);
        Some(())
    }

    pub fn change_issuer(&mut self, party: Party) -> Option<()> {
        let by = inside(self.principal(party)?, "settings:write");
        self.set_up(by, new_issuer())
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
        self.model.account.is_owner = true;
        self.model.verify();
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
