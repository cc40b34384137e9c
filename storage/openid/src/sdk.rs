//! Applications with an SDK. The core issues their codes and sessions, and applies their rules through [`ClientRules`].

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::ended_secret::EndedSecret;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::ApiKey;
use janua_state::identity::applications::{
    AccessStep, AdmittedLogin, Application, ApplicationBlocker, ApplicationId, ApplicationRef,
    ApplicationRules, ApplicationSecret, DenialCause, KeyHolder,
};
use janua_state::identity::organizations::access;
use janua_state::identity::sessions::{Method, Session};
use janua_state::identity::tenants::claims::ClaimDefinition;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::{AccessReason, Applicant, Client, ClientId, ClientSettings};

/// The field `sdk` of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Sdk {
    /// Scheme, host and port of the application.
    pub origin: String,
    /// The path at the origin that receives codes.
    pub callback_path: String,
}

impl Default for Sdk {
    fn default() -> Self {
        Self { origin: String::new(), callback_path: "/auth/callback".into() }
    }
}

impl ClientSettings {
    /// The defaults of an application with an SDK. It has no grant type, and a first test needs no mail server.
    pub fn for_sdk() -> Self {
        Self {
            sdk: Some(Sdk::default()),
            grant_types: Vec::new(),
            requires_verified_email: false,
            ..Self::default()
        }
    }
}

impl From<ClientId> for ApplicationId {
    fn from(id: ClientId) -> Self {
        Self::from_bytes(*id.as_bytes())
    }
}

impl Client {
    /// Updates the records of the core for a client that is about to be saved or deleted.
    pub(crate) fn publish(
        &self,
        context: &mut ApplyContext<'_, '_>,
        exists: bool,
    ) -> Result<(), ApplyError> {
        if self.settings.sdk.is_none() {
            return Ok(());
        }
        let stored = context.get::<Self>(self.id)?;
        let versions = [stored.as_ref(), exists.then_some(self)];
        let [former, present] = versions.map(|client| client.and_then(Self::application));
        Application::replace(context, former, present)?;
        let [former, present] = versions.map(|client| client.map(Self::keys).unwrap_or_default());
        ApplicationId::from(self.id).replace_keys(context, &former, &present)
    }

    fn application(&self) -> Option<Application> {
        let Sdk { origin, callback_path } = self.settings.sdk.as_ref()?;
        Some(Application {
            id: self.id.into(),
            client_id: self.client_id(),
            name: self.settings.name.clone(),
            origin: origin.clone(),
            callback: format!("{origin}{callback_path}"),
            home_url: self.settings.home_url.as_ref().unwrap_or(origin).clone(),
            is_enabled: self.settings.is_enabled,
        })
    }

    /// The secrets that work as keys. A disabled client has none.
    fn keys(&self) -> Vec<ApplicationSecret> {
        let current = self.secret.map(|hash| (hash, None));
        let previous = self.previous_secret.map(|(hash, end)| (hash, Some(end)));
        current.into_iter().chain(previous).filter(|_| self.settings.is_enabled).collect()
    }

    /// Takes the secrets of a restored application from its kept keys. Without any, the secret of the backup stays
    /// unless it has ended. The application then has no usable secret until the next rotation.
    fn adopt_keys(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        mut kept: Vec<ApplicationSecret>,
    ) -> Result<(), ApplyError> {
        let before = (self.secret, self.previous_secret);
        kept.sort_by_key(|(_, expires)| *expires);
        self.previous_secret = kept.iter().find_map(|&(hash, end)| Some((hash, end?)));
        if let Some(&(current, None)) = kept.first() {
            self.secret = Some(current);
        } else if let Some(hash) = self.secret
            && (context.contains::<EndedSecret>(hash)? || context.contains::<ApiKey>(hash)?)
        {
            let mut unusable = hash.0;
            unusable[..8].copy_from_slice(&context.now.unix_ms().to_be_bytes());
            self.secret = Some(SecretHash(unusable));
        }
        if (self.secret, self.previous_secret) != before {
            context.put::<Self>(self.id, &self)?;
        }
        ApplicationId::from(self.id).replace_keys(context, &kept, &self.keys())
    }

    /// False if a restricted session would open an application with an SDK that does not admit its organization.
    ///
    /// Invariant: such a session is admitted only through its organization, and not through the user's
    /// groups. Otherwise the organization's identity provider could sign in as a guest, and enter the guest's
    /// applications.
    pub(crate) fn accepts_restriction(
        &self,
        view: &View<'_>,
        session: &Session,
    ) -> Result<bool, StorageError> {
        let rule = &self.settings.access;
        if self.settings.sdk.is_none() || rule.allow.is_none() {
            return Ok(true);
        }
        let restriction = access::restriction(view, session.user, session.connection)?;
        Ok(restriction.is_none_or(|only| rule.admits_organization(only)))
    }
}

/// The rules of the clients, for the core.
pub(crate) struct ClientRules;

fn read(view: &View<'_>, id: ApplicationId) -> Result<Option<Client>, StorageError> {
    view.get::<Client>(ClientId::from_bytes(*id.as_bytes()))
}

impl ApplicationRules for ClientRules {
    fn admit(
        &self,
        view: &View<'_>,
        id: ApplicationId,
        session: &Session,
        address: Option<IpAddr>,
    ) -> Result<ControlFlow<AccessStep, AdmittedLogin>, StorageError> {
        let Some((client, user)) = read(view, id)?.zip(view.get::<User>(session.user)?) else {
            return Ok(ControlFlow::Break(AccessStep::Denied(DenialCause::ClientDisabled)));
        };
        let reason = client.diagnose(view, &user, Some((session, address)))?.reason();
        Ok(ControlFlow::Break(match (reason, reason.denial_cause()) {
            (_, Some(cause)) => AccessStep::Denied(cause),
            (AccessReason::EmailNotVerified, _) => AccessStep::VerifyEmail,
            (AccessReason::MfaRequired, _) => client.settings.access.mfa.step(view, &user)?,
            _ => {
                let application = ApplicationRef { id, client_id: client.client_id() };
                let login = AdmittedLogin { application, epoch: client.epoch(), address };
                return Ok(ControlFlow::Continue(login));
            }
        }))
    }

    fn has_clients(&self, view: &View<'_>) -> Result<bool, StorageError> {
        Ok(!view.first::<Client>((), 1)?.is_empty())
    }

    fn adopt_keys(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut kept = BTreeMap::<ApplicationId, Vec<ApplicationSecret>>::new();
        for key in context.list::<ApiKey>(())? {
            if let Some(id) = key.application {
                kept.entry(id).or_default().push((key.hash, key.expires));
            }
        }
        let clients = Client::of_servers(&context.view())?;
        for client in clients.into_iter().filter(|client| client.settings.sdk.is_some()) {
            let keys = kept.remove(&ApplicationId::from(client.id)).unwrap_or_default();
            client.adopt_keys(context, keys)?;
        }
        kept.into_iter().try_for_each(|(id, keys)| id.replace_keys(context, &keys, &[]))
    }

    fn record_denial(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: ApplicationId,
        session: &Session,
        address: Option<IpAddr>,
    ) -> Result<(), StorageError> {
        let view = context.view();
        if let Some((client, user)) = read(&view, id)?.zip(view.get::<User>(session.user)?) {
            let diagnosis = client.diagnose(&view, &user, Some((session, address)))?;
            // Without an unmet condition, the client was disabled for a while since the code.
            let reason = diagnosis.refusals.first().unwrap_or(&AccessReason::ClientDisabled);
            client.record_denial(context, session.user, *reason);
        }
        Ok(())
    }

    fn still_admits(
        &self,
        view: &View<'_>,
        login: &AdmittedLogin,
        session: &Session,
        user: Option<&User>,
    ) -> Result<bool, StorageError> {
        let Some(client) = read(view, login.application.id)? else { return Ok(false) };
        let applicant = Applicant::of(session, login.address).with_account(user);
        Ok(client.has_stayed_enabled(login.epoch)
            && client.has_kept_origin(login.epoch)
            && client.settings.access.refusal(view, applicant)?.is_none()
            && client.accepts_restriction(view, session)?)
    }

    fn admits_key(
        &self,
        view: &View<'_>,
        id: ApplicationId,
        holder: KeyHolder,
        methods: Option<&[Method]>,
        address: Option<IpAddr>,
    ) -> Result<bool, StorageError> {
        let Some(client) = read(view, id)? else { return Ok(false) };
        client.admits_key(view, holder, methods, address)
    }

    fn home_urls(&self, view: &View<'_>) -> Result<Vec<String>, StorageError> {
        let enabled = Client::with_home(view)?.into_iter().filter(|it| it.settings.is_enabled);
        Ok(enabled.filter_map(|client| client.settings.home_url).collect())
    }

    fn claims(
        &self,
        view: &View<'_>,
        id: ApplicationId,
    ) -> Result<Vec<ClaimDefinition>, StorageError> {
        Ok(read(view, id)?.map(|client| client.settings.claims).unwrap_or_default())
    }

    fn blockers(
        &self,
        view: &View<'_>,
        client_id: &str,
        user: &User,
    ) -> Result<Option<Vec<ApplicationBlocker>>, StorageError> {
        let Some(client) = Client::find(view, client_id)? else { return Ok(None) };
        Ok(Some(client.diagnose(view, user, None)?.blockers()))
    }
}
