//! The API keys in the configuration document.

use janua_actors::error::RequestError;
use janua_base::ids::ApiKeyId;
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::error::Error;
use janua_identity::api_keys::{ApiKeyInfo, ApiKeys};
use janua_state::identity::api_keys::{ApiKey, CurrentSecret, Revoke, Usage};

use super::{CreateApiKeyRequest, new_key};

pub(super) struct ApiKeySection;

impl Section for ApiKeySection {
    const OUTLINE: Outline = Outline { secrets: &["key"], ..Outline::new(ApiKey::SECTION, 90) };
    const GIVEN_SECRET: Option<&'static str> = Some("key");
    type Fields = CreateApiKeyRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for CurrentSecret(hash) in plan.view().list::<CurrentSecret>(())? {
            let Some(key) = plan.view().get::<ApiKey>(hash)? else { continue };
            let shown =
                super::ApiKey::from(ApiKeyInfo { key: key.clone(), usage: Usage::default() });
            let resource = plan.resource::<ApiKey>(hash, &key, &key.name, &shown)?;
            found.extend(resource.map(|one| one.with_secret("key", Some(hash))));
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: CreateApiKeyRequest,
    ) -> Result<String, Error> {
        let keys = ApiKeys::of(plan.tenant);
        let given = plan.given_secret.take();
        let new = new_key(&fields)?;
        let id = id.map(parse).transpose()?;
        if let Some(given) = &given {
            if plan.view().get::<ApiKey>(given.hash())?.is_some_and(|other| Some(other.id) != id) {
                return Err(RequestError::conflict(
                    "key",
                    "is not available; generate another one",
                )
                .into());
            }
            if keys.check_given(new.kind, given)? {
                plan.unrouted_keys.push(given.hash());
            }
        }
        let before = id.map(|id| plan.view().api_key_by_id(id)).transpose()?.flatten();
        let lacks_secret = given.is_none();
        let Some(before) = before else {
            let (create, secret) = keys.prepare_create(new, given)?;
            plan.generated_secret = lacks_secret.then_some(secret);
            return Ok(plan.run(create)?.id.to_string());
        };
        let (update, mut rotate) = ApiKeys::prepare_replace(&before, new, given)?;
        // Invariant: if a document adopts an existing key by its name and adds scopes, the key gets a new
        // secret. Otherwise somebody could create a weak key with that name in advance, and gain the scopes.
        let is_adopted = plan.view().managed_by(ApiKey::SECTION, &before.id.to_string())?.is_none();
        let adds_scopes = update.scopes.as_ref().is_some_and(|all| !before.scopes.cover_all(all));
        if is_adopted && adds_scopes && lacks_secret {
            let (replacement, secret) = keys.prepare_new_secret(&before);
            rotate = Some(replacement);
            plan.generated_secret = Some(secret);
        }
        // The new secret comes first, because the former one may not gain rights.
        if let Some(rotate) = rotate {
            plan.run(rotate)?;
        }
        plan.run(update)?;
        Ok(before.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(Revoke { id: parse(id)? })?)
    }
}

fn parse(id: &str) -> Result<ApiKeyId, Error> {
    id.parse().map_err(|_| Error::not_found())
}
