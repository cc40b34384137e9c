//! Management of the LDAP connections of a tenant.

use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, text};
use janua_actors::request::context::Context;
use janua_actors::tenant::LimitKey;
use janua_base::encryption::Encrypted;
use janua_base::secret::SecretHash;
use janua_ldap_state::{Create, LdapConnection, LdapConnectionId, Settings, Update};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::permission::Permission;

use crate::{Ldap, validation};

impl Ldap<'_> {
    /// Creates a connection.
    pub async fn create(
        self,
        context: &Context,
        settings: Settings,
        password: Option<Plaintext>,
    ) -> Result<LdapConnection, RequestError> {
        let created = self.tenant.propose_with(context, async move {
            PreparedCommand::new(&self.prepare_creation(settings, password).await?)
        });
        Ok(created.await?.reply)
    }

    /// Checks a new connection.
    pub async fn prepare_creation(
        self,
        settings: Settings,
        password: Option<Plaintext>,
    ) -> Result<Create, RequestError> {
        validation::check(&settings)?;
        let password = password.ok_or_else(|| RequestError::missing("bindPassword"))?;
        self.check_urls(&settings.urls)?;
        let bind_password = self.encrypt(&password).await?;
        Ok(Create { id: self.tenant.new_id(LdapConnectionId::new), settings, bind_password })
    }

    /// Changes a connection. `change` receives its present settings.
    pub async fn update(
        self,
        context: &Context,
        id: LdapConnectionId,
        change: impl FnOnce(Settings) -> Settings,
        password: Option<Plaintext>,
    ) -> Result<LdapConnection, RequestError> {
        let updated = self.tenant.propose_with(context, async move {
            let permit = self.tenant.enter(LimitKey::Resource(id.to_string()), 1).await?;
            let before = self.get(id).await?;
            let settings = change(before.settings.clone());
            let update = self.prepare_update(&before, settings, password.as_ref()).await?;
            Ok(PreparedCommand::new(&update)?.with_permit(Some(permit)))
        });
        Ok(updated.await?.reply)
    }

    /// Checks the settings that replace those of a connection.
    pub async fn prepare_update(
        self,
        before: &LdapConnection,
        settings: Settings,
        password: Option<&Plaintext>,
    ) -> Result<Update, RequestError> {
        validation::check(&settings)?;
        let bind_password = match password {
            Some(password) => Some(self.encrypt(password).await?),
            None if settings.has_same_receiver(&before.settings) => None,
            None => {
                let rule = "is required with other urls, bindDn or caCertificate";
                return Err(RequestError::conflict("bindPassword", rule));
            }
        };
        if settings.urls != before.settings.urls {
            self.check_urls(&settings.urls)?;
        }
        Ok(Update { id: before.id, revision: before.revision, settings, bind_password })
    }

    /// True if a connection has this password, and the caller may change it. Others could guess it with dry runs.
    pub async fn has_password(
        self,
        context: &Context,
        connection: &LdapConnection,
        password: &Plaintext,
    ) -> Result<bool, RequestError> {
        let may_change = self.read_as(context, |context| {
            Ok(context.principal.permissions(context)?.covers(&Permission::new("tenant:write")))
        });
        let may_change = may_change.await?;
        let key = self.tenant.encryption_key().await?;
        let stored =
            text(key.decrypt(LdapConnection::PASSWORD_CONTEXT, &connection.bind_password)?)?;
        Ok(may_change && stored.hash() == SecretHash::of(password.expose_sent()))
    }

    /// Reads a connection.
    pub async fn get(self, id: LdapConnectionId) -> Result<LdapConnection, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).get::<LdapConnection>(id)?.ok_or(Rejection::NotFound)?)
    }

    /// Lists the connections, oldest first.
    pub async fn list(self, request: &PageRequest) -> Result<Page<LdapConnection>, RequestError> {
        let records = self.tenant.read().await?;
        let all = self.tenant.view(&records).list::<LdapConnection>(())?;
        Ok(Page::of(all, request, |connection: &LdapConnection| connection.id))
    }

    /// Runs a function with the authority of a request. Its changes are not stored.
    pub(crate) async fn read_as<T>(
        self,
        context: &Context,
        read: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<T, ApplyError>,
    ) -> Result<T, RequestError> {
        let records = self.tenant.read().await?;
        let now = self.tenant.node().clock.now();
        Ok(context.authorization.check_with(&self.tenant.view(&records), now, read)?)
    }

    fn check_urls(self, urls: &[String]) -> Result<(), RequestError> {
        let directories = self.directories()?;
        for url in urls {
            directories
                .networks
                .check_url(url)
                .map_err(|rule| RequestError::field("urls", rule))?;
        }
        Ok(())
    }

    async fn encrypt(self, password: &Plaintext) -> Result<Encrypted, RequestError> {
        let key = self.tenant.encryption_key().await?;
        let text = password.expose_sent().as_bytes();
        Ok(key.encrypt(
            self.tenant.node().clock.random(),
            LdapConnection::PASSWORD_CONTEXT,
            text,
        )?)
    }
}
