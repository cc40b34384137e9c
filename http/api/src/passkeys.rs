//! Passkeys (WebAuthn Level 3).

use garde::Validate;
use janua_base::ids::{CredentialId, UserId};
use janua_base::secret::Purpose;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, delete, get, patch, post};
use janua_http::error::{Code, Detail, Error, REAUTHENTICATION};
use janua_http::request::input::{Empty, Json, OptionalJson};
use janua_http::request::json;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{Email, FieldValue, Name, Password, RequiredName, Token};
use janua_http::types::resources::{Passkey, PasskeyList};
use janua_http::types::webauthn::{
    AttestedCredential, CreationOptions, RequestOptions, Selection, SignedCredential,
};
use janua_identity::passkeys::{PasskeyOwner, Passkeys};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sessions::SessionTokens;
use crate::mfa::LoginProgress;

/// The endpoints for passkeys.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/auth/passkeys/register/begin", Access::Session, Limit::Api, begin_registration)
            .describes("Start the registration of a passkey")
            .errors(&[Code::LoginMethodDisabled])
            .errors(REAUTHENTICATION)
            .errors(&[Code::MfaRequired]),
        post("/auth/passkeys/register/complete", Access::Session, Limit::Api, register)
            .describes("Complete the registration of a passkey")
            .errors(&[Code::MfaRequired])
            .errors(&[Code::LoginMethodDisabled])
            .errors(&[Code::TokenUsed, Code::InvalidCredentials]),
        post(
            "/auth/passkeys/authenticate/begin",
            Access::Public,
            Limit::Authentication,
            begin_login,
        )
        .describes("Start a login with a passkey")
        .errors(&[Code::LoginMethodDisabled])
        .tenant_from_body()
        .errors(&[Code::TokenUsed]),
        post("/auth/passkeys/authenticate/complete", Access::Public, Limit::Authentication, log_in)
            .describes("Complete a login with a passkey")
            .errors(&[Code::LoginMethodDisabled, Code::ApprovalRequired])
            .errors(&[Code::DeniedByHook, Code::HookFailed])
            .errors(&[
                Code::TokenUsed,
                Code::InvalidCredentials,
                Code::AccountSuspended,
                Code::SsoRequired,
                Code::EmailNotVerified,
            ]),
        get("/passkeys", Access::Session, Limit::Api, list)
            .describes("List the passkeys of the current user"),
        patch("/passkeys/{credentialId}", Access::Session, Limit::Api, rename)
            .describes("Rename a passkey of the current user"),
        delete("/passkeys/{credentialId}", Access::Session, Limit::Api, remove)
            .describes("Remove a passkey of the current user")
            .errors(&[Code::MfaRequired, Code::LastLoginMethod]),
    ])
    .with_path_example("credentialId", "cred_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

/// Request to start the registration of a passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "displayName": "Alice Smith" })))]
pub struct BeginRegistrationRequest {
    /// Name that authenticators display for the user. The default is the user's name or email
    /// address.
    #[garde(dive)]
    display_name: Option<Name>,
    /// Requirements for the authenticator that creates the passkey. By default, any kind is
    /// accepted.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    authenticator_selection: Option<Selection>,
    /// Current password, for a user without an authenticator app or passkey whose login is not recent.
    #[garde(dive)]
    password: Option<Password>,
}

/// Request to start a login with a passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "email": "alice@example.com" })))]
pub struct BeginLogInRequest {
    /// Email address of the user. Without it, any discoverable passkey is accepted.
    #[garde(dive)]
    email: Option<Email>,
    /// Token of a login that uses the passkey as second factor.
    #[garde(dive)]
    temp_token: Option<Token>,
}

/// Request to rename a passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "name": "MacBook" })))]
pub struct RenameRequest {
    /// New display name of the passkey.
    #[garde(dive)]
    #[schema(required = true, nullable = false)]
    name: Option<RequiredName>,
}

async fn begin_registration(
    call: Call,
    OptionalJson(body): OptionalJson<BeginRegistrationRequest>,
) -> Result<Data<CreationOptions>, Error> {
    let caller = call.session()?;
    let name = body.display_name.value()?.filter(|name| !name.is_empty());
    let password = body.password.value()?;
    let context = call.context();
    let begun =
        Passkeys::of(&caller.tenant).begin_registration(&context, caller, name, password).await?;
    Ok(Data(CreationOptions::of(begun, body.authenticator_selection.unwrap_or_default())))
}

async fn register(
    call: Call,
    Json(body): Json<AttestedCredential>,
) -> Result<Created<Registered>, Error> {
    let caller = call.session()?;
    let attested = body.read()?;
    let context = call.context();
    let registering =
        Passkeys::of(&caller.tenant).complete_registration(&context, caller, attested);
    Ok(Created(Registered { credential_id: registering.await?.0, verified: true }))
}

async fn begin_login(
    call: Call,
    OptionalJson(body): OptionalJson<BeginLogInRequest>,
) -> Result<Data<RequestOptions>, Error> {
    let (tenant, owner) = match (body.email.value()?, body.temp_token.value()?) {
        (None, None) => (call.tenant()?.clone(), PasskeyOwner::Any),
        (Some(email), None) => (call.tenant()?.clone(), PasskeyOwner::Address(email)),
        (None, Some(token)) => {
            (call.tenant_of(&token, Purpose::TempToken).await?, PasskeyOwner::SecondFactor(token))
        }
        (Some(_), Some(_)) => {
            let detail = Detail::new("email", "must not be sent with tempToken");
            return Err(Error::invalid(vec![detail]));
        }
    };
    Ok(Data(Passkeys::of(&tenant).begin_login(&call.context(), owner).await?.into()))
}

async fn log_in(
    call: Call,
    Json(body): Json<SignedCredential>,
) -> Result<Data<PasskeyLogIn>, Error> {
    let context = call.login_context(body.device_token.as_deref());
    let signed = body.read()?;
    let device = janua_actors::request::context::DeviceInfo::default();
    let result = Passkeys::of(call.tenant()?).log_in(&context, &signed, &device).await?;
    let (profile, session, progress) = LoginProgress::split(result);
    Ok(Data(PasskeyLogIn {
        user: PasskeyUser { id: profile.id, email: profile.email, username: profile.username },
        session,
        progress,
    }))
}

async fn list(call: Call, _: Empty) -> Result<Data<PasskeyList>, Error> {
    let caller = call.session()?;
    let passkeys = Passkeys::of(&caller.tenant).list(caller).await?;
    Ok(Data(PasskeyList { passkeys: passkeys.into_iter().map(Passkey::from).collect() }))
}

async fn rename(call: Call, Json(body): Json<RenameRequest>) -> Result<Data<Passkey>, Error> {
    let caller = call.session()?;
    let id = call.parameter("credentialId")?;
    let missing = || Error::invalid(vec![Detail::missing("name")]);
    let name = body.name.value()?.ok_or_else(missing)?;
    Ok(Data(Passkeys::of(&caller.tenant).rename(&call.context(), caller, id, name).await?.into()))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.session()?;
    let id = call.parameter("credentialId")?;
    Passkeys::of(&caller.tenant).remove(&call.context(), caller, id).await?;
    Ok(Done("Passkey removed successfully"))
}

/// A newly registered passkey.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Registered {
    /// Id of the new passkey in this API. It differs from the authenticator's credential id.
    #[schema(value_type = String, example = "cred_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    credential_id: CredentialId,
    /// Always true: a passkey that fails verification is an error.
    verified: bool,
}

/// Result of a login with a passkey.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasskeyLogIn {
    /// The user who is signing in.
    user: PasskeyUser,
    /// Tokens of the new session. Absent while the login has open steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    #[serde(flatten)]
    progress: LoginProgress,
}

/// User of a login with a passkey.
#[derive(Serialize, ToSchema)]
pub struct PasskeyUser {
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
}
