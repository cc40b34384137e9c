//! The files from which iOS and Android learn that an app may use the passkeys of a domain.

use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Schemas};
use janua_http::response::output::{self, Raw};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa::openapi::{ArrayBuilder, RefOr, Schema};

/// The relations that Android's Credential Manager requires.
const RELATIONS: [&str; 2] =
    ["delegate_permission/common.handle_all_urls", "delegate_permission/common.get_login_creds"];

/// The endpoints of both files.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/.well-known/apple-app-site-association", Access::Public, Limit::Api, apple)
            .describes("Get the Apple apps that may use the tenant's passkeys")
            .sends(StatusCode::OK, "application/json", apple_schema)
            .errors(&[Code::ResourceNotFound]),
        get("/.well-known/assetlinks.json", Access::Public, Limit::Api, android)
            .describes("Get the Android apps that may use the tenant's passkeys")
            .sends(StatusCode::OK, "application/json", android_schema)
            .errors(&[Code::ResourceNotFound]),
    ]
}

/// Apple's file of associated domains.
#[derive(Serialize, ToSchema)]
struct AppleAssociation {
    #[schema(inline)]
    webcredentials: AppleApps,
}

/// The apps that may use the passkeys of the domain.
#[derive(Serialize, ToSchema)]
struct AppleApps {
    /// The setting `webauthn.appleAppIds`.
    #[schema(example = json!(["A1B2C3D4E5.com.example.app"]))]
    apps: Vec<String>,
}

/// A statement of Digital Asset Links.
#[derive(Serialize, ToSchema)]
struct AssetLink {
    /// The permissions of the app.
    #[schema(example = json!(["delegate_permission/common.get_login_creds"]))]
    relation: Vec<&'static str>,
    #[schema(inline)]
    target: AssetTarget,
}

/// An entry of the setting `webauthn.androidApps`.
#[derive(Serialize, ToSchema)]
struct AssetTarget {
    /// Always `android_app`.
    #[schema(example = "android_app")]
    namespace: &'static str,
    /// Application id of the app.
    #[schema(example = "com.example.app")]
    package_name: String,
    /// SHA-256 fingerprints of its signing certificates.
    #[schema(example = json!(["14:6D:E9:…"]))]
    sha256_cert_fingerprints: Vec<String>,
}

fn apple_schema(_: &mut Schemas) -> RefOr<Schema> {
    <AppleAssociation as utoipa::PartialSchema>::schema()
}

fn android_schema(_: &mut Schemas) -> RefOr<Schema> {
    ArrayBuilder::new().items(<AssetLink as utoipa::PartialSchema>::schema()).build().into()
}

async fn apple(call: Call, _: Empty) -> Result<Raw, Error> {
    let apps = call.tenant()?.settings().await?.webauthn.apple_app_ids.clone();
    if apps.is_empty() {
        return Err(Error::not_found().with_message("The setting webauthn.appleAppIds is empty"));
    }
    Ok(Raw(output::json(&AppleAssociation { webcredentials: AppleApps { apps } })?))
}

async fn android(call: Call, _: Empty) -> Result<Raw, Error> {
    let settings = call.tenant()?.settings().await?;
    let apps = &settings.webauthn.android_apps;
    if apps.is_empty() {
        return Err(Error::not_found().with_message("The setting webauthn.androidApps is empty"));
    }
    let links = apps.iter().map(|app| {
        // Android accepts only upper case.
        let fingerprints = app.sha256_fingerprints.iter().map(|text| text.to_ascii_uppercase());
        let target = AssetTarget {
            namespace: "android_app",
            package_name: app.package_name.clone(),
            sha256_cert_fingerprints: fingerprints.collect(),
        };
        AssetLink { relation: RELATIONS.into(), target }
    });
    Ok(Raw(output::json(&Vec::from_iter(links))?))
}
