//! The identity headers of an accepted request.
//!
//! Invariant: every identity header is sent, even if it is empty. If one were missing, some proxies would
//! pass the visitor's own header of that name on to the application.

use http::HeaderName;
use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims::CustomClaims;
use janua_openid_state::{UserClaims, scopes};
use janua_state::identity::tenants::claims::ClaimDefinition;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::{Map, Value};

use super::{ProxiedSite, SCOPES};
use crate::custom_claims::{TokenParties, to_text};

/// The headers of every client.
static STANDARD: [HeaderName; 6] = [
    HeaderName::from_static("remote-user"),
    HeaderName::from_static("remote-username"),
    HeaderName::from_static("remote-email"),
    HeaderName::from_static("remote-name"),
    HeaderName::from_static("remote-groups"),
    HeaderName::from_static("remote-impersonator"),
];

/// Maximum size of all identity headers. With the common headers, a response then has at most 3 KiB.
const MAX_BYTES: usize = 2300;

/// Maximum size of `Remote-Name`, which the user chooses.
const MAX_NAME_BYTES: usize = 600;

/// The characters that are encoded in a text, besides those outside ASCII.
const IN_TEXT: &AsciiSet = &CONTROLS.add(b'%');

/// The same for an item of a list, which must not pass for two. The claim `groups` encodes the same ones.
const IN_ITEM: &AsciiSet = &IN_TEXT.add(b',').add(b';').add(b'|').add(b'"').add(b'\\');

/// Names with their values, which are printable ASCII.
pub type IdentityHeaders = Vec<(HeaderName, String)>;

fn encode(text: &str, characters: &'static AsciiSet) -> String {
    utf8_percent_encode(text, characters).to_string()
}

/// Joins the first encoded parts that fit into `max` bytes, and subtracts them from the room.
fn fit(
    room: &mut usize,
    max: usize,
    parts: impl IntoIterator<Item = String>,
    separator: &str,
) -> String {
    let mut joined = String::new();
    for part in parts {
        let separator = if joined.is_empty() { "" } else { separator };
        if joined.len() + separator.len() + part.len() > max.min(*room) {
            break;
        }
        joined.extend([separator, &part]);
    }
    *room -= joined.len();
    joined
}

/// The encoded parts of a result: one for each item of a list, and none for `null`.
fn encode_result(value: Option<Value>) -> Vec<String> {
    match value {
        None => Vec::new(),
        Some(Value::Array(all)) => {
            all.into_iter().map(|it| encode(&to_text(it), IN_ITEM)).collect()
        }
        Some(one) => vec![encode(&to_text(one), IN_TEXT)],
    }
}

impl ProxiedSite {
    fn header_names(&self) -> impl Iterator<Item = &str> {
        let own = self.settings.headers.keys().map(String::as_str);
        STANDARD.iter().map(HeaderName::as_str).chain(own)
    }

    /// True for an identity header in any spelling, such as `Remote_User`. CGI-style servers merge the spellings.
    pub fn is_identity_header(&self, sent: &HeaderName) -> bool {
        let fold =
            |byte: u8| if byte.is_ascii_alphanumeric() { byte.to_ascii_lowercase() } else { b'-' };
        self.header_names().any(|name| name.bytes().map(fold).eq(sent.as_str().bytes().map(fold)))
    }

    pub(super) async fn headers(
        &self,
        user: &UserClaims,
        groups: &[String],
    ) -> Result<IdentityHeaders, RequestError> {
        let profile = &user.profile;
        let client = &self.client.settings;
        let allows = |scope: &str| !self.client.is_denied_scope(scope);
        let replaces = |name: &str| client.claims.iter().any(|claim| claim.name == name);
        let has_claims = replaces("groups") || replaces("preferred_username");
        // Anybody can register with the address of another person.
        let email = profile.email().unwrap_or_default();
        let is_proven = |text: &String| profile.email_verified || text != email;
        let mut username =
            allows(scopes::PROFILE).then(|| client.username.of(profile)).filter(is_proven);
        let mut values = Map::new();
        if has_claims || !self.settings.headers.is_empty() {
            let claims = if has_claims { client.claims.as_slice() } else { &[] };
            let name = username.clone().unwrap_or_default();
            values = Box::pin(self.evaluate(user, name, claims)).await?;
        }
        let groups = if replaces("groups") {
            encode_result(values.remove("groups"))
        } else {
            // The values of the claim are encoded, except for the characters outside ASCII.
            groups.iter().map(|name| encode(name, CONTROLS)).collect()
        };
        if replaces("preferred_username") {
            username = values.remove("preferred_username").map(to_text).filter(is_proven);
        }

        let names: usize = self.header_names().map(|name| name.len() + ": \r\n".len()).sum();
        let room = &mut MAX_BYTES.saturating_sub(names);
        let id = profile.id.to_string();
        let actor = user.impersonation.as_ref();
        let [id, actor, username, email] = [
            Some(id.as_str()),
            actor.map(|(actor, _)| actor.as_str()),
            username.as_deref(),
            (profile.email_verified && allows(scopes::EMAIL)).then_some(email),
        ]
        .map(|text| fit(room, MAX_BYTES, text.map(|text| encode(text, IN_TEXT)), ""));
        let mut headers = Vec::with_capacity(STANDARD.len() + self.settings.headers.len());
        for name in self.settings.headers.keys() {
            let items = encode_result(values.remove(name));
            let name = HeaderName::try_from(name.as_str())
                .map_err(|_| RequestError::unavailable("a stored header has an invalid name"))?;
            headers.push((name, fit(room, MAX_BYTES, items, ",")));
        }
        let parts = [&profile.first_name, &profile.last_name].into_iter().flatten();
        let parts = parts.filter(|_| allows(scopes::PROFILE));
        let parts = parts.map(|part| part.trim()).filter(|part| !part.is_empty());
        let name = fit(room, MAX_NAME_BYTES, parts.map(|part| encode(part, IN_TEXT)), " ");
        let groups = fit(room, MAX_BYTES, groups, ",");
        headers.extend(STANDARD.iter().cloned().zip([id, username, email, name, groups, actor]));
        Ok(headers)
    }

    /// Evaluates some claims of the client, and its own headers. A failed expression has no value.
    async fn evaluate(
        &self,
        user: &UserClaims,
        username: String,
        claims: &[ClaimDefinition],
    ) -> Result<Map<String, Value>, RequestError> {
        let define = |(name, value): (&String, &String)| ClaimDefinition::new(name, value);
        let headers: Vec<_> = self.settings.headers.iter().map(define).collect();
        // The user can change the scopes of the authorization request, so those do not count.
        let mut scopes = self.client.settings.default_scopes.clone();
        scopes.extend(SCOPES.map(String::from));
        scopes.retain(|name| !self.client.is_denied_scope(name));
        let parties = TokenParties {
            client: &self.client,
            resource: None,
            user: Some(user),
            scopes: &scopes,
        };
        let mut inputs = parties.inputs(None);
        inputs.username = Some(username);
        // The two lists need different places in the cache.
        let owner = *self.client.id.as_bytes();
        let lists = [(owner, claims), (owner.map(|byte| !byte), headers.as_slice())];
        let results = CustomClaims::of(&self.provider.tenant).build(&lists, &inputs).await?;
        let mut values = Map::new();
        results.add_to(&mut values, None);
        Ok(values)
    }
}
