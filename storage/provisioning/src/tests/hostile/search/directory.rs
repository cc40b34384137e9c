//! Requests of a SCIM directory: that of the organization, or that of the tenant.

use janua_state::frame::permission::Permission;
use janua_state::identity::groups::{GroupId, GroupMember, IndexedValues, Scope};

use super::state::{GROUP_NAME, password_of, token_of};
use super::*;
use crate::scim::{Change, GroupData, ScimAccount, UserData, Write};

fn scope_of(party: Party) -> Scope {
    if party == Party::TenantDirectory { Scope::Tenant } else { Scope::Organization(org(1)) }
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

pub(super) fn group() -> GroupData {
    GroupData { name: GROUP_NAME.into(), attributes: "{}".into(), indexed: Default::default() }
}

impl State {
    /// Sends a change with the SCIM token of the party, or else in its own name.
    fn scim_write(&mut self, party: Party, change: Change) -> Option<()> {
        let principal = match self.present(party, Kind::ScimToken) {
            Some(number) => ScimToken::holder(token_of(Kind::ScimToken, number)),
            None => self.principal(party)?,
        };
        let by = Authorization {
            permission: Some(Permission::new("scim:write")),
            organization: scope_of(party).organization(),
            ..principal.into()
        };
        self.send(by, Write { changes: vec![change] }).map(drop)
    }

    fn scim_read(&self, party: Party) -> Option<ScimAccount> {
        ScimAccount::shown(&self.world.view(), scope_of(party), self.id()?).expect("no fault")
    }

    fn scim_update(&mut self, party: Party, data: UserData) -> Option<()> {
        let id = self.id()?;
        let expected = self.scim_read(party)?.version();
        self.scim_write(party, Change::UpdateUser { id, expected, data })
    }

    /// The directory proves the address, and first resets an unverified account (rule 5).
    fn claim_by_directory(&mut self, party: Party) {
        self.model.claim(self.model.held(party, Kind::ScimToken).map(|token| token.kind));
    }

    /// A request for a user whom the directory already sees only repeats the address.
    pub fn scim_create(&mut self, party: Party, address: Address) -> Option<()> {
        let data = UserData { email: Some(address.email().into()), ..resource() };
        let id = user(self.number);
        let is_new = self.scim_read(party).is_none();
        self.address().is_none_or(|present| present == address).then_some(())?;
        self.scim_write(party, Change::CreateUser { id, data, may_register: true })?;
        if is_new && self.model.reaches(party, Some(address)) {
            self.claim_by_directory(party);
        }
        Some(())
    }

    pub fn scim_echo(&mut self, party: Party) -> Option<()> {
        let read = self.scim_read(party)?;
        let is_active = Some(read.is_active());
        let profile = read.account.profile;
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
        self.scim_update(party, UserData { email, ..resource() })?;
        if self.model.reaches(party, self.address()) {
            self.claim_by_directory(party);
            self.model.end(|one| one.kind == Kind::UndoLink);
        }
        Some(())
    }

    pub fn scim_password(&mut self, party: Party) -> Option<()> {
        let password = Some(password_of(self.number));
        self.scim_update(party, UserData { password, ..resource() })?;
        if self.model.reaches(party, self.address()) {
            self.claim_by_directory(party);
            self.model.end(|one| matches!(one.kind, Kind::Session | Kind::Password));
            self.model.give(Party::Person, Kind::Password, self.number);
            self.model.account.controllers.insert(Party::Person);
        }
        Some(())
    }

    pub fn scim_active(&mut self, party: Party, is_active: bool) -> Option<()> {
        self.scim_update(party, UserData { is_active: Some(is_active), ..resource() })?;
        if !is_active && self.model.reaches(party, self.address()) {
            self.model.end(|one| one.kind == Kind::Session);
        }
        Some(())
    }

    /// A managed account that remains is reset (rule 2). A guest only loses the sessions from the connection.
    pub fn scim_delete(&mut self, party: Party) -> Option<()> {
        let id = self.id()?;
        let expected = self.scim_read(party)?.version();
        self.scim_write(party, Change::DeleteUser { id, expected })?;
        if self.model.reaches(party, self.address()) {
            self.model.reset_by_mail(Some(Kind::Connection));
            self.model.end(|one| one.kind == Kind::UndoLink);
        }
        self.model.end(|one| (one.kind, one.holder) == (Kind::Session, Party::Owner));
        Some(())
    }

    pub fn scim_group(&mut self, party: Party) -> Option<()> {
        let id = GroupId::new(1, 2);
        let data = group();
        let added = vec![GroupMember { user: self.id()?, display: None }];
        let removed = Vec::new();
        self.scim_write(party, Change::SaveGroup { id, expected: None, data, added, removed })
    }
}
