//! The changes of a connection that the forms describe.

use janua_base::secret::Secret;
use janua_http::error::{Detail, Error};
use janua_identity::single_sign_on::{ConnectionKind, ConnectionUpdate, MetadataSource};
use janua_state::identity::single_sign_on::saml::AttributeMapping;
use janua_state::identity::single_sign_on::{Connection, ConnectionChanges};

use super::SetupForm;

/// Maximum length of the name of an attribute in bytes, as in the REST API.
const MAX_NAME_LENGTH: usize = 256;

/// Reads the changes of the present connection, or the values of a new one.
pub(super) fn read(
    form: &SetupForm,
    present: Option<&Connection>,
) -> Result<ConnectionUpdate, Error> {
    let is_saml = given(&form.metadata_url).or(given(&form.metadata_xml)).is_some()
        || (present.and_then(Connection::saml).is_some() && given(&form.issuer).is_none());
    let mut update = if is_saml { saml(form, present)? } else { oidc(form)? };
    update.changes.allows_jit_provisioning =
        form.jit_provisioning.as_ref().map(|value| value == "true");
    Ok(update)
}

/// An empty secret leaves the present one.
fn oidc(form: &SetupForm) -> Result<ConnectionUpdate, Error> {
    let missing: Vec<_> = [("issuer", &form.issuer), ("clientId", &form.client_id)]
        .into_iter()
        .filter(|(_, value)| given(value).is_none())
        .map(|(field, _)| Detail::missing(field))
        .collect();
    if !missing.is_empty() {
        return Err(Error::invalid(missing));
    }
    let changes = ConnectionChanges {
        issuer: Some(form.issuer.clone()),
        client_id: Some(form.client_id.clone()),
        groups_claim: form.groups_claim.clone().map(Some),
        ..ConnectionChanges::default()
    };
    let client_secret = given(&form.client_secret).map(|secret| Some(Secret::given(secret)));
    Ok(ConnectionUpdate { client_secret, changes, ..ConnectionUpdate::default() })
}

/// Empty fields leave the present metadata. A document replaces the present URL, which the form contains.
fn saml(form: &SetupForm, present: Option<&Connection>) -> Result<ConnectionUpdate, Error> {
    let stored = present.and_then(Connection::metadata);
    let stored_url = stored.and_then(|idp| idp.url.as_deref());
    let xml = given(&form.metadata_xml);
    let url = given(&form.metadata_url).filter(|url| xml.is_none() || Some(*url) != stored_url);
    let metadata = MetadataSource::of(url.map(Into::into), xml.map(Into::into))?;
    if metadata.is_none() && stored.is_none() {
        return Err(Error::invalid(vec![Detail::missing("metadataUrl")]));
    }
    Ok(ConnectionUpdate {
        kind: Some(ConnectionKind::Saml),
        metadata,
        ..ConnectionUpdate::default()
    })
}

/// Reads the form `map-attributes`.
pub(super) fn mapping(form: &SetupForm) -> Result<ConnectionUpdate, Error> {
    let name = |field: &str, text: &str| {
        if text.len() > MAX_NAME_LENGTH {
            return Err(Error::invalid(vec![Detail::new(field, "is too long")]));
        }
        Ok(given(text).map(str::to_owned))
    };
    let mapping = AttributeMapping {
        email: name("email", &form.email)?,
        first_name: name("firstName", &form.first_name)?,
        last_name: name("lastName", &form.last_name)?,
        groups: name("groups", &form.groups)?,
    };
    let changes = ConnectionChanges { attribute_mapping: Some(mapping), ..Default::default() };
    Ok(ConnectionUpdate { changes, ..ConnectionUpdate::default() })
}

fn given(text: &str) -> Option<&str> {
    Some(text.trim()).filter(|text| !text.is_empty())
}
