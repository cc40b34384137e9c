//! The identity headers of an accepted request.
//!
//! Invariant: every identity header is sent, even if it is empty. If one were missing, some proxies would
//! pass the visitor's own header of that name on to the application.
//!
//! Invariant: every value is sent whole, or the request is refused. Otherwise a user with many groups would
//! pass a rule of the application that excludes one of them.

use http::HeaderName;
use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims::{ClaimResults, CustomClaims};
use janua_openid_state::{Groups, UserClaims, scopes};
use janua_state::identity::tenants::claims::ClaimDefinition;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::{Map, Value};

use super::{ProxiedSite, SCOPES, VisitorCheck};
use crate::custom_claims::{TokenParties, to_text};

const USERNAME: &str = "remote-username";
const GROUPS: &str = "remote-groups";

/// The headers of every client.
static STANDARD: [HeaderName; 6] = [
    HeaderName::from_static("remote-user"),
    HeaderName::from_static(USERNAME),
    HeaderName::from_static("remote-email"),
    HeaderName::from_static("remote-name"),
    HeaderName::from_static(GROUPS),
    HeaderName::from_static("remote-impersonator"),
];

/// Maximum size of all identity headers. With the common headers, a response then has at most 3 KiB.
const MAX_BYTES: usize = 2300;

/// The characters that are encoded in a text, besides those outside ASCII.
const IN_TEXT: &AsciiSet = &CONTROLS.add(b'%');

/// The same for an item of a list, which must not pass for two. The claim `groups` encodes the same ones.
const IN_ITEM: &AsciiSet = &IN_TEXT.add(b',').add(b';').add(b'|').add(b'"').add(b'\\');

/// Names with their values, which are printable ASCII.
pub type IdentityHeaders = Vec<(HeaderName, String)>;

fn encode(text: &str, characters: &'static AsciiSet) -> String {
    utf8_percent_encode(text, characters).to_string()
}

/// Encodes a result. The items of a list are joined by commas, and `null` is empty.
fn encode_result(value: Option<Value>) -> String {
    match value {
        None => String::new(),
        Some(Value::Array(all)) => {
            all.into_iter().map(|it| encode(&to_text(it), IN_ITEM)).collect::<Vec<_>>().join(",")
        }
        Some(one) => encode(&to_text(one), IN_TEXT),
    }
}

/// Accepts a request if its headers fit. Otherwise it names the largest one.
fn accept_if_fitting(headers: IdentityHeaders) -> VisitorCheck {
    let size =
        |(name, value): &(HeaderName, String)| name.as_str().len() + ": \r\n".len() + value.len();
    match headers.iter().max_by_key(|header| size(header)) {
        Some((name, _)) if headers.iter().map(size).sum::<usize>() > MAX_BYTES => {
            VisitorCheck::TooLarge(name.to_string())
        }
        _ => VisitorCheck::Accepted(headers),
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

    /// Returns the result for an admitted user: the headers, or the name of one that does not fit.
    pub(super) async fn identify(
        &self,
        user: &UserClaims,
        groups: Groups,
    ) -> Result<VisitorCheck, RequestError> {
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
            let results = Box::pin(self.evaluate(user, name, claims)).await?;
            if let Some(header) = results.exceeding_limit().find_map(|name| self.header_of(name)) {
                return Ok(VisitorCheck::TooLarge(header.to_ascii_lowercase()));
            }
            results.add_to(&mut values, None);
        }
        let groups = if replaces("groups") {
            encode_result(values.remove("groups"))
        } else if groups.has_overage {
            return Ok(VisitorCheck::TooLarge(GROUPS.into()));
        } else {
            // The values of the claim are encoded, except for the characters outside ASCII.
            encode(&groups.values.join(","), CONTROLS)
        };
        if replaces("preferred_username") {
            username = values.remove("preferred_username").map(to_text).filter(is_proven);
        }

        let parts = [&profile.first_name, &profile.last_name].into_iter().flatten();
        let parts = parts.filter(|_| allows(scopes::PROFILE));
        let parts: Vec<_> = parts.map(|part| part.trim()).filter(|part| !part.is_empty()).collect();
        let [id, username, email, name, actor] = [
            Some(profile.id.to_string().as_str()),
            username.as_deref(),
            (profile.email_verified && allows(scopes::EMAIL)).then_some(email),
            Some(parts.join(" ").as_str()),
            user.impersonation.as_ref().map(|(actor, _)| actor.as_str()),
        ]
        .map(|text| encode(text.unwrap_or_default(), IN_TEXT));
        let mut headers = Vec::with_capacity(STANDARD.len() + self.settings.headers.len());
        headers.extend(STANDARD.iter().cloned().zip([id, username, email, name, groups, actor]));
        for name in self.settings.headers.keys() {
            let value = encode_result(values.remove(name));
            let name = HeaderName::try_from(name.as_str())
                .map_err(|_| RequestError::unavailable("a stored header has an invalid name"))?;
            headers.push((name, value));
        }
        Ok(accept_if_fitting(headers))
    }

    /// The header that carries the result of an expression, if there is one.
    fn header_of<'a>(&self, name: &'a str) -> Option<&'a str> {
        match name {
            "groups" => Some(GROUPS),
            "preferred_username" => Some(USERNAME),
            _ => self.settings.headers.contains_key(name).then_some(name),
        }
    }

    /// Evaluates some claims of the client, and its own headers. A failed expression has no value.
    async fn evaluate(
        &self,
        user: &UserClaims,
        username: String,
        claims: &[ClaimDefinition],
    ) -> Result<ClaimResults, RequestError> {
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
        CustomClaims::of(&self.provider.tenant).build(&lists, &inputs).await
    }
}
