//! Endpoints for the LDAP connections of a tenant.

mod requests;
mod responses;
mod runs;

use janua_base::codec;
use janua_base::secret::SecretHash;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::FieldValue;
use janua_http::types::pagination::{ListId, PageQuery};
use janua_ldap_actors::Ldap;
use janua_ldap_state as records;
use janua_state::frame::permission::Permission;

use self::requests::{LdapConnectionRequest, LdapTestRequest};
use self::responses::{LdapConnection, LdapConnections, LdapTest};

const READ: Access = Access::Permission(&Permission::new("tenant:read"));
const WRITE: Access = Access::Permission(&Permission::new("tenant:write"));

const SECTION: &str = records::LdapConnection::SECTION;

const TAG: Tag =
    Tag { name: "ldap", description: "LDAP and Active Directory", segments: &["ldap-connections"] };

/// The endpoints for LDAP connections.
pub fn capability() -> Capability {
    Capability::new(endpoints().into_iter().chain(runs::endpoints()).collect())
        .with_tag(TAG)
        .with_section::<ConnectionSection>()
        .with_path_example("ldapId", "ldp_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

fn endpoints() -> Vec<Endpoint> {
    const ONE: &str = "/ldap-connections/{ldapId}";
    vec![
        get("/ldap-connections", READ, Limit::Api, list).describes("List the LDAP connections"),
        post("/ldap-connections", WRITE, Limit::Api, create)
            .describes("Connect a directory, and start its first run"),
        get(ONE, READ, Limit::Api, show).describes("Get an LDAP connection"),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change an LDAP connection")
            .errors(&[Code::ManagedResource]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete an LDAP connection, which blocks its users")
            .errors(&[Code::ManagedResource]),
        post("/ldap-connections/{ldapId}/test", WRITE, Limit::Api, test)
            .describes("Test a login at the directory; a wrong password counts toward the lockout"),
    ]
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<LdapConnections>, Error> {
    let list = ListId::new(&call, "ldap-connections", &());
    let found = Ldap::of(call.tenant()?).list(&list.request(page)?).await?;
    let (mut connections, page) = list.split::<_, LdapConnection>(found);
    let records = call.tenant()?.read().await?;
    for one in &mut connections {
        one.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &one.id)?;
    }
    Ok(Data(LdapConnections { connections, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<LdapConnectionRequest, LdapConnection>,
) -> Result<Created<LdapConnection>, Error> {
    let settings = body.new_settings()?;
    let password = body.bind_password.value()?;
    Ok(Created(Ldap::of(call.tenant()?).create(&call.context(), settings, password).await?.into()))
}

async fn show(call: Call, _: Empty) -> Result<Data<LdapConnection>, Error> {
    let found = Ldap::of(call.tenant()?).get(call.parameter("ldapId")?).await?;
    Ok(Data(shown(&call, found).await?))
}

async fn shown(call: &Call, stored: records::LdapConnection) -> Result<LdapConnection, Error> {
    let mut shown = LdapConnection::from(stored);
    shown.managed_by = call.managed_by(SECTION, &shown.id).await?;
    Ok(shown)
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<LdapConnectionRequest, LdapConnection>,
) -> Result<Data<LdapConnection>, Error> {
    let ldap = Ldap::of(call.tenant()?);
    let id = call.parameter("ldapId")?;
    let password = body.bind_password.value()?;
    let updated =
        ldap.update(&call.context(), id, |settings| body.applied_to(settings), password).await?;
    Ok(Data(shown(&call, updated).await?))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(records::Delete { id: call.parameter("ldapId")? }).await?;
    Ok(Done("LDAP connection deleted successfully"))
}

async fn test(
    call: Call,
    StrictJson(body, _): StrictJson<LdapTestRequest, LdapTestRequest>,
) -> Result<Data<LdapTest>, Error> {
    let ldap = Ldap::of(call.tenant()?);
    let id = call.parameter("ldapId")?;
    let password = body.password.value()?;
    let steps = ldap.test(&call.context(), id, body.username, password).await?;
    Ok(Data(LdapTest { steps: steps.into_iter().map(Into::into).collect() }))
}

/// The connections in the configuration document.
struct ConnectionSection;

impl Section for ConnectionSection {
    const OUTLINE: Outline = Outline { secrets: &["bindPassword"], ..Outline::new(SECTION, 5) };
    type Fields = LdapConnectionRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for stored in plan.view().list::<records::LdapConnection>(())? {
            let shown = LdapConnection::from(stored.clone());
            let resource = plan.resource(stored.id, &stored, &stored.settings.name, &shown)?;
            // `save` keeps the ciphertext of an unchanged password.
            let hash = SecretHash::of_bytes(&codec::encode(&stored.bind_password)?);
            found.extend(resource.map(|it| it.with_secret("bindPassword", Some(hash))));
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: LdapConnectionRequest,
    ) -> Result<String, Error> {
        let ldap = Ldap::of(plan.tenant);
        let settings = fields.new_settings()?;
        let password = fields.bind_password.value()?;
        let Some(id) = id.and_then(|id| id.parse::<records::LdapConnectionId>().ok()) else {
            let create = ldap.prepare_creation(settings, password).await?;
            return Ok(plan.run(create)?.id.to_string());
        };
        let before =
            plan.view().get::<records::LdapConnection>(id)?.ok_or_else(Error::not_found)?;
        let mut update = ldap.prepare_update(&before, settings, password.as_ref()).await?;
        if let Some(password) = &password
            && ldap.has_password(plan.context, &before, password).await?
        {
            update.bind_password = Some(before.bind_password);
        }
        Ok(plan.run(update)?.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(records::Delete { id: id.parse().map_err(|_| Error::not_found())? })?)
    }

    fn reserve_group(
        plan: &mut Plan<'_>,
        name: &str,
        connection: Option<records::LdapConnectionId>,
    ) -> Result<Option<String>, Error> {
        let Some(reserve) = records::ReserveGroup::of(&plan.view(), name, connection)? else {
            return Ok(None);
        };
        let id = reserve.id();
        plan.run(reserve)?;
        Ok(Some(id.to_string()))
    }
}
