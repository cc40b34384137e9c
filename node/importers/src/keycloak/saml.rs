//! The field `saml` of a client, and the key with which the realm signs assertions.
//!
//! Invariant: a NameID never comes from a value that users can edit in Janua, so imported attributes are read
//! from `appMetadata`. Applications identify accounts by the NameID, and a user could otherwise sign in as
//! somebody else.

use janua_actors::tokens::custom_claims::MAX_CLAIMS;
use janua_base::secret::SecretHash;
use janua_expressions::Expression;
use janua_openid_state::ClientId;
use janua_saml::{Certificate, KeyPair};
use serde_json::{Value, json};

use super::claims::expression_of;
use super::clients::{Translation, is_on, used};
use super::mappers::{Mappers, Part};
use super::realm::{Realm, is_off, is_true, names, texts};
use super::scopes::ClientScope;
use crate::user::{elements, text};

/// The start of the names of the user attributes with persistent NameIDs.
pub const NAME_ID_PREFIX: &str = "saml.persistent.name.id.for.";

const MAX_ACS_URLS: usize = 20;

/// Options without a translation: their description and their JSON pointer.
const LOST_OPTIONS: [(&str, &str); 6] = [
    ("OneTimeUse condition", "/attributes/saml.onetimeuse.condition"),
    ("lifespan of assertions", "/attributes/saml.assertion.lifespan"),
    ("consent", "/consentRequired"),
    ("artifact binding", "/attributes/saml.artifact.binding"),
    ("ECP", "/attributes/saml.allow.ecp.flow"),
    ("logout responses by POST", "/attributes/saml_single_logout_service_url_post"),
];

/// With "Email as username", an address counts once it is verified, or if it was the name in Keycloak.
/// Any other name keeps its former spelling.
const EMAIL_AS_USERNAME: &str = "!user.username.contains('@') && has(user.appMetadata.username) ? \
    user.appMetadata.username : !user.username.contains('@') || user.emailVerified || \
    has(user.appMetadata.username) && user.appMetadata.username == user.username ? user.username : null";

/// True for a client or a client scope of SAML.
pub fn is_saml(entry: &Value) -> bool {
    entry["protocol"] == "saml"
}

/// Derives a `clientId` from an entity id, which is usually a URL.
pub fn client_id(entity_id: &str) -> String {
    if ClientId::can_be_chosen(entity_id) {
        return entity_id.into();
    }
    let name = entity_id.trim_start_matches("https://");
    let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    let [a, b, c, d, ..] = SecretHash::of(entity_id).0;
    format!("{name:.55}-{:08x}", u32::from_be_bytes([a, b, c, d]))
}

/// The RSA key with the highest priority, as the body of `POST /tenant/saml/certificates`.
pub fn signing_key(realm: &Value) -> Option<Value> {
    let providers = elements(&realm["components"]["org.keycloak.keys.KeyProvider"]).iter();
    let of_rsa = providers.filter(|it| {
        matches!(it["providerId"].as_str(), Some("rsa" | "rsa-generated" | "java-keystore"))
    });
    let signing = of_rsa.map(|it| &it["config"]).filter(|it| {
        !["enabled", "active"].iter().any(|switch| is_off(&it[switch][0]))
            && texts(&it["keyUse"]).all(|purpose| purpose.eq_ignore_ascii_case("sig"))
            && texts(&it["algorithm"]).all(|name| name == "RS256")
    });
    let key = signing.max_by_key(|it| text(&it["priority"][0])?.parse::<i64>().ok())?;
    let private_key = pem("PRIVATE KEY", &key["privateKey"][0])?;
    let certificate = Certificate::from_pem(&pem("CERTIFICATE", &key["certificate"][0])?)?.to_pem();
    KeyPair::from_pem(&private_key, &certificate).ok()?;
    Some(json!({ "privateKey": private_key, "certificate": certificate }))
}

/// Adds the first and the last line of PEM, which Keycloak usually omits.
fn pem(label: &str, value: &Value) -> Option<String> {
    let content = value.as_str()?;
    let content = content.split("-----").nth(2).unwrap_or(content);
    Some(format!("-----BEGIN {label}-----\n{content}\n-----END {label}-----\n"))
}

impl Translation<'_> {
    /// Adds the field `saml`. The error is the reason why the client is left out.
    pub fn add_saml(&mut self, realm: &Realm) -> Result<(), &'static str> {
        let client = self.client;
        let client_id = client["clientId"].as_str().unwrap_or_default();
        self.entry["saml"] = json!({ "entityId": client_id });
        // Keycloak admits every user of the realm. A rule without a translation closes the client later.
        self.entry["access"]["allow"] = Value::Null;
        self.add_saml_urls(realm)?;
        self.add_certificates();
        if is_off(&client["standardFlowEnabled"]) {
            self.close("its standard flow is off");
        }
        let scopes = ClientScope::of(client, realm, self.notes);
        let mut all = Vec::from_iter(elements(&client["protocolMappers"]));
        for scope in scopes.iter().filter(|it| it.is_default && !it.mappers().is_empty()) {
            match scope.roles {
                None => all.extend(scope.mappers()),
                Some(_) => self.close(&format!("client scope {}: it depends on roles", scope.name)),
            }
        }
        let visible = self.visible_roles(realm, &scopes);
        if let Some(roles) = &visible {
            self.entry["roleClaims"] = json!({ "visibleRoles": realm.groups_of(roles) });
        }
        let role_scope = visible.map(|it| realm.hierarchy.effective(it, []));
        let mappers = Mappers { realm, client_id, role_scope, service: &Value::Null };
        if let Err(reason) = self.add_name_id(&mappers, &all) {
            self.close(&format!("NameID: {reason}"));
        }
        self.add_attributes(&mappers, &all);
        self.notes.extend(used(client, &LOST_OPTIONS).into_iter().map(String::from));
        Ok(())
    }

    fn add_saml_urls(&mut self, realm: &Realm) -> Result<(), &'static str> {
        let client = self.client;
        let first =
            self.attribute("saml_assertion_consumer_url_post").or(text(&client["adminUrl"]));
        let all = first.as_deref().into_iter().chain(texts(&client["redirectUris"]));
        let mut urls = self.exact_uris(all, &realm.options);
        if urls.is_empty() && self.entry["redirectPatterns"].is_null() {
            return Err("it has no ACS URL; add one in Keycloak, and export again");
        }
        let lost = urls.split_off(MAX_ACS_URLS.min(urls.len()));
        self.notes.decisions.extend(names("too many ACS URLs", lost.iter().map(String::as_str)));
        self.entry["saml"]["acsUrls"] = urls.into();
        let logout = self.attribute("saml_single_logout_service_url_redirect");
        if let Some(url) = logout.and_then(|url| self.url("logout URL", &url)) {
            self.entry["saml"]["sloUrl"] = url.into();
        }
        for (field, option) in [("defaultRelayState", "relay_state"), ("startName", "url_name")] {
            if let Some(value) = self.attribute(&format!("saml_idp_initiated_sso_{option}")) {
                self.entry["saml"][field] = value.trim().into();
            }
        }
        Ok(())
    }

    fn add_certificates(&mut self) {
        let options = &self.client["attributes"];
        let read = |name: &str| Certificate::from_pem(&pem("CERTIFICATE", &options[name])?);
        if let Some(certificate) = read("saml.signing.certificate") {
            self.entry["saml"]["certificates"] = json!([certificate.to_pem()]);
            self.entry["saml"]["requireSignedRequests"] =
                is_on(&options["saml.client.signature"]).into();
        } else if is_on(&options["saml.client.signature"]) {
            self.close("signed requests without a usable certificate");
        }
        if is_on(&options["saml.encrypt"]) {
            match read("saml.encryption.certificate").filter(Certificate::allows_encryption) {
                Some(it) => self.entry["saml"]["encryptionCertificate"] = it.to_pem().into(),
                None => self.close("encryption without a usable certificate"),
            }
        }
    }

    fn add_name_id(&mut self, mappers: &Mappers<'_>, all: &[&Value]) -> Result<(), &'static str> {
        let format = self.attribute("saml_name_id_format").unwrap_or_else(|| "username".into());
        let end_of_uri = match format.as_str() {
            "username" => "unspecified",
            "email" => "emailAddress",
            same @ ("persistent" | "transient") => same,
            _ => return Err("its format is unknown"),
        };
        self.entry["saml"]["nameId"] = json!(format);
        if !self.has("saml_force_name_id_format") {
            self.entry["saml"]["strictNameIdFormat"] = true.into();
            self.notes.decide(format!(
                "it does not force its NameID format; Janua refuses a request for another than {format}; in that case, set the requested one and export again"
            ));
        }
        let mapper = all.iter().find(|it| {
            it["config"]["mapper.nameid.format"].as_str().is_some_and(|it| it.ends_with(end_of_uri))
        });
        let source = match mapper {
            Some(it) if it["protocolMapper"] == "saml-user-attribute-nameid-mapper" => {
                it["config"]["user.attribute"].as_str().unwrap_or_default()
            }
            Some(_) => return Err("its mapper has no translation"),
            None => format.as_str(),
        };
        if source == "email" && !is_true(&self.realm["verifyEmail"]) {
            self.entry["requireVerifiedEmail"] = true.into();
            self.notes.decide("its NameID needs a verified email address; configure SMTP, so that users can verify theirs");
        }
        let read = |name: &str| {
            mappers.attribute(&json!({ "user.attribute": name })).map(|it| it.expression)
        };
        let value = match source {
            "username" if is_true(&self.realm["registrationEmailAsUsername"]) => {
                EMAIL_AS_USERNAME.into()
            }
            "username" if mappers.realm.keeps_former_usernames() => read(source)?,
            "persistent" if mapper.is_none() => {
                let [own, shared] =
                    [mappers.client_id, "*"].map(|it| read(&format!("{NAME_ID_PREFIX}{it}")));
                format!("[{}, {}, {}].filter(v, v != null)[0]", own?, shared?, read("id")?)
            }
            _ if mapper.is_none() => return Ok(()),
            "username" => "user.username.contains('@') ? null : user.username".into(),
            "email" => "user.emailVerified ? user.email : null".into(),
            "firstName" | "lastName" => return Err("users can choose its value"),
            _ => read(source)?,
        };
        Expression::compile(&value, false).map_err(|_| "its expression is too long")?;
        self.entry["saml"]["nameIdValue"] = value.into();
        Ok(())
    }

    /// Adds one attribute for each name, with the values of all its mappers.
    fn add_attributes(&mut self, mappers: &Mappers<'_>, all: &[&Value]) {
        let mut found: Vec<(String, &Value, Vec<Part>)> = Vec::new();
        for mapper in all {
            let config = &mapper["config"];
            let title = mapper["name"].as_str().unwrap_or_default();
            let name = text(&config["attribute.name"]).unwrap_or_default();
            let position = found.iter().position(|(other, ..)| *other == name);
            match (mappers.translate_saml(mapper, all), position) {
                (Ok(parts), _) if parts.is_empty() => {}
                (Ok(parts), Some(index)) => found[index].2.extend(parts),
                (Ok(parts), None) if !name.is_empty() && found.len() < MAX_CLAIMS => {
                    found.push((name, config, parts));
                }
                (Ok(_), None) => {
                    self.notes.push(format!("mapper {title}: its attribute has no name or no room"))
                }
                (Err(reason), _) => self.notes.push(format!("mapper {title}: {reason}")),
            }
        }
        let notes = &mut *self.notes;
        let attributes = found.into_iter().filter_map(|(name, config, mut parts)| {
            parts.dedup_by(|one, other| one.expression == other.expression);
            let is_joined = parts.len() > 1;
            for part in &mut parts {
                part.path = vec![name.clone()];
                if is_joined && !part.is_list {
                    part.expression = format!("[{}].filter(v, v != null)", part.expression);
                }
            }
            let format = match config["attribute.nameformat"].as_str() {
                Some("URI Reference") => "uri",
                Some("Unspecified") => "unspecified",
                _ => "basic",
            };
            let value = expression_of(&name, &parts, false, notes)?;
            let label = text(&config["friendly.name"]);
            Some(json!({ "name": name, "value": value, "nameFormat": format, "friendlyName": label }))
        });
        self.entry["saml"]["attributes"] = attributes.collect();
    }
}
