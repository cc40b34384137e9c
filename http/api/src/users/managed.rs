//! User management for administrators: servers with a secret key, or the operator.

use std::collections::BTreeSet;

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error, NEW_PASSWORD};
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{
    Email, ExternalUserId, FieldValue, Locale, Metadata, Name, Password, Phone, PictureUrl, Time,
    Username, email_or_username,
};
use janua_http::types::pagination::{Filtered, ListId, PageInfo, PageQuery};
use janua_http::types::resources::{ManagedUser, UserStatus};
use janua_identity::sessions::Sessions;
use janua_identity::users::{NewUser, Search, UserUpdate, Users};
use janua_state::features::accounts::{Action, Delete, EndSessions, Manage, Reactivate, Unlock};
use janua_state::frame::permission::Permission;
use janua_state::identity::users::{Changes, Order, RequiredAction, Status};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::import;
use crate::sessions::{Revoked, SessionList};

pub(super) const READ: Access = Access::Permission(&Permission::new("users:read"));
pub(super) const SUPPORT: Access = Access::Permission(&Permission::new("users:support"));
pub(super) const WRITE: Access = Access::Permission(&Permission::new("users:write"));
const DELETE: Access = Access::Permission(&Permission::new("users:delete"));

/// The endpoints for administrators.
pub fn admin_endpoints() -> Vec<Endpoint> {
    vec![
        get("/users", READ, Limit::Api, list)
            .describes("List or search users, ordered by creation time"),
        post("/users", WRITE, Limit::Api, create)
            .describes("Create a user")
            .errors(NEW_PASSWORD)
            .errors(&[
                Code::EmailAlreadyExists,
                Code::UsernameTaken,
                Code::IdentifierTaken,
                Code::MailNotConfigured,
            ]),
        post("/users/import", WRITE, Limit::Api, import::users)
            .describes("Import or update users of another system, one JSON object per line"),
        get("/users/{userId}", READ, Limit::Api, show).describes("Get a user"),
        patch("/users/{userId}", WRITE, Limit::Api, update)
            .describes("Update a user; a new password ends all sessions")
            .errors(NEW_PASSWORD)
            .errors(&[
                Code::EmailAlreadyExists,
                Code::UsernameTaken,
                Code::IdentifierTaken,
                Code::ManagedByDirectory,
            ]),
        delete("/users/{userId}", DELETE, Limit::Api, remove)
            .describes("Delete a user and all personal data")
            .errors(&[Code::LastOwner]),
        post("/users/{userId}/suspend", SUPPORT, Limit::Api, suspend)
            .describes("Suspend a user and end all sessions"),
        post("/users/{userId}/reactivate", SUPPORT, Limit::Api, reactivate)
            .describes("Reactivate a suspended user").errors(&[Code::MemberLimitReached]),
        post("/users/{userId}/unlock", SUPPORT, Limit::Api, unlock)
            .describes("Unlock a user after failed logins"),
        post("/users/{userId}/reset", WRITE, Limit::Api, reset)
            .describes("Reset a stolen account: remove its login methods, and revoke its sessions, keys and invitations")
            .errors(&[Code::ManagedByDirectory]),
        delete("/users/{userId}/mfa", SUPPORT, Limit::Api, reset_mfa).describes(
            "Remove the authenticator app, backup codes and passkeys of a user, and end all sessions",
        ),
        get("/users/{userId}/sessions", READ, Limit::Api, sessions)
            .describes("List the sessions of a user"),
        delete("/users/{userId}/sessions", SUPPORT, Limit::Revocation, end_sessions)
            .describes("Revoke all sessions of a user"),
    ]
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<UserQuery>,
) -> Result<Data<UserList>, Error> {
    let list = ListId::new(&call, "users", &query);
    let tenant = call.tenant()?;
    let found = Users::of(tenant).search(query.try_into()?, list.request(page)?).await?;
    let (users, page) = list.split_with(found, |user| ManagedUser::of(tenant, user));
    Ok(Data(UserList { users, page }))
}

async fn create(
    call: Call,
    Json(body): Json<CreateUserRequest>,
) -> Result<Created<ManagedUser>, Error> {
    let new = NewUser {
        email: body.email.value()?,
        username: body.username.value()?,
        email_verified: body.email_verified,
        password: body.password.value()?,
        password_migration: body.password_migration.unwrap_or_default(),
        profile: Changes {
            first_name: body.first_name.value()?.map(Some),
            last_name: body.last_name.value()?.map(Some),
            phone_number: body.phone_number.value()?.map(|number| Some(number.into())),
            avatar: body.avatar.value()?.map(Some),
            locale: body.locale.value()?.map(Some),
            metadata: body.metadata.value()?,
        },
        phone_verified: body.phone_verified,
        external_id: body.external_id.value()?,
        app_metadata: body.app_metadata.unwrap_or_default().value()?,
        required_actions: body.required_actions.unwrap_or_default(),
        sends_welcome: body.send_welcome.unwrap_or_default(),
    };
    let user = Users::of(call.tenant()?).create(&call.context(), new).await?;
    Ok(Created(ManagedUser::of(call.tenant()?, user)))
}

async fn show(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    let user = Users::of(call.tenant()?).get(call.parameter("userId")?).await?;
    Ok(Data(ManagedUser::of(call.tenant()?, user)))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateUserRequest>,
) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    let user_update = body.try_into()?;
    let context = call.context();
    let user = Users::of(call.tenant()?).update(&context, user, user_update).await?;
    Ok(Data(ManagedUser::of(call.tenant()?, user)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let user = call.parameter("userId")?;
    call.propose(Delete { user }).await?;
    Ok(Done("User deleted successfully"))
}

async fn suspend(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::Suspend).await
}

async fn reactivate(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    Ok(Data(ManagedUser::of(call.tenant()?, call.propose(Reactivate { user }).await?)))
}

async fn unlock(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    Ok(Data(ManagedUser::of(call.tenant()?, call.propose(Unlock { user }).await?)))
}

async fn reset(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::Reset).await
}

async fn reset_mfa(call: Call, _: Empty) -> Result<Data<ManagedUser>, Error> {
    manage(&call, Action::ResetMfa).await
}

async fn manage(call: &Call, action: Action) -> Result<Data<ManagedUser>, Error> {
    let user = call.parameter("userId")?;
    let managed = call.propose(Manage { user, action }).await?;
    Ok(Data(ManagedUser::of(call.tenant()?, managed)))
}

async fn sessions(call: Call, Query(page): Query<PageQuery>) -> Result<Data<SessionList>, Error> {
    let tenant = call.tenant()?;
    let user = call.parameter("userId")?;
    // An unknown user is an error.
    Users::of(tenant).get(user).await?;
    let list = ListId::new(&call, "sessions", &user);
    let sessions = Sessions::of(tenant).list(user, &list.request(page)?).await?;
    SessionList::of(&call, &list, sessions).map(Data)
}

async fn end_sessions(call: Call, _: Empty) -> Result<Data<Revoked>, Error> {
    let user = call.parameter("userId")?;
    let ended = call.propose(EndSessions { user }).await?;
    Ok(Data(Revoked { revoked_count: ended }))
}

/// Filters of a list of users.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct UserQuery {
    /// Part of the email address, username, name or phone number, regardless of case, or the user's id. A user's whole address finds only that user.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "alice")]
    search: Option<String>,
    /// Beginning of the email address, username, first name or last name, regardless of case, or the user's id. Unlike `search`, it uses an index.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "ali")]
    prefix: Option<String>,
    /// Order by creation time; `oldest` first by default.
    #[garde(skip)]
    #[schema(inline)]
    order: Option<UserOrder>,
    /// Exact email address.
    #[garde(dive)]
    email: Option<Email>,
    /// Exact username.
    #[garde(dive)]
    username: Option<Username>,
    /// Id in another system.
    #[garde(length(bytes, max = 255))]
    #[schema(max_length = 255, example = "auth0|507f1f77bcf86cd799439020")]
    external_id: Option<String>,
    /// Status of the account.
    #[garde(skip)]
    #[schema(inline)]
    status: Option<UserStatus>,
    /// True for users with a verified email address, false for all others.
    #[garde(skip)]
    email_verified: Option<bool>,
    /// True for users whom failed logins have locked, false for all others.
    #[garde(skip)]
    locked: Option<bool>,
    /// Earliest creation time, inclusive.
    #[garde(dive)]
    created_after: Option<Time>,
    /// Latest creation time, exclusive.
    #[garde(dive)]
    created_before: Option<Time>,
}

/// Order of a list of users.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserOrder {
    Newest,
    Oldest,
}

impl TryFrom<UserQuery> for Search {
    type Error = Error;

    fn try_from(query: UserQuery) -> Result<Self, Error> {
        Ok(Self {
            text: query.search.map(|text| text.trim().to_owned()),
            prefix: query.prefix.map(|text| text.trim().to_owned()),
            order: match query.order {
                Some(UserOrder::Newest) => Order::Newest,
                Some(UserOrder::Oldest) | None => Order::Oldest,
            },
            email: query.email.value()?,
            username: query.username.value()?,
            external_id: query.external_id,
            status: query.status.map(Status::from),
            email_verified: query.email_verified,
            locked: query.locked,
            created_after: query.created_after.value()?,
            created_before: query.created_before.value()?,
        })
    }
}

/// Request to create a user.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "email": "alice@example.com",
    "password": "SecurePassword123!",
    "firstName": "Alice",
    "lastName": "Smith",
})))]
pub struct CreateUserRequest {
    /// Email address of the user. Required, unless the user has a username and
    /// `usernames.emailOptional` is on.
    #[garde(dive, custom(email_or_username(&self.username)))]
    email: Option<Email>,
    /// Username with which the user can sign in, unique in the tenant.
    #[garde(dive)]
    username: Option<Username>,
    /// Password. Absent for users who log in by other methods.
    #[garde(dive)]
    password: Option<Password>,
    /// True if the hook `password` verifies the next password.
    #[garde(skip)]
    password_migration: Option<bool>,
    /// Given name of the user.
    #[garde(dive)]
    first_name: Option<Name>,
    /// Family name of the user.
    #[garde(dive)]
    last_name: Option<Name>,
    /// Phone number in E.164 format.
    #[garde(dive)]
    phone_number: Option<Phone>,
    /// HTTPS URL of the profile picture.
    #[garde(dive)]
    avatar: Option<PictureUrl>,
    /// Language of the user's emails, as a BCP 47 tag such as `pt-BR`.
    #[garde(dive)]
    locale: Option<Locale>,
    /// True if the address is already verified.
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(skip)]
    #[schema(nullable)]
    email_verified: bool,
    /// True if the phone number is already verified.
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(skip)]
    #[schema(nullable)]
    phone_verified: bool,
    /// Id in another system.
    #[garde(dive)]
    external_id: Option<ExternalUserId>,
    /// Custom data that the user can read and change; at most 16 KiB as JSON.
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// Custom data that users cannot change.
    #[garde(dive)]
    app_metadata: Option<Metadata>,
    /// Steps of the next login: `enroll_mfa`, and `set_password` for a temporary password.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["enroll_mfa"]))]
    required_actions: Option<BTreeSet<RequiredAction>>,
    /// True sends a welcome mail, whose link sets a password within seven days.
    #[garde(skip)]
    send_welcome: Option<bool>,
}

/// Changes to a user: absent fields stay unchanged, `null` clears a field, `metadata` is replaced.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "firstName": "Alice", "lastName": "Smith" })))]
pub struct UpdateUserRequest {
    /// Given name of the user; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    first_name: Option<Option<Name>>,
    /// Family name of the user; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    last_name: Option<Option<Name>>,
    /// Phone number. A new number is unverified unless `phoneVerified` is true.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    phone_number: Option<Option<Phone>>,
    /// HTTPS URL of the profile picture; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    avatar: Option<Option<PictureUrl>>,
    /// Language of the user's emails, as a BCP 47 tag such as `pt-BR`; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    locale: Option<Option<Locale>>,
    /// Custom data that the user can read and change; at most 16 KiB as JSON. It replaces the
    /// previous object.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// Custom data that users cannot change. It is replaced.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    app_metadata: Option<Metadata>,
    /// New email address. It is unverified unless `emailVerified` is true.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    email: Option<Option<Email>>,
    /// New username, unique in the tenant; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    username: Option<Option<Username>>,
    /// True marks the email address as verified, and false as unverified.
    #[garde(skip)]
    email_verified: Option<bool>,
    /// True marks the phone number as verified, and false as unverified.
    #[garde(skip)]
    phone_verified: Option<bool>,
    /// Id in another system.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    external_id: Option<Option<ExternalUserId>>,
    /// New password. Setting it revokes all sessions.
    #[garde(dive)]
    password: Option<Password>,
    /// True if the hook `password` verifies the next password.
    #[garde(skip)]
    password_migration: Option<bool>,
    /// Steps of the next login: `enroll_mfa`, and `set_password` for a temporary password. The list is replaced.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["enroll_mfa"]))]
    required_actions: Option<BTreeSet<RequiredAction>>,
}

impl TryFrom<UpdateUserRequest> for UserUpdate {
    type Error = Error;

    fn try_from(body: UpdateUserRequest) -> Result<Self, Error> {
        Ok(Self {
            changes: Changes {
                first_name: body.first_name.value()?,
                last_name: body.last_name.value()?,
                phone_number: body.phone_number.value()?.map(|number| number.map(String::from)),
                avatar: body.avatar.value()?,
                locale: body.locale.value()?,
                metadata: body.metadata.value()?,
            },
            email: body.email.value()?,
            username: body.username.value()?,
            email_verified: body.email_verified,
            phone_verified: body.phone_verified,
            external_id: body.external_id.value()?,
            app_metadata: body.app_metadata.value()?,
            password: body.password.value()?,
            password_migration: body.password_migration,
            required_actions: body.required_actions,
        })
    }
}

/// A page of users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Users)]
pub struct UserList {
    /// Matching users on this page.
    users: Vec<ManagedUser>,
    #[serde(flatten)]
    page: PageInfo,
}
