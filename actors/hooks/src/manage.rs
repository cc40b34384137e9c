//! Management of the hooks of a tenant.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, text};
use janua_actors::request::context::Context;
use janua_base::encryption::Key;
use janua_base::secret::{Secret, SecretHash};
use janua_base::url_source::UrlSource;
use janua_hooks_state::{Hook, HookSettings, Point, RotateSecret, Set};
use janua_state::frame::command::ApplyError;
use janua_state::frame::ended_secret::EncryptedSecret;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::view::View;

use crate::call::{Delivery, Target, wrong_status};
use crate::{CallResult, Hooks, User};

impl Hooks<'_> {
    /// Creates the hook of a point, or replaces its settings. Returns the secret of a new hook.
    pub async fn set(
        self,
        context: &Context,
        point: Point,
        settings: HookSettings,
    ) -> Result<(Hook, Option<Secret>), RequestError> {
        let set = self.tenant.propose_with(context, async move {
            let before = self.read(|view| Ok(view.get::<Hook>(point.name())?)).await?;
            let (set, secret) = self.prepare(point, settings, None, before.as_ref()).await?;
            Ok(PreparedCommand::new(&set)?.with_secrets(secret))
        });
        let (hook, secret): (Hook, Secret) = set.await?.with_secrets()?;
        let stored = decrypt(&self.tenant.encryption_key().await?, &hook.secret)?;
        Ok((hook, Some(secret).filter(|secret| secret.hash() == stored.hash())))
    }

    /// Checks the settings, and returns the command with its secret. A given secret that differs replaces the stored ones.
    pub async fn prepare(
        self,
        point: Point,
        settings: HookSettings,
        given: Option<Secret>,
        before: Option<&Hook>,
    ) -> Result<(Set, Secret), RequestError> {
        if point == Point::Password && settings.allows_failure {
            return Err(RequestError::field("onFailure", "must be deny for the point password"));
        }
        if before.is_none_or(|hook| hook.settings.url != settings.url) {
            self.check_url(&settings.url).await?;
        }
        let key = self.tenant.encryption_key().await?;
        let stored = before.map(|hook| Self::secret_hash(&key, hook)).transpose()?;
        let replaces_secret = given.as_ref().is_some_and(|given| Some(given.hash()) != stored);
        let (plain, secret) = self.new_secret(given).await?;
        Ok((Set { point, settings, secret, replaces_secret }, plain))
    }

    /// Returns the hash of a hook's current secret.
    pub fn secret_hash(key: &Key, hook: &Hook) -> Result<SecretHash, RequestError> {
        Ok(decrypt(key, &hook.secret)?.hash())
    }

    /// Replaces the secret of a hook. Calls are signed with both for 24 hours.
    pub async fn rotate_secret(
        self,
        context: &Context,
        point: Point,
    ) -> Result<(Hook, Secret), RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let (plain, secret) = self.new_secret(None).await?;
            Ok(PreparedCommand::new(&RotateSecret { point, secret })?.with_secrets(plain))
        });
        rotated.await?.with_secrets()
    }

    /// Lists the hooks, by the names of their points.
    pub async fn list(self, request: &PageRequest) -> Result<Page<Hook>, RequestError> {
        let all = self.read(|view| Ok(view.list::<Hook>(())?));
        Ok(Page::of(all.await?, request, |hook: &Hook| hook.point.name()))
    }

    /// Calls a hook about a made-up user, also if it is disabled. The response has no effect.
    pub async fn test(self, context: &Context, point: Point) -> Result<CallResult, RequestError> {
        let hook = self.read(|view| Hook::find(view, point)).await?;
        let user = User { email: Some("test@example.com".into()), ..User::default() };
        let mut request = self.request(context, point, user, "password").await?;
        request.password = (point == Point::Password).then(|| request.id.clone());
        let mut result = self.call(&Target::Url(hook), request).await?;
        // A wrong path or secret would deny every user.
        if let Delivery::ClientError(status) = result.delivery {
            result.response = Err(wrong_status(status));
        }
        Ok(result)
    }

    async fn read<T>(
        self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApplyError>,
    ) -> Result<T, RequestError> {
        let records = self.tenant.read().await?;
        Ok(read(&self.tenant.view(&records))?)
    }

    async fn check_url(self, url: &str) -> Result<(), RequestError> {
        let outbound = &self.tenant.node().outbound;
        let invalid = |rule: &'static str| RequestError::field("url", rule);
        let _slot = outbound.slot(self.tenant.payer(None)).await?;
        outbound.check_endpoint(url, UrlSource::Server).await.map_err(invalid)?;
        url.parse::<http::Uri>().map_err(|_| invalid("must be a URL"))?;
        Ok(())
    }

    async fn new_secret(
        self,
        given: Option<Secret>,
    ) -> Result<(Secret, EncryptedSecret), RequestError> {
        let clock = &self.tenant.node().clock;
        let cached = self.tenant.cached().await?;
        let random: [u8; 32] = clock.random();
        let secret =
            given.unwrap_or_else(|| Secret::given(&format!("whsec_{}", STANDARD.encode(random))));
        let encrypted = cached.encrypt_secret(clock.random(), Hook::SECRET_CONTEXT, &secret)?;
        Ok((secret, encrypted))
    }
}

pub(crate) fn decrypt(key: &Key, secret: &EncryptedSecret) -> Result<Secret, RequestError> {
    text(key.decrypt(Hook::SECRET_CONTEXT, &secret.encrypted)?)
}
