//! Setup links of administrators: their issue, and the two ways to redeem them.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::outbox::millis;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::{LocalNode, Runtime};
use janua_actors::session::LoggedIn;
use janua_base::codec;
use janua_base::email::EmailAddress;
use janua_base::encryption::Encrypted;
use janua_base::ids::{TenantNumber, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_console_state::{
    Account, IssueFirstLink, IssueLink, Link, LoginMethod, NewLink, Operators, Redeem,
    StartDevServerSession,
};
use janua_identity::mfa::{Enrolment, Mfa};
use janua_identity::passkeys;
use janua_identity::passkeys::Passkeys;
use janua_identity::passwords::{Passwords, Rules};
use janua_services::hashing::Plaintext;
use janua_services::webauthn::{AttestationResponse, RegistrationOptions};
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::command::Rejection;
use serde::{Deserialize, Serialize};

use super::{Console, ConsoleOptions};

/// Lifetime of a link for an account.
pub(super) const LINK_TTL: Duration = Duration::from_secs(24 * 3600);

/// Lifetime of the link that a start prints.
const FIRST_LINK_TTL: Duration = Duration::from_secs(30 * 60);

/// A link that sets the login methods of an administrator.
#[derive(Debug, Clone)]
pub struct SetupLink {
    pub url: Secret,
    pub expires: Timestamp,
}

/// The account that a link sets up.
pub struct SetupTarget {
    user: UserId,
    /// The address; `None` if the holder of the link chooses it.
    pub email: Option<String>,
    pub name: String,
    /// True if the account has login methods, which the link replaces.
    pub is_active: bool,
}

/// The holder of a link, with the values of its form.
pub struct Applicant {
    pub token: Secret,
    pub email: EmailAddress,
    pub name: String,
}

/// A password that waits for the first code of its authenticator app.
pub struct PendingSetup {
    pub enrolment: Enrolment,
    /// Encrypted state, which the browser returns with the code.
    pub state: String,
}

/// Content of [`PendingSetup::state`].
///
/// Decision: the browser holds this state, and the account and the link stay unchanged until both factors
/// exist. An abandoned setup therefore leaves no administrator with only a password.
#[derive(Serialize, Deserialize)]
struct PendingState {
    email: String,
    name: String,
    password_hash: String,
    seed: Encrypted,
}

/// Creates a link, and returns it with its URL.
pub(super) fn new_link(node: &LocalNode, ttl: Duration) -> Result<(NewLink, Secret), RequestError> {
    let options = node.extension::<ConsoleOptions>()?;
    let purpose = Purpose::AdministratorLink;
    let random = node.clock.random();
    let token = Secret::new(purpose, TenantNumber::CLUSTER, &random);
    let url = format!("{}/console/setup?token={}", options.base_url, token.expose());
    Ok((NewLink { token: token.hash(), ttl_ms: millis(ttl) }, Secret::given(&url)))
}

/// Issues a link that creates the first operator, on any node. Returns `None` if there is an operator account.
pub async fn issue_first_link(runtime: &Runtime) -> Result<Option<SetupLink>, RequestError> {
    let node = runtime.node();
    let operators = node.get_anywhere::<Operators>(TenantNumber::CLUSTER, ()).await?;
    if !operators.unwrap_or_default().is_empty() {
        return Ok(None);
    }
    let (link, url) = new_link(node, FIRST_LINK_TTL)?;
    let issue = IssueFirstLink { id: node.clock.new_id(AdministratorId::new), link };
    Ok(Some(SetupLink {
        url,
        expires: runtime
            .node()
            .propose_to(TenantNumber::CLUSTER, &Context::system(), &issue)
            .await?,
    }))
}

impl Console {
    /// Issues a link for an administrator. Earlier ones end.
    pub async fn issue_link(
        &self,
        context: &Context,
        id: AdministratorId,
    ) -> Result<SetupLink, RequestError> {
        let issued = self.tenant.propose_with(context, async {
            let (link, url) = new_link(self.tenant.node(), LINK_TTL)?;
            Ok(PreparedCommand::new(&IssueLink { id, link })?.with_secrets(url))
        });
        let (expires, url) = issued.await?.with_secrets()?;
        Ok(SetupLink { url, expires })
    }

    /// Reads the account of a link that is still valid.
    pub async fn setup_target(&self, token: &Secret) -> Result<SetupTarget, RequestError> {
        let link: Link = self.tenant.unused_token(&token.hash()).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let id = link.target(&view, token.hash())?.id;
        let user = id.user();
        if link.is_first {
            return Ok(SetupTarget { user, email: None, name: String::new(), is_active: false });
        }
        let account = Account::read(&view, id)?;
        let email = Some(account.email);
        let name = account.name;
        let is_active = account.is_active;
        Ok(SetupTarget { user, email, name, is_active })
    }

    /// Returns the user of an applicant.
    ///
    /// Invariant: the holder of a link cannot change the email address of its account. Otherwise they could
    /// enter a colleague's address, and receive the roles that are later granted to it.
    async fn user_of(&self, applicant: &Applicant) -> Result<UserId, RequestError> {
        let target = self.setup_target(&applicant.token).await?;
        if target.email.is_some_and(|email| email != applicant.email.as_str()) {
            return Err(RequestError::field("email", "must be the address of the link"));
        }
        Ok(target.user)
    }

    /// Creates the challenge for the passkey of an applicant.
    pub async fn begin_passkey_setup(
        &self,
        context: &Context,
        applicant: &Applicant,
    ) -> Result<RegistrationOptions, RequestError> {
        let begun = self.tenant.propose_with(context, async {
            let user = self.user_of(applicant).await?;
            let purpose = CeremonyPurpose::SetUp(applicant.token.hash());
            let names = (applicant.email.as_str(), applicant.name.as_str());
            Passkeys::of(&self.tenant).prepare_registration(purpose, user, names, Vec::new()).await
        });
        passkeys::options(&begun.await?.with_secrets()?.1)
    }

    /// Redeems a link with a new passkey.
    pub async fn redeem_with_passkey(
        &self,
        context: &Context,
        applicant: &Applicant,
        attested: AttestationResponse,
    ) -> Result<LoggedIn, RequestError> {
        self.redeem(context, &applicant.token, async {
            let user = self.user_of(applicant).await?;
            let purpose = CeremonyPurpose::SetUp(applicant.token.hash());
            let (challenge, passkey) = Passkeys::of(&self.tenant)
                .verify_registration(context, &purpose, user, attested)
                .await?;
            let method = LoginMethod::Passkey { challenge, passkey: Box::new(passkey) };
            Ok((applicant.email.as_str().to_owned(), applicant.name.clone(), method))
        })
        .await
    }

    /// Checks the password of an applicant, and creates the secret of the authenticator app.
    pub async fn begin_password_setup(
        &self,
        applicant: &Applicant,
        password: Plaintext,
    ) -> Result<PendingSetup, RequestError> {
        self.user_of(applicant).await?;
        let email = applicant.email.as_str().to_owned();
        let name = applicant.name.clone();
        let settings = self.tenant.settings().await?;
        let rules = Rules::of(&settings.passwords, &email, [&Some(name.clone()), &None]);
        let password_hash =
            Passwords::of(&self.tenant).hash_new(self.tenant.payer(None), password, rules).await?;
        let state = PendingState {
            email,
            name,
            password_hash,
            seed: Mfa::of(&self.tenant).new_seed().await?,
        };
        let enrolment = Mfa::of(&self.tenant).enrolment(&state.seed, &state.email).await?;
        let key = self.tenant.encryption_key().await?;
        let nonce = self.tenant.node().clock.random();
        let encrypted = key.encrypt(nonce, &applicant.token.hash().0, &codec::encode(&state)?)?;
        Ok(PendingSetup { enrolment, state: URL_SAFE_NO_PAD.encode(codec::encode(&encrypted)?) })
    }

    /// Returns a pending setup again, after a wrong code.
    pub async fn pending_setup(
        &self,
        token: &Secret,
        state: &str,
    ) -> Result<PendingSetup, RequestError> {
        self.setup_target(token).await?;
        let PendingState { seed, email, .. } = self.decrypt(token, state).await?;
        Ok(PendingSetup {
            enrolment: Mfa::of(&self.tenant).enrolment(&seed, &email).await?,
            state: state.into(),
        })
    }

    /// Redeems a link with the password of a pending setup and the first code of its app.
    pub async fn redeem_with_code(
        &self,
        context: &Context,
        token: &Secret,
        state: &str,
        code: &Secret,
    ) -> Result<LoggedIn, RequestError> {
        self.redeem(context, token, async {
            let PendingState { email, name, password_hash: hash, seed } =
                self.decrypt(token, state).await?;
            let time_step = Mfa::of(&self.tenant).step_of(code.expose(), &seed).await?;
            let time_step = time_step.ok_or(Rejection::InvalidMfaCode)?;
            Ok((email, name, LoginMethod::Password { hash, seed, time_step }))
        })
        .await
    }

    /// Starts a session of the development server's administrator. The caller has verified the printed link.
    pub async fn start_dev_server_session(
        &self,
        context: &Context,
    ) -> Result<LoggedIn, RequestError> {
        let started = self.tenant.propose_with(context, async {
            let (session, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let start =
                StartDevServerSession { id: self.tenant.new_id(AdministratorId::new), session };
            Ok(PreparedCommand::new(&start)?.with_secrets(seed))
        });
        let (started, seed) = started.await?.with_secrets()?;
        self.tenant.login_response(context, started, seed).await
    }

    async fn decrypt(&self, token: &Secret, state: &str) -> Result<PendingState, RequestError> {
        let key = self.tenant.encryption_key().await?;
        let decrypt = |bytes: Vec<u8>| {
            let plain = key.decrypt(&token.hash().0, &codec::decode(&bytes).ok()?).ok()?;
            codec::decode(&plain).ok()
        };
        Ok(URL_SAFE_NO_PAD.decode(state).ok().and_then(decrypt).ok_or(Rejection::InvalidToken)?)
    }

    /// Redeems a link with the address, the name and the login method that `verify` returns.
    async fn redeem(
        &self,
        context: &Context,
        token: &Secret,
        verify: impl Future<Output = Result<(String, String, LoginMethod), RequestError>>,
    ) -> Result<LoggedIn, RequestError> {
        let redeemed = self.tenant.propose_with(context, async {
            let (email, name, method) = verify.await?;
            let (session, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let redeem = Redeem { token: token.hash(), email, name, method, session };
            Ok(PreparedCommand::new(&redeem)?.with_secrets(seed))
        });
        let (started, seed) = redeemed.await?.with_secrets()?;
        self.tenant.login_response(context, started, seed).await
    }
}
