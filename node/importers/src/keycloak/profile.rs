//! The user profile of a realm: the values that users may choose, and the fields that they may change.

use serde_json::Value;

use super::realm::{is_true, texts};
use crate::user::{elements, embedded_json};

/// The validators that only check the form of a value.
const USUAL_VALIDATORS: [&str; 6] = [
    "email",
    "length",
    "multivalued",
    "person-name-prohibited-characters",
    "up-username-not-idn-homograph",
    "username-prohibited-characters",
];

/// The values of `account.editable`, each with its attributes.
const FIELDS: [(&str, &[&str]); 5] = [
    ("email", &["email"]),
    ("name", &["firstName", "lastName"]),
    ("avatar", &["picture"]),
    ("phoneNumber", &["phoneNumber"]),
    ("metadata", &[]),
];

/// A user profile: null for the default one, and a text for one that is no JSON.
pub struct Profile(Value);

impl Profile {
    /// Reads the profile. Versions before 24 store it in pieces.
    pub fn of(realm: &Value) -> Self {
        let config =
            &realm["components"]["org.keycloak.userprofile.UserProfileProvider"][0]["config"];
        let pieces = (0..).map_while(|index| config[format!("config-piece-{index}")][0].as_str());
        let text: String = texts(&config["kc.user.profile.config"]).chain(pieces).collect();
        Self(embedded_json(&text.into()))
    }

    /// The attributes whose validators may keep a visitor from registering.
    pub fn restricted(&self) -> Vec<&str> {
        let names = elements(&self.0["attributes"]).iter().filter_map(|attribute| {
            let name = attribute["name"].as_str()?;
            let is_needed =
                matches!(name, "email" | "username") || !attribute["required"].is_null();
            let mut validators = attribute["validations"].as_object()?.keys();
            (is_needed && validators.any(|it| !USUAL_VALIDATORS.contains(&it.as_str())))
                .then_some(name)
        });
        names.chain(self.0.is_string().then_some("email")).collect()
    }

    /// The fields that users may change without a rule that Janua lacks.
    pub fn editable(&self, realm: &Value) -> Vec<&'static str> {
        let mut fixed = self.restricted();
        let read_only = elements(&self.0["attributes"]).iter().filter(|attribute| {
            let permissions = &attribute["permissions"];
            !permissions.is_null() && !texts(&permissions["edit"]).any(|party| party == "user")
        });
        fixed.extend(read_only.filter_map(|attribute| attribute["name"].as_str()));
        if is_true(&realm["registrationEmailAsUsername"]) && !is_true(&realm["editUsernameAllowed"])
        {
            fixed.push("email");
        }
        let fields =
            FIELDS.into_iter().filter(|(_, names)| !names.iter().any(|it| fixed.contains(it)));
        fields.map(|(field, _)| field).collect()
    }
}
