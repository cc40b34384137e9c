//! Setup links: a customer's administrator verifies domains and connects an identity provider, without an account.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::{MailContent, MailKind};
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::secret::{Purpose, Secret};
use janua_identity::role_mapping::RoleMappings;
use janua_identity::single_sign_on::{ConnectionKind, ConnectionUpdate, Connections};
use janua_identity::upstream::{FlowParams, SETUP_PAGE, StartedFlow, UpstreamLogins};
use janua_provisioning_state::scim::{ScimClientRequest, ScimClientRequests};
use janua_provisioning_state::setup_links::{
    CompleteSetup, CreateSetupLink, SetupLink, SetupToken,
};
use janua_state::features::upstream::Purpose as FlowPurpose;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::{Feature, Features};
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::single_sign_on::{Connection, Domain, TestLogin};

/// Validity of a setup link.
const TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// State of a setup, as its page shows it.
#[derive(Debug, Clone)]
pub struct Setup {
    pub organization: Organization,
    /// The features that the link may set up now.
    pub features: Features,
    /// Id of the connection, which may not exist yet.
    pub connection_id: ConnectionId,
    pub connection: Option<Connection>,
    /// The domains of the organization.
    pub domains: Vec<Domain>,
    /// True if the role mapping of the organization has an entry.
    pub has_mapped_groups: bool,
    /// Test logins, the latest one first.
    pub tests: Vec<TestLogin>,
    /// Requests of the directory, the latest one first.
    pub requests: Vec<ScimClientRequest>,
}

impl Setup {
    /// Returns the same request as an action of the holder of the link.
    pub fn context(&self, request: Context, token: &Secret) -> Context {
        let authorization = Authorization {
            principal: SetupLink::holder(token.hash()),
            cookie: None,
            permission: Some(Permission::new("settings:write")),
            organization: Some(self.organization.id),
        };
        Context { authorization, ..request }
    }
}

/// The setup links of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct SetupLinks<'a> {
    tenant: &'a TenantRef,
}

impl<'a> SetupLinks<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates a setup link for the organization of the request, and mails it if there is an address. Returns it with its URL.
    pub async fn create(
        self,
        context: &Context,
        email: Option<EmailAddress>,
    ) -> Result<(SetupLink, Secret), RequestError> {
        let created = self.tenant.propose_with(context, async {
            let token = self.tenant.new_secret(Purpose::SetupLink);
            let mut query = vec![("token", token.expose())];
            query.extend(self.tenant.tenant_parameter());
            let link = self.tenant.link(SETUP_PAGE, &query);
            let url = Secret::given(&link);
            let mail = match email {
                Some(email) => {
                    let kind = MailKind::Extension("setup_link".into());
                    let content = MailContent::new(kind, email.as_str(), link);
                    Some((email.as_str().into(), self.tenant.outgoing_mail(&content, TTL).await?))
                }
                None => None,
            };
            let connection = self.tenant.new_id(ConnectionId::new);
            let ttl_ms = TTL.as_secs() * 1000;
            let token = token.hash();
            let limit = self.tenant.node().mail_limits.invitation;
            let create = CreateSetupLink { token, connection, ttl_ms, mail, limit };
            Ok(PreparedCommand::new(&create)?.with_secrets(url))
        });
        created.await?.with_secrets()
    }

    /// Returns the links of an organization that work, each with the login name of its author if that is a member.
    pub async fn list(
        self,
        organization: OrganizationId,
    ) -> Result<Vec<(SetupLink, Option<String>)>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let now = self.tenant.node().clock.now();
        let mut links = Vec::new();
        for link in view.list::<SetupLink>(organization)? {
            if now < link.expires && SetupLink::is_live(&view, organization, link.token, now)? {
                let author = link.author.map(|user| view.get::<Member>((organization, user)));
                let author = author.transpose()?.flatten().map(|member| view.account_of(&member));
                let name = author.transpose()?.flatten().map(|it| it.profile.login_name().into());
                links.push((link, name));
            }
        }
        links.sort_by_key(|(link, _)| link.expires);
        Ok(links)
    }

    /// Returns the state of the setup that a link permits.
    pub async fn open(self, token: &Secret) -> Result<Setup, RequestError> {
        let payload: SetupToken = self.tenant.unused_token(&token.hash()).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let id = payload.organization;
        let connection_id = payload.connection;
        if !SetupLink::is_live(&view, id, token.hash(), self.tenant.node().clock.now())? {
            return Err(Rejection::InvalidToken.into());
        }
        let organization = view.get::<Organization>(id)?.ok_or(Rejection::InvalidToken)?;
        let mut tests = view.list::<TestLogin>((id, connection_id))?;
        tests.reverse();
        let recorded = view.get::<ScimClientRequests>(id)?;
        let requests = recorded.map(|recorded| recorded.requests).unwrap_or_default();
        let holder = SetupLink::holder(token.hash());
        Ok(Setup {
            organization,
            features: view.features(holder, Some(id), self.tenant.node().default_self_service())?,
            connection_id,
            connection: view.get((id, connection_id))?,
            domains: view.domains_of(id)?,
            has_mapped_groups: !view.role_mapping(id)?.groups.is_empty(),
            tests,
            requests: requests.into_iter().rev().collect(),
        })
    }

    /// Creates or changes the connection of a setup. A new one is disabled until a test login has succeeded.
    pub async fn set_up_connection(
        self,
        context: &Context,
        setup: &Setup,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        match setup.connection {
            Some(_) => {
                Connections::of(self.tenant).update(context, setup.connection_id, update).await
            }
            None => {
                Connections::of(self.tenant)
                    .create_with_id(context, setup.connection_id, update)
                    .await
            }
        }
    }

    /// Selects the protocol of a setup, and creates its disabled connection. It replaces a disabled connection with
    /// another protocol.
    pub async fn choose_protocol(
        self,
        context: &Context,
        setup: &Setup,
        kind: ConnectionKind,
    ) -> Result<(), RequestError> {
        setup.features.require(Feature::Sso)?;
        match &setup.connection {
            Some(present) if ConnectionKind::of(present) == kind => return Ok(()),
            Some(present) if present.is_enabled => {
                return Err(RequestError::field("type", "cannot be changed"));
            }
            Some(present) => {
                Connections::of(self.tenant).delete(&context.for_step(), present.id).await?
            }
            None => {}
        }
        let update = ConnectionUpdate { kind: Some(kind), ..ConnectionUpdate::default() };
        Connections::of(self.tenant)
            .create_with_id(context, setup.connection_id, update)
            .await
            .map(drop)
    }

    /// Starts a test login. The browser returns to the page of the setup.
    pub async fn start_test_login(
        self,
        context: &Context,
        setup: &Setup,
        page_state: String,
    ) -> Result<StartedFlow, RequestError> {
        setup.features.require(Feature::Sso)?;
        let provider = Connections::of(self.tenant).provider(setup.connection_id).await?;
        let provider = provider.ok_or(Rejection::NotFound)?;
        let params = FlowParams {
            redirect_uri: Some(format!("{}{SETUP_PAGE}", self.tenant.urls().base)),
            page_state: Some(page_state),
            ..FlowParams::default()
        };
        let context = &context.for_step();
        let logins = UpstreamLogins::of(self.tenant);
        logins
            .propose_flow(
                context,
                logins.prepare_flow(context, &provider, params, FlowPurpose::Test),
            )
            .await
    }

    /// Completes the setup, which ends its link. Returns true if members can sign in with the connection.
    pub async fn complete(self, context: &Context) -> Result<bool, RequestError> {
        let is_enabled = self.tenant.propose(context, CompleteSetup).await?;
        RoleMappings::of(self.tenant).complete_remapping(context).await?;
        Ok(is_enabled)
    }
}
