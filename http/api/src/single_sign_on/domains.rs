//! Domains of organizations, which a TXT record verifies.

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::request::validation;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields;
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_identity::single_sign_on::{Domains, txt_name};
use janua_state::identity::single_sign_on;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{READ, WRITE};

const LIST: &str = "/organizations/{orgId}/domains";

/// The endpoints for domains.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(LIST, READ, Limit::Api, list).describes("List the domains of an organization"),
        post(LIST, WRITE, Limit::Api, create)
            .describes("Add a domain; create the TXT record of the response, then verify it")
            .errors(&[Code::FeatureNotEnabled, Code::EmailNotVerified, Code::DomainTaken]),
        post("/organizations/{orgId}/domains/{domain}/verify", WRITE, Limit::Api, verify)
            .describes(
                "Look up the TXT record of a domain, which proves that the organization owns it",
            )
            .errors(&[Code::FeatureNotEnabled, Code::DomainNotVerified, Code::DomainTaken]),
        patch("/organizations/{orgId}/domains/{domain}", WRITE, Limit::Api, update)
            .describes("Turn joining by a verified domain on or off")
            .errors(&[Code::FeatureNotEnabled, Code::DomainNotVerified]),
        delete("/organizations/{orgId}/domains/{domain}", WRITE, Limit::Api, remove)
            .describes("Remove a domain from an organization")
            .errors(&[Code::DomainInUse]),
    ]
}

/// Request to add a domain.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct DomainRequest {
    /// Email domain of the organization. Subdomains are separate domains.
    #[serde(default)]
    #[garde(custom(validation::not_empty), length(max = 1024))]
    #[schema(required = true, value_type = fields::Domain)]
    domain: String,
    /// True to verify the domain without a TXT record. It needs a secret key.
    #[garde(skip)]
    verified: Option<bool>,
}

/// Request to change a domain.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UpdateDomainRequest {
    /// True to let each user with a verified address in the domain join. The domain must be verified.
    #[garde(required)]
    #[schema(required = true, value_type = bool)]
    auto_join: Option<bool>,
}

/// Options of the removal of a domain.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct DomainRemovalQuery {
    /// Removes the domain although members or `ssoRequired` use it. These members become guests.
    #[garde(skip)]
    force: bool,
}

/// A domain of an organization, with the TXT record that verifies it.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Domain {
    /// Email domain of the organization. Subdomains are separate domains.
    #[schema(example = "acme.example")]
    domain: String,
    /// Name of the TXT record.
    #[schema(example = "_janua-challenge.acme.example")]
    txt_name: String,
    /// Content of the TXT record.
    #[schema(example = "janua-domain-verification=…")]
    txt_value: String,
    /// True if the domain is verified, by its TXT record or by your backend.
    verified: bool,
    /// True if each user with a verified address in the domain may join the organization.
    auto_join: bool,
}

/// The domains of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Domains)]
pub struct DomainList {
    /// Domains on this page, verified or not.
    domains: Vec<Domain>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<single_sign_on::Domain> for Domain {
    fn from(domain: single_sign_on::Domain) -> Self {
        Self {
            txt_name: txt_name(&domain.domain),
            domain: domain.domain,
            txt_value: domain.txt_value,
            verified: domain.verified.is_some(),
            auto_join: domain.allows_joining,
        }
    }
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<DomainList>, Error> {
    let list = ListId::new(&call, "domains", &());
    let found =
        Domains::of(call.tenant()?).list(call.organization()?, &list.request(page)?).await?;
    let (domains, page) = list.split(found);
    Ok(Data(DomainList { domains, page }))
}

async fn create(call: Call, Json(body): Json<DomainRequest>) -> Result<Created<Domain>, Error> {
    let is_verified = body.verified.unwrap_or_default();
    Ok(Created(
        Domains::of(call.tenant()?).add(&call.context(), &body.domain, is_verified).await?.into(),
    ))
}

async fn verify(call: Call, _: Empty) -> Result<Data<Domain>, Error> {
    let domain: String = call.parameter("domain")?;
    Ok(Data(Domains::of(call.tenant()?).verify(&call.context(), &domain).await?.into()))
}

async fn update(call: Call, Json(body): Json<UpdateDomainRequest>) -> Result<Data<Domain>, Error> {
    let domain: String = call.parameter("domain")?;
    let allows_joining = body.auto_join.unwrap_or_default();
    let domains = Domains::of(call.tenant()?);
    Ok(Data(domains.set_joining(&call.context(), &domain, allows_joining).await?.into()))
}

async fn remove(call: Call, Query(query): Query<DomainRemovalQuery>) -> Result<Done, Error> {
    let domain: String = call.parameter("domain")?;
    Domains::of(call.tenant()?).remove(&call.context(), &domain, query.force).await?;
    Ok(Done("Domain removed successfully"))
}
