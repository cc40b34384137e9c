//! Invitations to organizations.

use std::ops::ControlFlow;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::{InvitationText, sender_text};
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::{LimitKey, TenantRef};
use janua_base::email::EmailAddress;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_base::username::Username;
use janua_services::hashing::Plaintext;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::frame::level::Level;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::outbox::{Channel, Message, TokenMail};
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::permission::Permissions;
use janua_state::frame::view::View;
use janua_state::identity::login_policy::LoginMethod;
use janua_state::identity::organizations as storage;
use janua_state::identity::organizations::{
    AcceptInvitation, AcceptListedInvitation, Invitation, InvitationId, InvitationToken, Invite,
    ListFilter, Organization, RegisterByInvitation, ResendInvitation, RevokeInvitation,
};
use janua_state::identity::roles::RoleId;
use janua_state::identity::sessions::Session;
use janua_state::identity::users::{AccountSource, Changes, NewUser, Profile, Status, User};

use super::arrivals::Arrivals;
use crate::failures::{DELIVERY_CHECK, MAX_DELIVERY_WAIT};
use crate::mfa::{LoginResult, Mfa};
use crate::passwords::{Passwords, Rules};
use crate::users::Users;

/// Validity of an invitation.
const TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// A new invitation to the organization of the request.
#[derive(Debug, Clone)]
pub struct NewInvitation {
    /// The invited address.
    pub email: EmailAddress,
    /// The main role of the new member.
    pub role: RoleId,
    /// Permissions of the new member that no role grants.
    pub permissions: Permissions,
    /// A message to the invited person.
    pub message: Option<String>,
    /// The page at which the new member arrives; by default the `homeUrl` of the session's application.
    pub redirect_url: Option<String>,
}

/// An invitation, as the invited person sees it.
#[derive(Debug, Clone)]
pub struct ReceivedInvitation {
    pub invitation: Invitation,
    pub organization: Organization,
    /// Display name of the role.
    pub role: String,
    /// Name or address of the inviting member, as in the mail.
    pub sender: Option<String>,
    /// True if the invited address has an account.
    pub has_account: bool,
    /// True if the domain of the address accepts no other login than single sign-on.
    pub requires_sso: bool,
}

/// A person who registers by an invitation.
#[derive(Debug, Clone, Default)]
pub struct NewMember {
    /// The username that the person has chosen.
    pub username: Option<Username>,
    /// The version of the terms that the person has accepted.
    pub accepted_terms: Option<String>,
    /// The password, which is required unless the address has an account.
    pub password: Option<Plaintext>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
}

/// State of the last mail of an invitation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailState {
    /// No result is known yet.
    Pending,
    /// The mail server has accepted it.
    Sent,
    /// There is no mail server, so only the operator can read it.
    Stored,
    /// It was given up.
    Failed,
}

impl MailState {
    fn of(view: &View<'_>, invitation: &Invitation) -> Result<Self, RequestError> {
        Ok(match invitation.mail {
            _ if invitation.delivery_error.is_some() => Self::Failed,
            Some(id) if view.contains::<Message>((Channel::Stored, id))? => Self::Stored,
            Some(id) if !view.contains::<Message>((Channel::Mail, id))? => Self::Sent,
            _ => Self::Pending,
        })
    }
}

/// An accepted invitation.
#[derive(Debug, Clone)]
pub struct AcceptedInvitation {
    pub organization: Organization,
    pub seats_used: u32,
    /// The main role of the new member.
    pub role: RoleId,
    /// The account.
    pub profile: Profile,
    pub status: Status,
    /// The first login of a new account.
    pub login: Option<LoginResult>,
}

impl ReceivedInvitation {
    fn new(view: &View<'_>, invitation: Invitation) -> Result<Self, RequestError> {
        let organization = view.get::<Organization>(invitation.organization)?;
        let organization = organization.ok_or(Rejection::OrganizationNotFound)?;
        let invitation = view.shown_invitation(invitation)?.ok_or(Rejection::InvalidToken)?;
        let role = match (invitation.role, view.role_content(organization.id, invitation.role)?) {
            (RoleId::System(role), _) => role.title().to_owned(),
            (_, Some((name, _))) => name,
            (id, None) => id.to_string(),
        };
        let has_account = view.user_by_email(&invitation.email)?.is_some();
        let requires_sso = view.organization_requiring_sso(Some(&invitation.email))?.is_some();
        let sender = sender(view, invitation.invited_by)?;
        Ok(Self { invitation, organization, role, sender, has_account, requires_sso })
    }
}

/// Returns the description of the member who invites.
fn sender(view: &View<'_>, member: Option<UserId>) -> Result<Option<String>, RequestError> {
    let Some(member) = member else { return Ok(None) };
    Ok(view.get::<User>(member)?.as_ref().and_then(sender_text))
}

/// The invitations to a tenant's organizations.
#[derive(Clone, Copy)]
pub struct Invitations<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Invitations<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the invitations of an organization that were not accepted yet.
    pub async fn list(
        self,
        organization: OrganizationId,
        filter: ListFilter,
        request: PageRequest,
    ) -> Result<Page<Invitation>, RequestError> {
        let records = self.tenant.read().await?;
        let tenant = self.tenant.clone();
        let now = tenant.node().clock.now();
        self.tenant
            .scan(self.tenant.payer(Some(organization)), move || {
                let view = tenant.view(&records);
                let filter = filter.resolve(&view)?;
                let is_listed = |invitation: &Invitation| {
                    let role = std::iter::once(invitation.role);
                    let is_match = filter.matches(&[&invitation.email], role);
                    ControlFlow::Continue(is_match && invitation.expires > now)
                };
                let mut page = view.page(organization, &request, is_listed)?;
                let definitions = view.definitions()?;
                for invitation in &mut page.items {
                    definitions.remove_deleted(&mut invitation.permissions);
                }
                page.try_filter_map(|invitation| Ok(view.shown_invitation(invitation)?))
            })
            .await
    }

    /// Invites an address to the organization of the request.
    ///
    /// # Errors
    ///
    /// An invalid field if `redirect_url` belongs to no application.
    pub async fn create(
        self,
        context: &Context,
        organization: OrganizationId,
        new: NewInvitation,
    ) -> Result<Invitation, RequestError> {
        let invited = self.tenant.propose_with(context, async {
            let NewInvitation { email, role, permissions, message, redirect_url } = new;
            let redirect_url = self.redirect_url(context, redirect_url).await?;
            let by = match context.authorization.principal {
                Principal::User { user, .. } => Some(user),
                _ => None,
            };
            let mail = self.mail_to(organization, by, email.as_str(), message.as_deref()).await?;
            let (ms, random) = self.tenant.node().clock.id_bits();
            let invitation = Invitation {
                id: InvitationId::new(ms, random),
                organization,
                email: email.as_str().into(),
                role,
                permissions,
                message,
                redirect_url,
                invited_by: None,
                mail: None,
                delivery_error: None,
                token: mail.token,
                created: Timestamp::from_unix_ms(ms),
                expires: Timestamp::from_unix_ms(ms),
            };
            let limit = self.tenant.node().mail_limits.invitation;
            PreparedCommand::new(&Invite { invitation, mail, limit })
        });
        Ok(invited.await?.reply)
    }

    /// Checks the target of a new invitation, or returns its default.
    async fn redirect_url(
        self,
        context: &Context,
        given: Option<String>,
    ) -> Result<Option<String>, RequestError> {
        if let Some(given) = given {
            let rule = "must have the origin of applicationUrl, or of an enabled client's homeUrl or sdk.origin";
            let target = Arrivals::of(self.tenant).target(&given).await?;
            return target
                .map(|_| Some(given))
                .ok_or_else(|| RequestError::field("redirectUrl", rule));
        }
        let Principal::User { user, session } = context.authorization.principal else {
            return Ok(None);
        };
        let settings = self.tenant.settings().await?;
        let records = self.tenant.read().await?;
        let session = self.tenant.view(&records).get::<Session>((user, session))?;
        let id =
            session.as_ref().and_then(Session::admitted_login).map(|login| login.application.id);
        let application = settings.applications.enabled().find(|it| Some(it.id) == id);
        Ok(application.map(|application| application.home_url.clone()))
    }

    /// Sends an invitation again. The link in the earlier mail is no longer valid.
    pub async fn resend(
        self,
        context: &Context,
        organization: OrganizationId,
        id: InvitationId,
    ) -> Result<Invitation, RequestError> {
        let sent = self.tenant.propose_with(context, async {
            let records = self.tenant.read().await?;
            let known = self.tenant.view(&records).get::<Invitation>((organization, id))?;
            let Invitation { email, message, invited_by, .. } = known.ok_or(Rejection::NotFound)?;
            self.tenant.require_mail().await?;
            let mail = self.mail_to(organization, invited_by, &email, message.as_deref()).await?;
            let limit = self.tenant.node().mail_limits.invitation;
            PreparedCommand::new(&ResendInvitation { id, mail, limit })
        });
        Ok(sent.await?.reply)
    }

    /// Returns the texts that the mail of an invitation omits: `organization`, `message`, or both.
    ///
    /// Decision: like [`Self::limit_level`], it reads this node's replica and never fails. The invitation
    /// already exists, so an error would report a successful request as failed.
    pub fn omissions(
        self,
        organization: OrganizationId,
        message: Option<String>,
    ) -> Vec<&'static str> {
        let records = self.tenant.shard().follow().ok();
        let found =
            records.and_then(|records| self.tenant.view(&records).get(organization).ok()?);
        let text = |Organization { name, .. }| InvitationText {
            organization: name,
            sender: None,
            message,
        };
        found.map(text).map(|text| text.omissions()).unwrap_or_default()
    }

    /// Returns the state of `limits.invitations` for the principal of a request.
    ///
    /// Decision: it reads this node's replica and never fails. The mail was already sent, and an error would repeat the
    /// request.
    pub fn limit_level(self, context: &Context) -> Option<Level> {
        let node = self.tenant.node();
        let authorization = &context.authorization;
        let records = self.tenant.shard().follow().ok()?;
        let organization = authorization.organization?;
        let view = self.tenant.view(&records);
        let now = node.clock.now();
        node.mail_limits.invitation.level(&view, authorization.principal, organization, now).ok()?
    }

    /// Returns open invitations with the states of their mails. It waits briefly for the results.
    pub async fn await_mails(
        self,
        organization: OrganizationId,
        ids: &[InvitationId],
    ) -> Result<Vec<(Invitation, MailState)>, RequestError> {
        let started = tokio::time::Instant::now();
        loop {
            let mut states = Vec::new();
            let mut is_waiting = false;
            {
                let records = self.tenant.read().await?;
                let view = self.tenant.view(&records);
                for id in ids {
                    let Some(invitation) = view.invitation(organization, *id)? else { continue };
                    let state = MailState::of(&view, &invitation)?;
                    is_waiting |= state == MailState::Pending && invitation.mail.is_some();
                    states.push((invitation, state));
                }
            }
            if !is_waiting || started.elapsed() >= MAX_DELIVERY_WAIT {
                return Ok(states);
            }
            tokio::time::sleep(DELIVERY_CHECK).await;
        }
    }

    /// Revokes an invitation to the organization of the request.
    pub async fn revoke(self, context: &Context, id: InvitationId) -> Result<(), RequestError> {
        self.tenant.propose(context, RevokeInvitation { id }).await
    }

    /// Reads the invitation of a mailed token, which remains valid.
    pub async fn by_token(self, token: &Secret) -> Result<ReceivedInvitation, RequestError> {
        let payload: InvitationToken = self.tenant.unused_token(&token.hash()).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let invitation = view.invitation(payload.organization, payload.invitation)?;
        ReceivedInvitation::new(&view, invitation.ok_or(Rejection::InvalidToken)?)
    }

    /// Lists the invitations of the caller's address. It has none before that address is verified.
    pub async fn list_received(
        self,
        caller: &SessionCaller,
        request: PageRequest,
    ) -> Result<Page<ReceivedInvitation>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let found =
            view.invitations_for(&caller.active.user, &request, self.tenant.node().clock.now())?;
        found.try_filter_map(|invitation| ReceivedInvitation::new(&view, invitation).map(Some))
    }

    /// Returns the payload of a mailed token, if its invitation was accepted and was for the user's address.
    pub async fn accepted_by(
        self,
        user: UserId,
        token: &Secret,
    ) -> Result<Option<InvitationToken>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let used = view.get::<OneTimeToken>(token.hash())?.filter(|found| found.used.is_some());
        let Some((used, user)) = used.zip(view.get::<User>(user)?) else { return Ok(None) };
        Ok(used
            .payload::<InvitationToken>()?
            .filter(|payload| user.profile.has_email(&payload.email)))
    }

    /// Accepts an invitation that `list_received` returns.
    pub async fn accept_listed(
        self,
        context: &Context,
        caller: &SessionCaller,
        organization: OrganizationId,
        id: InvitationId,
    ) -> Result<(), RequestError> {
        let accept = AcceptListedInvitation { organization, id };
        self.tenant.propose(&context.by(caller), accept).await.map(drop)
    }

    /// Accepts an invitation as the caller, whose address it must be for.
    pub async fn accept(
        self,
        context: &Context,
        caller: &SessionCaller,
        token: &Secret,
    ) -> Result<AcceptedInvitation, RequestError> {
        let accept = AcceptInvitation { token: token.hash() };
        let accepted = self.tenant.propose(&context.by(caller), accept).await?;
        Ok(AcceptedInvitation {
            seats_used: self.seats_used(accepted.organization.id).await?,
            organization: accepted.organization,
            role: accepted.member.role,
            profile: accepted.profile,
            status: accepted.status,
            login: None,
        })
    }

    /// Accepts an invitation as a new user. If the address has an account, its user has to sign in first.
    pub async fn register(
        self,
        context: &Context,
        token: &Secret,
        new: NewMember,
    ) -> Result<AcceptedInvitation, RequestError> {
        let registering =
            self.tenant.propose_with(context, self.new_member(context, token.hash(), new));
        let (accepted, seed) = registering.await?.with_secrets()?;
        let storage::AcceptedInvitation { organization, member, profile, status, session } =
            accepted;
        let login = match session {
            Some(outcome) => {
                Some(Mfa::of(self.tenant).login_result(context, outcome, &seed).await?)
            }
            None => None,
        };
        let seats_used = self.seats_used(organization.id).await?;
        Ok(AcceptedInvitation {
            organization,
            seats_used,
            role: member.role,
            profile,
            status,
            login,
        })
    }

    async fn seats_used(self, id: OrganizationId) -> Result<u32, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).seats_used(id)?)
    }

    async fn new_member(
        self,
        context: &Context,
        token: SecretHash,
        new: NewMember,
    ) -> Result<PreparedCommand<storage::AcceptedInvitation>, RequestError> {
        let settings = self.tenant.settings().await?;
        let InvitationToken { email, .. } = self.tenant.unused_token(&token).await?;
        let permit = self.tenant.enter(LimitKey::Registrations(email.clone()), 1).await?;
        let NewMember { username, password, first_name, last_name, accepted_terms } = new;
        let username = Users::of(self.tenant).chosen_name(username).await?;
        let allows_password = settings.login.methods.contains(&LoginMethod::Password);
        // This check only avoids an unnecessary hash: `apply` decides.
        let has_account = Users::of(self.tenant).has_account(&email).await?;
        if !has_account {
            let source = AccountSource::Invitation(None);
            Users::of(self.tenant).require_admission(source, &email).await?;
        }
        let password = match (has_account, password) {
            (true, Some(_)) => return Err(Rejection::EmailAlreadyExists.into()),
            (true, None) => return Err(Rejection::AuthenticationRequired.into()),
            (false, None) if allows_password => return Err(RequestError::missing("password")),
            (false, Some(_)) if !allows_password => {
                return Err(Rejection::LoginMethodDisabled.into());
            }
            (false, password) => password,
        };
        let rules = Rules::of(&settings.passwords, &email, [&first_name, &last_name]);
        let password = match password {
            Some(password) => Some(
                Passwords::of(self.tenant)
                    .hash_new(self.tenant.payer(None), password, rules)
                    .await?,
            ),
            None => None,
        };
        let (session, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
        let user = NewUser {
            username,
            profile: Changes::of_names(first_name, last_name),
            password,
            accepted_terms,
            ..NewUser::with_email(self.tenant.new_id(UserId::new), email)
        };
        let register = RegisterByInvitation { token, user, session };
        Ok(PreparedCommand::new(&register)?.with_secrets(seed).with_permit(Some(permit)))
    }

    /// Creates the mail that invites an address, with the names of organization and user.
    async fn mail_to(
        self,
        organization: OrganizationId,
        invited_by: Option<UserId>,
        email: &str,
        message: Option<&str>,
    ) -> Result<TokenMail, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let organization = view.get::<Organization>(organization)?;
        let organization = organization.ok_or(Rejection::OrganizationNotFound)?.name;
        let name = view.user_by_email(email)?.and_then(|user| user.profile.first_name);
        let sender = sender(&view, invited_by)?;
        let text = InvitationText { organization, sender, message: message.map(str::to_owned) };
        self.tenant.invitation_mail(email, name, TTL, text).await
    }
}
