//! The logos that a tenant uploads, and their public addresses.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use garde::Validate;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use http::{HeaderValue, StatusCode};
use janua_actors::tenant::TenantRef;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, put};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json, Schemas};
use janua_http::response::output::{Data, Done, Raw, Response};
use janua_http::types::fields::{FieldValue, Image};
use janua_identity::tenants::{TenantConfiguration, parse_logo};
use janua_state::frame::command::Rejection;
use janua_state::identity::tenants::{Logo, RemoveLogo, SetLogo};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;
use utoipa::openapi::schema::{KnownFormat, SchemaFormat, Type};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

use super::addressed;
use super::current::WRITE;

const PATH: &str = "/tenant/logos/{scheme}";

/// Each image of a tenant, with the field of `branding` that shows it.
pub(crate) const SCHEMES: [(&str, &str); 3] =
    [("light", "logoUrl"), ("dark", "darkLogoUrl"), ("favicon", "faviconUrl")];

/// The section in the marks of the logos that a configuration document contains.
pub(crate) const SECTION: &str = "logos";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        put(PATH, WRITE, Limit::Api, upload)
            .describes("Upload the tenant's logo for the colour scheme `light` or `dark`, or its `favicon`").errors(&[Code::ManagedResource]),
        delete(PATH, WRITE, Limit::Api, remove).describes("Remove an uploaded logo").errors(&[Code::ManagedResource]),
        // Pages and mails of any origin show the image, often through one proxy for many readers.
        get("/tenants/{tenantId}/logos/{scheme}", Access::Service, Limit::Free, show)
            .describes("Get an uploaded logo of a tenant")
            .sends(StatusCode::OK, "image/*", image_schema)
            .errors(&[Code::ResourceNotFound, Code::TenantSuspended]),
    ]
}

/// A logo.
#[derive(Deserialize, Validate, ToSchema)]
pub struct UploadLogoRequest {
    /// A PNG, JPEG or WebP file of at most 128 KiB, in Base64.
    #[garde(dive)]
    image: Image,
}

/// An uploaded logo.
#[derive(Serialize, ToSchema)]
pub struct UploadedLogo {
    /// Public address of the image. Set it as `logoUrl`, `darkLogoUrl` or `faviconUrl` of `branding`.
    #[schema(example = "https://id.example.com/tenants/default/logos/light?v=q8Zr2VtL")]
    url: String,
}

async fn upload(
    call: Call,
    Json(body): Json<UploadLogoRequest>,
) -> Result<Data<UploadedLogo>, Error> {
    let tenant = call.tenant()?;
    let scheme = scheme(&call)?;
    let logo = parse_logo("image", body.image.value()?)?;
    let url = url(tenant, scheme, &logo);
    require_unmanaged(&call, scheme).await?;
    call.propose(SetLogo { scheme: scheme.into(), logo }).await?;
    Ok(Data(UploadedLogo { url }))
}

/// Returns the public URL of a logo.
pub(crate) fn url(tenant: &TenantRef, scheme: &str, logo: &Logo) -> String {
    format!("{}/logos/{scheme}?{}", tenant.urls().tenant, query(logo))
}

/// Returns the query of a logo's URL. It differs between images, so that browsers load a new one.
pub(crate) fn query(Logo(image): &Logo) -> String {
    format!("v={}", URL_SAFE_NO_PAD.encode(&Sha256::digest(image)[..6]))
}

/// Rejects the change of a logo that a configuration document contains.
async fn require_unmanaged(call: &Call, scheme: &str) -> Result<(), Error> {
    let source = call.managed_by(SECTION, scheme).await?;
    source.map_or(Ok(()), |source| Err(Rejection::ManagedBySource(source).into()))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let scheme = scheme(&call)?;
    require_unmanaged(&call, scheme).await?;
    call.propose(RemoveLogo { scheme: scheme.into() }).await?;
    Ok(Done("Logo removed"))
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let tenant = addressed(&call).await?;
    tenant.require_active().await?;
    let (media_type, image) = TenantConfiguration::of(&tenant).logo(scheme(&call)?).await?;
    Ok(image_response(media_type, image, "public, max-age=86400"))
}

/// Returns an image file with a value of `Cache-Control`.
pub(crate) fn image_response(
    media_type: &'static str,
    image: Vec<u8>,
    caching: &'static str,
) -> Raw {
    let mut response = Response::new(bytes::Bytes::from(image).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    Raw(response)
}

fn scheme(call: &Call) -> Result<&str, Error> {
    let scheme =
        call.parameters.get("scheme").filter(|name| SCHEMES.iter().any(|(known, _)| known == name));
    scheme.ok_or_else(|| Error::not_found().with_message("The scheme is light, dark or favicon"))
}

pub(crate) fn image_schema(_: &mut Schemas) -> RefOr<Schema> {
    let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
    let file = ObjectBuilder::new().schema_type(Type::String).format(Some(binary));
    file.description(Some("The image.")).into()
}
