//! User management for administrators: servers with a secret key, or the operator.

use garde::Validate;
use janua_actors::capability::users::{NewUser, Search, UserUpdate};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error, NEW_PASSWORD};
use janua_http::input::{Empty, Json};
use janua_http::output::{Created, Data, Done};
use janua_http::pagination::{Filtered, ListId, PageInfo, PageQuery};
use janua_http::query::Query;
use janua_http::resources::{ManagedUser, UserStatus};
use janua_http::{json, schemas, validation};
use janua_services::hashing::Plaintext;
use janua_storage::capability::users::{Action, Changes, Status};
use janua_storage::permission::Permission;
use janua_storage::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use super::import;
use crate::sessions::{Revoked, Sessions};

const READ: Access = Access::Permission(&Permission::new("users:read"));
const WRITE: Access = Access::Permission(&Permission::new("users:write"));
const DELETE: Access = Access::Permission(&Permission::new("users:delete"));

/// The endpoints for administrators.
pub fn admin_endpoints() -> Vec<Endpoint> {
    vec![
        get("/users", READ, Limit::Api, list)
            .describes("List or search users, ordered by creation time"),
        post("/users", WRITE, Limit::Api, create)
            .describes("Create a user")
            .errors(NEW_PASSWORD)
            .errors(&[Code::EmailAlreadyExists]),
        post("/users/import", WRITE, Limit::Api, import::import)
            .describes("Import users with their password hashes, one JSON object per line"),
        get("/users/{userId}", READ, Limit::Api, show).describes("Get a user"),
        patch("/users/{userId}", WRITE, Limit::Api, update)
            .describes("Update a user; a new password ends all sessions")
            .errors(NEW_PASSWORD)
            .errors(&[Code::EmailAlreadyExists]),
        delete("/users/{userId}", DELETE, Limit::Api, remove)
            .describes("Delete a user and all personal data")
            .errors(&[Code::LastOwner]),
        post("/users/{userId}/suspend", WRITE, Limit::Api, suspend)
            .describes("Suspend a user and end all sessions"),
        post("/users/{userId}/reactivate", WRITE, Limit::Api, reactivate)
            .describes("Reactivate a suspended user"),
        post("/users/{userId}/unlock", WRITE, Limit::Api, unlock)
            .describes("Unlock a user after failed logins"),
        get("/users/{userId}/sessions", READ, Limit::Api, sessions)
            .describes("List the sessions of a user"),
        delete("/users/{userId}/sessions", WRITE, Limit::Api, end_sessions)
            .describes("Revoke all sessions of a user"),
    ]
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<UserQuery>,
) -> Result<Data<Users>, Error> {
    let list = ListId::new(&call, "users", &query);
    let found = call.tenant()?.search_users(query.into(), list.request(page)?).await?;
    let (users, page) = list.split(found);
    Ok(Data(Users { users, page }))
}

async fn create(
    call: Call,
    Json(body): Json<CreateUserRequest>,
) -> Result<Created<ManagedUser>, Error> {
    let new = NewUser {
        email: validation::address("email", &body.email)?,
        email_verified: body.email_verified,
        password: body.password.as_deref().map(Plaintext::new),
        first_name: body.first_name,
        last_name: body.last_name,
        phone_number: body.phone_number.and_then(|number| number.parse().ok()),
        avatar: body.avatar,
        metadata: Value::Object(body.metadata.unwrap_or_default()).to_string(),
    };
    let user = call.tenant()?.create_user(&call.context(), new).await?;
    Ok(Created(ManagedUser(user)))
}

async fn show(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    let user = call.tenant()?.user(call.parameter("userId")?).await?;
    Ok(Data(ManagedUser(user)))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateUserRequest>,
) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    let user_update = body.try_into()?;
    let context = call.context();
    let user = call.tenant()?.update_user(&context, user, user_update).await?;
    Ok(Data(ManagedUser(user)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let user = call.parameter("userId")?;
    call.tenant()?.remove_user(&call.context(), user).await?;
    Ok(Done("User deleted successfully"))
}

async fn suspend(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::Suspend).await
}

async fn reactivate(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::Reactivate).await
}

async fn unlock(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::Unlock).await
}

async fn manage(call: &Call, action: Action) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    let managed = call.tenant()?.manage_user(&call.context(), user, action).await?;
    Ok(Data(ManagedUser(managed)))
}

async fn sessions(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Sessions>, Error> {
    let (tenant, user) = (call.tenant()?, call.parameter("userId")?);
    // An unknown user is an error.
    tenant.user(user).await?;
    let list = ListId::new(&call, "sessions", &user);
    let sessions = tenant.sessions(user, &list.request(page)?).await?;
    Sessions::of(&call, &list, sessions).map(Data)
}

async fn end_sessions(call: Call, _: Empty) -> Result<Data<Revoked>, Error> {
    let user = call.parameter("userId")?;
    let ended = call.tenant()?.end_sessions_of(&call.context(), user).await?;
    Ok(Data(Revoked { revoked_count: ended }))
}

/// Filters of a list of users.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct UserQuery {
    /// Part of the e-mail address, name or phone number, regardless of case, or the user's id.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200)]
    search: Option<String>,
    /// Exact e-mail address.
    #[garde(custom(validation::if_present(validation::email)))]
    #[schema(format = Email, max_length = 254)]
    email: Option<String>,
    /// Id in the system from which the user was imported.
    #[garde(length(bytes, max = 255))]
    #[schema(max_length = 255)]
    external_id: Option<String>,
    /// Status of the account.
    #[garde(skip)]
    #[schema(inline)]
    status: Option<UserStatus>,
    #[garde(skip)]
    email_verified: Option<bool>,
    /// Earliest creation time, inclusive.
    #[garde(custom(validation::if_present(validation::timestamp)))]
    #[schema(format = DateTime)]
    created_after: Option<String>,
    /// Latest creation time, exclusive.
    #[garde(custom(validation::if_present(validation::timestamp)))]
    #[schema(format = DateTime)]
    created_before: Option<String>,
}

impl From<UserQuery> for Search {
    /// Converts a validated query. Values that do not parse were rejected before.
    fn from(query: UserQuery) -> Self {
        let timestamp = |text: Option<String>| text.and_then(|text| text.parse::<Timestamp>().ok());
        Self {
            text: query.search.map(|text| text.trim().to_owned()),
            email: query.email.and_then(|email| email.parse().ok()),
            external_id: query.external_id,
            status: query.status.map(Status::from),
            email_verified: query.email_verified,
            created_after: timestamp(query.created_after),
            created_before: timestamp(query.created_before),
        }
    }
}

/// Request to create a user.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CreateUserRequest {
    #[serde(default)]
    #[garde(custom(validation::email))]
    #[schema(required = true, format = Email, max_length = 254, example = "user@example.com")]
    email: String,
    /// Password. Absent for users who log in by other methods.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    password: Option<String>,
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    first_name: Option<String>,
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    last_name: Option<String>,
    #[garde(custom(validation::if_present(validation::phone_number)))]
    #[schema(schema_with = schemas::phone_number)]
    phone_number: Option<String>,
    #[garde(custom(validation::if_present(validation::https_url)))]
    #[schema(schema_with = schemas::picture)]
    avatar: Option<String>,
    /// True if the address is already verified.
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(skip)]
    email_verified: bool,
    /// Custom data; at most 16 KiB as JSON.
    #[garde(custom(validation::if_present(validation::metadata)))]
    #[schema(value_type = Option<Object>)]
    metadata: Option<Map<String, Value>>,
}

/// Changes to a user: absent fields stay unchanged, `null` clears a field, `metadata` is replaced.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct UpdateUserRequest {
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::name)))]
    #[schema(value_type = Option<String>, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    first_name: Option<Option<String>>,
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::name)))]
    #[schema(value_type = Option<String>, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    last_name: Option<Option<String>>,
    /// Phone number. A new number is unverified unless `phoneVerified` is true.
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
    /// New e-mail address. It is unverified unless `emailVerified` is true.
    #[garde(custom(validation::if_present(validation::email)))]
    #[schema(format = Email, max_length = 254)]
    email: Option<String>,
    #[garde(skip)]
    email_verified: Option<bool>,
    #[garde(skip)]
    phone_verified: Option<bool>,
    /// New password. Setting it revokes all sessions.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    password: Option<String>,
}

impl TryFrom<UpdateUserRequest> for UserUpdate {
    type Error = Error;

    fn try_from(body: UpdateUserRequest) -> Result<Self, Error> {
        let email =
            body.email.as_deref().map(|email| validation::address("email", email)).transpose()?;
        let object = |metadata: Option<_>| Value::Object(metadata.unwrap_or_default()).to_string();
        Ok(Self {
            changes: Changes {
                first_name: body.first_name,
                last_name: body.last_name,
                phone_number: body.phone_number,
                avatar: body.avatar,
                metadata: body.metadata.map(object),
            },
            email,
            email_verified: body.email_verified,
            phone_verified: body.phone_verified,
            password: body.password.as_deref().map(Plaintext::new),
        })
    }
}

/// A page of users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Users {
    users: Vec<ManagedUser>,
    #[serde(flatten)]
    page: PageInfo,
}
