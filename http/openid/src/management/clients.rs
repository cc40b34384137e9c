//! Endpoints for clients.

use garde::Validate;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Reference, Resource, Section};
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::response::output::{Created, Data, Done};
use janua_http::response::pagination::{Filtered, ListId, PageInfo};
use janua_http::response::serialize;
use janua_openid_actors::{Provider, explain_organization, without_deleted};
use janua_openid_state::{
    self as records, ClientId, CreateClient, DeleteClient, RotateSecret, UpdateClient,
};
use janua_state::identity::groups::Group;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_types::{Client, ClientRequest};
use super::{READ, WRITE, client_access};
use crate::protocol::provider;

const SECTION: &str = records::Client::SECTION;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let not_found = &[Code::ResourceNotFound];
    let unchangeable = &[Code::ResourceNotFound, Code::ManagedResource];
    vec![
        get("/clients", READ, Limit::Api, list).describes("List the OAuth clients"),
        post("/clients", WRITE, Limit::Api, create)
            .describes("Create an OAuth client. Its secret is returned only once.")
            .errors(&[Code::IdentifierTaken]),
        get("/clients/{clientId}", READ, Limit::Api, show)
            .describes("Get an OAuth client")
            .errors(not_found),
        patch("/clients/{clientId}", WRITE, Limit::Api, update)
            .describes("Change an OAuth client; disabling it ends all its tokens")
            .errors(unchangeable),
        delete("/clients/{clientId}", WRITE, Limit::Api, remove)
            .describes("Delete an OAuth client with its grants and tokens")
            .errors(unchangeable),
        post("/clients/{clientId}/access/check", READ, Limit::Api, client_access::check)
            .describes("Check if a user may use an OAuth client")
            .reads()
            .errors(not_found),
        post("/clients/{clientId}/rotate-secret", WRITE, Limit::Api, rotate_secret)
            .describes("Replace the secret; the previous one remains valid for 24 hours")
            .errors(not_found),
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
    /// Returned only once, when the client receives a method with a secret.
    #[serde(
        serialize_with = "serialize::optional_secret",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "jcs_1_Zk3mP9aQEAGUZ8Kq…")]
    secret: Option<Secret>,
}

/// The new secret of a client.
#[derive(Serialize, ToSchema)]
struct ClientSecret {
    /// The new secret, returned only in this response. The previous one stays valid for 24 hours,
    /// or until the next rotation.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "jcs_1_Zk3mP9aQEAGUZ8Kq…")]
    secret: Secret,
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
    let (mut clients, page) = list.split::<_, Client>(
        provider(&call)?
            .clients(query.search.as_deref().unwrap_or_default(), &list.request(page)?)
            .await?,
    );
    let records = call.tenant()?.read().await?;
    for one in &mut clients {
        one.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &one.id)?;
    }
    Ok(Data(Clients { clients, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<ClientRequest, Client>,
) -> Result<Created<ClientWithSecret>, Error> {
    let mut settings = body.defaults(false);
    body.changes()?(&mut settings);
    let (client, secret) = provider(&call)?
        .create_client(&call.context(), settings, &body.servers(), body.credentials())
        .await?;
    Ok(Created(ClientWithSecret { client: client.into(), secret }))
}

async fn show(call: Call, _: Empty) -> Result<Data<Client>, Error> {
    let found = provider(&call)?.stored_client(client_of_path(&call).await?).await?;
    Ok(Data(shown(&call, found).await?))
}

async fn shown(call: &Call, stored: records::Client) -> Result<Client, Error> {
    let mut shown = Client::from(stored);
    shown.managed_by = call.managed_by(SECTION, &shown.id).await?;
    Ok(shown)
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<ClientRequest, Client>,
) -> Result<Data<ClientWithSecret>, Error> {
    let (id, change, servers) = (client_of_path(&call).await?, body.changes()?, body.servers());
    body.credentials().require_unchanged(&provider(&call)?.stored_client(id).await?)?;
    let (client, secret) =
        provider(&call)?.update_client(&call.context(), id, &change, &servers).await?;
    Ok(Data(ClientWithSecret { client: shown(&call, client).await?, secret }))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    provider(&call)?.delete_client(&call.context(), client_of_path(&call).await?).await?;
    Ok(Done("Client deleted successfully"))
}

async fn rotate_secret(call: Call, _: Empty) -> Result<Data<ClientSecret>, Error> {
    let id = client_of_path(&call).await?;
    Ok(Data(ClientSecret { secret: provider(&call)?.rotate_secret(&call.context(), id).await? }))
}

/// The clients in the configuration document.
pub(super) struct ClientSection;

impl Section for ClientSection {
    const OUTLINE: Outline = Outline {
        key_field: Some("clientId"),
        secrets: &["secret"],
        omitted: &["claims.lastFailure"],
        references: &[
            Reference { path: "access.allow.groupIds", name: "groups", section: Group::SECTION },
            Reference {
                path: "federation.issuerId",
                name: "issuer",
                section: records::TrustedIssuer::SECTION,
            },
        ],
        ..Outline::new(SECTION, 60)
    };
    type Fields = ClientRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for client in records::Client::of_servers(&plan.view())? {
            let shown = Client::from(without_deleted(&plan.view(), client.clone())?);
            let resource = plan.resource(client.id, &client, &client.client_id(), &shown)?;
            found.extend(resource.map(|it| it.with_secret("secret", client.secret)));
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
        let mut settings = fields.defaults(before.as_ref().is_some_and(|it| it.secret.is_some()));
        fields.changes()?(&mut settings);
        let former = before.as_ref().map(|it| it.settings.clone()).unwrap_or_default();
        let (servers, chosen) = (fields.servers(), fields.credentials());
        let has_given_secret = chosen.secret.is_some();
        let plain =
            provider.plan_client(&plan.view(), &mut settings, &former, &servers, chosen).await?;
        let secret = plain.hash();
        let saved = if let Some(records::Client { id, revision, .. }) = before {
            plan.run(UpdateClient { id, revision, settings, secret })
        } else {
            // Also a key with `cli_` is only the `client_id`, so the tokens of a deleted client do not return.
            let (id, chosen_id) = (provider.new_id(ClientId::new), Some(key.to_owned()));
            plan.run(CreateClient { id, chosen_id, settings, secret, registration: None })
        };
        let client = saved.map_err(explain_organization)?;
        if client.secret == Some(secret) {
            plan.generated_secret = (!has_given_secret).then_some(plain);
        } else if has_given_secret {
            plan.run(RotateSecret { id: client.id, secret, has_grace: false })?;
        }
        Ok(client.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(DeleteClient { id: id.parse().map_err(|_| Error::not_found())? })?)
    }
}
