//! The metadata and the requests of a service provider.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bergshamra::c14n::escape::{escape_attr, escape_text};
use bergshamra::core::algorithm::RSA_OAEP;
use bergshamra::core::ns::DSIG;
use janua_base::timestamp::Timestamp;

use crate::encryption::CIPHERS;
use crate::metadata::POST_BINDING;
use crate::signer::{key_info, redirect_url};
use crate::xml::{ASSERTION, METADATA, PROTOCOL};
use crate::{Error, IdentityProvider, Signer};

/// The names of one service provider. A request has the first of each list; a response may have any.
#[derive(Debug, Clone, Copy)]
pub struct ServiceProvider<'a> {
    /// `entityID`: the issuer of requests and the audience of assertions.
    pub entity_ids: &'a [&'a str],
    /// The URLs of the assertion consumer service.
    pub acs_urls: &'a [&'a str],
}

/// The variable parts of an `AuthnRequest` (Core §3.4.1).
#[derive(Debug, Clone, Copy)]
pub struct AuthnRequest<'a> {
    /// `ID`: unpredictable, and beginning with a letter or `_`.
    pub id: &'a str,
    /// `RelayState`, of at most 80 bytes (Bindings §3.4.3).
    pub relay_state: &'a str,
    /// `ForceAuthn`: the user must log in again at the identity provider.
    pub forces_login: bool,
    /// The current time.
    pub now: Timestamp,
}

impl ServiceProvider<'_> {
    pub(crate) fn entity_id(&self) -> &str {
        self.entity_ids.first().copied().unwrap_or_default()
    }

    pub(crate) fn acs_url(&self) -> &str {
        self.acs_urls.first().copied().unwrap_or_default()
    }

    /// The metadata document (Metadata §2.4.4), with the certificate of the [`KeyPair`](crate::KeyPair).
    pub fn metadata(&self, certificate: &[u8]) -> String {
        let entity_id = escape_attr(self.entity_id());
        let mut services = String::new();
        // A provider that reads the metadata needs no alias, so the last URL is the default.
        for (index, url) in self.acs_urls.iter().rev().enumerate() {
            let url = escape_attr(url);
            let is_default = index == 0;
            services += &format!(
                r#"<md:AssertionConsumerService Binding="{POST_BINDING}" Location="{url}" index="{index}" isDefault="{is_default}"/>"#
            );
        }
        let key_info = key_info(certificate);
        let methods: String = (CIPHERS.iter().chain(&[RSA_OAEP]))
            .map(|method| format!("\n      <md:EncryptionMethod Algorithm=\"{method}\"/>"))
            .collect();
        format!(
            r#"<?xml version="1.0" encoding="UTF-8"?>
<md:EntityDescriptor xmlns:md="{METADATA}" xmlns:ds="{DSIG}" entityID="{entity_id}">
  <md:SPSSODescriptor protocolSupportEnumeration="{PROTOCOL}">
    <md:KeyDescriptor use="signing">
      {key_info}
    </md:KeyDescriptor>
    <md:KeyDescriptor use="encryption">
      {key_info}{methods}
    </md:KeyDescriptor>
    {services}
  </md:SPSSODescriptor>
</md:EntityDescriptor>
"#
        )
    }

    /// The URL that sends `request` to `idp` (Bindings §3.4.4). It is signed with `private_key`
    /// only if `idp` wants this.
    pub fn login_url(
        &self,
        private_key: &[u8],
        idp: &IdentityProvider,
        request: &AuthnRequest<'_>,
    ) -> Result<String, Error> {
        let signer = idp
            .wants_signed_requests
            .then(|| Signer::without_certificate(private_key))
            .transpose()?;
        let xml = self.request_xml(idp, request);
        redirect_url(&idp.sso_url, "SAMLRequest", &xml, Some(request.relay_state), signer.as_ref())
    }

    /// The form field `SAMLRequest` (Bindings §3.5.4). It contains a signature only if `idp` wants this.
    pub fn login_field(
        &self,
        private_key: &[u8],
        idp: &IdentityProvider,
        request: &AuthnRequest<'_>,
    ) -> Result<String, Error> {
        let mut xml = self.request_xml(idp, request);
        if idp.wants_signed_requests {
            xml = Signer::without_certificate(private_key)?.sign_xml(request.id, &xml)?;
        }
        Ok(STANDARD.encode(xml))
    }

    /// Decision: the request has no `RequestedAuthnContext`, and no `Format` in `NameIDPolicy`. Entra ID
    /// rejects passwordless users if it has the first, and ADFS rejects the second.
    fn request_xml(&self, idp: &IdentityProvider, request: &AuthnRequest<'_>) -> String {
        let [id, destination, acs_url] =
            [request.id, &idp.sso_url, self.acs_url()].map(escape_attr);
        let now = request.now;
        let issuer = escape_text(self.entity_id());
        let force = if request.forces_login { r#" ForceAuthn="true""# } else { "" };
        format!(
            "<samlp:AuthnRequest xmlns:samlp=\"{PROTOCOL}\" xmlns:saml=\"{ASSERTION}\" ID=\"{id}\" \
             Version=\"2.0\" IssueInstant=\"{now}\" Destination=\"{destination}\"{force} \
             ProtocolBinding=\"{POST_BINDING}\" AssertionConsumerServiceURL=\"{acs_url}\">\
             <saml:Issuer>{issuer}</saml:Issuer><samlp:NameIDPolicy AllowCreate=\"true\"/>\
             </samlp:AuthnRequest>"
        )
    }
}
