//! Hosted registration page.

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{self, Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{Email, FieldValue, Name, Password, Username};
use janua_identity::users::{Registered, Registration, Users};
use janua_state::frame::command::Rejection;
use janua_state::identity::users::Status;
use serde::Deserialize;
use utoipa::ToSchema;

use super::form::{chosen_username, optional};
use super::form_errors::explained;
use super::frame::Frame;
use super::notice::{Anchor, Notice};
use super::page::Page;
use super::proof_of_work::with_proof;
use super::sign_in::Lead;
use super::single_sign_on::{self, Offer};
use super::upstream::{ProviderButton, provider_buttons};

const PATH: &str = "/ui/sign-up";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, sign_up)
            .serves_single_sign_on(single_sign_on::by_form),
    ]
}

#[derive(Template)]
#[template(path = "sign_up.html")]
struct SignUp<'a> {
    page: &'a Frame,
    lead: Lead,
    providers: Vec<ProviderButton>,
    fields: &'a SignUpForm,
    sso: Offer,
}

/// Fields of the registration form.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct SignUpForm {
    form_token: String,
    proof: String,
    /// `sso` for single sign-on; otherwise empty.
    action: String,
    #[garde(dive)]
    email: Email,
    #[garde(dive)]
    password: Password,
    #[garde(dive)]
    first_name: Name,
    #[garde(dive)]
    last_name: Name,
    /// Empty for none.
    username: Username,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    // The other methods create the account at its first login.
    if !page.frame.offers.password {
        return page.go_to("/ui/sign-in").map(Raw);
    }
    let email = Email::new(page.frame.flow.hinted_email());
    let fields = page.frame.refused_form().unwrap_or(SignUpForm { email, ..Default::default() });
    render(&page, &fields).await
}

async fn sign_up(call: Call, Form(form): Form<SignUpForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    let is_chosen = single_sign_on::is_chosen(&form.action, form.password.as_sent());
    let redirect = single_sign_on::redirect(&mut page, &call, &form.action, &form.email, is_chosen);
    if let Some(response) = redirect.await? {
        return Ok(response);
    }
    if !page.frame.registration_is_open {
        return Err(explained(
            Rejection::RegistrationClosed.into(),
            "",
            &page.frame.t.closed_title,
        ));
    }
    match register(&page, &call, &form).await? {
        Registered { status: Status::Pending, .. } => page.go_to("/ui/done/pending").map(Raw),
        Registered { login: Some(login), .. } => page.continue_login(&call, login).await,
        _ => page.go_to("/ui/done/check-mail").map(Raw),
    }
}

async fn register(page: &Page, call: &Call, form: &SignUpForm) -> Result<Registered, Error> {
    input::validate(form)?;
    let registration = Registration {
        email: form.email.value()?,
        username: chosen_username(&form.username)?,
        password: form.password.value()?,
        first_name: optional(&form.first_name.value()?),
        last_name: optional(&form.last_name.value()?),
        locale: None,
        accepted_terms: None,
        metadata: "{}".into(),
        post_login_redirect: page.redirect_after_registration(),
    };
    Ok(Users::of(&page.owner)
        .register(&with_proof(page.login_context(call), &form.proof), registration)
        .await?)
}

async fn render(page: &Page, fields: &SignUpForm) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let mut sso = Offer::of(page, fields.email.as_sent()).await?;
    // Without open registration, the connection is the only way that remains.
    sso.is_required |= sso.is_found && !frame.registration_is_open;
    if frame.registration_is_open || sso.is_required {
        let providers = if sso.is_required { Vec::new() } else { provider_buttons(page).await? };
        let lead = Lead::of(page).await?;
        return page.show(StatusCode::OK, &SignUp { page: frame, lead, providers, fields, sso });
    }
    let sign_in = Anchor { address: frame.flow.to("/ui/sign-in"), label: t.sign_in.clone() };
    let (title, lead) = if frame.needs_invitation {
        (&t.closed_invite_title, &t.closed_invite_lead)
    } else {
        (&t.closed_title, &t.closed_lead)
    };
    let notice = Notice::new(frame, title, [frame.branded(lead)]);
    page.show(StatusCode::OK, &notice.with(sign_in))
}
