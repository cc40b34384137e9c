//! The page on which a user enters the code of a device (RFC 8628 §3.3).

use askama::Template;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_openid_actors::{AuthorizationRequest, LoginRequirements, OAuthError, Prompt, Target};
use janua_pages::form_errors::{FormErrors, explained};
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::parameter;
use janua_pages::page::Page;
use janua_pages::texts::OpenidTexts;
use serde::Deserialize;
use utoipa::ToSchema;

use super::departure::Arrival;
use super::interaction::Interaction;
use super::{first_page, views};
use crate::protocol;

const PATH: &str = "/tenants/{tenantId}/oauth/device";

/// Maximum length of a wrong code that the page shows again.
const MAX_REPEATED_LETTERS: usize = 32;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, show),
        post(PATH, Access::Public, Limit::Authentication, submit),
    ]
}

#[derive(Template)]
#[template(path = "device.html")]
struct DevicePage<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    action: String,
    user_code: &'a str,
}

/// Fields of the form for the code.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
struct UserCodeForm {
    #[serde(rename = "formToken")]
    form_token: String,
    user_code: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = first_page(&call, &call.query).await?;
    let Some(user_code) = parameter(&call.query, "user_code") else {
        let refused = page.frame.refused_value("user_code").unwrap_or_default().to_owned();
        return render(page, StatusCode::OK, &refused);
    };
    // A code in the address is a guess like one in the form.
    protocol::count(&call, Limit::Authentication)?;
    enter(&call, page, &user_code).await
}

async fn submit(call: Call, Form(form): Form<UserCodeForm>) -> Result<Raw, Error> {
    let page = first_page(&call, &call.query).await?.with_form(&call, &form.form_token)?;
    enter(&call, page, &form.user_code).await
}

async fn enter(call: &Call, page: Page, user_code: &str) -> Result<Raw, Error> {
    let provider = protocol::provider(call)?;
    let Some(device) = provider.device_request(user_code).await? else {
        return reject(page, user_code);
    };
    let client = match provider.client(&device.client_id).await {
        Ok(client) => client,
        Err(OAuthError::Rejected(..)) => return reject(page, user_code),
        Err(OAuthError::Request(error)) => return Err(error.into()),
    };
    let request = AuthorizationRequest {
        client_id: device.client_id,
        access: device.access,
        organization: device.organization,
        login: LoginRequirements::default(),
        prompt: Prompt::default(),
        started: provider.now(),
        has_shown_page: true,
        target: Target::Device { user_code: device.user_code },
        provider_hint: None,
        action: None,
    };
    Interaction::start(call, page, client, request, Arrival::HostedForm).await
}

fn reject(mut page: Page, user_code: &str) -> Result<Raw, Error> {
    let text = &page.frame.t.openid.device_code_wrong;
    if page.is_posted() {
        return Err(explained(Code::ValidationError.into(), "user_code", text));
    }
    page.frame.form_errors = FormErrors::field(&page.frame.t, "user_code", text);
    render(page, StatusCode::BAD_REQUEST, user_code)
}

fn render(mut page: Page, status: StatusCode, user_code: &str) -> Result<Raw, Error> {
    // The links to other languages are relative to this address.
    page.frame.path = Some("");
    let frame = &page.frame;
    let user_code = &format!("{user_code:.MAX_REPEATED_LETTERS$}");
    let action = frame.action(&PATH.replace("{tenantId}", page.owner.id().as_str()));
    views::show(&page, status, &DevicePage { page: frame, t: &frame.t.openid, action, user_code })
}
