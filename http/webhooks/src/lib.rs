//! Endpoints for the webhooks of a tenant or of an organization.

mod event_types;
mod fields;
mod section;
mod types;

use http::StatusCode;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post, put};
use janua_http::error::{Code, Error, row};
use janua_http::limits::counted::Counted;
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::FieldValue;
use janua_http::types::pagination::{ListId, PageQuery};
use janua_state::frame::permission::Permission;
use janua_webhooks_actors::{GivenSecrets, TestError};
use janua_webhooks_state::{Changes, Delete, Settings};

use self::types::{
    CreateWebhookRequest, CreatedWebhook, Deliveries, Delivery, ReplayRequest,
    UpdateWebhookRequest, Verified, VerifyWebhookRequest, Webhook, Webhooks,
};

const SECTION: &str = janua_webhooks_state::Webhook::SECTION;

const READ: Access = Access::TenantOrOrganization(&Permission::new("webhooks:read"));
const WRITE: Access = Access::TenantOrOrganization(&Permission::new("webhooks:write"));

/// The signature of a received delivery is invalid.
const VERIFICATION_FAILED: Code = Code::Extension(&row(
    StatusCode::BAD_REQUEST,
    "webhook_verification_failed",
    "The signature does not match or is too old; send payload and timestamp exactly as received, within five minutes",
));

/// OpenAPI tag of these endpoints.
const TAG: Tag =
    Tag { name: "webhooks", description: "Webhooks and their deliveries", segments: &["webhooks"] };

/// The endpoints for webhooks.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_tag(TAG)
        .with_section::<section::WebhookSection>()
        .with_path_example("webhookId", "wh_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("deliveryId", "dlv_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/webhooks/event-types", Access::Service, Limit::Api, event_types::list)
            .describes("List the types of events"),
        get("/webhooks", READ, Limit::Api, list).describes("List the webhooks"),
        post("/webhooks", WRITE, Limit::Api, create)
            .describes("Create a webhook. A generated secret is returned only once.")
            .errors(&[Code::FeatureNotEnabled]),
        post("/webhooks/verify", READ, Limit::Api, verify)
            .describes("Verify the signature of a received delivery")
            .errors(&[VERIFICATION_FAILED])
            .reads(),
        get("/webhooks/{webhookId}", READ, Limit::Api, show).describes("Get a webhook"),
        put("/webhooks/{webhookId}", WRITE, Limit::Api, update)
            .describes("Change a webhook; absent fields stay unchanged")
            .errors(&[Code::ManagedResource, Code::FeatureNotEnabled]),
        patch("/webhooks/{webhookId}", WRITE, Limit::Api, update)
            .describes("Change a webhook")
            .errors(&[Code::ManagedResource, Code::FeatureNotEnabled]),
        delete("/webhooks/{webhookId}", WRITE, Limit::Api, remove)
            .describes("Delete a webhook with its deliveries")
            .errors(&[Code::ManagedResource]),
        post("/webhooks/{webhookId}/test", WRITE, Limit::Api, test)
            .describes("Send the event `webhook.test`, and return the result"),
        post("/webhooks/{webhookId}/rotate-secret", WRITE, Limit::Api, rotate_secret)
            .describes("Replace the secret; deliveries are signed with both for 24 hours")
            .errors(&[Code::FeatureNotEnabled]),
        get("/webhooks/{webhookId}/deliveries", READ, Limit::Api, deliveries)
            .describes("List the failed deliveries and the last successful ones, newest first"),
        post(
            "/webhooks/{webhookId}/deliveries/{deliveryId}/redeliver",
            WRITE,
            Limit::Api,
            redeliver,
        )
        .describes("Send the event of a delivery again; a member also needs `audit:read`"),
        post("/webhooks/{webhookId}/replay", WRITE, Limit::Api, replay).describes(
            "Send the events of a time span again, in order; a member also needs `audit:read`",
        ),
    ]
}

fn webhooks_of(call: &Call) -> Result<janua_webhooks_actors::Webhooks, Error> {
    Ok(janua_webhooks_actors::Webhooks::of(call.tenant()?)?)
}

async fn shown(call: &Call, webhook: janua_webhooks_state::Webhook) -> Result<Webhook, Error> {
    let mut shown = Webhook::from(webhooks_of(call)?.with_health(webhook).await?);
    shown.managed_by = call.managed_by(SECTION, &shown.id).await?;
    Ok(shown)
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Webhooks>, Error> {
    let list = ListId::new(&call, "webhooks", &());
    let found = webhooks_of(&call)?.list(&call.context(), &list.request(page)?).await?;
    let (mut webhooks, page) = list.split::<_, Webhook>(found);
    let records = call.tenant()?.read().await?;
    for webhook in &mut webhooks {
        webhook.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &webhook.id)?;
    }
    Ok(Data(Webhooks { webhooks, page }))
}

fn new_webhook(body: &CreateWebhookRequest) -> Result<(Settings, GivenSecrets), Error> {
    let settings = Settings {
        url: body.url.value()?,
        events: body.events.value()?,
        description: body.description.value()?,
        is_active: body.active.unwrap_or(true),
        ordering: body.ordering.unwrap_or_default(),
    };
    Ok((settings, GivenSecrets { secret: body.secret.value()?, headers: body.headers.value()? }))
}

async fn create(
    call: Call,
    Json(body): Json<CreateWebhookRequest>,
) -> Result<Created<CreatedWebhook>, Error> {
    let is_generated = body.secret.is_none();
    let (settings, given) = new_webhook(&body)?;
    let (webhook, secret) = webhooks_of(&call)?.create(&call.context(), settings, given).await?;
    let secret = is_generated.then_some(secret);
    Ok(Created(CreatedWebhook { webhook: shown(&call, webhook).await?, secret }))
}

async fn show(call: Call, _: Empty) -> Result<Data<Webhook>, Error> {
    let id = call.parameter("webhookId")?;
    let webhook = webhooks_of(&call)?.get(&call.context(), id).await?;
    shown(&call, webhook).await.map(Data)
}

async fn update(
    call: Call,
    Json(body): Json<UpdateWebhookRequest>,
) -> Result<Data<Webhook>, Error> {
    let changes = Changes {
        url: body.url.value()?,
        events: body.events.value()?,
        description: body.description.value()?,
        is_active: body.active,
        ordering: body.ordering,
    };
    let headers = body.headers.value()?.map(Option::unwrap_or_default);
    let given = GivenSecrets { secret: body.secret.value()?, headers };
    let id = call.parameter("webhookId")?;
    let webhook = webhooks_of(&call)?.update(&call.context(), id, changes, given).await?;
    shown(&call, webhook).await.map(Data)
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("webhookId")?;
    call.propose(Delete { id }).await?;
    Ok(Done("Webhook deleted successfully"))
}

async fn test(call: Call, _: Empty) -> Result<Counted<Data<Delivery>, &'static str>, Error> {
    let id = call.parameter("webhookId")?;
    let tested = webhooks_of(&call)?.test(&call.context(), id).await;
    let (delivery, body, level) = tested.map_err(|error| match error {
        TestError::Exhausted(exhausted) => Error::from(exhausted),
        TestError::Paused => {
            let message = "Webhooks are paused after a restore, until the operator resumes them";
            Error::unavailable(message, std::time::Duration::from_secs(60))
        }
        TestError::Request(error) => error.into(),
    })?;
    Ok(Counted(Data((delivery, Some(body)).into()), level))
}

async fn rotate_secret(call: Call, _: Empty) -> Result<Data<CreatedWebhook>, Error> {
    let id = call.parameter("webhookId")?;
    let (webhook, secret) = webhooks_of(&call)?.rotate_secret(&call.context(), id).await?;
    Ok(Data(CreatedWebhook { webhook: shown(&call, webhook).await?, secret: Some(secret) }))
}

async fn deliveries(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Deliveries>, Error> {
    let webhooks = webhooks_of(&call)?;
    let id = call.parameter("webhookId")?;
    let list = ListId::new(&call, "deliveries", &id);
    let found = webhooks.deliveries(&call.context(), id, &list.request(page)?).await?;
    let (deliveries, page) = list.split(found);
    Ok(Data(Deliveries { deliveries, page }))
}

async fn redeliver(call: Call, _: Empty) -> Result<Done, Error> {
    let webhook = call.parameter("webhookId")?;
    let delivery = call.parameter("deliveryId")?;
    webhooks_of(&call)?.redeliver(&call.context(), webhook, delivery).await?;
    Ok(Done("The event is sent again"))
}

async fn replay(call: Call, Json(body): Json<ReplayRequest>) -> Result<Done, Error> {
    let from = body.from.value()?;
    let to = body.to.value()?;
    let id = call.parameter("webhookId")?;
    webhooks_of(&call)?.replay_events(&call.context(), id, from, to).await?;
    Ok(Done("The events are sent again"))
}

async fn verify(
    call: Call,
    Json(body): Json<VerifyWebhookRequest>,
) -> Result<Data<Verified>, Error> {
    let id = body.webhook_id.parse().map_err(|_| Error::not_found())?;
    let timestamp = body.timestamp.parse().map_err(|_| VERIFICATION_FAILED)?;
    let webhooks = webhooks_of(&call)?;
    let context = call.context();
    let is_valid = webhooks.verify(&context, id, &body.signature, timestamp, &body.payload).await?;
    if is_valid { Ok(Data(Verified { valid: true })) } else { Err(VERIFICATION_FAILED.into()) }
}
