//! The impact of the settings of a client.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::impact::Impact;

use crate::{
    Client, ClientResource, ClientSettings, GrantType, ResourceServer, Scope, TrustedIssuer,
};

/// True if the principal may not decide where tokens go.
pub(crate) fn is_weak(context: &ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
    match context.require_scope(Impact::RouteLogins) {
        Err(ApplyError::Rejected(_)) => Ok(true),
        checked => checked.map(|()| false),
    }
}

impl Client {
    /// True if the credentials of the client need `users:write`, as its creation does.
    pub(crate) fn is_protected(&self) -> bool {
        self.settings.is_privileged() || self.chosen_id.is_some()
    }

    /// The impact of new settings. A stranger has chosen the redirect URIs of a self-registered client.
    pub(crate) fn impact_of(&self, settings: &ClientSettings) -> Impact {
        if self.is_self_registered() && settings.extends_access(&self.settings) {
            return Impact::RouteLogins;
        }
        settings.impact(&self.settings)
    }

    /// Checks the credentials after a change of the settings. `secret` replaces one that a weak caller has received.
    ///
    /// Invariant: no credential that `clients:write` alone has issued ever obtains the tokens of users.
    pub(crate) fn review_credentials(
        &mut self,
        context: &ApplyContext<'_, '_>,
        before: &ClientSettings,
        secret: SecretHash,
    ) -> Result<(), ApplyError> {
        if self.settings.changes_credentials(before) && is_weak(context)? {
            if self.is_protected() {
                context.require(Impact::RouteLogins)?;
            }
            self.has_weak_keys = true;
            self.has_weak_secret |= !before.auth_method.has_secret();
        }
        for workload in self.settings.workloads().iter().filter(|_| self.is_protected()) {
            if context.get::<TrustedIssuer>(workload.issuer)?.is_some_and(|it| it.is_weakly_issued)
            {
                return Err(Rejection::WeaklyIssuedKeys.into());
            }
        }
        if self.is_public() || !self.settings.needs_no_redirect() {
            return Ok(());
        }
        if !before.needs_no_redirect() {
            self.previous_secret = None;
        }
        if self.has_weak_secret && self.secret.is_some() {
            (self.secret, self.has_weak_secret) = (Some(secret), false);
        }
        let has_weak_keys = self.has_weak_keys && self.secret.is_none();
        if has_weak_keys { Err(Rejection::WeaklyIssuedKeys.into()) } else { Ok(()) }
    }
}

impl ResourceServer {
    /// The impact of its creation. It decides what tokens say, or lets the clients of strangers receive them.
    pub fn impact(&self) -> Option<Impact> {
        (self.allows_self_registered || !self.claims.is_empty()).then_some(Impact::RouteLogins)
    }

    /// True if one of these scopes is new, and a privileged client still lists it from before its removal.
    pub(crate) fn restores_privilege(
        &self,
        view: &View<'_>,
        scopes: &[Scope],
    ) -> Result<bool, StorageError> {
        let added = Vec::from_iter(scopes.iter().filter(|scope| !self.has_scope(&scope.name)));
        if added.is_empty() {
            return Ok(false);
        }
        let is_restored = |listed: &ClientResource| {
            listed.server == self.id && added.iter().any(|new| listed.scopes.contains(&new.name))
        };
        Ok(Client::of_servers(view)?.iter().any(|Client { settings, .. }| {
            let targets = settings.exchanges.iter().map(|rule| &rule.to);
            settings.is_privileged() && targets.chain(&settings.resources).any(is_restored)
        }))
    }
}

impl ClientSettings {
    /// The impact of a change. A new client starts from the default settings.
    pub(crate) fn impact(&self, before: &Self) -> Impact {
        let has_users =
            !self.redirect_uris.is_empty() || self.has_devices() || self.forward_auth.is_some();
        let routes_logins = self.redirect_uris != before.redirect_uris
            || self.post_logout_redirect_uris != before.post_logout_redirect_uris
            || self.forward_auth != before.forward_auth
            || self.backchannel_logout_uri != before.backchannel_logout_uri
            || self.access != before.access
            || self.subject != before.subject
            || self.claims != before.claims
            || self.exchanges != before.exchanges
            || (!self.exchanges.is_empty() && self.is_enabled && !before.is_enabled)
            || self.is_first_party != before.is_first_party
            || (self.has_devices() && !before.has_devices())
            || (has_users && self.is_enabled && !before.is_enabled)
            || (has_users && self.changes_identities(before))
            || self.drops_protection(before)
            || (self.is_privileged() && self.extends_access(before));
        if routes_logins { Impact::RouteLogins } else { Impact::WeakenRule }
    }

    /// True if the client receives tokens of users without their consent, or without a redirect URI.
    fn is_privileged(&self) -> bool {
        self.is_first_party || self.needs_no_redirect()
    }

    /// True if the holder of the client's credential receives tokens of users anywhere.
    fn needs_no_redirect(&self) -> bool {
        self.has_devices() || !self.exchanges.is_empty()
    }

    fn has_devices(&self) -> bool {
        self.grant_types.contains(&GrantType::DeviceCode)
    }

    /// True if a user may appear to the application as another person, or with the roles of another organization.
    fn changes_identities(&self, before: &Self) -> bool {
        self.organization != before.organization
            || self.username != before.username
            || (before.requires_verified_email && !self.requires_verified_email)
    }

    /// True if the client no longer requires PKCE, PAR or DPoP, or no longer rotates refresh tokens.
    fn drops_protection(&self, before: &Self) -> bool {
        (before.requires_pkce && !self.requires_pkce)
            || (before.requires_par && !self.requires_par)
            || (before.requires_dpop && !self.requires_dpop)
            || (before.rotates_refresh_tokens && !self.rotates_refresh_tokens)
    }

    /// True if another party can act as the client, or if the client obtains other tokens.
    fn extends_access(&self, before: &Self) -> bool {
        let adds_resources = self.resources.iter().any(|new| {
            let old = before.resources.iter().find(|old| old.server == new.server);
            old.is_none_or(|old| new.scopes.iter().any(|scope| !old.scopes.contains(scope)))
        });
        adds_resources
            || self.changes_credentials(before)
            || self.organization != before.organization
            || self.grant_types.iter().any(|new| !before.grant_types.contains(new))
            || self.default_scopes.iter().any(|new| !before.default_scopes.contains(new))
    }

    fn changes_credentials(&self, before: &Self) -> bool {
        self.auth_method != before.auth_method
            || self.jwks != before.jwks
            || self.jwks_uri != before.jwks_uri
            || self.federation.iter().any(|new| !before.federation.contains(new))
    }
}
