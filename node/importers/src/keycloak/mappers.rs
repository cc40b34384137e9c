//! The protocol mappers of Keycloak, as expressions.

use std::collections::BTreeSet;

use janua_state::identity::groups::ROLE_PREFIX;
use serde_json::{Value, json};

use super::realm::{Realm, is_true};
use super::roles::{self, Role, RoleSet};
use crate::user::{elements, text};

/// The part of a claim's name that Keycloak replaces by each client.
pub const EACH_CLIENT: &str = "${client_id}";

/// The value of one claim, or of one field in it.
#[derive(Clone, Default)]
pub struct Part {
    /// The name of the claim, and those of the nested fields.
    pub path: Vec<String>,
    /// The expression for a user.
    pub expression: String,
    /// True if the expression reads only the variable `roles`, which the client's service account has too.
    pub reads_roles: bool,
    /// The value for the client's service account.
    pub of_service: Value,
    pub is_list: bool,
}

/// Writes a JSON value as an expression.
pub fn literal(value: &Value) -> String {
    match value {
        Value::String(text) => quote(text),
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(literal)).join(", "))
        }
        Value::Object(fields) => object(fields.iter().map(|(name, it)| (&**name, literal(it)))),
        other => other.to_string(),
    }
}

/// Writes a map from its keys and expressions.
pub fn object<'a>(fields: impl Iterator<Item = (&'a str, String)>) -> String {
    let fields = fields.map(|(name, expression)| format!("{}: {expression}", quote(name)));
    format!("{{{}}}", Vec::from_iter(fields).join(", "))
}

/// Writes a text as an expression.
pub fn quote(text: &str) -> String {
    let is_plain = !text.contains(|letter: char| "'\\".contains(letter) || letter.is_control());
    if is_plain { format!("'{text}'") } else { Value::from(text).to_string() }
}

/// Splits the name of a claim at the dots that no backslash precedes.
fn path_of(name: &str) -> Vec<String> {
    name.replace("\\.", "\0").split('.').map(|step| step.replace('\0', ".")).collect()
}

/// The mappers of one client.
pub struct Mappers<'a> {
    pub realm: &'a Realm,
    pub client_id: &'a str,
    /// The roles that its tokens may have; `None` for all.
    pub role_scope: Option<RoleSet>,
    /// The user of its service account, or null.
    pub service: &'a Value,
}

impl Mappers<'_> {
    /// Translates a mapper that writes claims. The error is the reason why it has no translation.
    pub fn translate(&self, mapper: &Value) -> Result<Vec<Part>, &'static str> {
        let config = &mapper["config"];
        let part = match mapper["protocolMapper"].as_str().unwrap_or_default() {
            "oidc-usermodel-realm-role-mapper" => return self.roles(config, false),
            "oidc-usermodel-client-role-mapper" => return self.roles(config, true),
            "oidc-usermodel-attribute-mapper" | "oidc-usermodel-property-mapper" => {
                self.attribute(config)?
            }
            "oidc-group-membership-mapper" => self.groups(config),
            "oidc-usersessionmodel-note-mapper" => match config["user.session.note"].as_str() {
                Some("clientId" | "client_id") if config["claim.name"] != "client_id" => Part {
                    expression: "null".into(),
                    of_service: self.client_id.into(),
                    ..Part::default()
                },
                // One note covers these for all clients.
                Some("clientId" | "client_id" | "clientHost" | "clientAddress") => {
                    return Ok(Vec::new());
                }
                _ => return Err("Janua has no notes of sessions"),
            },
            "oidc-organization-membership-mapper" => return Ok(vec![organization(config)]),
            "oidc-hardcoded-claim-mapper" => {
                let value = convert(config["claim.value"].as_str().unwrap_or_default(), config);
                let of_service = value.ok_or("the value does not have its type")?;
                Part { expression: literal(&of_service), of_service, ..Part::default() }
            }
            "oidc-full-name-mapper" => {
                let names = "[user.firstName, user.lastName].filter(n, n != null && n != '')";
                let expression = format!("{names}.size() > 0 ? {names}.join(' ') : null");
                return Ok(vec![Part { path: vec!["name".into()], expression, ..Part::default() }]);
            }
            _ => return Err("its type has no translation"),
        };
        let name = text(&config["claim.name"]).ok_or("it names no claim")?;
        Ok(vec![Part { path: path_of(&name), ..part }])
    }

    /// Translates one of `all` mappers of a SAML client to the values of its attribute.
    pub fn translate_saml(
        &self,
        mapper: &Value,
        all: &[&Value],
    ) -> Result<Vec<Part>, &'static str> {
        let config = &mapper["config"];
        Ok(match mapper["protocolMapper"].as_str().unwrap_or_default() {
            "saml-user-attribute-mapper" | "saml-user-property-mapper" => {
                let name = &config["user.attribute"];
                vec![self.attribute(&json!({ "user.attribute": name, "multivalued": true }))?]
            }
            "saml-group-membership-mapper" => vec![self.groups(config)],
            "saml-hardcode-attribute-mapper" => {
                vec![list(literal(&json!([config["attribute.value"]])))]
            }
            "saml-role-list-mapper" => self.saml_roles(all),
            // These change the list of roles, or the NameID.
            "saml-hardcode-role-mapper"
            | "saml-role-name-mapper"
            | "saml-user-attribute-nameid-mapper" => Vec::new(),
            "saml-organization-membership-mapper"
                if !is_true(&self.realm.fields["organizationsEnabled"]) =>
            {
                Vec::new()
            }
            _ => return Err("its type has no translation"),
        })
    }

    /// Lists the roles of the realm and of all clients, with those that other mappers add or rename.
    fn saml_roles(&self, all: &[&Value]) -> Vec<Part> {
        let mut renamed = Vec::new();
        let mut parts = Vec::new();
        for mapper in all {
            let option = |name: &str| mapper["config"][name].as_str().unwrap_or_default();
            if mapper["protocolMapper"] == "saml-hardcode-role-mapper" {
                parts.push(list(format!("[{}]", quote(option("role")))));
            } else if mapper["protocolMapper"] == "saml-role-name-mapper" {
                let role = roles::named(&self.realm.fields, option("role"));
                let pair = json!([role.client, role.name]);
                if self.sees(&role) && !renamed.contains(&pair) {
                    let group = quote(&role.group());
                    let name = quote(option("new.role.name"));
                    parts.push(list(format!("{group} in user.groups ? [{name}] : []")));
                    renamed.push(pair);
                }
            }
        }
        parts.push(list(if renamed.is_empty() {
            "roles.all.map(r, r.name)".into()
        } else {
            let renamed = literal(&renamed.into());
            format!("roles.all.filter(r, !([r.client, r.name] in {renamed})).map(r, r.name)")
        }));
        parts
    }

    /// Translates a mapper of a user's property or attribute.
    pub fn attribute(&self, config: &Value) -> Result<Part, &'static str> {
        let name = config["user.attribute"].as_str().unwrap_or_default();
        let field = match name {
            // Janua has no username with `@`, so anybody can register one as an email address.
            "username" if self.realm.keeps_former_usernames() => {
                "has(user.appMetadata.username) ? user.appMetadata.username : \
                 user.username.contains('@') ? user.id : user.username"
                    .into()
            }
            // With "Email as username", an address follows its changes. Any other name keeps its spelling.
            "username" if self.realm.users.has_lost_username => {
                "!user.username.contains('@') && has(user.appMetadata.username) ? \
                 user.appMetadata.username : user.username"
                    .into()
            }
            "username" | "email" | "emailVerified" | "firstName" | "lastName" => {
                format!("user.{name}")
            }
            "id" => "has(user.formerId) ? user.formerId : user.id".into(),
            "createdTimestamp" | "enabled" => return Err("expressions cannot read this property"),
            _ => return self.stored_attribute(name, config),
        };
        let of_service = self.service[name].clone();
        Ok(Part { expression: field, of_service, ..Part::default() })
    }

    fn stored_attribute(&self, name: &str, config: &Value) -> Result<Part, &'static str> {
        if self.realm.hierarchy.group_attributes.contains(name) {
            return Err("groups have this attribute too");
        }
        let cast = |value: &str| match config["jsonType.label"].as_str() {
            Some("long" | "int") => Ok(format!("int({value})")),
            Some("boolean") => Ok(format!("{value}.lowerAscii() == 'true'")),
            Some("JSON") => Err("expressions cannot parse JSON"),
            _ => Ok(value.to_owned()),
        };
        let is_list = is_true(&config["multivalued"]);
        let key = quote(name);
        let read = |values: String| match (is_list, cast("v")?) {
            (false, _) => cast(&format!("{values}[0]")),
            (true, plain) if plain == "v" => Ok(values),
            (true, cast) => Ok(format!("{values}.map(v, {cast})")),
        };
        let all = "user.appMetadata.attributes";
        let none = if is_list { "[]" } else { "null" };
        let imported = read(format!("{all}[{key}]"))?;
        let mut expression = format!("has({all}) && {key} in {all} ? {imported} : {none}");
        if let Some(is_multi_valued) = self.realm.ldap_attributes.get(name) {
            let value = format!("user.appMetadata[{key}]");
            let synchronized = read(if *is_multi_valued { value } else { format!("[{value}]") })?;
            // The imported value of a directory's user is stale.
            expression = format!(
                "{key} in user.appMetadata ? {synchronized} : {all_ldap} ? {none} : {expression}",
                all_ldap = format_args!("has({all}) && 'LDAP_ID' in {all}"),
            );
        }
        let values = elements(&self.service["attributes"][name]).iter();
        let mut values = values.filter_map(|value| convert(value.as_str()?, config));
        let of_service = if is_list { values.collect() } else { values.next().unwrap_or_default() };
        Ok(Part { expression, of_service, is_list, ..Part::default() })
    }

    fn groups(&self, config: &Value) -> Part {
        let Realm { hierarchy, has_directory, .. } = self.realm;
        let has_path = is_true(&config["full.path"]);
        let subgroups = &hierarchy.subgroups;
        let is_own = format!("!g.startsWith({})", quote(ROLE_PREFIX));
        let own = format!("user.directGroups.filter(g, {is_own})");
        let of_service = super::groups_of(self.service).map(|name| {
            if has_path { format!("/{name}") } else { hierarchy.own_name(name).into() }
        });
        let part = Part { of_service: of_service.collect(), is_list: true, ..Part::default() };
        if has_path {
            return Part { expression: format!("{own}.map(g, '/' + g)"), ..part };
        } else if subgroups.is_empty() {
            return Part { expression: own, ..part };
        }
        // The group `guests/root` must not pass for `root`.
        let has_slash = hierarchy.groups.keys().any(|name| hierarchy.own_name(name).contains('/'));
        if !has_slash && !has_directory {
            let expression = format!("{own}.map(g, g.split('/')[g.split('/').size() - 1])");
            return Part { expression, ..part };
        }
        let paths = literal(&subgroups.keys().map(String::as_str).collect());
        let names = literal(&subgroups.iter().map(|pair| json!(pair)).collect());
        let expression = format!(
            "user.directGroups.filter(g, {is_own} && !(g in {paths})) + \
             {names}.filter(s, s[0] in user.directGroups).map(s, s[1])"
        );
        Part { expression, ..part }
    }

    /// True if the tokens of the client may have a role.
    fn sees(&self, role: &Role) -> bool {
        self.role_scope.as_ref().is_none_or(|scope| scope.contains(role))
    }

    /// The roles of the service account that tokens may have.
    pub fn service_roles(&self) -> RoleSet {
        let mut roles = self.realm.roles_of(self.service);
        roles.retain(|role| self.sees(role));
        roles
    }

    /// Translates a mapper of roles whose claim `roleClaims` does not build.
    fn roles(&self, config: &Value, of_clients: bool) -> Result<Vec<Part>, &'static str> {
        if !is_true(&config["multivalued"]) {
            return Err("it writes the roles as one text");
        }
        let name = text(&config["claim.name"]).ok_or("it names no claim")?;
        let kind = if of_clients { "clientRoleMapping" } else { "realmRoleMapping" };
        let option = |name: &str| text(&config[format!("usermodel.{kind}.{name}")]);
        let only = option("clientId");
        let start = option("rolePrefix").unwrap_or_default();
        let path = path_of(&name);
        let part = |path, expression| Part { path, reads_roles: true, ..list(expression) };
        let of_client = |id: &str| {
            let key = quote(id);
            let replace = |text: &str| text.replace(EACH_CLIENT, id);
            let names = with_prefix(&format!("roles.clients[{key}]"), &replace(&start));
            let expression = format!("{key} in roles.clients ? {names} : []");
            part(path.iter().map(|step| replace(step)).collect(), expression)
        };
        Ok(match (only, path.split_last()) {
            _ if !of_clients => vec![part(path.clone(), with_prefix("roles.realm", &start))],
            (Some(id), _) => vec![of_client(&id)],
            _ if !name.contains(EACH_CLIENT) => {
                let texts = start.split(EACH_CLIENT).flat_map(|it| ["r.client".into(), quote(it)]);
                let terms = texts.skip(1).filter(|term| term != "''").chain(["r.name".into()]);
                let name = Vec::from_iter(terms).join(" + ");
                let expression = format!("roles.all.filter(r, r.client != null).map(r, {name})");
                vec![part(path.clone(), expression)]
            }
            (None, Some((last, parent @ [_, ..])))
                if last == EACH_CLIENT
                    && start.is_empty()
                    && name.matches(EACH_CLIENT).count() == 1 =>
            {
                vec![Part { is_list: false, ..part(parent.into(), "roles.clients".into()) }]
            }
            // An expression cannot compute the keys of an object, so this claim names the present clients.
            _ => {
                let visible = self.realm.roles.iter().filter(|role| self.sees(role));
                let clients =
                    BTreeSet::from_iter(visible.filter_map(|role| role.client.as_deref()));
                clients.into_iter().map(of_client).collect()
            }
        })
    }
}

/// Puts a text before each name of a list.
fn with_prefix(names: &str, start: &str) -> String {
    if start.is_empty() { names.into() } else { format!("{names}.map(r, {} + r)", quote(start)) }
}

fn list(expression: String) -> Part {
    Part { expression, is_list: true, ..Part::default() }
}

/// Translates the mapper of organizations.
///
/// Invariant: the claim is set only for an organization with an `externalId`, which only the backend can
/// assign. Otherwise any user could create an organization with a familiar slug, and an application would
/// trust it as one from the realm.
fn organization(config: &Value) -> Part {
    let value = if config["multivalued"] == "false" {
        "organization.slug"
    } else if is_true(&config["addOrganizationId"]) {
        "{organization.slug: {'id': organization.externalId}}"
    } else if config["jsonType.label"] == "JSON" || is_true(&config["addOrganizationAttributes"]) {
        "{organization.slug: {}}"
    } else {
        "[organization.slug]"
    };
    Part {
        path: path_of(config["claim.name"].as_str().unwrap_or("organization")),
        expression: format!("has(organization.externalId) ? {value} : null"),
        ..Part::default()
    }
}

/// Converts a text to the type of a mapper.
fn convert(text: &str, config: &Value) -> Option<Value> {
    match config["jsonType.label"].as_str() {
        Some("long" | "int") => text.parse::<i64>().ok().map(Value::from),
        Some("boolean") => Some(text.eq_ignore_ascii_case("true").into()),
        Some("JSON") => serde_json::from_str(text).ok(),
        _ => Some(text.into()),
    }
}
