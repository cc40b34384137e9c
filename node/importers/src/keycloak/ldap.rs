//! A user federation of Keycloak as an entry of the section `ldapConnections`.

use janua_ldap_actors::PERMANENT_IDS;
use janua_ldap_state::Preset;
use serde_json::{Value, json};

use super::realm::{Realm, is_off, names};
use super::roles::group_name;
use crate::export::Notes;
use crate::user::{elements, text};

const MAPPERS: &str = "org.keycloak.storage.ldap.mappers.LDAPStorageMapper";

/// Settings without a translation: their name, their value, and the note.
const LOST_SETTINGS: [(&str, &str, &str); 4] = [
    ("editMode", "WRITABLE", "edit mode WRITABLE; Janua only reads the directory"),
    ("editMode", "UNSYNCED", "edit mode UNSYNCED; Janua uses the directory's passwords"),
    ("allowKerberosAuthentication", "true", "Kerberos"),
    (
        "trustEmail",
        "true",
        "trust of email addresses; with `trustEmail`, an entry also takes the local account with its address",
    ),
];

/// Returns the entry of a provider, or the reason why it has none.
pub fn translate(
    provider: &Value,
    realm: &Realm,
    notes: &mut Notes,
) -> Result<Value, &'static str> {
    if provider["providerId"] != "ldap" {
        return Err("it is not an LDAP provider");
    }
    let get = |name: &str| setting(provider, name);
    let is = |name: &str, value: &str| get(name).as_deref() == Some(value);
    let urls = get("connectionUrl").ok_or("it has no connection URL")?;
    let bind_dn = get("bindDn").ok_or("it binds anonymously, and Janua needs a service account")?;
    let users = search(provider, "usersDn", "userObjectClasses", "customUserSearchFilter");
    let users = users.ok_or("it has no users DN")?;
    let mut entry = json!({
        "preset": preset(provider),
        "urls": Vec::from_iter(urls.split_whitespace()),
        "bindDn": bind_dn,
        "bindPassword": bind_password(provider, notes),
        "users": users,
    });
    if let Some(attribute) = get("usernameLDAPAttribute") {
        entry["attributes"]["username"] = json!(attribute);
    }
    match get("uuidLDAPAttribute") {
        Some(name) if has_permanent_ids(provider) => entry["attributes"]["id"] = json!(name),
        Some(name) => notes
            .push(format!("id attribute {name}: is not permanent; its users receive a new sub")),
        None => {}
    }
    // Janua searches the whole subtree, which may have more users.
    let is_wider = !is("searchScope", "2");
    if is_wider {
        notes.decide(
            "search of one level; the connection is disabled until you have checked the subtree, and set `enabled: true` in the file",
        );
    }
    let protected = &realm.users.protected_federations;
    // A realm that was written by hand may have no id for the provider.
    let loses_protection = protected.iter().any(|(id, has_ids)| {
        provider["id"].as_str().is_none_or(|own| own == id)
            && !(*has_ids && has_permanent_ids(provider))
    });
    if loses_protection {
        notes.decide("second factors or the disabled state of its users; the connection is disabled until its filter \
             excludes disabled users, `login.mfa` protects the others, and you set `enabled: true` in the file");
    }
    if is_wider || loses_protection || is("enabled", "false") || is_off(&realm.fields["enabled"]) {
        entry["enabled"] = json!(false);
    }
    if urls.contains("ldap://") && !is("startTls", "true") {
        notes.push("LDAP without TLS; Janua uses StartTLS, except on loopback".into());
    }
    if is("importEnabled", "false") {
        notes.push("Keycloak has no copies of its users; they receive a new sub".into());
    }
    let lost = LOST_SETTINGS.into_iter().filter(|(name, value, _)| is(name, value));
    notes.extend(lost.map(|(_, _, note)| note.to_owned()));
    add_mappers(&mut entry, elements(&provider["subComponents"][MAPPERS]), notes);
    Ok(entry)
}

fn preset(provider: &Value) -> Preset {
    match setting(provider, "vendor").as_deref() {
        Some("ad") => Preset::ActiveDirectory,
        Some("rhds") => Preset::FreeIpa,
        _ => Preset::OpenLdap,
    }
}

/// True if `LDAP_ID` of the provider's users is an id by which Janua knows entries.
pub fn has_permanent_ids(provider: &Value) -> bool {
    setting(provider, "uuidLDAPAttribute")
        .is_none_or(|name| PERMANENT_IDS.iter().any(|known| known.eq_ignore_ascii_case(&name)))
}

/// The keys of `appMetadata` that a provider writes, each with true for a list.
pub fn attributes(provider: &Value) -> Vec<(String, bool)> {
    let mut entry = Value::Null;
    add_mappers(&mut entry, elements(&provider["subComponents"][MAPPERS]), &mut Notes::default());
    let mapping = entry["attributes"]["appMetadata"].as_object().into_iter().flatten();
    let is_list =
        |name: &Value| preset(provider).is_multi_valued(name.as_str().unwrap_or_default());
    mapping.map(|(key, name)| (key.clone(), is_list(name))).collect()
}

/// The path of a group below the place where Keycloak keeps its copies of the provider's groups, if it is there.
pub fn place_of_group<'a>(provider: &Value, name: &'a str) -> Option<&'a str> {
    let mappers = elements(&provider["subComponents"][MAPPERS]).iter();
    mappers.filter(|mapper| mapper["providerId"] == "group-ldap-mapper").find_map(|mapper| {
        let path = setting(mapper, "groups.path").unwrap_or_default();
        match group_name(&path).trim_end_matches('/') {
            "" => Some(name),
            parent => name.strip_prefix(parent)?.strip_prefix('/'),
        }
    })
}

fn setting(component: &Value, name: &str) -> Option<String> {
    text(&component["config"][name][0])
}

/// The password, or a reference to a variable if the export hides it.
fn bind_password(provider: &Value, notes: &mut Notes) -> Value {
    let password = provider["config"]["bindCredential"][0].as_str().unwrap_or_default();
    if !password.trim_matches('*').is_empty() && !password.contains("${") {
        return json!(password);
    }
    let name = provider["name"].as_str().unwrap_or_default().to_ascii_uppercase();
    let name = name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    let variable = format!("LDAP_PASSWORD_{name}");
    notes.decide(format!("bind credential: is hidden; set {variable} for `janua apply`"));
    json!({ "env": variable })
}

/// Builds a search from the settings with these names. An entry needs all classes, and must match the filter.
fn search(component: &Value, base: &str, classes: &str, filter: &str) -> Option<Value> {
    let base = setting(component, base)?;
    let classes = setting(component, classes).unwrap_or_default();
    let classes = classes.split(',').map(str::trim).filter(|class| !class.is_empty());
    let classes = classes.map(|class| format!("(objectClass={class})"));
    let terms: String = classes.chain(setting(component, filter)).collect();
    let mut search = json!({ "baseDn": base });
    if !terms.is_empty() {
        search["filter"] = json!(format!("(&{terms})"));
    }
    Some(search)
}

fn add_mappers(entry: &mut Value, mappers: &[Value], notes: &mut Notes) {
    let mut lost = Vec::new();
    for mapper in mappers {
        let field = setting(mapper, "user.model.attribute");
        let attribute = setting(mapper, "ldap.attribute");
        match (mapper["providerId"].as_str().unwrap_or_default(), field.zip(attribute)) {
            ("user-attribute-ldap-mapper", Some((field, attribute))) => match field.as_str() {
                "createTimestamp" | "modifyTimestamp" => {}
                "username" | "email" | "firstName" | "lastName" => {
                    entry["attributes"][&field] = json!(attribute);
                }
                "enabled" => {
                    entry["enabled"] = json!(false);
                    notes.decide(format!("account state in {attribute}; the connection is disabled until its filter checks it"));
                }
                _ => entry["attributes"]["appMetadata"][&field] = json!(attribute),
            },
            ("group-ldap-mapper", _) if entry.get("groups").is_none() => {
                let groups =
                    search(mapper, "groups.dn", "group.object.classes", "groups.ldap.filter");
                entry["groups"] = json!(groups);
                notes.push("options of the group mapper; nested groups count, and a name has no path".into());
            }
            ("role-ldap-mapper", _) => notes.decide(format!(
                "role mapper {}: users keep their present roles, and the directory no longer adds or removes one",
                mapper["name"].as_str().unwrap_or_default()
            )),
            // The preset reads the state of an account.
            ("msad-user-account-control-mapper", _) if entry["preset"] == "activeDirectory" => {}
            ("msad-user-account-control-mapper" | "msad-lds-user-account-control-mapper", _) => {
                entry["enabled"] = json!(false);
                notes.decide("account state; the connection is disabled until its filter checks it");
            }
            _ => lost.extend(mapper["name"].as_str()),
        }
    }
    notes.extend(names("mappers", lost));
}
