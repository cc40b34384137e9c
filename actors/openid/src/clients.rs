//! Lookup and management of clients.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::proposal::{AcceptedCommand, PreparedCommand, retry_if_stale};
use janua_actors::request::context::Context;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::network::Network;
use janua_base::search::searchable;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_openid_state::{
    AuthMethod, Client, ClientId, ClientSettings, CreateClient, ExchangeRule, Registration,
    RotateSecret, Source, UpdateClient, Workload,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::view::View;

use crate::client_rules::knows_scope;
use crate::redirect_patterns::is_at_pattern;
use crate::saml_rules::NOT_WITH_SAML;
use crate::sdk_rules::{NOT_WITH_SDK, require_same_kind};
use crate::{ErrorCode, OAuthError, Provider, RequestedServers};

/// The `client_id` and the secret that an application already has.
#[derive(Debug, Default)]
pub struct ChosenCredentials {
    pub client_id: Option<String>,
    pub secret: Option<Secret>,
}

impl ChosenCredentials {
    fn check(&self, settings: &ClientSettings) -> Result<(), RequestError> {
        if self.client_id.as_deref().is_some_and(|id| !ClientId::can_be_chosen(id)) {
            let rule = "must match [A-Za-z0-9._-]{3,64}, and be no user id";
            return Err(RequestError::field("clientId", rule));
        }
        let rule = match self.secret.as_ref().map(|secret| secret.expose().chars().count()) {
            Some(_) if settings.sdk.is_some() => NOT_WITH_SDK,
            Some(_) if settings.saml.is_some() => NOT_WITH_SAML,
            Some(_) if !settings.auth_method.has_secret() => "needs an authMethod with a secret",
            None | Some(32..=256) => return Ok(()),
            Some(_) => "must have 32 to 256 characters",
        };
        Err(RequestError::field("secret", rule))
    }

    /// Rejects values that differ from those of an existing client.
    pub fn require_unchanged(&self, client: &Client) -> Result<(), RequestError> {
        if self.client_id.as_ref().is_some_and(|id| *id != client.client_id()) {
            return Err(RequestError::field("clientId", "cannot be changed"));
        }
        if self.secret.as_ref().is_some_and(|secret| Some(secret.hash()) != client.secret) {
            return Err(RequestError::field("secret", "cannot be changed; use rotate-secret"));
        }
        Ok(())
    }
}

/// Removes from a client the resources, scopes and ids that no longer exist.
pub fn without_deleted(view: &View<'_>, mut client: Client) -> Result<Client, StorageError> {
    client.settings.resources = client.existing_resources(view)?;
    ExchangeRule::remove_deleted(&mut client.settings.exchanges, view)?;
    Workload::remove_deleted(&mut client.settings.federation, view)?;
    let mut defaults = std::mem::take(&mut client.settings.default_scopes);
    defaults.retain(|name| knows_scope(&client.settings, name));
    client.settings.default_scopes = defaults;
    client.settings.access.remove_unknown(view)?;
    view.remove_unknown_groups(client.settings.offline_groups.as_mut())?;
    Ok(client)
}

/// Completes a client for a response.
fn shown(view: &View<'_>, client: Client) -> Result<Client, StorageError> {
    let mut client = without_deleted(view, client)?;
    view.add_claim_failures(*client.id.as_bytes(), &mut client.settings.claims)?;
    Ok(client)
}

/// Returns the client, with the proposed secret if the command has stored it.
fn with_secret(
    accepted: AcceptedCommand<Client>,
) -> Result<(Client, Option<Secret>), RequestError> {
    let (client, secret) = accepted.with_secrets()?;
    let secret = Some(secret).filter(|secret| client.secret == Some(secret.hash()));
    Ok((client, secret))
}

/// Rejects the privileges that a self-registered client never has.
fn check_self_registered(settings: &ClientSettings) -> Result<(), RequestError> {
    let (field, rule) = if settings.is_first_party {
        ("firstParty", "must be false")
    } else if !settings.requires_pkce {
        ("requirePkce", "must be true")
    } else if settings.grant_types.iter().any(|grant_type| grant_type.is_for_services()) {
        ("grantTypes", "must not contain client_credentials or token exchange")
    } else if settings.auth_method == AuthMethod::FederatedJwt {
        ("authMethod", "must not be federated_jwt")
    } else if !settings.federation.is_empty() {
        ("federation", "must be empty")
    } else if !settings.redirect_origins.is_empty() {
        ("redirectOrigins", "must be empty")
    } else if !settings.exchanges.is_empty() {
        ("exchanges", "must be empty")
    } else {
        return Ok(());
    };
    Err(RequestError::field(field, format!("{rule} for a self-registered client")))
}

/// Turns the rejection of a client's unknown organization into an invalid field.
pub fn explain_organization(error: RequestError) -> RequestError {
    match error {
        RequestError::Rejected(Rejection::OrganizationNotFound, _) => {
            RequestError::conflict("organizationId", "is not an organization of the tenant")
        }
        error => error,
    }
}

impl Provider {
    /// Finds the client with a `client_id`, if it may act now. OAuth serves no application with `sdk` or `saml`.
    pub async fn client(&self, client_id: &str) -> Result<Client, OAuthError> {
        if !client_id.contains("://") {
            let found = self.read(|view| Client::find(view, client_id)).await?;
            if let Some(client) =
                found.filter(|it| it.can_act(self.now()) && it.client_id() == client_id)
                && client.settings.kind_field().is_none()
            {
                return Ok(client);
            }
        } else if self.settings().await?.client_metadata_documents {
            return Box::pin(self.document_client(client_id)).await;
        }
        Err(OAuthError::new(ErrorCode::InvalidClient, "The client is unknown or disabled"))
    }

    /// Returns the id of a client that a server of the tenant has created. The records may be stale.
    pub fn client_with_own_limit(&self, client_id: &str) -> Result<Option<ClientId>, RequestError> {
        let records = self.tenant.shard().follow()?;
        Ok(ClientId::of_server(&self.tenant.view(&records), client_id)?)
    }

    /// True if an enabled client that a server has created has a redirect URI at this origin.
    pub async fn has_redirect_origin(&self, origin: &str) -> Result<bool, RequestError> {
        self.read(|view| Client::has_redirect_origin(view, origin)).await
    }

    /// Resolves the id or the `client_id` of a client, which need not exist.
    pub async fn find_client_id(&self, text: &str) -> Result<ClientId, RequestError> {
        self.read(|view| ClientId::find(view, text)).await
    }

    /// Finds a stored client, also a disabled one.
    pub async fn stored_client(&self, id: ClientId) -> Result<Client, RequestError> {
        let found = self.read(|view| view.get::<Client>(id)?.map(|it| shown(view, it)).transpose());
        Ok(found.await?.ok_or(Rejection::NotFound)?)
    }

    /// Lists the stored clients, oldest first.
    pub async fn clients(
        &self,
        search: &str,
        request: &PageRequest,
    ) -> Result<Page<Client>, RequestError> {
        let text = searchable(search.trim());
        let matches = |client: &Client| {
            searchable(&client.settings.name).contains(&text) || client.client_id() == search.trim()
        };
        self.read(|view| {
            let page = view.page((), request, |client| ControlFlow::Continue(matches(client)))?;
            page.try_filter_map(|client| shown(view, client).map(Some))
        })
        .await
    }

    /// Creates a client for a server of the tenant. Returns it with its secret, if it has one.
    pub async fn create_client(
        &self,
        context: &Context,
        mut settings: ClientSettings,
        servers: &RequestedServers,
        chosen: ChosenCredentials,
    ) -> Result<(Client, Option<Secret>), RequestError> {
        if chosen.client_id.as_deref().is_some_and(|id| id.starts_with("cli_")) {
            return Err(RequestError::field("clientId", "must not begin with cli_"));
        }
        let records = self.tenant.read().await?;
        servers.resolve(&self.tenant.view(&records), &mut settings, &[])?;
        chosen.check(&settings)?;
        self.create(context, settings, chosen, None).await
    }

    /// Completes and checks a client of a configuration document, on planned records. Returns its chosen secret, or a new one.
    pub async fn plan_client(
        &self,
        view: &View<'_>,
        settings: &mut ClientSettings,
        before: &ClientSettings,
        servers: &RequestedServers,
        chosen: ChosenCredentials,
    ) -> Result<Secret, RequestError> {
        // Decision: unknown ids in the access rule are dropped instead of rejected. Otherwise a user could
        // make the whole configuration document fail by deleting their own account.
        settings.access.remove_unknown(view)?;
        let allowed =
            before.allowed_redirect_uris.iter().filter(|uri| is_at_pattern(settings, uri));
        settings.allowed_redirect_uris = allowed.cloned().collect();
        servers.resolve(view, settings, &before.federation)?;
        chosen.check(settings)?;
        self.check_with_addresses(settings, before, self.payer(false), Source::Api.of_urls())
            .await?;
        Ok(chosen.secret.unwrap_or_else(|| self.new_client_secret(settings)))
    }

    /// Creates a client that registers itself.
    pub async fn register_client(
        &self,
        context: &Context,
        settings: ClientSettings,
    ) -> Result<(Client, Option<Secret>), RequestError> {
        let key = self.tenant.encryption_key().await?.derive("openid registrant");
        let options = &self.shared.options;
        let registration = Registration {
            sender: SecretHash(key.mac(&codec::encode(&context.ip.map(Network::of))?)),
            max_unused: options.unused_registrations,
            max_of_sender: options.unused_registrations_per_address,
        };
        self.create(context, settings, ChosenCredentials::default(), Some(registration)).await
    }

    async fn create(
        &self,
        context: &Context,
        settings: ClientSettings,
        chosen: ChosenCredentials,
        registration: Option<Registration>,
    ) -> Result<(Client, Option<Secret>), RequestError> {
        let created = self.tenant.propose_with(context, async {
            let payer = self.payer(registration.is_some());
            let source = context.authorization.principal.url_source();
            self.check_with_addresses(&settings, &ClientSettings::default(), payer, source).await?;
            if settings.kind_field().is_none() {
                // The first login then need not wait for them.
                self.current_keys().await?;
            } else {
                let records = self.tenant.read().await?;
                let view = self.tenant.view(&records);
                if let Some(add) = self.first_saml_certificate(&view, &settings).await? {
                    self.tenant.propose(&context.for_step(), add).await?;
                }
            }
            let id = self.tenant.new_id(ClientId::new);
            let chosen_id = chosen.client_id;
            let secret = chosen.secret.unwrap_or_else(|| self.new_client_secret(&settings));
            let create =
                CreateClient { id, chosen_id, settings, secret: secret.hash(), registration };
            Ok(PreparedCommand::new(&create)?.with_secrets(secret))
        });
        with_secret(created.await.map_err(explain_organization)?)
    }

    /// Changes a client. Returns it with a secret, if it needs one from now on.
    pub async fn update_client(
        &self,
        context: &Context,
        id: ClientId,
        change: &(dyn Fn(&mut ClientSettings) + Sync),
        servers: &RequestedServers,
    ) -> Result<(Client, Option<Secret>), RequestError> {
        let attempt = || {
            self.tenant.propose_with(context, async {
                let records = self.tenant.read().await?;
                let view = self.tenant.view(&records);
                let stored = view.get::<Client>(id)?.ok_or(Rejection::NotFound)?;
                let Client { settings: before, revision, source, .. } =
                    without_deleted(&view, stored.clone())?;
                let mut settings = before.clone();
                change(&mut settings);
                require_same_kind(&before, &settings)?;
                servers.resolve(&view, &mut settings, &before.federation)?;
                if source != Source::Api {
                    check_self_registered(&settings)?;
                }
                if settings == before.disabled() {
                    // Deleted ids stay, because a client with `managedBy` accepts no other change.
                    settings = stored.settings.disabled();
                } else {
                    self.check_with_addresses(
                        &settings,
                        &before,
                        self.payer(false),
                        source.of_urls(),
                    )
                    .await?;
                }
                let secret = self.new_client_secret(&settings);
                let update = UpdateClient { id, revision, settings, secret: secret.hash() };
                Ok(PreparedCommand::new(&update)?.with_secrets(secret))
            })
        };
        let updated =
            retry_if_stale("the client changes faster than it can be read", attempt).await;
        let (client, secret) = with_secret(updated.map_err(explain_organization)?)?;
        Ok((self.read(|view| shown(view, client)).await?, secret))
    }

    /// Replaces the secret of a client. The previous one remains valid for 24 hours.
    pub async fn rotate_secret(
        &self,
        context: &Context,
        id: ClientId,
    ) -> Result<Secret, RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let client = self.stored_client(id).await?;
            if client.secret.is_none() {
                return Err(RequestError::field("authMethod", "of this client uses no secret"));
            }
            let secret = self.new_client_secret(&client.settings);
            let rotate = RotateSecret { id, secret: secret.hash(), has_grace: true };
            Ok(PreparedCommand::new(&rotate)?.with_secrets(secret))
        });
        Ok(rotated.await?.with_secrets()?.1)
    }

    /// Generates the secret of a client. That of an application with an SDK is a secret key.
    fn new_client_secret(&self, settings: &ClientSettings) -> Secret {
        let is_key = settings.sdk.is_some();
        self.tenant.new_secret(if is_key { Purpose::SecretKey } else { Purpose::ClientSecret })
    }
}
