//! The settings that follow from the metadata of a SAML application.
//!
//! Invariant: metadata can request only attributes from a fixed list, which has no roles and no unverified
//! email addresses. The application writes its own metadata, and could otherwise decide which data about
//! users it receives.

use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims::MAX_CLAIMS;
use janua_openid_state::{AttributeFormat, NameIdFormat, Saml, SamlAttribute};
use janua_saml::identity_provider::NameIdFormat::{Email, Persistent, Transient, Unspecified};
use janua_saml::identity_provider::{Application, RequestedAttribute};

use crate::Provider;
use crate::error::shorten;
use crate::saml_rules::{MAX_NAME_BYTES, check_text};

/// Maximum number of requested attributes that a response names.
const MAX_REPORTED: usize = 50;

/// The part of an expression that the scope of the tenant replaces.
const SCOPE: &str = "SCOPE";

/// The usual attributes: their OIDs and [short names](short_name), and their expression.
///
/// Invariant: applications look up accounts by attributes such as `uid` and `mail`, so these contain only the
/// user id or a verified email address. With a value that users choose, such as the username, one could sign
/// in to another person's account at the application.
const USUAL_ATTRIBUTES: [(&str, &str); 7] = [
    ("0.9.2342.19200300.100.1.1 uid", "user.id"),
    ("1.3.6.1.4.1.5923.1.1.1.6 edupersonprincipalname eppn", "user.id + '@SCOPE'"),
    (
        "0.9.2342.19200300.100.1.3 1.2.840.113549.1.9.1 mail email emailaddress",
        "user.emailVerified ? user.email : null",
    ),
    ("2.5.4.42 givenname firstname", "user.firstName"),
    ("2.5.4.4 sn surname lastname familyname", "user.lastName"),
    (
        "2.16.840.1.113730.3.1.241 2.5.4.3 displayname cn commonname fullname",
        "[user.firstName, user.lastName].filter(n, n != null && n != '').join(' ')",
    ),
    (
        "1.3.6.1.4.1.5923.1.5.1.1 ismemberof memberof groups",
        "user.groups.filter(g, !g.startsWith('role:'))",
    ),
];

/// The end of a name in lower case, without the prefix of a URN or URL and without separators.
fn short_name(name: &str) -> String {
    let end = name.rsplit([':', '/']).next().unwrap_or_default().to_ascii_lowercase();
    end.strip_prefix("user.").unwrap_or(&end).replace(['_', '-', ' '], "")
}

/// The parsed metadata of an application.
pub struct SamlMetadata {
    application: Application,
    /// The scope of `eduPersonPrincipalName`.
    scope: String,
}

impl Provider {
    /// Parses the metadata of an application.
    ///
    /// # Errors
    ///
    /// An invalid `saml.metadataXml` for text that is no metadata of one service provider.
    pub async fn read_saml_metadata(&self, xml: String) -> Result<SamlMetadata, RequestError> {
        let read = move || Application::from_metadata(xml.as_bytes());
        let parsed = self.run_in_saml_pool(read).await?;
        let application =
            parsed.map_err(|error| RequestError::field("saml.metadataXml", error.to_string()))?;
        Ok(SamlMetadata { application, scope: self.saml_scope() })
    }
}

impl SamlMetadata {
    /// Replaces the entity id, the URLs and the signing certificates, and adds the required attributes.
    pub fn fill(&self, saml: &mut Saml) {
        let application = &self.application;
        saml.entity_id.clone_from(&application.entity_id);
        saml.acs_urls.clone_from(&application.acs_urls);
        saml.acs_indexes.clone_from(&application.acs_indexes);
        saml.certificates = application.certificates.iter().map(|it| it.to_pem()).collect();
        saml.slo_url.clone_from(&application.slo_url);
        for requested in application.attributes.iter().filter(|it| it.is_required) {
            if saml.attributes.len() < MAX_CLAIMS && !has_attribute(saml, requested) {
                saml.attributes.extend(self.usual_attribute(requested));
            }
        }
    }

    /// The entity id of the application.
    pub fn entity_id(&self) -> &str {
        &self.application.entity_id
    }

    /// The NameID of a new client. It is persistent, unless the application supports only another format.
    pub fn name_id(&self) -> NameIdFormat {
        let supported = &self.application.name_id_formats;
        let preferred = [Persistent, Unspecified, Email, Transient];
        match preferred.into_iter().find(|format| supported.iter().any(|it| it == format.uri())) {
            Some(Email) => NameIdFormat::Email,
            Some(Transient) => NameIdFormat::Transient,
            _ => NameIdFormat::Persistent,
        }
    }

    /// Describes each declaration that the settings of a client do not follow, with its remedy.
    pub fn ignored_by(&self, saml: &Saml) -> Vec<String> {
        let application = &self.application;
        let missing = application.attributes.iter().filter(|it| !has_attribute(saml, it));
        let mut notes = Vec::from_iter(missing.take(MAX_REPORTED).map(describe_missing));
        let supported = &application.name_id_formats;
        let own = format_of(saml.name_id).uri();
        let mut note_if = |is_ignored: bool, text: &str| {
            notes.extend(is_ignored.then(|| text.to_owned()));
        };
        note_if(
            !supported.is_empty()
                && !supported.iter().any(|it| it == own || it == Unspecified.uri()),
            &format!("The application does not list the NameID format {own}; check saml.nameId"),
        );
        note_if(
            application.has_logout_service && saml.slo_url.is_none(),
            "Janua sends logout responses only by Redirect; if the application accepts that, set saml.sloUrl",
        );
        note_if(
            application.has_other_consumers,
            "The ACS URLs for other bindings than HTTP-POST are ignored",
        );
        note_if(
            application.has_encryption_key && saml.encryption_certificate.is_none(),
            "The key for encryption is ignored; to encrypt assertions, set saml.encryptionCertificate",
        );
        note_if(
            application.has_key_without_certificate,
            "A key without an X.509 certificate is ignored; add its certificate to saml.certificates",
        );
        note_if(
            application.signs_requests && !saml.requires_signed_requests,
            "The signatures of login requests are ignored; to check them, set saml.requireSignedRequests",
        );
        notes
    }

    fn usual_attribute(&self, requested: &RequestedAttribute) -> Option<SamlAttribute> {
        let is_valid = |name: &String| check_text(name, MAX_NAME_BYTES).is_ok();
        let name = Some(requested.name.clone()).filter(is_valid)?;
        let short = short_name(&name);
        let (_, value) =
            USUAL_ATTRIBUTES.iter().find(|(names, _)| names.split(' ').any(|it| it == short))?;
        let name_format = match requested.name_format.as_deref().map(short_name).as_deref() {
            Some("uri") => AttributeFormat::Uri,
            Some("basic") => AttributeFormat::Basic,
            None if name.contains(':') => AttributeFormat::Uri,
            None => AttributeFormat::Basic,
            Some(_) => AttributeFormat::Unspecified,
        };
        Some(SamlAttribute {
            name,
            value: value.replace(SCOPE, &self.scope),
            name_format,
            friendly_name: requested.friendly_name.clone().filter(is_valid),
            has_user_input: false,
        })
    }
}

/// The format in which an assertion has a NameID of this kind.
pub(crate) const fn format_of(kind: NameIdFormat) -> janua_saml::identity_provider::NameIdFormat {
    match kind {
        NameIdFormat::Persistent => Persistent,
        NameIdFormat::Email => Email,
        NameIdFormat::Username => Unspecified,
        NameIdFormat::Transient => Transient,
    }
}

fn has_attribute(saml: &Saml, requested: &RequestedAttribute) -> bool {
    saml.attributes.iter().any(|attribute| attribute.name == requested.name)
}

fn describe_missing(requested: &RequestedAttribute) -> String {
    let label = requested.friendly_name.as_ref().filter(|label| **label != requested.name);
    let mut name =
        format!("{}{}", requested.name, label.map(|it| format!(" ({it})")).unwrap_or_default());
    shorten(&mut name);
    let kind = if requested.is_required { "required" } else { "optional" };
    format!("The {kind} attribute {name} is not sent; add it to saml.attributes")
}
