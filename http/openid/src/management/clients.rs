//! Endpoints for clients.

use garde::Validate;
use janua_actors::error::RequestError;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Reference, Resource, Section};
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::preconditions::entity_tag;
use janua_http::request::input::{Empty, StrictJson};
use janua_http::response::output::{Created, Data, Done, Tagged};
use janua_http::response::serialize;
use janua_http::types::pagination::{Filtered, ListId, PageInfo};
use janua_identity::api_keys::ApiKeys;
use janua_openid_actors::{Provider, explain_organization, require_same_kind, without_deleted};
use janua_openid_state::{
    self as records, ClientId, CreateClient, DeleteClient, RotateSecret, UpdateClient,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::api_keys::ApiKeyKind;
use janua_state::identity::groups::Group;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_types::{Client, ClientRequest};
use super::{READ, WRITE, client_access, client_saml, client_sdk};
use crate::protocol::provider;

const SECTION: &str = records::Client::SECTION;

/// Name of the secret of a client with `sdk`.
const SECRET_KEY: &str = "secretKey";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/clients", READ, Limit::Api, list).describes("List the OAuth clients"),
        post("/clients", WRITE, Limit::Api, create)
            .describes("Create an OAuth client. Its secret is returned only once.")
            .errors(&[Code::IdentifierTaken]),
        get("/clients/{clientId}", READ, Limit::Api, show).describes("Get an OAuth client"),
        patch("/clients/{clientId}", WRITE, Limit::Api, update)
            .describes("Change an OAuth client; disabling it ends all its tokens")
            .errors(&[Code::ManagedResource, Code::IdentifierTaken, Code::PreconditionFailed]),
        delete("/clients/{clientId}", WRITE, Limit::Api, remove)
            .describes("Delete an OAuth client with its grants and tokens")
            .errors(&[Code::ManagedResource]),
        post("/clients/{clientId}/access/check", READ, Limit::Api, client_access::check)
            .describes("Check if a user may use an OAuth client")
            .reads(),
        post("/clients/{clientId}/rotate-secret", WRITE, Limit::Api, rotate_secret)
            .describes("Replace the secret; the previous one remains valid for 24 hours"),
    ]
}

/// One page of clients.
#[derive(Serialize, ToSchema)]
struct Clients {
    /// OAuth clients on this page.
    clients: Vec<Client>,
    #[serde(flatten)]
    page: PageInfo,
}

/// A client with its new secret.
#[derive(Serialize, ToSchema)]
struct ClientWithSecret {
    #[serde(flatten)]
    client: Client,
    #[serde(flatten)]
    secret: ClientSecret,
}

/// The new secret of a client, returned only once. After a rotation, the previous one stays valid for
/// 24 hours, or until the next rotation.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ClientSecret {
    /// The secret of an OAuth client, when it receives one.
    #[serde(
        serialize_with = "serialize::optional_secret",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "jcs_1_Zk3mP9aQEAGUZ8Kq…")]
    secret: Option<Secret>,
    /// The secret of a client with `sdk`: a secret key with the scope `access_keys:read`.
    #[serde(
        serialize_with = "serialize::optional_secret",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "jsk_1_Zk3mP9aQEAGUZ8Kq…")]
    secret_key: Option<Secret>,
}

impl ClientSecret {
    fn of(client: &records::Client, secret: Option<Secret>) -> Self {
        match client.settings.sdk {
            Some(_) => Self { secret: None, secret_key: secret },
            None => Self { secret, secret_key: None },
        }
    }
}

/// Filter of the list of clients.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
struct ClientQuery {
    /// Part of the name, or the `clientId`.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "wiki")]
    search: Option<String>,
}

/// Returns the client that the path names by `id` or by `clientId`.
pub(super) async fn client_of_path(call: &Call) -> Result<ClientId, Error> {
    Ok(provider(call)?.find_client_id(&call.parameter::<String>("clientId")?).await?)
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<ClientQuery>,
) -> Result<Data<Clients>, Error> {
    let list = ListId::new(&call, "clients", &query.search);
    let (stored, page) = list.split::<_, records::Client>(
        provider(&call)?
            .clients(query.search.as_deref().unwrap_or_default(), &list.request(page)?)
            .await?,
    );
    let records = call.tenant()?.read().await?;
    let provider = provider(&call)?;
    let view = call.tenant()?.view(&records);
    let clients = stored.iter().map(|it| listed(&provider, &view, it)).collect::<Result<_, _>>()?;
    Ok(Data(Clients { clients, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<ClientRequest, Client>,
) -> Result<Created<ClientWithSecret>, Error> {
    let body = body.with_metadata(&provider(&call)?, None).await?;
    let mut settings = body.defaults(false);
    body.changes(&provider(&call)?)?(&mut settings);
    body.require_rule(&records::ClientSettings::default(), &settings)?;
    let (client, secret) = provider(&call)?
        .create_client(&call.context(), settings, &body.servers(), body.credentials())
        .await?;
    saved(&call, &body, client, secret).await.map(Created)
}

async fn show(call: Call, _: Empty) -> Result<Tagged<Client>, Error> {
    let found = provider(&call)?.stored_client(client_of_path(&call).await?).await?;
    Ok(Tagged(entity_tag(&found.revision), shown(&call, found).await?))
}

fn listed(provider: &Provider, view: &View<'_>, stored: &records::Client) -> Result<Client, Error> {
    let mut listed = Client::from(stored.clone());
    if let Some(saml) = &mut listed.saml {
        saml.complete(view, provider, stored)?;
    }
    listed.managed_by = view.managed_by(SECTION, &listed.id)?;
    Ok(listed)
}

async fn shown(call: &Call, stored: records::Client) -> Result<Client, Error> {
    let provider = provider(call)?;
    let tenant = call.tenant()?;
    let records = tenant.read().await?;
    let mut shown = listed(&provider, &tenant.view(&records), &stored)?;
    shown.refused_redirect_uris = provider.refused_uris(&stored);
    Ok(shown)
}

/// Creates the response to a request that has saved a client.
async fn saved(
    call: &Call,
    request: &ClientRequest,
    stored: records::Client,
    secret: Option<Secret>,
) -> Result<ClientWithSecret, Error> {
    let secret = ClientSecret::of(&stored, secret);
    let ignored = request.ignored_metadata(&stored.settings);
    let mut client = shown(call, stored).await?;
    if let Some(saml) = &mut client.saml {
        saml.ignored_metadata = ignored;
    }
    Ok(ClientWithSecret { client, secret })
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<ClientRequest, Client>,
) -> Result<Data<ClientWithSecret>, Error> {
    let provider = provider(&call)?;
    let id = client_of_path(&call).await?;
    let current = async { Ok(entity_tag(&provider.stored_client(id).await?.revision)) };
    let _permit = call.require_version(call.tenant()?, id.to_string(), current).await?;
    let stored = provider.stored_client(id).await?;
    let body = body.with_metadata(&provider, Some(&stored.settings)).await?;
    let change = body.changes(&provider)?;
    let mut changed = stored.settings.clone();
    change(&mut changed);
    require_same_kind(&stored.settings, &changed)?;
    body.require_rule(&stored.settings, &changed)?;
    let servers = body.servers();
    body.credentials().require_unchanged(&stored)?;
    let (client, secret) = provider.update_client(&call.context(), id, &change, &servers).await?;
    saved(&call, &body, client, secret).await.map(Data)
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(DeleteClient { id: client_of_path(&call).await? }).await?;
    Ok(Done("Client deleted successfully"))
}

async fn rotate_secret(call: Call, _: Empty) -> Result<Data<ClientSecret>, Error> {
    let provider = provider(&call)?;
    let id = client_of_path(&call).await?;
    let client = provider.stored_client(id).await?;
    let secret = provider.rotate_secret(&call.context(), id).await?;
    Ok(Data(ClientSecret::of(&client, Some(secret))))
}

/// The clients in the configuration document.
pub(super) struct ClientSection;

impl Section for ClientSection {
    const OUTLINE: Outline = Outline {
        key_field: Some("clientId"),
        secrets: &["secret", SECRET_KEY],
        omitted: &["claims.lastFailure", "allowedRedirectUris"],
        references: &[
            Reference { path: "access.allow.groupIds", name: "groups", section: Group::SECTION },
            Reference { path: "offlineGroupIds", name: "offlineGroups", section: Group::SECTION },
            Reference {
                path: "federation.issuerId",
                name: "issuer",
                section: records::TrustedIssuer::SECTION,
            },
        ],
        ..Outline::new(SECTION, 60)
    };
    const GIVEN_SECRET: Option<&'static str> = Some(SECRET_KEY);
    type Fields = ClientRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for client in records::Client::of_servers(&plan.view())? {
            let shown = Client::from(without_deleted(&plan.view(), client.clone())?);
            let resource = plan.resource(client.id, &client, &client.client_id(), &shown)?;
            let Some(mut resource) = resource else { continue };
            let has_sdk = client.settings.sdk.is_some();
            if let Some(fields) = resource.fields.as_object_mut().filter(|_| has_sdk) {
                fields.retain(|name, _| client_sdk::FIELDS.contains(&name.as_str()));
                // The default follows the origin, also after an edit of the export.
                if fields.get("homeUrl") == fields.get("sdk").map(|sdk| &sdk["origin"]) {
                    fields.insert("homeUrl".into(), serde_json::Value::Null);
                }
            }
            if let Some(fields) = resource.fields.as_object_mut().filter(|_| shown.saml.is_some()) {
                fields.retain(|name, _| client_saml::FIELDS.contains(&name.as_str()));
            }
            // A document has `allow: null` only as a choice, and otherwise omits it.
            if client.settings.access.allow.is_none()
                && !client.settings.access.is_open_by_choice
                && let Some(access) = resource.fields["access"].as_object_mut()
            {
                access.remove("allow");
            }
            found.push(
                resource.with_secret(if has_sdk { SECRET_KEY } else { "secret" }, client.secret),
            );
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        key: &str,
        id: Option<&str>,
        fields: ClientRequest,
    ) -> Result<String, Error> {
        let provider = Provider::of(plan.tenant)?;
        let before = match id.and_then(|id| id.parse().ok()) {
            Some(id) => plan.view().get::<records::Client>(id)?,
            None => None,
        };
        let fields =
            fields.with_metadata(&provider, before.as_ref().map(|it| &it.settings)).await?;
        let mut settings = fields.defaults(before.as_ref().is_some_and(|it| it.secret.is_some()));
        fields.changes(&provider)?(&mut settings);
        if let Some(before) = &before {
            require_same_kind(&before.settings, &settings)?;
        }
        plan.warnings.extend(fields.ignored_metadata(&settings));
        let given_key = take_given_key(plan, &settings)?;
        let former = before.as_ref().map(|it| it.settings.clone()).unwrap_or_default();
        fields.require_rule(&former, &settings)?;
        let servers = fields.servers();
        let chosen = fields.credentials();
        let has_given_secret = chosen.secret.is_some() || given_key.is_some();
        let plain =
            provider.plan_client(&plan.view(), &mut settings, &former, &servers, chosen).await?;
        let first = provider.first_saml_certificate(&plan.view(), &settings).await?;
        if let Some(add) = first {
            plan.run(add)?;
        }
        let plain = given_key.unwrap_or(plain);
        let secret = plain.hash();
        let saved = if let Some(records::Client { id, revision, .. }) = before {
            plan.run(UpdateClient { id, revision, settings, secret })
        } else {
            // Also a key with `cli_` is only the `client_id`, so the tokens of a deleted client do not return.
            let id = provider.tenant().new_id(ClientId::new);
            let chosen_id = Some(key.to_owned());
            plan.run(CreateClient { id, chosen_id, settings, secret, registration: None })
        };
        let client = saved.map_err(explain_taken_key).map_err(explain_organization)?;
        if client.secret == Some(secret) {
            plan.generated_secret = (!has_given_secret).then_some(plain);
        } else if has_given_secret {
            plan.run(RotateSecret { id: client.id, secret, has_grace: false })
                .map_err(explain_taken_key)?;
        }
        Ok(client.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(DeleteClient { id: id.parse().map_err(|_| Error::not_found())? })?)
    }
}

/// Returns the `secretKey` that a document gives, and plans the route of its requests to the tenant.
fn take_given_key(
    plan: &mut Plan<'_>,
    settings: &records::ClientSettings,
) -> Result<Option<Secret>, Error> {
    let Some(key) = plan.given_secret.take() else { return Ok(None) };
    if settings.sdk.is_none() {
        return Err(RequestError::field(SECRET_KEY, "needs a client with sdk").into());
    }
    let needs_route = ApiKeys::of(plan.tenant).check_given(ApiKeyKind::Secret, &key);
    if needs_route.map_err(|error| Error::from(error).rename_field("key", SECRET_KEY))? {
        plan.unrouted_keys.push(key.hash());
    }
    Ok(Some(key))
}

fn explain_taken_key(error: RequestError) -> RequestError {
    match error {
        RequestError::Rejected(Rejection::KeyTaken, _) => {
            RequestError::conflict(SECRET_KEY, "is not available; generate another one")
        }
        error => error,
    }
}
