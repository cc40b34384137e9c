//! The code flow that ends with a cookie, and the logout.
//!
//! Decision: starting a login stores nothing, so anonymous requests cause no writes. `state` contains the
//! page to return to, and the PKCE verifier derives from `state` and a cookie. All tabs can share that
//! cookie, and a browser without it cannot redeem the code.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::encryption::mac;
use janua_base::pkce::{Challenge, Proof};
use janua_base::secret::{Purpose, Secret};
use janua_openid_state::{Family, RedeemCode, RevokeFamily};
use percent_encoding::{AsciiSet, CONTROLS, percent_encode};
use subtle::ConstantTimeEq;
use url::form_urlencoded::Serializer;

use super::{ProxiedSite, SCOPES};
use crate::OAuthError;

/// Maximum length of the page to return to. The redirect to the login then fits into 3 KiB.
const MAX_PAGE_BYTES: usize = 1200;

const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'\\');

/// The content of the parameter `state`.
pub struct LoginState {
    nonce: [u8; 12],
    /// Digest of the other fields, keyed with the binding cookie.
    tag: [u8; 32],
    /// Path and query of the page to return to.
    pub page: String,
}

/// Returns a text that cannot leave the origin to which it is appended. A long one loses its query, then its path.
fn local_page(uri: &[u8]) -> String {
    let uri = percent_encode(uri, ESCAPED).to_string();
    let is_local = |page: &str| page.starts_with('/') && !page.starts_with("//");
    let pages = [uri.as_str(), uri.split('?').next().unwrap_or_default()];
    pages.into_iter().find(|it| is_local(it) && it.len() <= MAX_PAGE_BYTES).unwrap_or("/").into()
}

impl LoginState {
    /// Parses the parameter. It verifies nothing.
    pub fn parse(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (nonce, rest) = bytes.split_first_chunk()?;
        let (tag, page) = rest.split_first_chunk()?;
        Some(Self { nonce: *nonce, tag: *tag, page: local_page(page) })
    }

    fn encode(&self) -> String {
        URL_SAFE_NO_PAD.encode([&self.nonce[..], &self.tag[..], self.page.as_bytes()].concat())
    }

    fn derive(&self, binding: &str, label: &str) -> [u8; 32] {
        mac(binding.as_bytes(), &[label.as_bytes(), &self.nonce[..], self.page.as_bytes()].concat())
    }

    fn challenge(&self, binding: &str) -> Challenge {
        Challenge::of(&URL_SAFE_NO_PAD.encode(self.derive(binding, "verifier")))
    }
}

impl ProxiedSite {
    /// Returns the URL of the login for a page, and the binding cookie. A browser keeps the cookie that it has.
    pub fn start_login(&self, uri: &[u8], binding: Option<&str>) -> (String, Secret) {
        let clock = &self.provider.tenant.node().clock;
        let known = binding.and_then(|text| URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok());
        let binding = URL_SAFE_NO_PAD.encode(known.unwrap_or_else(|| clock.random::<32>()));
        let mut state = LoginState { nonce: clock.random(), tag: [0; 32], page: local_page(uri) };
        state.tag = state.derive(&binding, "tag");
        let query = Serializer::new(String::new())
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.client.client_id())
            .append_pair("redirect_uri", &self.settings.callback())
            .append_pair("scope", &SCOPES.join(" "))
            .append_pair("state", &state.encode())
            .append_pair("code_challenge", &state.challenge(&binding).encode())
            .append_pair("code_challenge_method", Challenge::METHOD)
            .finish();
        (format!("{}?{query}", self.provider.endpoint("authorize")), Secret::given(&binding))
    }

    /// Exchanges a code for a cookie. Returns `None` if the code is invalid, or is that of another browser.
    pub async fn finish_login(
        &self,
        context: &Context,
        state: &LoginState,
        code: &str,
        binding: &str,
    ) -> Result<Option<Secret>, RequestError> {
        let secret = Secret::given(code);
        let is_bound = bool::from(state.tag.ct_eq(&state.derive(binding, "tag")));
        if !is_bound || secret.tenant(Purpose::ClientCode).is_none() {
            return Ok(None);
        }
        let redeem = |family| RedeemCode {
            code: secret.hash(),
            client: self.client.id,
            redirect_uri: Some(self.settings.callback()),
            proof: Proof::Verifier(state.challenge(binding)),
            is_for_cookie: true,
            family,
        };
        match self.provider.start_family(context, None, None, redeem).await {
            Ok((_, token)) => Ok(Some(token.text_as(Purpose::ForwardCookie))),
            Err(OAuthError::Rejected(..)) => Ok(None),
            Err(OAuthError::Request(error)) => Err(error),
        }
    }

    /// Ends the family of a cookie, if there is one. Returns the URL at which the browser's session ends.
    pub async fn log_out(
        &self,
        context: &Context,
        family: Option<&Family>,
    ) -> Result<String, RequestError> {
        if let Some(key) = family.map(Family::key) {
            let prepare = async { Ok(PreparedCommand::new(&RevokeFamily { key })?.sent_by(key.0)) };
            self.provider.tenant.propose_with(context, prepare).await?;
        }
        let after = self.client.settings.post_logout_redirect_uris.first();
        let query = Serializer::new(String::new())
            .append_pair("client_id", &self.client.client_id())
            .extend_pairs(after.map(|uri| ("post_logout_redirect_uri", uri)))
            .finish();
        Ok(format!("{}?{query}", self.provider.endpoint("logout")))
    }
}
