//! Forward authentication: families whose token is a cookie on the host of an application.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use janua_base::error::StorageError;
use janua_base::ids::SessionId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::view::View;
use janua_state::identity::groups::claim_value;
use janua_state::identity::sessions::Session;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::{Authorization, Client, Denial, Failure, Family, LiveFamily, UserClaims};

/// The field `forwardAuth` of a client.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ForwardAuth {
    /// Scheme, host and port of the application.
    pub origin: String,
    /// The client's own identity headers, each with its expression.
    pub headers: BTreeMap<String, String>,
    /// True if a personal access key may replace the cookie.
    pub access_keys: bool,
}

impl ForwardAuth {
    /// The path at the origin that receives codes.
    pub const CALLBACK: &'static str = "/.janua/callback";

    /// The path at the origin that starts a logout.
    pub const LOGOUT: &'static str = "/.janua/logout";

    /// The redirect URI.
    pub fn callback(&self) -> String {
        format!("{}{}", self.origin, Self::CALLBACK)
    }
}

impl Client {
    /// True for the redirect URI of the client's forward authentication.
    pub fn is_forward_callback(&self, uri: &str) -> bool {
        self.settings.forward_auth.as_ref().is_some_and(|site| site.callback() == uri)
    }

    /// Returns the user of a personal access key, with the values of the claim `groups`.
    ///
    /// # Errors
    ///
    /// `Unknown` for an invalid key, and `Refused` if the client does not admit it.
    pub fn user_of_key(
        &self,
        view: &View<'_>,
        hash: SecretHash,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<(UserClaims, Vec<String>), Failure> {
        let key = view.personal_key(hash, address, now)?.ok_or(Denial::Unknown)?;
        let user = view.get::<User>(key.user)?.ok_or(Denial::Unknown)?;
        if !self.admits_key(view, key.holder, key.methods.as_deref(), address)? {
            return Err(Denial::Refused.into());
        }
        let groups = if self.is_denied_scope(crate::scopes::GROUPS) {
            Vec::new()
        } else {
            view.tenant_groups_of(&user)?
        };
        let claims = UserClaims {
            subject: key.user.to_string(),
            profile: user.profile,
            updated: None,
            organization: None,
            restriction: None,
            impersonation: None,
            browser: SessionId::from_bytes([0; 16]),
            methods: key.methods.unwrap_or_default(),
            authenticated: key.created,
            issued: now,
        };
        Ok((claims, groups.iter().filter_map(|group| claim_value(&group.name)).collect()))
    }
}

impl Family {
    /// The authorization, with the present IP address of the browser if a trusted proxy has reported it.
    fn authorization_at(&self, address: Option<IpAddr>) -> Authorization {
        let address = address.or(self.authorization.address);
        Authorization { address, ..self.authorization.clone() }
    }

    /// Checks one use of the family. `client` is the stored client, if the same request has read it.
    pub fn live_at(
        &self,
        view: &View<'_>,
        client: Option<&Arc<Client>>,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<LiveFamily, Failure> {
        if self.is_refused {
            return Err(Denial::Ended.into());
        }
        self.authorization_at(address).check(view, self.session_key().1, client, now)
    }

    /// True if the browser is still signed in, and the access rule denies it.
    pub fn is_denied_at(
        &self,
        view: &View<'_>,
        client: &Client,
        address: Option<IpAddr>,
    ) -> Result<bool, StorageError> {
        Ok(view.contains::<Session>(self.session_key())?
            && self.authorization_at(address).refusal(view, client, None)?.is_some())
    }
}
