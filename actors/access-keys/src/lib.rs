//! Use cases of access keys.

use std::net::IpAddr;

use janua_access_keys_state::{
    AccessKey, AccessKeyId, Authority, Create, KeyRights, KeySettings, NewSecret, Owner, Rotate,
};
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::identity::applications::ApplicationId;
use janua_state::identity::users::User;
use zeroize::Zeroizing;

/// Number of characters of a secret that lists show.
const PREFIX_LENGTH: usize = 12;

/// The access keys of a tenant.
#[derive(Clone, Copy)]
pub struct AccessKeys<'a> {
    tenant: &'a TenantRef,
}

impl<'a> AccessKeys<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Reads the policy of the tenant.
    pub async fn settings(self) -> Result<KeySettings, RequestError> {
        Ok(KeySettings::of(self.tenant.settings().await?.sections.get(KeySettings::NAME)))
    }

    /// Creates a key, and returns it with its secret. By default it has the longest lifetime.
    pub async fn create(
        self,
        context: &Context,
        name: String,
        authority: Authority,
        expires: Option<Timestamp>,
    ) -> Result<(AccessKey, Secret), RequestError> {
        let created = self.tenant.propose_with(context, async {
            let id = self.tenant.new_id(AccessKeyId::new);
            let (plain, secret) = self.new_secret();
            let create = Create { id, name, authority, expires, secret };
            Ok(PreparedCommand::new(&create)?.with_secrets(plain))
        });
        created.await?.with_secrets()
    }

    /// Replaces the secret of a key. The former one ends at once.
    pub async fn rotate(
        self,
        context: &Context,
        owner: Owner,
        id: AccessKeyId,
    ) -> Result<(AccessKey, Secret), RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let (plain, secret) = self.new_secret();
            Ok(PreparedCommand::new(&Rotate { owner, id, secret })?.with_secrets(plain))
        });
        rotated.await?.with_secrets()
    }

    /// Lists the keys of an owner, oldest first.
    pub async fn list(self, owner: Owner) -> Result<Vec<AccessKey>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        if let Owner::User(user) = owner
            && !view.contains::<User>(user)?
        {
            return Err(Rejection::NotFound.into());
        }
        Ok(owner.keys(&view, self.tenant.node().clock.now())?)
    }

    /// Returns a valid key with its present rights. It only reads, so every replica can run it.
    ///
    /// The key must also pass the access rule of `application`, whose own key has sent the request.
    pub async fn verify(
        self,
        hash: SecretHash,
        address: Option<IpAddr>,
        application: Option<ApplicationId>,
    ) -> Result<Option<(AccessKey, KeyRights)>, RequestError> {
        if !self.settings().await?.is_enabled {
            return Ok(None);
        }
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let now = self.tenant.node().clock.now();
        let Some(key) = AccessKey::live(&view, hash, now)? else { return Ok(None) };
        if let Some(application) = application
            && !key.is_admitted_by(&view, application, address)?
        {
            return Ok(None);
        }
        Ok(key.verify(&view, address, now)?.map(|rights| (key, rights)))
    }

    /// Generates a secret. It ends with the CRC-32 of the text before it, for secret scanners and the SDKs.
    fn new_secret(self) -> (Secret, NewSecret) {
        let start = self.tenant.new_secret(Purpose::AccessKey);
        let checksum = crc32fast::hash(start.expose().as_bytes());
        let text = Zeroizing::new(format!("{}{checksum:08x}", start.expose()));
        let hash = SecretHash::of(&text);
        let prefix = text[..PREFIX_LENGTH].into();
        let max_login_age = self.tenant.node().fresh_for;
        (Secret::given(&text), NewSecret { hash, prefix, max_login_age })
    }
}
