//! Actions of the honest user and of the honest organization.

use janua_state::features::accounts::Update;
use janua_state::features::upstream::LinkIdentity;
use janua_state::identity::organizations::{AcceptInvitation, Leave};
use janua_state::identity::sessions::SelectOrganization;
use janua_state::identity::users::Changes;

use super::*;
use crate::scim::{Change, Write};

pub(super) const ACTIONS: &[Action] = &[
    ("user logs in by mail", |model| model.log_in_honestly(Model::log_in_by_mail)),
    ("user logs in by her employer's connection", log_in_by_connection),
    ("user opens a mailed link", open_mail),
    ("user accepts an invitation", accept_invitation),
    ("user links the stranger's connection", link),
    ("user follows the stranger's instructions", become_linked_guest),
    ("user creates an organization", create_organization),
    ("user selects an organization of the stranger", select),
    ("user leaves an organization of the stranger", leave),
    ("user changes her name", change_name),
    ("employer invites the user", invite),
    ("employer provisions the user", provision),
    ("time passes", pass_time),
];

impl Model {
    fn log_in_honestly(&mut self, log_in: fn(&mut Self, &str) -> Option<Principal>) -> Option<()> {
        let session @ Principal::User { user, .. } = log_in(self, self.address)? else {
            return None;
        };
        self.account.get_or_insert(user);
        self.honest.sessions.push(session);
        Some(())
    }

    fn own_session(&self) -> Option<Principal> {
        self.honest.sessions.last().copied()
    }

    fn hostile_organization(&mut self) -> Option<u8> {
        self.pick(&self.hostile.organizations.clone())
    }
}

fn log_in_by_connection(model: &mut Model) -> Option<()> {
    model.log_in_honestly(|model, address| {
        model.log_in_by_connection(provider_account(CORP, "alice", address))
    })
}

fn open_mail(model: &mut Model) -> Option<()> {
    let token = model.pick_recent(|model| &model.honest.mails)?;
    model.open_mail(model.own_session().unwrap_or(Principal::Anonymous), token)
}

fn accept_invitation(model: &mut Model) -> Option<()> {
    let token = model.pick_recent(|model| &model.honest.mails)?;
    let accepted = model.send(model.own_session()?, AcceptInvitation { token })?;
    model.consented.insert(accepted.organization.id);
    Some(())
}

fn link(model: &mut Model) -> Option<()> {
    let account = provider_account(model.hostile_organization()?, "alice", model.address);
    model.send(model.own_session()?, LinkIdentity { account, tokens: None }).map(drop)
}

/// Joins the stranger's organization and links its connection. Single steps reach this state too seldom.
fn become_linked_guest(model: &mut Model) -> Option<()> {
    let session = model.own_session()?;
    model.invite(acting(EVIL), EVIL, model.address, SystemRole::Member)?;
    let token = *model.honest.mails.last()?;
    if model.send(session, AcceptInvitation { token }).is_some() {
        model.consented.insert(org(EVIL));
        model.send(
            session,
            LinkIdentity { account: provider_account(EVIL, "alice", model.address), tokens: None },
        );
    }
    Some(())
}

fn create_organization(model: &mut Model) -> Option<()> {
    model.create_organization(model.own_session()?)?;
    model.honest.organizations.push(model.step);
    Some(())
}

fn select(model: &mut Model) -> Option<()> {
    let number = model.hostile_organization()?;
    let access = new_session(0).access;
    model.act(model.own_session()?, number, SelectOrganization { access })?;
    model.consented.insert(org(number));
    Some(())
}

fn leave(model: &mut Model) -> Option<()> {
    let organization = org(model.hostile_organization()?);
    model.send(model.own_session()?, Leave { organization })
}

fn change_name(model: &mut Model) -> Option<()> {
    let changes = Changes { last_name: Some(Some(SECRET_NAME.into())), ..Changes::default() };
    model.send(model.own_session()?, Update { changes }).map(drop)
}

fn invite(model: &mut Model) -> Option<()> {
    model.invite(acting(CORP), CORP, model.address, SystemRole::Admin)
}

fn provision(model: &mut Model) -> Option<()> {
    let id = user(model.step);
    let data = resource(model.address);
    let changes = vec![Change::CreateUser { id, data, may_register: true }];
    model.act(ScimToken::holder(scim_token(CORP)), CORP, Write { changes }).map(drop)
}

fn pass_time(model: &mut Model) -> Option<()> {
    model.world.pass(Duration::from_secs(120));
    model.world.sweep();
    Some(())
}
