//! A client of Keycloak as an entry of the section `clients`.
//!
//! Invariant: a client with an access rule that Janua cannot translate admits no user. Dropping the rule
//! would silently open a restricted application to everybody in the realm.

use janua_openid_state::ClientId;
use janua_openid_state::scopes::{EMAIL, GROUPS, OFFLINE_ACCESS, ORGANIZATION};
use serde_json::{Value, json};

use super::FACTOR_ACTIONS;
use super::claims::{ClientClaims, always_has_email};
use super::flows::Flow;
use super::mappers::Mappers;
use super::realm::{Realm, is_off, is_true, names, texts};
use super::redirects::check_uri;
use super::roles::{self, RoleSet};
use super::saml::is_saml;
use super::scopes::{self, ClientScope};
use super::settings::required_action;
use crate::export::Notes;
use crate::user::text;

const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Maximum number of the default scopes of a client.
const MAX_DEFAULT_SCOPES: usize = 20;

/// Options without a translation: their description and their JSON pointer.
const LOST_OPTIONS: [(&str, &str); 12] = [
    ("implicit flow", "/implicitFlowEnabled"),
    ("password grant (direct access grants)", "/directAccessGrantsEnabled"),
    ("lightweight access tokens", "/attributes/client.use.lightweight.access.token.enabled"),
    ("CIBA grant", "/attributes/oidc.ciba.grant.enabled"),
    ("token exchange; add `exchanges`", "/attributes/standard.token.exchange.enabled"),
    ("front-channel logout", "/attributes/frontchannel.logout.url"),
    ("certificate-bound tokens", "/attributes/tls.client.certificate.bound.access.tokens"),
    ("required request objects", "/attributes/request.object.required"),
    ("encrypted ID tokens", "/attributes/id.token.encrypted.response.alg"),
    ("expiry of the secret", "/attributes/client.secret.expiration.time"),
    ("idle timeout of sessions", "/attributes/client.session.idle.timeout"),
    ("lifetime of sessions", "/attributes/client.session.max.lifespan"),
];

/// Options of a client that may deny a user.
const ACCESS_RULES: [(&str, &str); 3] = [
    ("authorization services", "/authorizationServicesEnabled"),
    ("minimum ACR value", "/attributes/minimum.acr.value"),
    ("default ACR values", "/attributes/default.acr.values"),
];

/// Returns the entry of a client, or the reason why it has none.
pub fn translate(client: &Value, realm: &Realm, notes: &mut Notes) -> Result<Value, &'static str> {
    let id = client["clientId"].as_str().unwrap_or_default();
    let name = text(&client["name"]).filter(|name| !name.starts_with("${") && name.len() <= 100);
    let entry = json!({
        "name": name.unwrap_or_else(|| format!("{id:.100}")),
        // The import stores Keycloak's id of a user there, so `sub` stays.
        "subject": "formerId",
        "requireVerifiedEmail": is_true(&realm.fields["verifyEmail"]),
    });
    let mut translation = Translation { client, realm: &realm.fields, entry, notes };
    match client["protocol"].as_str() {
        _ if is_true(&client["bearerOnly"]) => {
            return Err("it is bearer-only; an API that verifies tokens needs no client");
        }
        Some("saml") => translation.add_saml(realm)?,
        None | Some("openid-connect") if ClientId::can_be_chosen(id) => {
            translation.add_openid(realm)?
        }
        None | Some("openid-connect") => return Err("its id must match [A-Za-z0-9._-]{3,64}"),
        Some(_) => return Err("it uses another protocol than OpenID Connect and SAML"),
    }
    translation.add_urls();
    translation.add_access();
    Ok(translation.entry)
}

/// A client, and its entry so far.
pub struct Translation<'a> {
    pub client: &'a Value,
    pub realm: &'a Value,
    pub entry: Value,
    pub notes: &'a mut Notes,
}

impl Translation<'_> {
    fn add_openid(&mut self, realm: &Realm) -> Result<(), &'static str> {
        self.entry["firstParty"] = json!(!is_true(&self.client["consentRequired"]));
        let has_type = self.has("access.token.header.type.rfc9068");
        self.entry["accessTokenType"] = json!(if has_type { "at+jwt" } else { "JWT" });
        self.add_credentials()?;
        self.add_grants(realm);
        self.add_token_options();
        self.add_claims(realm);
        self.notes.extend(used(self.client, &LOST_OPTIONS).into_iter().map(String::from));
        Ok(())
    }

    /// Denies all users, because of a rule without a translation.
    pub fn close(&mut self, rule: &str) {
        self.entry["access"]["allow"] = json!({ "groups": [] });
        self.notes.decide(format!("{rule}; it admits nobody until you set `access.allow`"));
    }

    pub fn attribute(&self, name: &str) -> Option<String> {
        text(&self.client["attributes"][name])
    }

    pub fn has(&self, attribute: &str) -> bool {
        is_true(&self.client["attributes"][attribute])
    }

    fn is_public(&self) -> bool {
        is_true(&self.client["publicClient"])
    }

    fn add_credentials(&mut self) -> Result<(), &'static str> {
        let is_usable =
            |secret: &&str| (32..=256).contains(&secret.len()) && !secret.contains("${");
        match self.client["clientAuthenticatorType"].as_str().unwrap_or("client-secret") {
            _ if self.is_public() => self.entry["authMethod"] = json!("none"),
            "client-secret" => match self.client["secret"].as_str().filter(is_usable) {
                Some(secret) => self.entry["secret"] = json!(secret),
                None => self.notes.decide(
                    "secret: is hidden or not 32 to 256 characters long; `janua apply` prints a new one",
                ),
            },
            "client-jwt" if self.has("use.jwks.url") => {
                let url = self.attribute("jwks.url").and_then(|url| self.url("JWKS URL", &url));
                self.entry["jwksUri"] = json!(url.ok_or("it has no valid JWKS URL")?);
                self.entry["authMethod"] = json!("private_key_jwt");
            }
            _ => return Err("it authenticates with neither a secret nor a JWKS URL"),
        }
        Ok(())
    }

    fn add_grants(&mut self, realm: &Realm) {
        let client = self.client;
        let mut grants = Vec::new();
        if !is_off(&client["standardFlowEnabled"])
            && texts(&client["redirectUris"]).next().is_some()
        {
            let uris = self.exact_uris(texts(&client["redirectUris"]), &realm.options);
            self.entry["redirectUris"] = json!(uris);
            self.report_missing_pkce();
            grants.push("authorization_code");
        }
        if self.has("oauth2.device.authorization.grant.enabled") {
            grants.push(DEVICE_GRANT);
        }
        if !grants.is_empty() && client["attributes"]["use.refresh.tokens"] != "false" {
            grants.push("refresh_token");
        }
        if is_true(&client["serviceAccountsEnabled"]) && !self.is_public() {
            grants.push("client_credentials");
        }
        self.entry["grantTypes"] = json!(grants);
    }

    /// Janua refuses the logins of a public client without PKCE, and those of each client with the method `plain`.
    fn report_missing_pkce(&mut self) {
        match self.attribute("pkce.code.challenge.method").as_deref() {
            Some("S256") => {}
            None if !self.is_public() => {}
            _ => self.notes.decide(
                "it does not require PKCE with S256, which its logins need in Janua; keycloak-js 24 and later \
                 sends it, and earlier versions need `pkceMethod: 'S256'`; otherwise turn on PKCE in the application",
            ),
        }
    }

    fn add_urls(&mut self) {
        if self.entry.get("redirectUris").is_some() {
            self.add_logout_uris();
        }
        let logout = self.attribute("backchannel.logout.url").filter(|_| !is_saml(self.client));
        for (field, description, url) in [
            ("homeUrl", "home URL", text(&self.client["baseUrl"])),
            ("backchannelLogoutUri", "logout URL", logout),
        ] {
            if let Some(url) = url.and_then(|url| self.url(description, &url)) {
                self.entry[field] = json!(url);
            }
        }
    }

    /// Resolves a URL against the root URL of the client.
    pub fn resolve(&self, url: &str) -> String {
        let root = self.client["rootUrl"].as_str().filter(|_| url.starts_with('/'));
        format!("{}{url}", root.unwrap_or_default().trim_end_matches('/'))
    }

    /// Resolves a URL. An invalid one becomes a note.
    pub fn url(&mut self, description: &str, url: &str) -> Option<String> {
        let url = self.resolve(url);
        if let Err(rule) = check_uri(self.client, &url) {
            self.notes.push(format!("{description} {url}: {rule}"));
            return None;
        }
        Some(url)
    }

    fn add_token_options(&mut self) {
        for (field, is_required) in [
            ("requirePkce", self.attribute("pkce.code.challenge.method").is_some()),
            ("requirePar", self.has("require.pushed.authorization.requests")),
            ("requireDpop", self.has("dpop.bound.access.tokens")),
        ] {
            if is_required {
                self.entry[field] = json!(true);
            }
        }
        let reuses_tokens = !is_true(&self.realm["revokeRefreshToken"]);
        if reuses_tokens && !self.is_public() {
            self.entry["rotatesRefreshTokens"] = json!(false);
        } else if reuses_tokens && self.has_grant("refresh_token") {
            self.notes.push(
                "Keycloak lets it use a refresh token again. Janua replaces the refresh token of a public client at \
                 each use, and ends the login if an old one returns, so the application must store each new one".into(),
            );
        }
        let lifespan = self.attribute("access.token.lifespan");
        if let Some(lifespan) = lifespan.or_else(|| text(&self.realm["accessTokenLifespan"])) {
            match lifespan.parse::<u32>() {
                Ok(seconds @ 1..=86_400) => self.entry["accessTtl"] = json!(seconds),
                _ => self.notes.push(format!("access token lifespan {lifespan}")),
            }
        }
        for (field, attribute) in [
            ("idTokenAlgorithm", "id.token.signed.response.alg"),
            ("accessTokenAlgorithm", "access.token.signed.response.alg"),
        ] {
            let default = text(&self.realm["defaultSignatureAlgorithm"]);
            match self.attribute(attribute).or(default).as_deref() {
                None | Some("RS256") => {}
                Some("ES256") => self.entry[field] = json!("ES256"),
                Some(other) => self.notes.push(format!("{field} {other}")),
            }
        }
    }

    fn has_grant(&self, name: &str) -> bool {
        texts(&self.entry["grantTypes"]).any(|grant| grant == name)
    }

    fn add_claims(&mut self, realm: &Realm) {
        let client = self.client;
        let client_id = client["clientId"].as_str().unwrap_or_default();
        let service = realm.service_account(client_id);
        let has_service = self.has_grant("client_credentials");
        let mut scopes = ClientScope::of(client, realm, self.notes);
        if has_service {
            self.limit_service(&service, &realm.roles_of(&service), &mut scopes);
        }
        let visible = self.visible_roles(realm, &scopes);
        let role_scope = visible.clone().map(|roles| realm.hierarchy.effective(roles, []));
        let mappers = Mappers { realm, client_id, role_scope, service: &service };
        ClientClaims::new(mappers, has_service, self.notes).write(client, &scopes, &mut self.entry);
        if let Some(roles) = visible {
            // Expressions read the visible roles too, and `null` would select the usual claims.
            if self.entry["roleClaims"].is_null() {
                self.entry["roleClaims"]["claims"] = json!([]);
            }
            self.entry["roleClaims"]["visibleRoles"] = json!(realm.groups_of(&roles));
        }
        self.add_scopes(realm, &scopes);
    }

    /// Applies the state and the roles of the service account. Janua limits a scope only for users.
    fn limit_service(
        &mut self,
        service: &Value,
        held: &RoleSet,
        scopes: &mut Vec<ClientScope<'_>>,
    ) {
        if is_off(&service["enabled"]) {
            self.entry["enabled"] = json!(false);
            self.notes.decide("its service account is disabled, and so is the client");
        }
        let lacks_role = |scope: &ClientScope<'_>| {
            scope.is_of_resource() && scope.roles.as_ref().is_some_and(|it| it.is_disjoint(held))
        };
        if self.entry["grantTypes"] == json!(["client_credentials"]) {
            scopes.retain(|scope| !lacks_role(scope));
        }
        let gained = scopes.iter().filter(|it| lacks_role(it)).map(|scope| scope.name);
        let description =
            "its service account receives scopes without their roles; give it a client of its own";
        self.notes.decisions.extend(names(description, gained));
    }

    /// The roles in the scope mappings of the client and of its default scopes; `None` if it sees all.
    pub fn visible_roles(&mut self, realm: &Realm, scopes: &[ClientScope<'_>]) -> Option<RoleSet> {
        let mut visible = realm.hierarchy.scope_of(self.client, self.realm)?;
        for scope in scopes.iter().filter(|scope| scope.roles.is_some()) {
            if scope.is_default {
                visible.extend(roles::mapped(self.realm, "clientScope", scope.name));
            } else if scope.name != OFFLINE_ACCESS {
                self.notes.push(format!("optional scope {}: adds no role to a token", scope.name));
            }
        }
        Some(visible)
    }

    fn add_scopes(&mut self, realm: &Realm, scopes: &[ClientScope<'_>]) {
        let select = |keep: fn(&ClientScope<'_>) -> bool| {
            Vec::from_iter(scopes.iter().filter(|it| keep(it)).map(|scope| scope.name))
        };
        let mut denied = scopes::denied(self.client, realm, &self.entry["claims"]);
        let mut lost = select(|scope| [GROUPS, ORGANIZATION].contains(&scope.name));
        lost.retain(|name| denied.contains(name));
        self.notes.extend(names("scope, unless mappers replace its claims in every token", lost));
        let mut defaults = select(|scope| scope.is_default && scope.is_granted());
        defaults.retain(|name| !denied.contains(name));
        if always_has_email(self.client, scopes) && !defaults.contains(&EMAIL) {
            denied.retain(|name| *name != EMAIL);
            defaults.insert(0, EMAIL);
        }
        let lost = defaults.split_off(MAX_DEFAULT_SCOPES.min(defaults.len()));
        self.notes.extend(names("default scopes, which are now optional", lost));
        let own = select(|scope| scope.is_of_resource());
        if !own.is_empty() {
            let name = self.realm["realm"].as_str().unwrap_or_default();
            let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
            self.entry["resources"] =
                json!([{ "identifier": format!("urn:keycloak:{name}"), "scopes": own }]);
        }
        if !denied.contains(&OFFLINE_ACCESS) {
            let other = scopes::required_roles(realm, OFFLINE_ACCESS)
                .filter(|it| !it.contains(&roles::offline()));
            if other.is_some() {
                self.notes.push(
                    "offline tokens need a role of their scope, but no longer offline_access"
                        .into(),
                );
            }
            self.entry["offlineGroups"] =
                json!(realm.groups_of(&other.unwrap_or_else(|| [roles::offline()].into())));
        }
        self.entry["defaultScopes"] = json!(defaults);
        self.entry["deniedScopes"] = json!(denied);
    }

    fn add_access(&mut self) {
        let realm = self.realm;
        if is_off(&self.client["enabled"]) || is_off(&realm["enabled"]) {
            self.entry["enabled"] = json!(false);
        }
        let flow = Flow::of_login(realm, self.client);
        let has_own = text(&self.client["authenticationFlowBindingOverrides"]["browser"]).is_some();
        let description =
            if has_own { "its own browser flow" } else { "the browser flow of the realm" };
        let rules = used(self.client, &ACCESS_RULES).into_iter().map(String::from);
        for rule in rules.chain(names(description, flow.unknown.iter().copied())) {
            self.close(&rule);
        }
        let is_default = |action: &&str| is_true(&required_action(realm, action)["defaultAction"]);
        if flow.needs_passkey {
            self.entry["access"]["mfa"] = json!("passkey");
        } else if flow.needs_factor || FACTOR_ACTIONS.iter().any(is_default) {
            self.entry["access"]["mfa"] = json!("required");
        } else if has_own && flow.has_factor_rule() {
            self.entry["access"]["mfa"] = json!("required");
            self.notes.push("a second factor for some roles; all its users now need one".into());
        }
    }
}

/// True if an option has any value that does not turn it off.
pub fn is_on(value: &Value) -> bool {
    let is_negative = |word: String| matches!(word.as_str(), "false" | "0" | "not required");
    is_true(value) || !text(value).is_none_or(is_negative)
}

/// Returns the descriptions of the options that a client uses.
pub fn used(client: &Value, options: &[(&'static str, &str)]) -> Vec<&'static str> {
    let used = options.iter().filter(|(_, pointer)| client.pointer(pointer).is_some_and(is_on));
    used.map(|(description, _)| *description).collect()
}
