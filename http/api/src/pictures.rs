//! Uploaded pictures: the avatars of users, and the logos of organizations.

use garde::Validate;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, delete, get, put};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{FieldValue, Image};
use janua_http::types::resources::{ManagedUser, OwnProfile};
use janua_identity::organizations::Organizations;
use janua_identity::pictures::Pictures;
use janua_state::frame::permission::Permission;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::organizations::Organization;
use crate::tenants::addressed;
use crate::tenants::logos::{image_response, image_schema};

const USER: Access = Access::Permission(&Permission::new("users:write"));
const ORGANIZATION: Access = Access::Organization(&Permission::new("organizations:write"));

/// The endpoints for pictures.
pub fn capability() -> Capability {
    Capability::new(vec![
        put("/users/me/avatar", Access::Session, Limit::Api, upload_own_avatar)
            .describes("Upload the current user's picture")
            .errors(&[Code::InsufficientPermissions]),
        delete("/users/me/avatar", Access::Session, Limit::Api, remove_own_avatar)
            .describes("Remove the current user's picture")
            .errors(&[Code::InsufficientPermissions]),
        put("/users/{userId}/avatar", USER, Limit::Api, upload_avatar)
            .describes("Upload the picture of a user"),
        delete("/users/{userId}/avatar", USER, Limit::Api, remove_avatar)
            .describes("Remove the picture of a user"),
        put("/organizations/{orgId}/logo", ORGANIZATION, Limit::Api, upload_logo)
            .describes("Upload the logo of an organization"),
        delete("/organizations/{orgId}/logo", ORGANIZATION, Limit::Api, remove_logo)
            .describes("Remove the logo of an organization"),
        // One page shows 50 pictures, and a whole office shares one IP address.
        get("/tenants/{tenantId}/pictures/{pictureId}", Access::Service, Limit::Free, show)
            .describes("Get an uploaded picture of a user or organization")
            .sends(StatusCode::OK, "image/*", image_schema)
            .errors(&[Code::ResourceNotFound, Code::TenantSuspended]),
    ])
    .with_path_example("pictureId", "pic_5x9xq01jhmz5ajs9p9tbgc0n4d")
}

/// A picture of a user, or a logo of an organization.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct UploadPictureRequest {
    /// A PNG, JPEG or WebP file of at most 32 KiB and 1,024 pixels a side, in Base64. Janua removes its metadata.
    #[garde(dive)]
    image: Image,
}

async fn upload_own_avatar(
    call: Call,
    Json(body): Json<UploadPictureRequest>,
) -> Result<OwnProfile, Error> {
    set_own_avatar(&call, Some(body.image.value()?)).await
}

async fn remove_own_avatar(call: Call, _: Empty) -> Result<OwnProfile, Error> {
    set_own_avatar(&call, None).await
}

async fn set_own_avatar(call: &Call, image: Option<Vec<u8>>) -> Result<OwnProfile, Error> {
    let tenant = call.tenant()?;
    let user = Pictures::of(tenant).set_avatar(&call.context(), None, image).await?;
    Ok(OwnProfile(ManagedUser::of(tenant, user)))
}

async fn upload_avatar(
    call: Call,
    Json(body): Json<UploadPictureRequest>,
) -> Result<Data<ManagedUser>, Error> {
    set_avatar(&call, Some(body.image.value()?)).await
}

async fn remove_avatar(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    set_avatar(&call, None).await
}

async fn set_avatar(call: &Call, image: Option<Vec<u8>>) -> Result<Data<ManagedUser>, Error> {
    let tenant = call.tenant()?;
    let id = call.parameter("userId")?;
    let user = Pictures::of(tenant).set_avatar(&call.context(), Some(id), image).await?;
    Ok(Data(ManagedUser::of(tenant, user)))
}

async fn upload_logo(
    call: Call,
    Json(body): Json<UploadPictureRequest>,
) -> Result<Data<Organization>, Error> {
    set_logo(&call, Some(body.image.value()?)).await
}

async fn remove_logo(call: Call, _: Empty) -> Result<Data<Organization>, Error> {
    set_logo(&call, None).await
}

async fn set_logo(call: &Call, image: Option<Vec<u8>>) -> Result<Data<Organization>, Error> {
    let tenant = call.tenant()?;
    Pictures::of(tenant).set_logo(&call.context(), image).await?;
    let info = Organizations::of(tenant).get(call.organization()?).await?;
    Ok(Data(Organization::of(tenant, info)))
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let tenant = addressed(&call).await?;
    tenant.require_active().await?;
    let (media_type, image) = Pictures::of(&tenant).get(call.parameter("pictureId")?).await?;
    // A shared cache would keep the picture of a deleted user.
    Ok(image_response(media_type, image, "private, max-age=86400, immutable"))
}
