//! Invitations of administrators.
//!
//! Invariant: only the cluster's mail server carries their links. The administrator of a tenant can read what its own server
//! receives, and could then set up the account of any address.

use janua_actors::error::RequestError;
use janua_actors::mail::{MailContent, MailKind};
use janua_actors::outbox::millis;
use janua_actors::proposal::{AcceptedCommand, PreparedCommand};
use janua_actors::request::context::Context;
use janua_actors::tenant::LimitKey;
use janua_base::email::EmailAddress;
use janua_base::secret::Secret;
use janua_console_state::{
    Account, Invite, InvitedAccount, Manager, RequestedGrant, ResendInvitation,
};
use janua_state::frame::administrator::{AdministratorId, Grant};
use janua_state::frame::command::Rejection;
use janua_state::frame::outbox::OutgoingMessage;

use crate::links::{LINK_TTL, new_link};
use crate::{Console, SetupLink};

/// The invitation of an administrator.
pub struct Invitation {
    pub email: EmailAddress,
    /// Name of a new account.
    pub name: String,
    pub grants: Vec<RequestedGrant>,
    /// True if no grant may replace a role that the address has.
    pub keeps_roles: bool,
}

impl Invitation {
    /// True if a present grant already covers one of the requested tenants.
    fn overlaps(&self, present: &Grant) -> bool {
        let Some((tenant, _)) = &present.tenant else { return true };
        self.grants.iter().any(|requested| requested.tenant.as_ref() == Some(tenant))
    }
}

impl Console {
    /// Creates an administrator and mails a link, or adds grants to the account of the address. Only an operator
    /// receives the link.
    ///
    /// # Errors
    ///
    /// `ClusterMailNotConfigured` if the link would reach nobody. With `keeps_roles`, the address has a role there.
    pub async fn invite(
        &self,
        context: &Context,
        invitation: Invitation,
    ) -> Result<(Account, Option<SetupLink>), RequestError> {
        let invited = self.tenant.propose_with(context, async {
            let node = self.tenant.node();
            let email = invitation.email.as_str().to_owned();
            let permit = self.tenant.enter(LimitKey::Registrations(email.clone()), 1).await?;
            let present = self.grants_of(context, &email).await?;
            if present.is_none() {
                self.require_delivery(context).await?;
            }
            if invitation.keeps_roles
                && let Some(held) = present.iter().flatten().find(|one| invitation.overlaps(one))
            {
                let role = held.role.name();
                let rule = format!("already has the role {role}; change the role instead");
                return Err(RequestError::conflict("email", rule));
            }
            let Invitation { name, grants, .. } = invitation;
            let (link, url) = new_link(node, LINK_TTL)?;
            let mail = self.mail(&email, &name, &url).await?;
            let id = node.clock.new_id(AdministratorId::new);
            let limit = node.mail_limits.invitation;
            let invite = Invite { id, email, name, grants, link, mail, limit };
            Ok(PreparedCommand::new(&invite)?.with_secrets(url).with_permit(Some(permit)))
        });
        let (account, link) = with_link(invited.await?)?;
        self.apply_role_losses(context, account.id).await?;
        Ok((account, link))
    }

    /// Mails a new link for an open invitation. Only an operator receives the link.
    ///
    /// # Errors
    ///
    /// The link would reach nobody, the invitation was accepted, or it has grants that the principal does not manage.
    pub async fn resend_invitation(
        &self,
        context: &Context,
        id: AdministratorId,
    ) -> Result<(Account, Option<SetupLink>), RequestError> {
        let resent = self.tenant.propose_with(context, async {
            let node = self.tenant.node();
            let account = self.managed_account(context, id).await?;
            self.require_delivery(context).await?;
            let (link, url) = new_link(node, LINK_TTL)?;
            let mail = self.mail(&account.email, &account.name, &url).await?;
            let resend = ResendInvitation { id, link, mail, limit: node.mail_limits.invitation };
            Ok(PreparedCommand::new(&resend)?.with_secrets(url))
        });
        with_link(resent.await?)
    }

    /// The grants of an address that the principal manages; `None` if the address has no account.
    async fn grants_of(
        &self,
        context: &Context,
        email: &str,
    ) -> Result<Option<Vec<Grant>>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let manager = Manager::of(&view, context.authorization.principal)?;
        let Some(user) = view.user_by_email(email)? else { return Ok(None) };
        Ok(Some(manager.account(&view, user.profile.id.into())?.grants))
    }

    /// Rejects an invitation whose link neither a mail nor the response would carry.
    async fn require_delivery(&self, context: &Context) -> Result<(), RequestError> {
        let can_mail = self.tenant.node().mail.can_deliver(&self.tenant.settings().await?.mail);
        let records = self.tenant.read().await?;
        let manager = Manager::of(&self.tenant.view(&records), context.authorization.principal)?;
        if can_mail || manager.is_operator() {
            Ok(())
        } else {
            Err(Rejection::ClusterMailNotConfigured.into())
        }
    }

    /// Creates the mail with the link of a new administrator.
    async fn mail(
        &self,
        email: &str,
        name: &str,
        url: &Secret,
    ) -> Result<OutgoingMessage, RequestError> {
        let kind = MailKind::Extension("administrator_link".into());
        let content = MailContent {
            name: Some(name.into()),
            valid_ms: Some(millis(LINK_TTL)),
            ..MailContent::new(kind, email, url.expose().into())
        };
        self.tenant.outgoing_mail(&content, LINK_TTL).await
    }
}

fn with_link(
    accepted: AcceptedCommand<InvitedAccount>,
) -> Result<(Account, Option<SetupLink>), RequestError> {
    let (InvitedAccount { account, link_expires }, url) = accepted.with_secrets()?;
    Ok((account, link_expires.map(|expires| SetupLink { url, expires })))
}
