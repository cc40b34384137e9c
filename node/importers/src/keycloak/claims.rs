//! The claims and audiences of a client, from its own mappers and those of its scopes.
//!
//! Invariant: every expression in the result compiles. A claim that cannot be translated is left out with a
//! note, because one invalid expression would make `janua apply` reject the whole document.

use janua_actors::tokens::custom_claims::{MAX_CLAIMS, TokenKind, is_name};
use janua_expressions::Expression;
use janua_openid_state::scopes::{EMAIL, ORGANIZATION};
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::{Value, json};

use super::mappers::{EACH_CLIENT, Mappers, Part, literal, object, quote};
use super::realm::is_true;
use super::roles::Role;
use super::scopes::{ClientScope, ORGANIZATION_CLAIMS};
use crate::export::Notes;
use crate::user::{elements, text};

/// One claim with all its parts.
struct Claim<'a> {
    name: String,
    targets: Vec<&'static str>,
    /// The optional scope that adds it.
    scope: Option<&'a str>,
    parts: Vec<Part>,
}

/// The claims of one client.
pub struct ClientClaims<'a> {
    mappers: Mappers<'a>,
    /// True if the client has a service account.
    has_service: bool,
    claims: Vec<Claim<'a>>,
    /// The entries of `roleClaims.claims`.
    role_claims: Vec<Value>,
    /// The expressions of lists of audiences.
    audiences: Vec<String>,
    notes: &'a mut Notes,
}

impl<'a> ClientClaims<'a> {
    /// Starts without claims.
    pub fn new(mappers: Mappers<'a>, has_service: bool, notes: &'a mut Notes) -> Self {
        Self {
            mappers,
            has_service,
            claims: Vec::new(),
            role_claims: Vec::new(),
            audiences: Vec::new(),
            notes,
        }
    }

    /// Adds `claims`, `roleClaims` and the audiences to the entry of a client.
    pub fn write(mut self, client: &Value, scopes: &[ClientScope<'a>], entry: &mut Value) {
        let own = elements(&client["protocolMappers"]).iter().map(|mapper| (mapper, None));
        let of_scopes =
            scopes.iter().flat_map(|it| it.mappers().iter().map(move |one| (one, Some(it))));
        let has_email = always_has_email(client, scopes);
        for (mapper, scope) in own.chain(of_scopes) {
            // The scope of Janua has `email` and `email_verified`.
            if is_usual_email(&mapper["config"])
                && (has_email || scope.is_some_and(|it| it.name == EMAIL))
            {
                continue;
            }
            if let Err(reason) = self.add(mapper, scope, entry) {
                let name = mapper["name"].as_str().unwrap_or_default();
                let claim =
                    text(&mapper["config"]["claim.name"]).map(|it| format!(" (claim {it})"));
                self.notes.push(format!("mapper {name}{}: {reason}", claim.unwrap_or_default()));
            }
        }
        let mut claims = Vec::new();
        for Claim { name, targets, scope, parts } in std::mem::take(&mut self.claims) {
            let omits_empty = parts.iter().any(|part| part.is_list || part.path.len() > 1);
            if claims.len() == MAX_CLAIMS {
                self.notes.push(format!("claim {name}: a client has at most {MAX_CLAIMS} claims"));
            } else if let Some(value) = expression_of(&name, &parts, self.has_service, self.notes) {
                let options =
                    [("scope", json!(scope)), ("omitEmpty", json!(omits_empty.then_some(true)))];
                let mut claim = json!({ "name": name, "value": value, "in": targets });
                for (field, value) in options.into_iter().filter(|(_, value)| !value.is_null()) {
                    claim[field] = value;
                }
                claims.push(claim);
            }
        }
        if claims.iter().any(|claim| claim["name"] == "email") {
            self.notes.push("claim email_verified: a mapper replaces email".into());
        }
        if scopes.iter().any(|scope| scope.name == ORGANIZATION) {
            for name in ORGANIZATION_CLAIMS {
                if claims.len() < MAX_CLAIMS && claims.iter().all(|claim| claim["name"] != name) {
                    claims.push(json!({ "name": name, "value": "null", "in": ClaimTarget::all() }));
                }
            }
        }
        entry["claims"] = claims.into();
        if !self.audiences.is_empty() {
            entry["additionalAudiences"] = self.audiences.join(" + ").into();
        }
        if self.has_service || !self.role_claims.is_empty() {
            entry["roleClaims"]["claims"] = self.role_claims.into();
            if self.has_service {
                entry["roleClaims"]["serviceRoles"] =
                    self.mappers.service_roles().iter().map(Role::group).collect();
            }
        }
    }

    fn add(
        &mut self,
        mapper: &Value,
        of: Option<&ClientScope<'a>>,
        entry: &mut Value,
    ) -> Result<(), &'static str> {
        let config = &mapper["config"];
        let scope = of.and_then(ClientScope::condition);
        let targets = targets(config);
        if let Some(mut claim) = role_claim(mapper, &targets) {
            if let Some(scope) = scope {
                claim["scope"] = scope.into();
            }
            if claim["in"] != json!([]) && !self.role_claims.contains(&claim) {
                self.role_claims.push(claim);
            }
            return Ok(());
        }
        let attribute = config["user.attribute"].as_str().unwrap_or_default();
        match (mapper["protocolMapper"].as_str().unwrap_or_default(), of.map(|it| it.name)) {
            ("oidc-audience-mapper", _) => return self.add_audience(config, scope, entry),
            ("oidc-allowed-origins-mapper" | "oidc-sub-mapper" | "oidc-acr-mapper", _) => {
                return Ok(());
            }
            (_, Some("profile")) if self.mappers.realm.is_unused_attribute(attribute) => {
                return Ok(());
            }
            ("oidc-hardcoded-role-mapper" | "oidc-role-name-mapper", _) => {
                return Err("its changes of realm_access and resource_access have no translation");
            }
            _ => {}
        }
        for part in self.mappers.translate(mapper)?.into_iter().filter(|_| !targets.is_empty()) {
            self.add_part(part, &targets, scope)?;
        }
        Ok(())
    }

    fn add_part(
        &mut self,
        part: Part,
        targets: &[&'static str],
        scope: Option<&'a str>,
    ) -> Result<(), &'static str> {
        let name = part.path.first().cloned().unwrap_or_default();
        if !is_name(&name) || TokenKind::Provider.reserves(&name) {
            return Err("the name of the claim is reserved or invalid");
        }
        let Some(claim) = self.claims.iter_mut().find(|claim| claim.name == name) else {
            self.claims.push(Claim { name, targets: targets.into(), scope, parts: vec![part] });
            return Ok(());
        };
        let is_same = |other: &Part| other.path == part.path && other.expression == part.expression;
        if claim.parts.iter().all(is_same) && claim.scope == scope {
            let further = targets.iter().filter(|target| !claim.targets.contains(target));
            claim.targets.extend(Vec::from_iter(further));
            return Ok(());
        }
        let overlaps = |other: &Part| {
            let is_nested = other.path.iter().zip(&part.path).all(|(one, two)| one == two);
            is_nested && !(other.path == part.path && other.is_list && part.is_list)
        };
        if (&claim.targets[..], claim.scope) != (targets, scope) || claim.parts.iter().any(overlaps)
        {
            return Err("an earlier mapper writes the claim");
        }
        if !claim.parts.iter().any(is_same) {
            claim.parts.push(part);
        }
        Ok(())
    }

    fn add_audience(
        &mut self,
        config: &Value,
        scope: Option<&str>,
        entry: &mut Value,
    ) -> Result<(), &'static str> {
        let name = text(&config["included.client.audience"]);
        let Some(name) = name.or_else(|| text(&config["included.custom.audience"])) else {
            return Ok(());
        };
        let is_own = name == self.mappers.client_id;
        if is_true(&config["access.token.claim"]) {
            if is_own && scope.is_none() {
                entry["audienceIncludesClient"] = json!(true);
            } else {
                let list = literal(&json!([name]));
                self.audiences.push(match scope {
                    Some(scope) => format!("({} in scopes ? {list} : [])", quote(scope)),
                    None => list,
                });
                if Expression::compile(&self.audiences.join(" + "), false).is_err() {
                    self.audiences.pop();
                    return Err("the expression of the audiences has no room for it");
                }
            }
        }
        if is_true(&config["id.token.claim"]) && !is_own {
            return Err("the aud of ID tokens names only the client");
        }
        Ok(())
    }
}

/// Joins the parts of a claim to one expression. `has_service` is true for a client with a service account.
pub fn expression_of(
    name: &str,
    parts: &[Part],
    has_service: bool,
    notes: &mut Notes,
) -> Option<String> {
    let mut of_user = Vec::new();
    let mut of_service = Vec::new();
    for part in parts {
        of_user.push((&part.path[1..], part.expression.clone()));
        if part.reads_roles {
            of_service.push((&part.path[1..], part.expression.clone()));
        } else if !part.of_service.is_null() && part.of_service != json!([]) {
            of_service.push((&part.path[1..], literal(&part.of_service)));
        }
    }
    let mut expression = nest(&of_user);
    let of_service = nest(&of_service);
    // An exchange gives even a client without logins the token of a user.
    if has_service && expression != of_service {
        expression = format!("!has(user.id) ? {of_service} : {expression}");
    }
    if let Err(error) = Expression::compile(&expression, false) {
        notes.decide(format!("claim {name} is left out; its expression {error}"));
        return None;
    }
    Some(expression).filter(|expression| expression != "null")
}

/// The entry of `roleClaims.claims` for a mapper that writes roles to their usual place.
fn role_claim(mapper: &Value, targets: &[&str]) -> Option<Value> {
    let config = &mapper["config"];
    let option = |name: &str| text(&config[format!("usermodel.{name}")]);
    let name = config["claim.name"].as_str().filter(|_| is_true(&config["multivalued"]));
    match mapper["protocolMapper"].as_str()? {
        "oidc-audience-resolve-mapper" => {
            let targets = (config["access.token.claim"] != "false").then_some("accessToken");
            Some(json!({ "name": "aud", "in": targets.as_slice() }))
        }
        "oidc-usermodel-realm-role-mapper" if option("realmRoleMapping.rolePrefix").is_none() => {
            (name? == "realm_access.roles")
                .then(|| json!({ "name": "realm_access", "in": targets }))
        }
        "oidc-usermodel-client-role-mapper" if option("clientRoleMapping.rolePrefix").is_none() => {
            let place = name?.strip_prefix("resource_access.")?.strip_suffix(".roles")?;
            let mut claim = json!({ "name": "resource_access", "in": targets });
            if let Some(only) = option("clientRoleMapping.clientId") {
                claim["clientId"] = only.into();
            }
            (place == EACH_CLIENT || claim.get("clientId")? == place).then_some(claim)
        }
        _ => None,
    }
}

/// True if a client receives the email address without a request for it. It then needs Janua's scope by default.
pub fn always_has_email(client: &Value, scopes: &[ClientScope<'_>]) -> bool {
    let mut defaults = scopes.iter().filter(|scope| scope.condition().is_none());
    let of_scopes = defaults.clone().flat_map(ClientScope::mappers);
    let mut configs = of_scopes.chain(elements(&client["protocolMappers"])).map(|it| &it["config"]);
    defaults.any(|scope| scope.name == EMAIL)
        || configs
            .any(|it| is_usual_email(it) && it["claim.name"] == EMAIL && !targets(it).is_empty())
}

/// Writes expressions at their paths. Those with the same path are lists.
fn nest(values: &[(&[String], String)]) -> String {
    match values {
        [] => return "null".into(),
        [([], only)] => return only.clone(),
        [([], _), ..] => {
            return Vec::from_iter(values.iter().map(|(_, list)| format!("({list})"))).join(" + ");
        }
        _ => {}
    }
    let mut fields: Vec<(&str, Vec<_>)> = Vec::new();
    for (path, expression) in values {
        let Some((name, rest)) = path.split_first() else { continue };
        match fields.iter_mut().find(|(other, _)| other == name) {
            Some((_, below)) => below.push((rest, expression.clone())),
            None => fields.push((name, vec![(rest, expression.clone())])),
        }
    }
    object(fields.iter().map(|(name, below)| (*name, nest(below))))
}

/// The values of `in` for a mapper. Without its own option, `/userinfo` follows the ID token.
fn targets(config: &Value) -> Vec<&'static str> {
    let id_token = &config["id.token.claim"];
    let userinfo = config.get("userinfo.token.claim").unwrap_or(id_token);
    let all = [
        ("accessToken", &config["access.token.claim"]),
        ("idToken", id_token),
        ("userinfo", userinfo),
    ];
    all.into_iter().filter(|(_, is_on)| is_true(is_on)).map(|(name, _)| name).collect()
}

/// True for the mappers of `email` and `email_verified` that every realm has.
fn is_usual_email(config: &Value) -> bool {
    let names =
        ["user.attribute", "claim.name"].map(|name| config[name].as_str().unwrap_or_default());
    matches!(names, ["email", "email"] | ["emailVerified", "email_verified"])
}
