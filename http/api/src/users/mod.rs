//! The current user: profile, password and account. The module `managed` has the endpoints for
//! administrators.

mod export;
pub(crate) mod import;
mod managed;
mod support;

use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post, put};
use janua_http::error::{Code, Detail, Error, NEW_PASSWORD, REAUTHENTICATION};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::response::output::{Data, Done, DoneWith};
use janua_http::types::fields::{
    self, Confirmation, Email, FieldValue, Locale, Metadata, Name, Password, Phone, PictureUrl,
};
use janua_http::types::resources::CurrentUser;
use janua_identity::passwords::Passwords;
use janua_identity::users::{NewEmail, Users};
use janua_state::identity::users::{self, Changes};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "users",
    description: "The current user, and the users of a tenant",
    segments: &["users"],
};

/// The endpoints for the current user.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_tag(TAG)
        .with_path_example("userId", "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

fn endpoints() -> Vec<Endpoint> {
    let own = vec![
        get("/users/me", Access::Session, Limit::Api, me)
            .token_check()
            .allows_restricted_session()
            .describes("Get the current user's profile"),
        put("/users/me", Access::Session, Limit::Api, update)
            .describes("Update the current user's profile")
            .errors(&[Code::RegistrationDomainNotAllowed, Code::DeniedByHook, Code::HookFailed])
            .errors(&[Code::MailNotConfigured])
            .errors(REAUTHENTICATION)
            .errors(&[Code::MemberProvisioned, Code::MfaRequired, Code::SsoRequired]),
        delete("/users/me", Access::Session, Limit::Api, remove)
            .describes("Delete the current user's account")
            .errors(REAUTHENTICATION)
            .errors(&[Code::MemberProvisioned, Code::MfaRequired, Code::LastOwner]),
        post("/users/me/change-password", Access::Session, Limit::Api, change_password)
            .counted_for(CountedFor::OwnSession)
            .describes("Change the current user's password")
            .errors(&[Code::LoginMethodDisabled, Code::ManagedByDirectory])
            .errors(NEW_PASSWORD)
            .errors(REAUTHENTICATION),
        get("/users/me/export", Access::Session, Limit::Api, export::export)
            .with_impersonation(false)
            .describes("Export all data about the current user"),
    ];
    own.into_iter().chain(managed::admin_endpoints()).chain(support::endpoints()).collect()
}

async fn me(call: Call, _: Empty) -> Result<ForUser<CurrentUser>, Error> {
    let caller = call.session()?;
    let profile = CurrentUser::of(&caller.tenant, caller.active.clone());
    Ok(ForUser(profile, caller.user().to_string()))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateRequest>,
) -> Result<Data<UpdatedProfile>, Error> {
    let caller = call.session()?;
    if let Some(name) = body.username.value()?
        && name.map(String::from) != caller.active.user.profile.username
    {
        return Err(Error::invalid(vec![Detail::new("username", "cannot be changed by its user")]));
    }
    let password = body.current_password.value()?;
    let email = body.email.value()?.map(|address| NewEmail { address, password });
    let context = call.context();
    let profile =
        Users::of(&caller.tenant).update_own(&context, caller, body.try_into()?, email).await?;
    Ok(Data(UpdatedProfile::of(&caller.tenant, profile)))
}

async fn remove(call: Call, Json(body): Json<DeleteRequest>) -> Result<Done, Error> {
    let caller = call.session()?;
    let password = body.password.value()?;
    Users::of(&caller.tenant).delete_own(&call.context(), caller, password).await?;
    Ok(Done("Account deleted successfully"))
}

async fn change_password(
    call: Call,
    Json(body): Json<ChangePasswordRequest>,
) -> Result<DoneWith<PasswordChanged>, Error> {
    let caller = call.session()?;
    caller.active.user.require_local()?;
    let lacks_current = caller.active.user.password.is_some() && body.current_password.is_none();
    fields::check([
        lacks_current.then(|| Detail::missing("currentPassword")),
        body.new_password.detail("newPassword"),
    ])?;
    let current = body.current_password.value()?;
    let new = body.new_password.value()?;
    // Reason for the default: a stolen password is the usual reason to change it.
    let others = body.logout_other_sessions.unwrap_or(true);
    let context = call.context();
    let changing = Passwords::of(&caller.tenant).change(&context, caller, current, new, others);
    let revoked = changing
        .await
        .map_err(|error| Error::from(error).rename_field("password", "newPassword"))?;
    Ok(DoneWith("Password changed successfully", PasswordChanged::of(revoked.count)))
}

/// Changes to a profile: absent fields stay unchanged, `null` clears a field, `metadata` is
/// replaced.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "firstName": "Alice", "lastName": "Smith" })))]
pub struct UpdateRequest {
    /// New email address. It replaces the current one when its reader confirms it by the link in
    /// the mail. The response contains it as `pendingEmail`.
    #[garde(dive)]
    email: Option<Email>,
    /// Only the present value is accepted: users cannot rename themselves.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    username: Option<Option<fields::Username>>,
    /// Current password. Required for a new address, if the last login is not recent.
    #[garde(dive)]
    current_password: Option<Password>,
    /// Given name of the user; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    first_name: Option<Option<Name>>,
    /// Family name of the user; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    last_name: Option<Option<Name>>,
    /// Phone number in E.164 format; `null` removes it. A new number is unverified.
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
}

/// Request to change the password.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "currentPassword": "SecurePassword123!",
    "newPassword": "NewPassword456!",
})))]
pub struct ChangePasswordRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(dive)]
    current_password: Option<Password>,
    /// New password. The tenant's password policy applies too: 8 to 256 characters by default.
    #[serde(default)]
    #[garde(skip)]
    #[schema(required = true)]
    new_password: Password,
    /// True if all other sessions are revoked; the default.
    #[garde(skip)]
    logout_other_sessions: Option<bool>,
}

/// Request to delete the current user's account.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeleteRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(dive)]
    password: Option<Password>,
    /// Confirmation: the word `DELETE`.
    #[garde(dive)]
    confirmation: Confirmation,
}

/// Profile of the current user after an update.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UpdatedProfile {
    /// Unique id of the user.
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    /// Email address of the user; `null` if the account has only a username.
    #[schema(required, example = "alice@example.com")]
    email: Option<String>,
    /// Username, unique in the tenant. Absent if the user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<String>,
    /// Requested address that its reader has not confirmed yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice.smith@example.com")]
    pending_email: Option<String>,
    /// Given name of the user; `null` if none is set.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name of the user; `null` if none is set.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// Phone number in E.164 format; `null` if none is set.
    #[schema(example = "+14155550123")]
    phone_number: Option<String>,
    /// URL of the profile picture; `null` if none is set.
    #[schema(example = "https://example.com/alice.png")]
    avatar: Option<String>,
}

/// Result of a password change.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasswordChanged {
    /// Number of sessions that the change has ended.
    #[schema(example = 2)]
    sessions_invalidated: u32,
}

impl PasswordChanged {
    pub(super) const fn of(sessions_invalidated: u32) -> Self {
        Self { sessions_invalidated }
    }
}

impl TryFrom<UpdateRequest> for Changes {
    type Error = Error;

    fn try_from(body: UpdateRequest) -> Result<Self, Error> {
        Ok(Self {
            first_name: body.first_name.value()?,
            last_name: body.last_name.value()?,
            phone_number: body.phone_number.value()?.map(|number| number.map(String::from)),
            avatar: body.avatar.value()?,
            locale: body.locale.value()?,
            metadata: body.metadata.value()?,
        })
    }
}

impl UpdatedProfile {
    fn of(tenant: &TenantRef, profile: users::Profile) -> Self {
        let now = tenant.node().clock.now();
        Self {
            pending_email: profile.pending_email(now).map(str::to_owned),
            id: profile.id,
            email: profile.email,
            username: profile.username,
            first_name: profile.first_name,
            last_name: profile.last_name,
            phone_number: profile.phone_number,
            avatar: tenant.picture_url(profile.avatar),
        }
    }
}
