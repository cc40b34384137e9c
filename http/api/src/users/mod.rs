//! The current user: profile, password and account. The module `managed` has the endpoints for
//! administrators.

mod export;
mod import;
mod managed;

use std::sync::Arc;

use garde::Validate;
use janua_actors::capability::users::NewEmail;
use janua_actors::session::ActiveSession;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post, put};
use janua_http::error::{Code, Error, NEW_PASSWORD, REAUTHENTICATION};
use janua_http::input::{Empty, Json};
use janua_http::openapi::Tag;
use janua_http::output::{Data, Done, DoneWith};
use janua_http::resources::Profile;
use janua_http::{schemas, serialize, validation};
use janua_services::hashing::Plaintext;
use janua_storage::capability::users::{self, Changes};
use janua_storage::ids::UserId;
use janua_storage::timestamp::Timestamp;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value};
use utoipa::openapi::schema::{Object, Type};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "users",
    description: "The current user, and the users of a tenant",
    segments: &["users"],
};

/// The endpoints for the current user.
pub fn capability() -> Capability {
    Capability::new(endpoints()).with_tag(TAG)
}

fn endpoints() -> Vec<Endpoint> {
    let own = vec![
        get("/users/me", Access::Session, Limit::Api, me)
            .allows_restricted_session()
            .describes("Get the current user's profile"),
        put("/users/me", Access::Session, Limit::Api, update)
            .describes("Update the current user's profile")
            .errors(REAUTHENTICATION),
        delete("/users/me", Access::Session, Limit::Api, remove)
            .describes("Delete the current user's account")
            .errors(REAUTHENTICATION)
            .errors(&[Code::LastOwner]),
        post("/users/me/change-password", Access::Session, Limit::Api, change_password)
            .describes("Change the current user's password")
            .errors(NEW_PASSWORD)
            .errors(REAUTHENTICATION),
        get("/users/me/export", Access::Session, Limit::Api, export::export)
            .describes("Export all data about the current user"),
    ];
    own.into_iter().chain(managed::admin_endpoints()).collect()
}

async fn me(call: Call, _: Empty) -> Result<Data<CurrentUser>, Error> {
    Ok(Data(CurrentUser(call.session()?.active.clone(), call.app.services.clock.now())))
}

async fn update(
    call: Call,
    Json(mut body): Json<UpdateRequest>,
) -> Result<Data<UpdatedProfile>, Error> {
    let caller = call.session()?;
    let email = body.email.take().map(|email| validation::address("email", &email)).transpose()?;
    let password = body.current_password.take().map(|password| Plaintext::new(&password));
    let email = email.map(|address| NewEmail { address, password });
    let context = call.context();
    let profile = caller.tenant.update_me(&context, caller, body.into(), email).await?;
    Ok(Data(UpdatedProfile::of(profile, call.app.services.clock.now())))
}

async fn remove(call: Call, Json(body): Json<DeleteRequest>) -> Result<Done, Error> {
    let caller = call.session()?;
    let password = body.password.as_deref().map(Plaintext::new);
    caller.tenant.delete_me(&call.context(), caller, password).await?;
    Ok(Done("Account deleted successfully"))
}

async fn change_password(
    call: Call,
    Json(body): Json<ChangePasswordRequest>,
) -> Result<DoneWith<PasswordChanged>, Error> {
    let caller = call.session()?;
    let has_one = caller.active.user.password.is_some();
    validation::check([
        (
            "currentPassword",
            if has_one { validation::required(&body.current_password, &()) } else { Ok(()) },
        ),
        ("newPassword", validation::password(&body.new_password, &())),
    ])?;
    let current = body.current_password.as_deref().map(Plaintext::new);
    let new = Plaintext::new(&body.new_password);
    // Reason for the default: a stolen password is the usual reason to change it.
    let others = body.logout_other_sessions.unwrap_or(true);
    let context = call.context();
    let changing = caller.tenant.change_password(&context, caller, current, new, others);
    let sessions_invalidated = changing
        .await
        .map_err(|error| Error::from(error).rename_field("password", "newPassword"))?;
    Ok(DoneWith("Password changed successfully", PasswordChanged::of(sessions_invalidated)))
}

/// Changes to a profile: absent fields stay unchanged, `null` clears a field, `metadata` is
/// replaced.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct UpdateRequest {
    /// New e-mail address. It replaces the current one when its reader confirms it by the link in
    /// the mail. The response contains it as `pendingEmail`.
    #[garde(custom(validation::if_present(validation::email)))]
    #[schema(format = Email, max_length = 254)]
    email: Option<String>,
    /// Current password. Required for a new address, if the last login is not recent.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    current_password: Option<String>,
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::name)))]
    #[schema(value_type = Option<String>, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    first_name: Option<Option<String>>,
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::name)))]
    #[schema(value_type = Option<String>, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    last_name: Option<Option<String>>,
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::phone_number)))]
    #[schema(schema_with = schemas::phone_number)]
    phone_number: Option<Option<String>>,
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::https_url)))]
    #[schema(schema_with = schemas::picture)]
    avatar: Option<Option<String>>,
    /// Custom data; at most 16 KiB as JSON.
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::metadata)))]
    #[schema(value_type = Option<Object>)]
    metadata: Option<Option<Map<String, Value>>>,
}

/// Request to change the password.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChangePasswordRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    current_password: Option<String>,
    /// New password. The tenant's password policy applies too: 8 to 256 characters by default.
    #[serde(default)]
    #[garde(skip)]
    #[schema(required = true, format = Password, min_length = 1, max_length = 4096)]
    new_password: String,
    /// True if all other sessions are revoked; the default.
    #[garde(skip)]
    #[schema(nullable = false)]
    logout_other_sessions: Option<bool>,
}

/// Request to delete the current user's account.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeleteRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    password: Option<String>,
    /// Confirmation: the word `DELETE`.
    #[serde(default)]
    #[garde(custom(is_delete))]
    #[schema(required = true, schema_with = the_word_delete)]
    confirmation: String,
}

fn the_word_delete() -> Object {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(["DELETE"])).build()
}

fn is_delete(text: &str, _: &()) -> garde::Result {
    if text == "DELETE" { Ok(()) } else { Err(garde::Error::new("must be the word DELETE")) }
}

/// Profile of the current user, serialized directly from the cached record.
pub struct CurrentUser(Arc<ActiveSession>, Timestamp);

impl Serialize for CurrentUser {
    fn serialize<S: Serializer>(&self, json: S) -> Result<S::Ok, S::Error> {
        let user = &self.0.user;
        Profile::of(&user.profile, user.password.is_some(), self.1).serialize(json)
    }
}

impl PartialSchema for CurrentUser {
    fn schema() -> RefOr<Schema> {
        Profile::schema()
    }
}

impl ToSchema for CurrentUser {
    fn name() -> std::borrow::Cow<'static, str> {
        Profile::name()
    }
}

/// Profile of the current user after an update.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UpdatedProfile {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    email: String,
    /// Requested address that its reader has not confirmed yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_email: Option<String>,
    first_name: Option<String>,
    last_name: Option<String>,
    phone_number: Option<String>,
    avatar: Option<String>,
}

/// Result of a password change.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasswordChanged {
    sessions_invalidated: u32,
}

impl PasswordChanged {
    pub(super) const fn of(sessions_invalidated: u32) -> Self {
        Self { sessions_invalidated }
    }
}

impl From<UpdateRequest> for Changes {
    fn from(body: UpdateRequest) -> Self {
        let object = |metadata: Option<_>| Value::Object(metadata.unwrap_or_default()).to_string();
        Self {
            first_name: body.first_name,
            last_name: body.last_name,
            phone_number: body.phone_number,
            avatar: body.avatar,
            metadata: body.metadata.map(object),
        }
    }
}

impl UpdatedProfile {
    fn of(profile: users::Profile, now: Timestamp) -> Self {
        Self {
            pending_email: profile.pending_email(now).map(str::to_owned),
            id: profile.id,
            email: profile.email,
            first_name: profile.first_name,
            last_name: profile.last_name,
            phone_number: profile.phone_number,
            avatar: profile.avatar,
        }
    }
}
