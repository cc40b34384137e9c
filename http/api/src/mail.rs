//! The state of the mail server, and test mails.

use std::time::Duration;

use garde::Validate;
use janua_actors::mail::{MailStatus, TenantMailer, TestResult};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::Data;
use janua_http::types::fields::{Email, FieldValue};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The endpoints for the mail server.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/admin/mail", Access::Operator, Limit::Api, show)
            .describes("Get the state of the mail server"),
        post("/admin/mail/test", Access::Operator, Limit::Api, test)
            .describes("Send a test mail, and return the reply of the mail server"),
    ])
}

/// State of mail delivery.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct MailDelivery {
    /// Host of the mail server; null if mails are stored in the outbox.
    #[schema(example = "smtp.example.com")]
    host: Option<String>,
    /// Sender of tenants that have no other one.
    #[schema(example = "Janua <no-reply@example.com>")]
    from: String,
    /// Number of mails that the server has not accepted yet.
    #[schema(example = 0)]
    waiting: u64,
    /// Time of the first failure since the last accepted mail.
    failing_since: Option<Timestamp>,
    /// Text of the last of these failures.
    #[schema(example = "transient error (451): try again later")]
    last_error: Option<String>,
}

/// Request for a test mail.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct TestMailRequest {
    /// Email address that receives the test email.
    #[garde(dive)]
    to: Email,
}

/// Result of a test mail.
#[derive(Serialize, ToSchema)]
pub struct TestMailResult {
    /// True if the mail server has accepted the mail.
    delivered: bool,
    /// Reply of the mail server, or the reason why there is none.
    #[schema(example = "250 2.0.0 OK")]
    reply: String,
}

async fn show(call: Call, _: Empty) -> Result<Data<MailDelivery>, Error> {
    let MailStatus { host, from, waiting, failure } = call.app.runtime()?.mail_status().await;
    let (failing_since, last_error) = failure.map(|failure| (failure.since, failure.error)).unzip();
    Ok(Data(MailDelivery { host, from, waiting, failing_since, last_error }))
}

async fn test(
    call: Call,
    Json(body): Json<TestMailRequest>,
) -> Result<Data<TestMailResult>, Error> {
    Ok(result(call.app.runtime()?.send_test_mail(&body.to.value()?, time_limit(&call)).await))
}

pub(crate) async fn test_own(
    call: Call,
    Json(body): Json<TestMailRequest>,
) -> Result<Data<TestMailResult>, Error> {
    Ok(result(TenantMailer::of(call.tenant()?).test(&body.to.value()?, time_limit(&call)).await?))
}

/// A server that does not reply is a result of the test, so the request must not time out first.
fn time_limit(call: &Call) -> Duration {
    call.app.settings.timeouts.request * 2 / 3
}

fn result(sent: TestResult) -> Data<TestMailResult> {
    Data(TestMailResult { delivered: sent.is_ok(), reply: sent.unwrap_or_else(|error| error) })
}
