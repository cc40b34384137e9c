//! Content of mails in the outbox.

use std::time::Duration;

use janua_base::email::EmailAddress;
use janua_base::pkce::Challenge;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_state::frame::notice::NoticeKind;
use janua_state::frame::outbox::{OutgoingMessage, TokenMail};
use janua_state::identity::email_verification::Requester;
use serde::{Deserialize, Serialize};
use url::form_urlencoded::byte_serialize;

use crate::error::RequestError;
use crate::outbox::millis;
use crate::tenant::TenantRef;

/// Purpose of a mail. Its texts have the keys `mail.NAME.subject`, `lead`, `button` and `otherwise`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailKind {
    /// Verification of an address.
    Verification,
    PasswordReset,
    /// Login by magic link.
    MagicLink,
    /// Login by a code, without a link.
    EmailCode,
    /// Attempt to register with an address that already has an account.
    AlreadyRegistered,
    /// Removal of older credentials by the first login of an address's owner.
    AccessRemoved,
    /// Confirmation of a new address.
    EmailChange,
    /// Notice to the old address after a change, with a link that undoes it.
    EmailChanged,
    /// Invitation to an organization.
    Invitation,
    /// Test of a tenant's own delivery.
    Test,
    /// A mail of an extension, by its name.
    Extension(String),
    /// A mail that the state machine has written.
    Notice(NoticeKind),
    /// Link with which a new user sets a password.
    Welcome,
}

impl MailKind {
    /// Returns the name, such as `password_reset`.
    pub fn name(&self) -> String {
        let name = match self {
            Self::Extension(name) => return name.clone(),
            Self::Notice(kind) => serde_json::json!(kind),
            _ => serde_json::json!(self),
        };
        name.as_str().unwrap_or_default().into()
    }
}

/// Content of a mail in the outbox. It is rendered when it is sent, in the tenant's
/// language and branding at that time.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailContent {
    pub kind: MailKind,
    /// Normalised address of the recipient.
    pub to: String,
    /// First name of the recipient, if known.
    pub name: Option<String>,
    /// Link in the mail; empty for none.
    pub link: String,
    /// Code that signs the recipient in.
    pub code: Option<String>,
    /// Validity of the link, in milliseconds; `None` if it contains no token.
    pub valid_ms: Option<u64>,
    /// Description of the invitation, if it is one.
    pub invitation: Option<InvitationText>,
}

impl MailContent {
    /// Creates a mail with only a link.
    pub fn new(kind: MailKind, to: &str, link: String) -> Self {
        Self { kind, to: to.into(), name: None, link, code: None, valid_ms: None, invitation: None }
    }
}

/// Texts of an invitation. Members of an organization have written them.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitationText {
    /// Name of the organization.
    pub organization: String,
    /// Name or address of the inviting member; `None` if it is unknown or not safe in a mail.
    pub sender: Option<String>,
    /// Message to the invited person.
    pub message: Option<String>,
}

/// Parameters with which a login continues when its mailed link is opened. The link contains them,
/// so they are not trusted when it is opened.
#[derive(Debug, Clone, Default)]
pub struct PostLoginRedirect {
    /// Redirect URI: one of the tenant's own addresses.
    pub redirect_uri: Option<String>,
    /// `state` that the application receives with the code (RFC 6749 §4.1.1).
    pub state: Option<String>,
    /// PKCE challenge of the application (RFC 7636).
    pub challenge: Option<Challenge>,
    /// The organization in which the application receives the login.
    pub organization: Option<String>,
    /// Address on this server at which the login ends.
    pub return_to: Option<String>,
    /// Hosted page that has asked for the login.
    pub return_page: Option<String>,
    /// Request that waits at `return_to`.
    pub pending: Option<String>,
    /// Tag of the language that the visitor has chosen.
    pub language: Option<String>,
    /// Identifier of the browser that requested the mail, if there was one.
    pub browser: Option<String>,
    /// Identifier of the browser that has registered the account, or has shown one of its login methods. A verification
    /// token stores it, and no link contains it.
    pub registered: Option<SecretHash>,
}

impl PostLoginRedirect {
    /// The client that causes a verification mail with these parameters.
    pub fn requester(&self) -> Requester {
        self.registered.map_or(Requester::Unknown, Requester::Browser)
    }

    fn query(&self) -> impl Iterator<Item = (&'static str, String)> {
        let challenge = self.challenge.as_ref().map(Challenge::encode);
        let method = self.challenge.map(|_| Challenge::METHOD.to_owned());
        let named = [
            ("redirect_uri", self.redirect_uri.clone()),
            ("state", self.state.clone()),
            ("code_challenge", challenge),
            ("code_challenge_method", method),
            ("organization", self.organization.clone()),
            ("return_to", self.return_to.clone()),
            ("return_page", self.return_page.clone()),
            ("pending", self.pending.clone()),
            ("lang", self.language.clone()),
            ("browser", self.browser.clone()),
        ];
        named.into_iter().filter_map(|(name, value)| Some((name, value?)))
    }
}

impl TenantRef {
    /// Creates a mail with this content, which expires after `ttl`. Without a mail server, it will be stored.
    pub async fn outgoing_mail(
        &self,
        message: &MailContent,
        ttl: Duration,
    ) -> Result<OutgoingMessage, RequestError> {
        self.outgoing_message(self.0.node.mail.channel(), message, ttl).await
    }

    /// Creates a token, and the mail that sends it to `to` in a link.
    pub async fn token_mail(
        &self,
        kind: MailKind,
        to: &str,
        name: Option<&str>,
        ttl: Duration,
        post_login_redirect: &PostLoginRedirect,
    ) -> Result<TokenMail, RequestError> {
        let (token, link) = self.token_link(&kind, post_login_redirect);
        let name = name.map(str::to_owned);
        let valid_ms = Some(millis(ttl));
        let message = MailContent { name, valid_ms, ..MailContent::new(kind, to, link) };
        Ok(TokenMail { token: token.hash(), mail: self.outgoing_mail(&message, ttl).await? })
    }

    /// Creates the token of a magic link, and a mail with the code that redeems it. Only with `redirect`, the mail
    /// also contains the link.
    pub async fn code_mail(
        &self,
        to: &EmailAddress,
        code: String,
        ttl: Duration,
        redirect: Option<&PostLoginRedirect>,
    ) -> Result<TokenMail, RequestError> {
        let (token, link) =
            self.token_link(&MailKind::MagicLink, &redirect.cloned().unwrap_or_default());
        let (kind, link, valid_ms) = match redirect {
            Some(_) => (MailKind::MagicLink, link, Some(millis(ttl))),
            None => (MailKind::EmailCode, String::new(), None),
        };
        let name = self.first_name(to).await?;
        let code = Some(code);
        let message =
            MailContent { name, code, valid_ms, ..MailContent::new(kind, to.as_str(), link) };
        Ok(TokenMail { token: token.hash(), mail: self.outgoing_mail(&message, ttl).await? })
    }

    /// Creates a token and the mail that invites an address to an organization.
    pub async fn invitation_mail(
        &self,
        to: &str,
        name: Option<String>,
        ttl: Duration,
        invitation: InvitationText,
    ) -> Result<TokenMail, RequestError> {
        let kind = MailKind::Invitation;
        let (token, link) = self.token_link(&kind, &PostLoginRedirect::default());
        let to = to.into();
        let valid_ms = Some(millis(ttl));
        let invitation = Some(invitation);
        let message = MailContent { kind, to, name, link, valid_ms, invitation, code: None };
        Ok(TokenMail { token: token.hash(), mail: self.outgoing_mail(&message, ttl).await? })
    }

    /// Creates a token, and the link to the page that uses it.
    pub fn token_link(
        &self,
        kind: &MailKind,
        post_login_redirect: &PostLoginRedirect,
    ) -> (Secret, String) {
        let (purpose, page) = match kind {
            MailKind::PasswordReset | MailKind::Welcome => (Purpose::ResetToken, "/ui/reset"),
            MailKind::MagicLink => (Purpose::MagicLink, "/ui/magic-link"),
            MailKind::Invitation => (Purpose::Invitation, "/ui/invitation"),
            _ => (Purpose::EmailToken, "/ui/verify"),
        };
        let token = self.new_secret(purpose);
        let post_login_redirect: Vec<_> = post_login_redirect.query().collect();
        let mut query = vec![("token", token.expose())];
        query.extend(self.tenant_parameter());
        // Selects the texts of the page.
        let change = match kind {
            MailKind::EmailChange => Some("new"),
            MailKind::EmailChanged => Some("undo"),
            _ => None,
        };
        query.extend(change.map(|change| ("change", change)));
        query.extend(post_login_redirect.iter().map(|(name, value)| (*name, value.as_str())));
        let link = self.link(page, &query);
        (token, link)
    }

    /// Returns the query parameter of a link that names the tenant, unless it is the default one. The page then has the
    /// tenant's branding even if the token in the link has expired.
    pub fn tenant_parameter(&self) -> Option<(&'static str, &str)> {
        let is_default = self.0.node.mail.default_tenant.as_ref() == Some(self.id());
        (!is_default).then_some(("tenant", self.id().as_str()))
    }

    /// Creates a link to a page.
    ///
    /// Decision: links start with the configured URL, never with the `Host` header. Otherwise an attacker
    /// could request a password reset with a forged header, and the victim's link would lead to the
    /// attacker's server.
    pub fn link(&self, page: &str, query: &[(&str, &str)]) -> String {
        let mut link = format!("{}{page}", self.urls().links);
        for (number, (name, value)) in query.iter().enumerate() {
            link.push(if number == 0 { '?' } else { '&' });
            link.push_str(name);
            link.push('=');
            link.extend(byte_serialize(value.as_bytes()));
        }
        link
    }

    /// Returns the first name of the user with this address. The work is the same if there is no
    /// such user.
    pub async fn first_name(&self, email: &EmailAddress) -> Result<Option<String>, RequestError> {
        let records = self.read().await?;
        let user = self.0.view(&records).user_by_email(email.as_str())?;
        Ok(user.and_then(|user| user.profile.first_name))
    }
}
