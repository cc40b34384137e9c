//! Development outbox: the mails of a deployment without a mail server, for its operator.

use garde::Validate;
use janua_actors::mail::StoredMail;
use janua_base::ids::{MessageId, TenantId};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, get};
use janua_http::error::Error;
use janua_http::response::output::Data;
use janua_http::types::fields;
use janua_http::types::pagination::{Filtered, ListId, PageInfo};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The endpoints for the development outbox.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/admin/outbox", Access::Operator, Limit::Api, list)
            .describes("List the stored mails of a server without a mail relay, newest first")
            .with_recent_login(true),
    ])
}

/// Filter of the outbox.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OutboxQuery {
    /// Id or slug of the tenant whose mails are returned; all tenants by default.
    #[garde(skip)]
    #[schema(value_type = Option<fields::TenantId>)]
    tenant_id: Option<String>,
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<OutboxQuery>,
) -> Result<Data<Outbox>, Error> {
    let runtime = call.app.runtime()?;
    let tenant = match &query.tenant_id {
        Some(id) => {
            let id: TenantId = id.parse().map_err(|_| Error::not_found())?;
            Some(call.app.tenant(&id).await?)
        }
        None => None,
    };
    let list = ListId::new(&call, "mails", &query.tenant_id);
    let found = runtime.stored_mails(tenant.as_ref(), &list.request(page)?).await?;
    let (mails, page) = list.split(found);
    Ok(Data(Outbox { mails, page }))
}

/// A page of mails.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Outbox {
    /// Stored emails on this page.
    mails: Vec<OutboxMail>,
    #[serde(flatten)]
    page: PageInfo,
}

/// A mail in the outbox.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OutboxMail {
    /// Unique id of the email.
    #[schema(value_type = String, example = "msg_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: MessageId,
    /// Id of the tenant that the email belongs to.
    #[schema(value_type = String, example = "default")]
    tenant_id: TenantId,
    /// Email address of the recipient.
    #[schema(example = "alice@example.com")]
    to: String,
    /// Subject line of the email.
    #[schema(example = "Verify your email address")]
    subject: String,
    /// Body of the email as plain text.
    #[schema(example = "Open this link to verify your address: …")]
    text: String,
    /// Body of the email as HTML.
    #[schema(example = "<p>Open this link to verify your address: …</p>")]
    html: String,
    /// Links in the mail.
    #[schema(example = json!(["https://id.example.com/ui/verify?token=evt_1_…"]))]
    links: Vec<String>,
    /// Time at which the email was created.
    created_at: Timestamp,
}

impl From<StoredMail> for OutboxMail {
    fn from(mail: StoredMail) -> Self {
        let StoredMail { id, tenant, to, subject, text, html, links, created } = mail;
        Self { id, tenant_id: tenant, to, subject, text, html, links, created_at: created }
    }
}
