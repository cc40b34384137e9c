//! Hosted page on which a signed-in user presents a factor before a sensitive change.
//!
//! Decision: this page is separate from the login, which could not always obtain the factor. A login with a
//! password does not ask for a passkey, and a rule such as `ssoRequired` may refuse a login with a passkey.

use http::StatusCode;
use janua_actors::session::SessionCookie;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{FieldValue, OneTimeCode};
use janua_http::types::webauthn::RequestOptions;
use janua_identity::mfa::{Mfa, StepUpFactor};
use janua_identity::passkeys::Passkeys;
use janua_state::features::mfa::SecondFactor;

use crate::hosted_flow::parameter;
use crate::mfa::{MfaPage, SecondFactorForm, explain_factor, other_methods, select};
use crate::notice::Anchor;
use crate::page::{Page, see_other};
use crate::passkeys::signed;

pub(crate) const PATH: &str = "/ui/step-up";
const BEGIN: &str = "/ui/step-up/passkey";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Api, answer),
        post(BEGIN, Access::Session, Limit::Api, begin),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let methods = methods_of(&call).await?;
    if methods.is_empty() {
        return page.go_to("/ui/sign-in").map(Raw);
    }
    let chosen = parameter(&call.query, "method");
    render(&page, &methods, select(&methods, chosen.as_deref()))
}

async fn answer(call: Call, Form(form): Form<SecondFactorForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let methods = methods_of(&call).await?;
    let method = select(&methods, Some(&form.method));
    let verified = verify(&call, method, &form).await;
    let cookie = verified.map_err(|error| explain_factor(&page, method, error))?;
    Ok(page.with_new_cookie(&call, see_other(&return_address(&page))?, cookie))
}

async fn begin(
    call: Call,
    Form(form): Form<SecondFactorForm>,
) -> Result<Data<RequestOptions>, Error> {
    Page::posted(&call, PATH, &form.form_token).await?;
    let caller = call.session()?;
    Ok(Data(Passkeys::of(&caller.tenant).begin_step_up(&call.context(), caller).await?.into()))
}

async fn methods_of(call: &Call) -> Result<Vec<SecondFactor>, Error> {
    let caller = call.session()?;
    Ok(Mfa::of(&caller.tenant).available_factors(caller.user()).await?)
}

/// Verifies the factor of the form, and returns the new cookie of the browser.
async fn verify(
    call: &Call,
    method: SecondFactor,
    form: &SecondFactorForm,
) -> Result<Option<SessionCookie>, Error> {
    let caller = call.session()?;
    let factor = match method {
        SecondFactor::Passkey => StepUpFactor::Passkey(Box::new(signed(call, &form.credential)?)),
        SecondFactor::Totp | SecondFactor::BackupCode => {
            StepUpFactor::Code(OneTimeCode::new(form.code.trim()).checked("code")?)
        }
    };
    Ok(Mfa::of(&caller.tenant).step_up(&call.context(), caller, factor).await?)
}

/// Returns the address of the page with the change.
fn return_address(page: &Page) -> String {
    let mut flow = page.frame.flow.clone();
    let path = flow.return_page.take();
    flow.to(path.as_deref().unwrap_or("/ui/account"))
}

fn render(page: &Page, methods: &[SecondFactor], method: SecondFactor) -> Result<Raw, Error> {
    let frame = &page.frame;
    let template = MfaPage {
        page: frame,
        action: PATH,
        begin: BEGIN,
        method,
        others: other_methods(frame, PATH, methods, method),
        can_disown: false,
        remember: None,
        exit: Anchor { address: return_address(page), label: frame.t.cancel.clone() },
    };
    page.show(StatusCode::OK, &template)
}
