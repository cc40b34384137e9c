//! Endpoints for the hooks of a tenant.

use garde::Validate;
use janua_actors::error::RequestError;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_hooks_actors::{CallResult, Hooks, Response};
use janua_hooks_state::{self as records, HookSettings, Point};
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post, put};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done};
use janua_http::response::serialize;
use janua_http::types::fields::{FieldValue, SigningSecret};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const WRITE: Access = Access::Permission(&Permission::new("tenant:write"));

const DEFAULT_TIMEOUT_MS: u16 = 2000;

const TAG: Tag =
    Tag { name: "hooks", description: "Decisions of your backend", segments: &["hooks"] };

/// The endpoints for hooks.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_tag(TAG)
        .with_path_example("point", "password")
        .with_section::<HookSection>()
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/hooks", WRITE, Limit::Api, list).describes("List the hooks"),
        put("/hooks/{point}", WRITE, Limit::Api, set)
            .describes("Set the hook `registration`, `login` or `password`")
            .errors(&[Code::ManagedResource]),
        delete("/hooks/{point}", WRITE, Limit::Api, remove)
            .describes("Delete a hook")
            .errors(&[Code::ManagedResource]),
        post("/hooks/{point}/test", WRITE, Limit::Api, test)
            .describes("Send a hook a test call for test@example.com"),
        post("/hooks/{point}/rotate-secret", WRITE, Limit::Api, rotate_secret)
            .describes("Replace the secret; calls are signed with both for 24 hours"),
    ]
}

async fn shown(call: &Call, hook: records::Hook) -> Result<Hook, Error> {
    let managed_by = call.managed_by(records::Hook::SECTION, hook.point.name()).await?;
    Ok(Hook { managed_by, ..hook.into() })
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<HookList>, Error> {
    let list = ListId::new(&call, "hooks", &());
    let found = Hooks::of(call.tenant()?).list(&list.request(page)?).await?;
    let (stored, page) = list.split::<_, records::Hook>(found);
    let mut hooks = Vec::new();
    for hook in stored {
        hooks.push(shown(&call, hook).await?);
    }
    Ok(Data(HookList { hooks, page }))
}

async fn set(
    call: Call,
    StrictJson(body, _): StrictJson<SetHookRequest, Hook>,
) -> Result<Data<Hook>, Error> {
    let hooks = Hooks::of(call.tenant()?);
    let point = call.parameter("point")?;
    let (hook, secret) = hooks.set(&call.context(), point, body.into()).await?;
    Ok(Data(Hook { secret, ..shown(&call, hook).await? }))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(records::Delete { point: call.parameter("point")? }).await?;
    Ok(Done("Hook deleted successfully"))
}

async fn test(call: Call, _: Empty) -> Result<Data<HookTest>, Error> {
    let hooks = Hooks::of(call.tenant()?);
    let point = call.parameter("point")?;
    let CallResult { response, duration, .. } = hooks.test(&call.context(), point).await?;
    let (decision, message) = match response {
        Ok(Response::Allow { .. }) => (Some(HookDecision::Allow), None),
        Ok(Response::Deny { message }) => (Some(HookDecision::Deny), Some(message)),
        Err(reason) => (None, Some(reason)),
    };
    let duration_ms = duration.as_millis() as u32;
    Ok(Data(HookTest { ok: decision.is_some(), decision, message, duration_ms }))
}

async fn rotate_secret(call: Call, _: Empty) -> Result<Data<Hook>, Error> {
    let hooks = Hooks::of(call.tenant()?);
    let point = call.parameter("point")?;
    let (hook, secret) = hooks.rotate_secret(&call.context(), point).await?;
    Ok(Data(Hook { secret: Some(secret), ..shown(&call, hook).await? }))
}

/// A decision of a hook.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum HookDecision {
    Deny,
    Allow,
}

/// Settings of a hook. Absent fields have their defaults.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "url": "https://api.example.com/hooks/janua" })))]
struct SetHookRequest {
    /// URL that Janua calls: `https` with a public IP address, or one in
    /// `outbound.allowed_networks`.
    #[serde(default)]
    #[garde(length(bytes, min = 1, max = 2048))]
    #[schema(
        required = true,
        min_length = 1,
        max_length = 2048,
        example = "https://api.example.com/hooks/janua"
    )]
    url: String,
    /// Time that Janua waits for the response, in milliseconds; 2000 by default.
    #[garde(range(min = 1, max = 5000))]
    #[schema(minimum = 1, maximum = 5000, example = 2000)]
    timeout_ms: Option<u16>,
    /// Decision if the call fails or times out; `deny` by default. The point `password` accepts
    /// only `deny`.
    #[garde(skip)]
    on_failure: Option<HookDecision>,
    /// True if Janua calls the hook; true by default. You can also test a disabled hook.
    #[garde(skip)]
    enabled: Option<bool>,
}

impl From<SetHookRequest> for HookSettings {
    fn from(body: SetHookRequest) -> Self {
        Self {
            url: body.url,
            timeout_ms: body.timeout_ms.unwrap_or(DEFAULT_TIMEOUT_MS),
            allows_failure: body.on_failure == Some(HookDecision::Allow),
            is_enabled: body.enabled.unwrap_or(true),
        }
    }
}

/// A hook.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct Hook {
    /// Point at which the hook runs: `registration`, `login` or `password`.
    #[schema(example = "login")]
    point: &'static str,
    /// URL to which Janua posts the signed request.
    #[schema(example = "https://api.example.com/hooks/janua")]
    url: String,
    /// Time that Janua waits for the response, in milliseconds.
    #[schema(example = 2000)]
    timeout_ms: u16,
    /// Decision that applies if the call fails or times out.
    on_failure: HookDecision,
    /// True if Janua calls the hook. You can also test a disabled hook.
    enabled: bool,
    /// Time at which the hook was first set.
    created_at: Timestamp,
    /// The `source` of the configuration document that manages this resource. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
    /// Secret that signs the calls. Only the response to a creation or rotation contains it.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    secret: Option<Secret>,
}

impl From<records::Hook> for Hook {
    fn from(hook: records::Hook) -> Self {
        let HookSettings { url, timeout_ms, allows_failure, is_enabled } = hook.settings;
        Self {
            point: hook.point.name(),
            url,
            timeout_ms,
            on_failure: if allows_failure { HookDecision::Allow } else { HookDecision::Deny },
            enabled: is_enabled,
            created_at: hook.created,
            managed_by: None,
            secret: None,
        }
    }
}

/// A page of hooks.
#[derive(Serialize, ToSchema)]
#[schema(as = Hooks)]
struct HookList {
    /// Hooks of the tenant, at most one for each point.
    hooks: Vec<Hook>,
    #[serde(flatten)]
    page: PageInfo,
}

/// The result of a test.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct HookTest {
    /// True if the response was valid.
    ok: bool,
    /// Decision of your backend; `null` if the call failed.
    decision: Option<HookDecision>,
    /// The message of a denial, or the reason of a failure.
    #[schema(example = "Ask us for an invitation")]
    message: Option<String>,
    /// Duration of the call in milliseconds.
    #[schema(example = 42)]
    duration_ms: u32,
}

/// The hooks in the configuration document, by point.
struct HookSection;

impl Section for HookSection {
    const OUTLINE: Outline = Outline {
        key_field: None,
        secrets: &["secret"],
        ..Outline::new(records::Hook::SECTION, 81)
    };
    const GIVEN_SECRET: Option<&'static str> = Some("secret");
    type Fields = SetHookRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for hook in plan.view().list::<records::Hook>(())? {
            let point = hook.point.name();
            let secret = Hooks::secret_hash(&plan.key, &hook)?;
            let resource =
                plan.resource::<records::Hook>(point, &hook, point, &Hook::from(hook.clone()))?;
            found.extend(resource.map(|one| one.with_secret("secret", Some(secret))));
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        key: &str,
        _: Option<&str>,
        fields: SetHookRequest,
    ) -> Result<String, Error> {
        let point = point_of(key)?;
        let hooks = Hooks::of(plan.tenant);
        let given = plan
            .given_secret
            .take()
            .map(|secret| SigningSecret::new(secret.expose()))
            .checked("secret")?;
        let before = plan.view().get::<records::Hook>(key)?;
        let is_generated = before.is_none() && given.is_none();
        let (set, secret) = hooks.prepare(point, fields.into(), given, before.as_ref()).await?;
        plan.run(set)?;
        plan.generated_secret = is_generated.then_some(secret);
        Ok(key.into())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(records::Delete { point: point_of(id)? })?)
    }
}

fn point_of(key: &str) -> Result<Point, RequestError> {
    key.parse::<Point>()
        .map_err(|()| RequestError::field("point", "must be registration, login or password"))
}
