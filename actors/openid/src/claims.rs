//! Claims about a user, as JSON.

use janua_actors::tenant::TenantRef;
use janua_actors::tokens::{OrganizationClaims, RESTRICTED_AUDIENCE};
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_openid_state::{Groups, UserClaims, Username, scopes};
use janua_state::frame::acting_party::ActingParty;
use janua_state::frame::view::View;
use janua_state::identity::sessions::Method;
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::{Map, Value, json};

use crate::authentication::audiences;
use crate::custom_claims::AddedClaims;
use crate::{ErrorCode, OAuthError};

/// The `acr` of a login with one factor.
pub const ACR_SINGLE: &str = "urn:janua:acr:single";

/// The `acr` of a login with a second factor or a passkey.
pub const ACR_MFA: &str = "urn:janua:acr:mfa";

/// The names of all claims of ID tokens.
pub const CLAIMS: &str = "iss sub aud exp iat auth_time acr amr sid at_hash nonce name given_name \
    family_name picture updated_at preferred_username nickname email email_verified phone_number \
    phone_number_verified org roles permissions restricted groups groups_overage";

/// Maximum length of the claims of a token, in bytes. The token then has at most 12 KiB, and fits into a request head.
pub(crate) const MAX_TOKEN_CLAIMS_BYTES: usize = 8704;

/// Length that the claims of most tokens do not exceed, in bytes.
const USUAL_TOKEN_CLAIMS_BYTES: usize = 768;

/// A set of claims.
///
/// Invariant: a claim without a value is omitted, never null or empty, as OpenID Connect Core §5.3.2
/// recommends. For example, a user without a first name has no `given_name`.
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

    /// Adds custom claims. They may replace others, so they follow those of the scopes.
    pub fn add_custom(&mut self, custom: &AddedClaims, target: ClaimTarget) {
        custom.results.add_to(&mut self.0, Some(target));
        custom.roles.add_to(&mut self.0, target);
    }

    pub fn finish(self) -> Value {
        self.0.into()
    }

    /// Returns the claims for a token, as JSON.
    ///
    /// Invariant: the claims never exceed the size limit that Janua applies when it verifies a token.
    /// Otherwise a user with many groups would receive a token that `/userinfo` rejects.
    ///
    /// Only `permissions` and `groups` make room, because an application can tell that they are incomplete.
    pub fn finish_token(mut self) -> Result<Vec<u8>, OAuthError> {
        let mut json = self.to_json();
        if json.len() > MAX_TOKEN_CLAIMS_BYTES {
            self.0.remove("permissions");
            self.cut_groups(self.to_json().len().saturating_sub(MAX_TOKEN_CLAIMS_BYTES));
            json = self.to_json();
        }
        if json.len() > MAX_TOKEN_CLAIMS_BYTES {
            let largest = self.0.iter().max_by_key(|(_, value)| value.to_string().len());
            let description = format!(
                "The claims do not fit into a token, and the largest is {}; request fewer scopes, or limit the roles with roleClaims.visibleRoles of the client",
                largest.map_or("", |(name, _)| name.as_str())
            );
            return Err(OAuthError::new(ErrorCode::InvalidScope, description));
        }
        Ok(json)
    }

    fn to_json(&self) -> Vec<u8> {
        let mut json = Vec::with_capacity(USUAL_TOKEN_CLAIMS_BYTES);
        // Neither a JSON object nor a vector can fail.
        drop(serde_json::to_writer(&mut json, &self.0));
        json
    }

    fn cut_groups(&mut self, excess: usize) {
        if excess == 0 {
            return;
        }
        let mut excess = excess + r#","groups_overage":true"#.len();
        let groups = self.0.get_mut("groups").and_then(Value::as_array_mut);
        let Some(groups) = groups.filter(|groups| !groups.is_empty()) else { return };
        while excess > 0
            && let Some(last) = groups.pop()
        {
            excess = excess.saturating_sub(last.to_string().len());
        }
        self.set("groups_overage", true);
    }

    /// `sub`, `act`, the restriction of the login, and the claims of the scope `organization`.
    pub fn of_subject(view: &View<'_>, user: &UserClaims) -> Result<Self, StorageError> {
        let mut claims = Self::default();
        claims.set("sub", user.subject.as_str()).add_restriction(user.restriction);
        if let Some((id, _)) = &user.impersonation {
            claims.set("act", json!(ActingParty::new(id.clone(), None)));
        }
        if let Some((id, grants)) = &user.organization {
            let OrganizationClaims { org, roles, permissions, .. } =
                OrganizationClaims::of(view, *id, grants)?;
            claims.set("org", org).set("roles", roles).set("permissions", permissions);
        }
        Ok(claims)
    }

    /// Marks a restricted login, whatever its scopes.
    pub fn add_restriction(&mut self, restriction: Option<OrganizationId>) {
        if let Some(organization) = restriction {
            self.set("restricted", true).set("org", organization.to_string());
        }
    }

    /// Adds the claims of the scope `groups`.
    pub fn add_groups(&mut self, Groups { values, has_overage }: Groups) {
        self.set("groups", values).set("groups_overage", has_overage.then_some(true));
    }

    /// Adds the claims about the login.
    pub fn add_login(&mut self, user: &UserClaims) {
        let is_mfa = user.methods.iter().any(|method| method.is_second_factor());
        self.set("sid", user.browser.to_string())
            .set("auth_time", user.authenticated.unix_seconds())
            .set("acr", if is_mfa { ACR_MFA } else { ACR_SINGLE })
            .set("amr", Method::amr(&user.methods));
    }

    /// Adds the claims of the scope `email`.
    pub fn add_email(&mut self, user: &UserClaims, granted: &[String]) {
        if granted.iter().any(|name| name == scopes::EMAIL)
            && let Some(email) = user.profile.email()
        {
            self.set("email", email).set("email_verified", user.profile.email_verified);
        }
    }

    /// Sets `aud` to some audiences, followed by the texts that it has from a custom claim. One audience is no list.
    /// In a restricted token, each of them follows [`RESTRICTED_AUDIENCE`].
    pub fn set_audiences(&mut self, first: impl IntoIterator<Item = String>) {
        let additional = self.0.remove("aud").unwrap_or_default();
        let additional = audiences(&additional).iter().filter_map(Value::as_str).map(String::from);
        let prefix = if self.0.contains_key("restricted") { RESTRICTED_AUDIENCE } else { "" };
        let mut all = Vec::new();
        for name in first.into_iter().chain(additional) {
            let audience = Value::from(format!("{prefix}{name}"));
            if !all.contains(&audience) {
                all.push(audience);
            }
        }
        self.set("aud", if all.len() == 1 { all.remove(0) } else { all.into() });
    }

    /// Adds the claims of the scopes `profile`, `email` and `phone`.
    pub fn add_profile(
        &mut self,
        tenant: &TenantRef,
        user: &UserClaims,
        granted: &[String],
        username: Username,
    ) {
        let has = |scope: &str| granted.iter().any(|name| name == scope);
        let profile = &user.profile;
        if has(scopes::PROFILE) {
            let username = username.of(profile);
            let [given, family] = [&profile.first_name, &profile.last_name]
                .map(|name| name.as_deref().unwrap_or_default().trim());
            let name = format!("{given} {family}");
            self.set(
                "name",
                Some(name.trim()).filter(|name| !name.is_empty()).unwrap_or(&username),
            )
            .set("given_name", given)
            .set("family_name", family)
            .set("picture", tenant.picture_url(profile.avatar.clone()))
            .set("updated_at", user.updated.map(|time| time.unix_seconds()))
            .set("preferred_username", username.as_str())
            .set("nickname", username);
        }
        self.add_email(user, granted);
        if has(scopes::PHONE)
            && let Some(number) = &profile.phone_number
        {
            self.set("phone_number", number.as_str())
                .set("phone_number_verified", profile.phone_verified);
        }
    }
}
