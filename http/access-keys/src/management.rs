//! Lists, creation, rotation and revocation. The path names the owner of the keys.

use futures::future::BoxFuture;
use janua_access_keys_actors::AccessKeys;
use janua_access_keys_state::{Authority, Owner, READ, Revoke, WRITE};
use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error, IN_ORGANIZATION};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::FieldValue;
use janua_http::types::pagination::{ListId, PageQuery};
use janua_state::frame::pagination::Page;
use serde_json::{Value, json};

use crate::types::{
    AccessKey, AccessKeyFields, AccessKeyList, CreateOrganizationKeyRequest,
    CreatePersonalKeyRequest,
};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let own = Access::Session;
    let server = Access::Permission(WRITE);
    let member = Access::Organization(WRITE);
    vec![
        get("/users/me/access-keys", own, Limit::Api, list).describes("List your access keys"),
        issuing(post("/users/me/access-keys", own, Limit::Api, create_personal))
            .describes("Create a personal access key"),
        issuing(post("/users/me/access-keys/{accessKeyId}/rotate", own, Limit::Api, rotate))
            .describes("Replace the secret of your access key"),
        delete("/users/me/access-keys/{accessKeyId}", own, Limit::Revocation, revoke)
            .describes("Revoke your access key"),
        get("/users/{userId}/access-keys", Access::Permission(READ), Limit::Api, list)
            .describes("List the access keys of a user"),
        issuing(post("/users/{userId}/access-keys", server, Limit::Api, create_personal))
            .describes("Create an access key of a user"),
        issuing(post(
            "/users/{userId}/access-keys/{accessKeyId}/rotate",
            server,
            Limit::Api,
            rotate,
        ))
        .describes("Replace the secret of a user's access key"),
        delete("/users/{userId}/access-keys/{accessKeyId}", server, Limit::Revocation, revoke)
            .describes("Revoke an access key of a user"),
        get("/organizations/{orgId}/access-keys", Access::Organization(READ), Limit::Api, list)
            .describes("List the access keys of an organization"),
        issuing(post("/organizations/{orgId}/access-keys", member, Limit::Api, create_with_role))
            .describes("Create an access key of an organization"),
        issuing(post(
            "/organizations/{orgId}/access-keys/{accessKeyId}/rotate",
            member,
            Limit::Api,
            rotate,
        ))
        .describes("Replace the secret of an organization's access key"),
        delete(
            "/organizations/{orgId}/access-keys/{accessKeyId}",
            member,
            Limit::Revocation,
            revoke,
        )
        .describes("Revoke an access key of an organization"),
    ]
}

/// Marks an endpoint that returns a secret.
fn issuing(endpoint: Endpoint) -> Endpoint {
    endpoint.errors(IN_ORGANIZATION).errors(&[Code::FeatureNotEnabled])
}

fn owner(call: &Call) -> Result<Owner, Error> {
    Ok(match (call.authorization.organization, call.parameters.get("userId")) {
        (Some(organization), _) => Owner::Organization(organization),
        (None, Some(_)) => Owner::User(call.parameter("userId")?),
        (None, None) => Owner::User(call.session()?.user()),
    })
}

/// Replaces the messages whose advice does not apply to keys.
fn explain(error: RequestError) -> Error {
    Error::from(error)
        .with_message_for(
            Code::FeatureNotEnabled,
            "Access keys are off; set the tenant setting accessKeys.enabled",
        )
        .with_message_for(
            Code::ReauthenticationRequired,
            "This action requires a recent login; sign in again",
        )
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<AccessKeyList>, Error> {
    let owner = owner(&call)?;
    let list = ListId::new(&call, "accessKeys", &owner);
    let request = list.request(page)?;
    let keys = AccessKeys::of(call.tenant()?).list(owner).await?;
    let (access_keys, page) = list.split(Page::of(keys, &request, |key| key.id));
    Ok(Data(AccessKeyList { access_keys, page }))
}

async fn create_personal(
    call: Call,
    StrictJson(body, _): StrictJson<CreatePersonalKeyRequest, AccessKeyFields>,
) -> Result<Created<AccessKey>, Error> {
    let Owner::User(user) = owner(&call)? else { return Err(Error::not_found()) };
    let organization = body.organization_id.as_deref().map(str::parse).transpose();
    let organization = organization.map_err(|_| Error::from(Code::OrganizationNotFound))?;
    let permissions = body.permissions.value()?.unwrap_or_default();
    let authority = Authority::User { user, organization, permissions };
    let keys = AccessKeys::of(call.tenant()?);
    let context = call.context();
    let created = keys.create(&context, body.name.value()?, authority, body.expires_at.value()?);
    Ok(Created(created.await.map_err(explain)?.into()))
}

async fn create_with_role(
    call: Call,
    StrictJson(body, _): StrictJson<CreateOrganizationKeyRequest, AccessKeyFields>,
) -> Result<Created<AccessKey>, Error> {
    let authority =
        Authority::Role { organization: call.organization()?, role: body.role.value()? };
    let keys = AccessKeys::of(call.tenant()?);
    let context = call.context();
    let created = keys.create(&context, body.name.value()?, authority, body.expires_at.value()?);
    Ok(Created(created.await.map_err(explain)?.into()))
}

async fn rotate(call: Call, _: Empty) -> Result<Data<AccessKey>, Error> {
    let keys = AccessKeys::of(call.tenant()?);
    let id = call.parameter("accessKeyId")?;
    Ok(Data(keys.rotate(&call.context(), owner(&call)?, id).await.map_err(explain)?.into()))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(Revoke { id: call.parameter("accessKeyId")?, owner: owner(&call)? }).await?;
    Ok(Done("Access key revoked successfully"))
}

/// Lists the keys of a user for the export of the account.
pub(crate) fn export(call: &Call, user: UserId) -> BoxFuture<'_, Result<Vec<Value>, Error>> {
    Box::pin(async move {
        let keys = AccessKeys::of(call.tenant()?).list(Owner::User(user)).await?;
        Ok(keys.into_iter().map(|key| json!(AccessKey::from(key))).collect())
    })
}
