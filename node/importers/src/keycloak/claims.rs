//! The claims and audiences of a client, from its own mappers and those of its scopes.
//!
//! Invariant: every expression in the result compiles. A part that does not fit is left out, and has a note.

use janua_actors::custom_claims::{MAX_CLAIMS, TokenKind, is_name};
use janua_expressions::Expression;
use serde_json::{Value, json};

use super::mappers::{Mappers, Part, literal, object, quote};
use super::realm::{Notes, is_true};
use super::scopes::ClientScope;
use crate::user::{elements, text};

/// Number of lists of roles in one expression for which the limit of its cost has room.
const MAX_OPEN_PARTS: usize = 2;

/// The parties that receive the tokens of a client.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Subjects {
    Users,
    Service,
    Both,
}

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
    subjects: Subjects,
    claims: Vec<Claim<'a>>,
    audiences: Vec<Part>,
    notes: &'a mut Notes,
}

impl<'a> ClientClaims<'a> {
    /// Starts without claims.
    pub fn new(mappers: Mappers<'a>, subjects: Subjects, notes: &'a mut Notes) -> Self {
        Self { mappers, subjects, claims: Vec::new(), audiences: Vec::new(), notes }
    }

    /// Adds `claims` and the audiences to the entry of a client.
    pub fn write(mut self, client: &Value, scopes: &[ClientScope<'a>], entry: &mut Value) {
        let own = elements(&client["protocolMappers"]).iter().map(|mapper| (mapper, None));
        let of_scopes =
            scopes.iter().flat_map(|it| it.mappers().iter().map(move |one| (one, Some(it))));
        let has_email = scopes.iter().any(|scope| scope.name == "email" && scope.is_default);
        for (mapper, scope) in own.chain(of_scopes) {
            // The scope of Janua has `email` and `email_verified`.
            if is_usual_email(&mapper["config"])
                && (has_email || scope.is_some_and(|it| it.name == "email"))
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
            } else if let Some(value) = self.fit(&name, parts) {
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
        entry["claims"] = claims.into();
        // Constants come first, so they stay if the expression is too long.
        self.audiences.sort_by_key(|part| part.expression.contains("user.groups"));
        let audiences = std::mem::take(&mut self.audiences);
        if let Some(value) = self.fit("aud", audiences).filter(|value| value != "[]") {
            entry["additionalAudiences"] = value.into();
        }
    }

    fn add(
        &mut self,
        mapper: &Value,
        of: Option<&ClientScope<'a>>,
        entry: &mut Value,
    ) -> Result<(), &'static str> {
        let (config, scope) = (&mapper["config"], of.filter(|it| !it.is_default).map(|it| it.name));
        let targets = targets(config);
        let attribute = config["user.attribute"].as_str().unwrap_or_default();
        match (mapper["protocolMapper"].as_str().unwrap_or_default(), of.map(|it| it.name)) {
            ("oidc-audience-resolve-mapper", _) if config["access.token.claim"] != "false" => {
                self.add_audiences(self.mappers.resolved_audiences(), scope);
                return Ok(());
            }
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
                let of_service = json!([name]);
                let expression = literal(&of_service);
                self.add_audiences(Part { expression, of_service, ..Part::default() }, scope);
            }
        }
        if is_true(&config["id.token.claim"]) && !is_own {
            return Err("the aud of ID tokens names only the client");
        }
        Ok(())
    }

    fn add_audiences(&mut self, mut part: Part, scope: Option<&str>) {
        if let Some(scope) = scope {
            let expression = format!("({} in scopes ? {} : [])", quote(scope), part.expression);
            part = Part { expression, of_service: json!([]), ..Part::default() };
        }
        self.audiences.push(Part { path: vec!["aud".into()], ..part });
    }

    /// Joins the parts of a claim to one expression that compiles.
    fn fit(&mut self, name: &str, mut parts: Vec<Part>) -> Option<String> {
        while !parts.is_empty() {
            let mut candidates = (0..=MAX_OPEN_PARTS).rev().map(|open| self.join(&parts, open));
            if let Some(fitting) = candidates.find(|it| Expression::compile(it, false).is_ok()) {
                return Some(fitting).filter(|expression| expression != "null");
            }
            let path = parts.pop()?.path.join(".");
            self.notes
                .push(format!("claim {name}: the expression has no room for a part of {path}"));
        }
        None
    }

    /// Writes the expression of some parts. At most `open` of them use their open expression.
    fn join(&self, parts: &[Part], mut open: usize) -> String {
        let (mut of_user, mut of_service) = (Vec::new(), Vec::new());
        for part in parts {
            let preferred = part.open_expression.as_ref().filter(|_| open > 0);
            open -= usize::from(preferred.is_some());
            of_user.push((&part.path[1..], preferred.unwrap_or(&part.expression).clone()));
            if !part.of_service.is_null() && part.of_service != json!([]) {
                of_service.push((&part.path[1..], literal(&part.of_service)));
            }
        }
        let (of_user, of_service) = (nest(&of_user), nest(&of_service));
        match self.subjects {
            Subjects::Service => of_service,
            Subjects::Both if of_user != of_service => {
                format!("!has(user.id) ? {of_service} : {of_user}")
            }
            Subjects::Users | Subjects::Both => of_user,
        }
    }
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
