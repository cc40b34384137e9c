//! Management of resource servers.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::settings::Settings;
use janua_actors::tokens::custom_claims;
use janua_actors::tokens::custom_claims::TokenKind;
use janua_base::error::StorageError;
use janua_openid_state::{
    CreateResourceServer, ResourceServer, ResourceServerId, Scope, UpdateResourceServer,
    same_identifier, scopes,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::view::View;

use crate::Provider;
use crate::client_rules::absolute_uri;

const MAX_SCOPE_BYTES: usize = 128;

/// Checks the names of scopes (RFC 6749 §3.3).
fn check_scopes(all: &[Scope]) -> Result<(), RequestError> {
    for (index, Scope { name, .. }) in all.iter().enumerate() {
        let is_plain = name.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"\\".contains(&byte));
        let rule = if !is_plain || !(1..=MAX_SCOPE_BYTES).contains(&name.len()) {
            "must be 1 to 128 ASCII characters without spaces, quotes and backslashes"
        } else if scopes::STANDARD.contains(&name.as_str()) {
            "must not be a scope of the provider, such as openid or email"
        } else if all[..index].iter().any(|other| other.name == *name) {
            "must occur only once"
        } else {
            continue;
        };
        return Err(RequestError::field(&format!("scopes[{index}].name"), rule));
    }
    Ok(())
}

/// Removes the groups of scopes that do not exist. Returns the position of a scope with one.
fn remove_unknown_groups(
    view: &View<'_>,
    all: &mut [Scope],
) -> Result<Option<usize>, StorageError> {
    let mut found = None;
    for (index, scope) in all.iter_mut().enumerate() {
        if view.remove_unknown_groups(scope.groups.as_mut())? {
            found = Some(index);
        }
    }
    Ok(found)
}

/// Adds the failures of claims, and removes deleted groups.
fn shown(view: &View<'_>, mut server: ResourceServer) -> Result<ResourceServer, StorageError> {
    remove_unknown_groups(view, &mut server.scopes)?;
    view.add_claim_failures(*server.id.as_bytes(), &mut server.claims)?;
    Ok(server)
}

impl Provider {
    async fn check_scope_groups(&self, all: &mut [Scope]) -> Result<(), RequestError> {
        let Some(index) = self.read(|view| remove_unknown_groups(view, all)).await? else {
            return Ok(());
        };
        Err(RequestError::field(&format!("scopes[{index}].groupIds"), "contains an unknown id"))
    }

    /// Creates a resource server. A taken identifier is `IdentifierTaken`.
    pub async fn create_resource_server(
        &self,
        context: &Context,
        mut server: ResourceServer,
    ) -> Result<ResourceServer, RequestError> {
        let settings = self.tenant.settings().await?;
        self.check_resource_server(&settings, &mut server)?;
        self.check_scope_groups(&mut server.scopes).await?;
        self.tenant.propose(context, CreateResourceServer(server)).await
    }

    /// Checks a new resource server for a tenant with these settings.
    pub fn check_resource_server(
        &self,
        settings: &Settings,
        ResourceServer { identifier, scopes, claims, .. }: &mut ResourceServer,
    ) -> Result<(), RequestError> {
        absolute_uri(identifier).map_err(|rule| RequestError::field("identifier", rule))?;
        let urls = self.tenant.urls();
        let reserved = [&urls.issuer, &urls.base, &settings.tokens.audience];
        if reserved.iter().any(|audience| same_identifier(audience, identifier)) {
            let rule = "must differ from the issuer and from the audience of session tokens";
            return Err(RequestError::field("identifier", rule));
        }
        check_scopes(scopes)?;
        custom_claims::validate(claims, TokenKind::Provider)
    }

    /// Changes a resource server.
    pub async fn update_resource_server(
        &self,
        context: &Context,
        mut update: UpdateResourceServer,
    ) -> Result<ResourceServer, RequestError> {
        check_scopes(update.scopes.as_deref().unwrap_or_default())?;
        custom_claims::validate(
            update.claims.as_deref_mut().unwrap_or_default(),
            TokenKind::Provider,
        )?;
        self.check_scope_groups(update.scopes.as_deref_mut().unwrap_or_default()).await?;
        let server = self.tenant.propose(context, update).await?;
        self.read(|view| shown(view, server)).await
    }

    /// Finds a resource server by its id.
    pub async fn resource_server(
        &self,
        id: ResourceServerId,
    ) -> Result<ResourceServer, RequestError> {
        let found =
            self.read(|view| view.get::<ResourceServer>(id)?.map(|it| shown(view, it)).transpose());
        Ok(found.await?.ok_or(Rejection::NotFound)?)
    }

    /// Lists the resource servers, oldest first.
    pub async fn resource_servers(
        &self,
        request: &PageRequest,
    ) -> Result<Page<ResourceServer>, RequestError> {
        self.read(|view| {
            let page = view.page((), request, |_| ControlFlow::Continue(true))?;
            page.try_filter_map(|server| shown(view, server).map(Some))
        })
        .await
    }
}
