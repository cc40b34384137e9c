//! Challenges for the forms that `botProtection` covers. The script fetches one when a form is submitted, so none
//! expires while the visitor types.

use janua_actors::proposal::{ProofOfWork, ProtectedAction};
use janua_actors::request::context::Context;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::request::input::Form;
use janua_http::response::output::Data;
use serde::Deserialize;
use utoipa::ToSchema;

use super::form::optional;
use super::page::Page;
use super::{magic_link, password_reset};

const PATH: &str = "/ui/challenge";

/// The endpoint of the challenges.
pub fn endpoints() -> Vec<Endpoint> {
    vec![post(PATH, Access::Public, Limit::Api, issue).reads()]
}

/// Request for a challenge.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ProofForm {
    form_token: String,
    /// Path to which the protected form is sent.
    target: String,
}

async fn issue(call: Call, Form(form): Form<ProofForm>) -> Result<Data<String>, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let action = match form.target.as_str() {
        password_reset::FORGOT => ProtectedAction::PasswordReset,
        magic_link::SEND if page.frame.offers.email_code => ProtectedAction::EmailCode,
        magic_link::SEND => ProtectedAction::MagicLink,
        _ => ProtectedAction::Registration,
    };
    Ok(Data(ProofOfWork::of(&page.owner, action).challenge()?))
}

/// Adds the field `proof` of a form to the context of its request.
pub fn with_proof(context: Context, field: &str) -> Context {
    Context { proof_of_work: optional(field).or(context.proof_of_work), ..context }
}
