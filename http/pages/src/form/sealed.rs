//! Cookies that only the nodes of the cluster can read and write. They let a page follow a form without a record, which a
//! stranger could make the node store.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderMap;
use http::header::SET_COOKIE;
use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_http::app::App;
use janua_http::browser::cookies;
use janua_http::error::Error;
use janua_http::response::output::Response;

/// The name of a sealed cookie. All tenants of a host share it, so each entry must name who may read it.
pub(super) struct SealedCookie(pub &'static str);

impl SealedCookie {
    /// Returns the content of the cookie in a request, if the cluster has sealed it.
    pub fn open(&self, app: &App, headers: &HeaderMap) -> Option<Vec<u8>> {
        let value = cookies::get(headers, &cookies::name(self.0, app.settings.is_https()))?;
        let encrypted: Encrypted = codec::decode(&URL_SAFE_NO_PAD.decode(value).ok()?).ok()?;
        app.runtime().ok()?.transient_key(self.0).decrypt(&[], &encrypted).ok()
    }

    /// Sets the cookie for a number of seconds.
    pub fn set(
        &self,
        app: &App,
        response: &mut Response,
        content: &[u8],
        seconds: u64,
    ) -> Result<(), Error> {
        let key = app.runtime()?.transient_key(self.0);
        let encrypted = key.encrypt(app.services.clock.random(), &[], content);
        let bytes = encrypted.and_then(|it| codec::encode(&it)).map_err(Error::internal)?;
        let is_https = app.settings.is_https();
        let name = cookies::name(self.0, is_https);
        let mut line = cookies::set(&name, &URL_SAFE_NO_PAD.encode(bytes), seconds, is_https)
            .ok_or_else(|| Error::internal("a sealed cookie is no valid header"))?;
        line.set_sensitive(true);
        response.headers_mut().append(SET_COOKIE, line);
        Ok(())
    }
}
