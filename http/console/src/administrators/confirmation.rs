//! Confirmation of a login that is older than `console.fresh`. The console shows it as a dialog.

use garde::Validate;
use janua_console_actors::{Confirmation, Console};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::response::output::{Data, Done, WithCookies};
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_http::types::webauthn::{RequestOptions, SignedCredential};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::page::{login_context, login_cookies};

pub(super) fn endpoints() -> [Endpoint; 2] {
    let all = [
        post("/admin/me/confirmation/challenge", Access::Administrator, Limit::Api, challenge)
            .describes("Get a challenge for the passkeys of the current administrator"),
        post("/admin/me/confirmation", Access::Administrator, Limit::Authentication, confirm)
            .describes("Confirm the login of the current administrator, and replace the cookie")
            .errors(&[Code::InvalidCredentials, Code::InvalidMfaCode, Code::AccountLocked]),
    ];
    all.map(|endpoint| endpoint.with_recent_login(false))
}

/// Request to confirm a login, with either `credential`, or `password` and `code`.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "password": "Eight-loud-rivers-93!", "code": "123456" })))]
pub struct ConfirmLoginRequest {
    /// Assertion that a passkey of the administrator has signed.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    credential: Option<SignedCredential>,
    /// Password of the administrator.
    #[garde(dive)]
    password: Option<Password>,
    /// Current code of the administrator's authenticator app.
    #[garde(dive)]
    code: Option<OneTimeCode>,
}

impl ConfirmLoginRequest {
    fn read(self) -> Result<Confirmation, Error> {
        let detail = match (self.credential, self.password.value()?, self.code.value()?) {
            (Some(signed), None, None) => {
                let signed = signed.read().map_err(|error| error.within("credential"))?;
                return Ok(Confirmation::Passkey(signed));
            }
            (None, Some(password), Some(code)) => {
                return Ok(Confirmation::Password { password, code });
            }
            (Some(_), ..) => Detail::new("credential", "must not be sent with password or code"),
            (None, None, _) => Detail::missing("password"),
            (None, Some(_), None) => Detail::missing("code"),
        };
        Err(Error::invalid(vec![detail]))
    }
}

async fn challenge(call: Call, _: Empty) -> Result<Data<RequestOptions>, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    Ok(Data(console.begin_confirmation(&call.context(), call.administrator()?).await?.into()))
}

async fn confirm(
    call: Call,
    Json(body): Json<ConfirmLoginRequest>,
) -> Result<WithCookies<Done>, Error> {
    let context = login_context(&call);
    let confirmation = body.read()?;
    let console = Console::of(call.app.runtime()?).await?;
    let logged_in = console.confirm(&context, call.administrator()?, confirmation).await?;
    Ok(WithCookies(Done("Login confirmed successfully"), login_cookies(&call, logged_in)?))
}
