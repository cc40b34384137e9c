//! The NameID and the attributes of a user, for a login and for the preview.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tokens::custom_claims::{ClaimInputs, ClaimResults, CustomClaims};
use janua_base::secret::Secret;
use janua_openid_state::{Approval, AttributeFormat, Client, IssueAssertion, NameIdFormat, Saml};
use janua_saml::identity_provider::{Assertion, Attribute};
use janua_saml::{Certificate, is_xml_text};
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::Session;
use janua_state::identity::tenants::claims::ClaimDefinition;
use janua_state::identity::users::User;
use serde_json::Value;

use super::{SamlTarget, SessionIndex, context};
use crate::custom_claims::{client_inputs, to_text};
use crate::saml_certificates::{unavailable, unreadable};
use crate::saml_metadata::format_of;
use crate::{Completion, Provider, Step};

/// Maximum size of all attributes, as JSON.
const MAX_ATTRIBUTE_BYTES: usize = 64 * 1024;

/// Maximum lifetime of an application's session, unless its client has `sessionTtl`. Janua cannot end that session.
const SESSION_TTL: Duration = Duration::from_secs(24 * 3600);

impl Provider {
    /// Returns the signed `SAMLResponse` for the current session, if the user has a NameID and all attributes can be sent.
    ///
    /// Invariant: the assertion is signed only after `IssueAssertion` has admitted the user. Otherwise a user
    /// whom the access rule denies could make the node compute RSA signatures, and a valid assertion would
    /// exist for them.
    pub(crate) async fn issue_assertion(
        &self,
        context: &Context,
        client: &Client,
        approval: Approval,
        session: &Session,
        target: &SamlTarget,
    ) -> Result<Completion, RequestError> {
        let saml = client.settings.saml.as_ref().ok_or(Rejection::NotFound)?;
        let organization = client.settings.organization;
        let grants = self.grants_in(organization, session.user).await?;
        let inputs = ClaimInputs {
            user: Some(session.user),
            organization,
            grants: grants.as_ref(),
            login: Some((session.methods.as_slice(), session.auth_time)),
            ..client_inputs(client)
        };
        let (results, assertion) = self.draft_assertion(client, saml, inputs).await?;
        CustomClaims::of(&self.tenant).record_failures(&results).await;
        if let Some(name) = unsendable(&results, assertion.as_ref()) {
            return Ok(Completion::Refused(Step::UnsendableAttribute(name.into())));
        }
        let Some(assertion) = assertion else {
            return Ok(Completion::Refused(Step::MissingNameId));
        };
        let assertion = Assertion {
            authenticated_at: session.auth_time,
            session_index: SessionIndex::of(client.id, session.id).to_string(),
            session_expires_at: session.expires.min(assertion.session_expires_at),
            // An impersonation is admitted without a second factor, and then receives the usual class.
            context: context::select(saml, &target.contexts, &session.methods).into(),
            ..assertion
        };
        let recipient = saml.encryption_certificate.as_deref().map(Certificate::from_pem);
        let recipient = recipient.map(|parsed| parsed.ok_or_else(unreadable)).transpose()?;
        let signer = self.saml_signer().await?;
        self.tenant.propose(&context.for_step(), IssueAssertion { approval }).await?;
        let response = self.response_to(target);
        let sign = move || response.login_field(&assertion, &signer, recipient.as_ref());
        let signed = self.run_in_saml_pool(sign).await?;
        Ok(Completion::Response(Secret::given(&signed.map_err(unavailable)?)))
    }

    /// Returns the results of the expressions, and the unsigned XML if the user has a NameID. It records nothing.
    pub(crate) async fn preview_assertion(
        &self,
        client: &Client,
        saml: &Saml,
        inputs: ClaimInputs<'_>,
    ) -> Result<(ClaimResults, Option<String>), RequestError> {
        let (results, assertion) = self.draft_assertion(client, saml, inputs).await?;
        if let Some(name) = unsendable(&results, assertion.as_ref()) {
            let rule = "is too large for this user, or has a character that XML cannot carry";
            return Err(RequestError::field(name, rule));
        }
        let response = self.new_response(saml.acs_urls.first().cloned().unwrap_or_default(), None);
        Ok((results, assertion.map(|assertion| response.assertion_xml(&assertion))))
    }

    /// Evaluates the expressions. The assertion has placeholders for the values of a session.
    async fn draft_assertion(
        &self,
        client: &Client,
        saml: &Saml,
        inputs: ClaimInputs<'_>,
    ) -> Result<(ClaimResults, Option<Assertion>), RequestError> {
        let id = inputs.user.ok_or(Rejection::NotFound)?;
        let (user, subject) = self
            .read(|view| Ok((view.get::<User>(id)?, client.external_subject(view, id)?)))
            .await?;
        let profile = user.ok_or(Rejection::NotFound)?.profile;
        let mut name_id = match saml.name_id {
            NameIdFormat::Persistent => subject.or_else(|| Some(id.to_string())),
            NameIdFormat::Email => profile.email.filter(|_| profile.email_verified),
            NameIdFormat::Username => profile.username,
            NameIdFormat::Transient => Some(self.new_saml_id()),
        };
        let inputs = ClaimInputs { room: Some(MAX_ATTRIBUTE_BYTES), scopes: &[], ..inputs };
        let definitions = definitions(saml);
        let lists = [(*client.id.as_bytes(), definitions.as_slice())];
        let results = CustomClaims::of(&self.tenant).compute(&lists, &inputs).await?;
        let mut values = results.in_order().into_iter();
        if saml.name_id_value.is_some() {
            name_id = values.next().filter(|it| it.is_string() || it.is_number()).map(to_text);
        }
        let attributes = saml.attributes.iter().zip(values).filter_map(|(attribute, value)| {
            Some(Attribute {
                name: attribute.name.clone(),
                name_format: match attribute.name_format {
                    AttributeFormat::Basic => "basic",
                    AttributeFormat::Uri => "uri",
                    AttributeFormat::Unspecified => "unspecified",
                },
                friendly_name: attribute.friendly_name.clone(),
                values: texts_of(value)?,
            })
        });
        let lifetime = saml.session_ttl.map_or(SESSION_TTL, |it| Duration::from_secs(it.into()));
        // Many applications trim a NameID, and would find the account of another user.
        let name_id =
            name_id.filter(|it| !it.is_empty() && it.trim() == it.as_str() && is_xml_text(it));
        let assertion = name_id.map(|name_id| Assertion {
            audience: saml.entity_id.clone(),
            name_id,
            name_id_format: format_of(saml.name_id),
            authenticated_at: self.now(),
            session_index: SessionIndex::default().to_string(),
            session_expires_at: self.now().after(lifetime),
            context: context::USUAL.into(),
            attributes: attributes.collect(),
        });
        Ok((results, assertion))
    }
}

/// The name of an attribute that is too large, or has a character that XML cannot carry.
///
/// Invariant: no assertion leaves without such an attribute. Otherwise a user with many groups would pass a rule of the
/// application that excludes one of them.
fn unsendable<'a>(results: &'a ClaimResults, assertion: Option<&'a Assertion>) -> Option<&'a str> {
    let mut attributes = assertion.into_iter().flat_map(|assertion| &assertion.attributes);
    let invalid = attributes.find(|it| !it.values.iter().all(|text| is_xml_text(text)));
    results.exceeding_limit().next().or(invalid.map(|it| it.name.as_str()))
}

/// The expressions of an application. That of the NameID is the first, so no attribute displaces it.
fn definitions(saml: &Saml) -> Vec<ClaimDefinition> {
    let name_id = saml.name_id_value.iter().map(|value| ClaimDefinition::new("NameID", value));
    let attributes = saml.attributes.iter().map(|attribute| ClaimDefinition {
        has_user_input: attribute.has_user_input,
        ..ClaimDefinition::new(&attribute.name, &attribute.value)
    });
    name_id.chain(attributes).collect()
}

/// The values of an attribute: one for each item of a list. `null` and an empty text leave the attribute out.
///
/// Decision: an empty list becomes an attribute without values. Applications keep a user's old roles if the
/// attribute is absent, so the removal of the last role would otherwise have no effect there.
fn texts_of(value: Value) -> Option<Vec<String>> {
    let is_present = |item: &Value| !item.is_null() && *item != "";
    match value {
        Value::Array(items) => Some(items.into_iter().filter(is_present).map(to_text).collect()),
        single => is_present(&single).then(|| vec![to_text(single)]),
    }
}
