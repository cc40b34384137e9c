//! Actions of the stranger. They use any session, token, organization and address that the stranger can name.

use janua_state::features::upstream::LinkIdentity;
use janua_state::identity::email_verification::{Confirm, RequestChange, Requester};
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::{
    AcceptInvitation, Changes, RemoveMember, SettingsChanges, Transfer, Update,
};
use janua_state::identity::single_sign_on::RemoveDomain;
use janua_state::testing::fixtures::email_changes::proof_of;

use super::*;
use crate::scim::{Change, ScimUser, Write};

pub(super) const ACTIONS: &[Action] = &[
    ("stranger registers an address", register),
    ("stranger logs in by mail", log_in_by_mail),
    ("stranger logs in by a connection", log_in_by_connection),
    ("stranger's provider logs in as the user", log_in_as_user),
    ("stranger links a connection", link),
    ("stranger requests another address", request_address),
    ("stranger opens a mailed link", open_mail),
    ("stranger accepts an invitation", accept_invitation),
    ("stranger creates an organization", create_organization),
    ("stranger creates a connection", connect),
    ("stranger invites", invite),
    ("stranger changes the rules", change_rules),
    ("stranger transfers an organization or removes a member", change_member),
    ("stranger adds or removes a domain", change_domain),
    ("stranger issues a SCIM token", issue_token),
    ("directory creates a user", provision),
    ("directory changes a user", update_user),
    ("directory deletes a user", delete_user),
];

impl Model {
    fn any_session(&mut self) -> Option<Principal> {
        let recent = self.pick_recent(|model| &model.hostile.sessions)?;
        self.pick(&[recent, recent, acting(EVIL)])
    }

    fn any_address(&mut self) -> Option<&'static str> {
        let [first, second] = HOSTILE_ADDRESSES;
        self.pick(&[self.address, self.address, first, second])
    }

    fn any_organization(&mut self) -> Option<u8> {
        let Self { hostile, honest, .. } = &self;
        self.pick(
            &[&hostile.organizations[..], &hostile.organizations, &honest.organizations].concat(),
        )
    }

    fn any_user(&mut self) -> Option<User> {
        let address = self.any_address()?;
        self.world.view().user_by_email(address).expect("no fault")
    }

    fn any_provider_account(&mut self) -> Option<Account> {
        let number = self.pick(&self.hostile.organizations.clone())?;
        let subject = self.pick(&["alice", "other"])?;
        let address = self.any_address()?;
        Some(provider_account(number, subject, address))
    }

    fn any_resource(&mut self) -> Option<UserData> {
        Some(UserData {
            is_active: self.pick(&[None, Some(true), Some(false)])?,
            ..resource(self.any_address()?)
        })
    }

    /// Sends a change as one of the directories. It receives the id and the version of any user.
    fn provision(&mut self, change: impl FnOnce(UserId, u32) -> Change) -> Option<()> {
        let (number, token) = self.pick(&self.directories.clone())?;
        let id = self.any_user().map_or(user(0), |user| user.profile.id);
        let record = self.world.get::<ScimUser>((Scope::Organization(org(number)), id));
        let changes = vec![change(id, record.map_or(0, |record| record.version))];
        self.act(ScimToken::holder(token), number, Write { changes }).map(drop)
    }
}

fn register(model: &mut Model) -> Option<()> {
    let user = NewUser::with_email(user(model.step), model.any_address()?.into());
    let address = user.email.clone()?;
    let verification = mail(model.step, 1, Channel::Mail);
    let token = verification.token;
    let registration =
        Registration { user, session: Some(new_session(model.step)), hides_accounts: false };
    let register = janua_state::identity::email_verification::Register {
        registration,
        verification,
        requester: Requester::Unknown,
        notice: notice(),
        limit: NO_LIMIT,
    };
    let started = model.send(Principal::Anonymous, register)?.session?;
    model.deliver(&address, token);
    model.hostile.sessions.push(principal_of(&started.into_session().expect("a session")));
    Some(())
}

fn log_in_by_mail(model: &mut Model) -> Option<()> {
    let address = model.pick(&HOSTILE_ADDRESSES)?;
    let session = model.log_in_by_mail(address)?;
    model.hostile.sessions.push(session);
    Some(())
}

fn log_in_by_connection(model: &mut Model) -> Option<()> {
    let account = model.any_provider_account()?;
    let session = model.log_in_by_connection(account)?;
    model.hostile.sessions.push(session);
    Some(())
}

fn log_in_as_user(model: &mut Model) -> Option<()> {
    let session = model.log_in_by_connection(provider_account(EVIL, "alice", model.address))?;
    model.hostile.sessions.push(session);
    Some(())
}

fn link(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let account = model.any_provider_account()?;
    model.send(by, LinkIdentity { account, tokens: None }).map(drop)
}

fn request_address(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let address = model.any_address()?;
    let mail = mail(model.step, 1, Channel::Mail);
    let token = mail.token;
    model.send(
        by,
        RequestChange { email: address.into(), mail, notice: notice(), limit: NO_LIMIT },
    )?;
    model.deliver(address, token);
    Some(())
}

fn open_mail(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let token = model.pick(&model.hostile.mails.clone())?;
    model.open_mail(by, token)
}

impl Model {
    /// Opens a link that verifies, changes or restores an address, in a session or without one.
    pub(super) fn open_mail(&mut self, session: Principal, token: SecretHash) -> Option<()> {
        let by = self.pick(&[session, session, Principal::Anonymous])?;
        let before = self.world.list::<User>(());
        let undo = mail(self.step, 3, Channel::Mail);
        let undo_token = undo.token;
        let proof = proof_of(by);
        self.send(by, Confirm { token, proof, undo: Some(undo) })?;
        for User { profile, .. } in before {
            let now = self.world.get::<User>(profile.id);
            if now.is_some_and(|now| now.profile.email != profile.email) {
                self.deliver(profile.login_name(), undo_token);
            }
        }
        Some(())
    }
}

fn accept_invitation(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let token = model.pick(&model.hostile.mails.clone())?;
    model.send(by, AcceptInvitation { token }).map(drop)
}

fn create_organization(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    model.create_organization(by)?;
    model.hostile.organizations.push(model.step);
    Some(())
}

fn connect(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    model.connect(by, number)
}

fn invite(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    let address = model.any_address()?;
    let role = model.pick(&SystemRole::ALL)?;
    model.invite(by, number, address, role)
}

fn change_rules(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    let none = SettingsChanges::default;
    let settings = model.pick(&[
        SettingsChanges { sso_required: Some(true), ..none() },
        SettingsChanges { mfa_required: Some(true), ..none() },
        SettingsChanges { session_timeout: Some(Some(60)), ..none() },
        SettingsChanges { allowed_ip_ranges: Some(vec![format!("{HOSTILE_IP}/32")]), ..none() },
    ])?;
    model.act(by, number, Update { changes: Changes { settings, ..Changes::default() } }).map(drop)
}

fn change_member(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    let user = model.any_user()?.profile.id;
    if model.pick(&[true, false])? {
        return model.act(by, number, Transfer { user }).map(drop);
    }
    model.act(by, number, RemoveMember { user })
}

fn change_domain(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    let domain = model.pick(&["evil.example", "mail.example", "corp.example"])?.to_owned();
    if model.pick(&[true, false, false, false])? {
        return model.act(by, number, RemoveDomain { domain });
    }
    let is_verified = model.pick(&[true, false])?;
    model.act(by, number, AddDomain { domain, txt_value: String::new(), is_verified }).map(drop)
}

fn issue_token(model: &mut Model) -> Option<()> {
    let by = model.any_session()?;
    let number = model.any_organization()?;
    let token = scim_token(model.step);
    model.act(by, number, IssueToken { token, grace_ms: 3_600_000 })?;
    model.directories.push((number, token));
    Some(())
}

fn provision(model: &mut Model) -> Option<()> {
    let id = user(model.step);
    let data = model.any_resource()?;
    model.provision(|_, _| Change::CreateUser { id, data, may_register: true })
}

fn update_user(model: &mut Model) -> Option<()> {
    let data = model.any_resource()?;
    model.provision(|id, expected| Change::UpdateUser { id, expected, data })
}

fn delete_user(model: &mut Model) -> Option<()> {
    model.provision(|id, expected| Change::DeleteUser { id, expected })
}
