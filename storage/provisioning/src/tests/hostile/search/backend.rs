//! Actions of the backend, and the attempts of a limited key.

use janua_state::features::accounts::{self, Manage};
use janua_state::frame::permission::Permission;
use janua_state::identity::groups::GroupId;
use janua_state::identity::login_policy::{LoginPolicy, MfaPolicy};

use super::directory::group;
use super::*;
use crate::scim::{AddGroupMember, RemoveGroupMember, SaveGroup};

pub(super) fn mfa_group() -> GroupId {
    GroupId::new(1, 1)
}

impl State {
    /// The authorization of a request to an endpoint with this scope.
    pub fn with_scope(&mut self, party: Party, scope: &'static str) -> Option<Authorization> {
        Some(Authorization {
            permission: Some(Permission::new(scope)),
            ..self.principal(party)?.into()
        })
    }

    pub fn reset_account(&mut self, party: Party) -> Option<()> {
        let by = self.with_scope(party, "users:write")?;
        let user = self.id()?;
        self.send(by, Manage { user, action: accounts::Action::Reset })?;
        self.model.reset(|_| false);
        Some(())
    }

    pub fn remove_factors(&mut self, party: Party) -> Option<()> {
        let by = self.with_scope(party, "users:support")?;
        let user = self.id()?;
        self.send(by, Manage { user, action: accounts::Action::ResetMfa })?;
        self.model.end(|one| one.kind == Kind::Session || one.is_factor());
        Some(())
    }

    fn set_unverified_address(&mut self, party: Party, address: Address) -> Option<()> {
        let by = self.with_scope(party, "users:write")?;
        let update = accounts::UpdateAccount {
            user: self.id()?,
            changes: Default::default(),
            email: Some(Some(address.email().into())),
            username: None,
            email_verified: (self.address() == Some(address)).then_some(false),
            phone_verified: None,
            external_id: None,
            app_metadata: None,
            password: None,
            password_migration: None,
            required_actions: None,
        };
        self.send(by, update)?;
        self.model.account.is_verified = false;
        Some(())
    }

    pub fn unverify(&mut self, party: Party) -> Option<()> {
        self.model.account.is_verified.then_some(())?;
        self.set_unverified_address(party, self.address()?)
    }

    pub fn replace_address(&mut self, party: Party) -> Option<()> {
        self.set_unverified_address(party, self.address()?.other())?;
        self.model.end(|one| one.kind == Kind::UndoLink);
        Some(())
    }

    pub fn change_policy(&mut self, change: impl FnOnce(&mut LoginPolicy)) {
        let mut policy = self.world.view().login_policy().expect("no fault");
        change(&mut policy);
        self.world.change(|context| Ok(context.put((), &policy)?));
        self.has_changed = true;
    }

    pub fn require_mfa(&mut self, is_required: bool) -> Option<()> {
        (self.model.requires_mfa != is_required).then_some(())?;
        let mfa = if is_required { MfaPolicy::Required } else { MfaPolicy::Optional };
        self.change_policy(|policy| policy.login.mfa = mfa);
        self.model.requires_mfa = is_required;
        Some(())
    }

    pub fn create_mfa_group(&mut self, party: Party) -> Option<()> {
        let by = self.with_scope(party, "groups:write")?;
        let id = mfa_group();
        self.send(
            by,
            SaveGroup { id, expected: None, data: group(), description: None, member_of: None },
        )?;
        self.change_policy(|policy| policy.login.mfa_group_ids.push(id.to_string()));
        Some(())
    }

    pub fn set_group_member(&mut self, party: Party, is_member: bool) -> Option<()> {
        (self.model.account.is_in_mfa_group != is_member).then_some(())?;
        let by = self.with_scope(party, "groups:write")?;
        let user = self.id()?;
        let group = mfa_group();
        if is_member {
            self.send(by, AddGroupMember { group, user })?;
        } else {
            self.send(by, RemoveGroupMember { group, user })?;
        }
        self.model.account.is_in_mfa_group = is_member;
        Some(())
    }
}
