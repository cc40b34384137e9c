//! Claims about a user, as JSON.

use janua_actors::tokens::OrganizationClaims;
use janua_base::error::StorageError;
use janua_openid_state::{UserClaims, Username, scopes};
use janua_state::view::View;
use serde_json::{Map, Value};

/// The `acr` of a login with one factor.
pub const ACR_SINGLE: &str = "urn:janua:acr:single";

/// The `acr` of a login with a second factor or a passkey.
pub const ACR_MFA: &str = "urn:janua:acr:mfa";

/// The names of all claims of ID tokens.
pub const CLAIMS: &str = "iss sub aud exp iat auth_time acr amr sid at_hash nonce name given_name \
    family_name picture updated_at preferred_username nickname email email_verified phone_number \
    phone_number_verified org roles permissions groups";

/// A set of claims.
///
/// Invariant: a claim without a value is absent, never null or an empty text.
#[derive(Debug, Clone, Default)]
pub(crate) struct Claims(Map<String, Value>);

impl Claims {
    pub fn set(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        let value = value.into();
        if !value.is_null() && value != "" {
            self.0.insert(name.into(), value);
        }
        self
    }

    pub fn finish(self) -> Value {
        self.0.into()
    }

    /// `sub`, and the claims of the scopes `organization` and `groups`.
    pub fn of_subject(
        view: &View<'_>,
        user: &UserClaims,
        granted: &[String],
    ) -> Result<Self, StorageError> {
        let mut claims = Self::default();
        claims.set("sub", user.profile.id.to_string()).set("groups", user.groups.clone());
        if granted.iter().any(|name| name == scopes::ORGANIZATION)
            && let Some((id, grants)) = &user.organization
        {
            let OrganizationClaims { org, roles, permissions, .. } =
                OrganizationClaims::of(view, *id, grants)?;
            claims.set("org", org).set("roles", roles).set("permissions", permissions);
        }
        Ok(claims)
    }

    /// Returns the claims for an access token. That of a restricted login has `org` also without its scope.
    pub fn for_access_token(&self, user: &UserClaims) -> Self {
        let mut claims = self.clone();
        claims.set("org", user.organization.as_ref().map(|(id, _)| id.to_string()));
        claims
    }

    /// Adds the claims about the login.
    pub fn add_login(&mut self, user: &UserClaims) {
        let is_mfa = user.methods.iter().any(|method| method.is_second_factor());
        let mut methods: Vec<_> = user.methods.iter().map(|method| method.amr()).collect();
        methods.dedup();
        self.set("sid", user.browser.to_string())
            .set("auth_time", user.authenticated.unix_seconds())
            .set("acr", if is_mfa { ACR_MFA } else { ACR_SINGLE })
            .set("amr", methods);
    }

    /// Adds the claims of the scopes `profile`, `email` and `phone`.
    pub fn add_profile(&mut self, user: &UserClaims, granted: &[String], username: Username) {
        let has = |scope: &str| granted.iter().any(|name| name == scope);
        let profile = &user.profile;
        if has(scopes::PROFILE) {
            let username = match username {
                Username::Email => profile.email.clone(),
                Username::Id => profile.id.to_string(),
                Username::LocalPart => profile.email.rsplit_once('@').unwrap_or_default().0.into(),
            };
            let [given, family] = [&profile.first_name, &profile.last_name]
                .map(|name| name.as_deref().unwrap_or_default().trim());
            let name = format!("{given} {family}");
            self.set(
                "name",
                Some(name.trim()).filter(|name| !name.is_empty()).unwrap_or(&username),
            )
            .set("given_name", given)
            .set("family_name", family)
            .set("picture", profile.avatar.as_deref())
            .set("updated_at", user.updated.map(|time| time.unix_seconds()))
            .set("preferred_username", username.as_str())
            .set("nickname", username);
        }
        if has(scopes::EMAIL) {
            self.set("email", profile.email.as_str()).set("email_verified", profile.email_verified);
        }
        if has(scopes::PHONE)
            && let Some(number) = &profile.phone_number
        {
            self.set("phone_number", number.as_str())
                .set("phone_number_verified", profile.phone_verified);
        }
    }
}
