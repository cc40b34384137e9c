//! Native login: a mobile app sends the ID token from the dialog of Apple or Google.

use garde::Validate;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Error, SIGN_UP};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::Data;
use janua_http::types::fields::{FieldValue, Name, Token};
use janua_identity::upstream::{NativeLogin, PostedName, UpstreamLogins};
use janua_services::upstream;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::answers::FederatedLogIn;
use super::{LOGIN_ERRORS, is_unconfirmed};

/// The endpoints of a native login.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/auth/oauth/{provider}/nonce", Access::Public, Limit::Authentication, issue_nonce)
            .describes("Create the nonce for a native login in a mobile app")
            .errors(&[Code::LoginMethodDisabled]),
        post("/auth/oauth/{provider}/id-token", Access::Public, Limit::Authentication, log_in)
            .describes("Log in with the ID token that a mobile app has received from a provider")
            .errors(&[Code::LoginMethodDisabled])
            .errors(SIGN_UP)
            .errors(LOGIN_ERRORS),
    ]
}

/// The nonce of one native login.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NativeNonce {
    /// Value to pass to the provider's dialog, unchanged or as its SHA-256 in hexadecimal.
    #[schema(example = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk")]
    nonce: String,
    /// Time at which the nonce expires, after ten minutes.
    expires_at: Timestamp,
}

/// Request to log in with an ID token.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "idToken": "eyJ…", "nonce": "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk" })))]
pub struct IdTokenRequest {
    /// ID token from the provider's dialog.
    #[garde(dive)]
    id_token: Token,
    /// The nonce as Janua has returned it, also if the token has its hash.
    #[garde(dive)]
    nonce: Token,
    /// Given name for a new account, if the token has none. Apple gives it only to the app.
    #[garde(dive)]
    first_name: Option<Name>,
    /// Family name for a new account, if the token has none.
    #[garde(dive)]
    last_name: Option<Name>,
    /// The `deviceToken` of an earlier login on this device. An invalid token is ignored.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

async fn issue_nonce(call: Call, _: Empty) -> Result<Data<NativeNonce>, Error> {
    let provider: String = call.parameter("provider")?;
    let logins = UpstreamLogins::of(call.tenant()?);
    let issued = logins.issue_nonce(&call.context(), &provider).await;
    let (expires_at, nonce) = issued.map_err(explain)?;
    Ok(Data(NativeNonce { nonce: nonce.expose().into(), expires_at }))
}

async fn log_in(
    call: Call,
    Json(body): Json<IdTokenRequest>,
) -> Result<Data<FederatedLogIn>, Error> {
    let provider: String = call.parameter("provider")?;
    let name = PostedName {
        first: upstream::name(body.first_name.value()?.as_deref()),
        last: upstream::name(body.last_name.value()?.as_deref()),
    };
    let sent = NativeLogin { id_token: body.id_token.value()?, nonce: body.nonce.value()?, name };
    let tenant = call.tenant()?;
    let context = call.login_context(body.device_token.as_deref());
    let permit = call.admit_callback(tenant, &provider).await?;
    let login = UpstreamLogins::of(tenant).log_in_natively(&context, &provider, &sent).await;
    permit.finish(login.as_ref().is_err_and(is_unconfirmed));
    Ok(Data(login.map_err(explain)?.into()))
}

/// Names the setting that a native login needs.
fn explain(error: impl Into<Error>) -> Error {
    let error = error.into();
    if error.code() != Code::LoginMethodDisabled {
        return error;
    }
    error.with_message(
        "Native login is turned off; see the settings oauth.NAME.nativeClientIds and login.methods",
    )
}
