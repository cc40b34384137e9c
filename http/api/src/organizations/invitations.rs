//! Invitations to an organization.

use garde::Validate;
use janua_actors::capability::organizations::{
    AcceptedInvitation, NewInvitation, NewMember, ReceivedInvitation,
};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error, NEW_PASSWORD};
use janua_http::input::{Empty, Json};
use janua_http::limits::counted::Counted;
use janua_http::output::{Created, Data, Done};
use janua_http::pagination::{Filtered, ListId, PageInfo};
use janua_http::{json, schemas, serialize, validation};
use janua_services::hashing::Plaintext;
use janua_storage::capability::organizations::{self as storage, InvitationId, OrganizationId};
use janua_storage::capability::roles::{RoleId, SystemRole};
use janua_storage::permission::Permission;
use janua_storage::secret::{Purpose, Secret};
use janua_storage::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::CreatedOrganization;
use super::lists::ListQuery;
use crate::passwords::NewUser;
use crate::sessions::SessionTokens;

const READ: Access = Access::Organization(&Permission::new("invites:read"));
const WRITE: Access = Access::Organization(&Permission::new("invites:write"));

pub(super) fn invitation_endpoints() -> Vec<Endpoint> {
    vec![
        get("/organizations/{orgId}/invites", READ, Limit::Api, list)
            .describes("List the invitations that were not accepted yet"),
        post("/organizations/{orgId}/invites", WRITE, Limit::Api, invite)
            .describes("Invite an e-mail address to an organization")
            .errors(&[Code::MemberAlreadyExists, Code::EmailDomainNotAllowed]),
        post("/organizations/{orgId}/invites/{inviteId}/resend", WRITE, Limit::Api, resend)
            .describes("Send an invitation again, with another link"),
        delete("/organizations/{orgId}/invites/{inviteId}", WRITE, Limit::Api, revoke)
            .describes("Revoke an invitation"),
        get("/organizations/invites/{token}", Access::Public, Limit::Authentication, show)
            .describes("Get the invitation of a mailed token; the token stays valid")
            .tenant_from_body()
            .errors(&[Code::TokenUsed, Code::OrganizationNotFound]),
        post("/organizations/invites/accept", Access::Public, Limit::Authentication, accept)
            .describes("Accept an invitation as the current user, or register by it")
            .tenant_from_body()
            .errors(NEW_PASSWORD)
            .errors(&[
                Code::AuthenticationRequired,
                Code::TokenUsed,
                Code::AccountSuspended,
                Code::InsufficientPermissions,
                Code::SsoRequired,
                Code::OrganizationNotFound,
                Code::EmailAlreadyExists,
                Code::MemberAlreadyExists,
                Code::EmailDomainNotAllowed,
            ]),
    ]
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<ListQuery>,
) -> Result<Data<Invitations>, Error> {
    let organization = call.organization()?;
    let list = ListId::new(&call, "invites", &query);
    let found =
        call.tenant()?.invitations(organization, query.try_into()?, list.request(page)?).await?;
    let (invites, page) = list.split(found);
    Ok(Data(Invitations { invites, page }))
}

async fn invite(
    call: Call,
    Json(body): Json<InviteRequest>,
) -> Result<Counted<Created<SentInvitation>>, Error> {
    let role = body.role.map(|role| validation::id("role", &role)).transpose()?;
    let new = NewInvitation {
        email: validation::address("email", &body.email)?,
        role: role.unwrap_or(RoleId::System(SystemRole::Member)),
        permissions: validation::as_permissions(&body.permissions)?,
        message: body.message,
    };
    let invited = call.tenant()?.invite(&call.context(), call.organization()?, new).await?;
    Ok(Counted(Created(invited.into()), call.tenant()?.invitation_level(&call.context())))
}

async fn resend(call: Call, _: Empty) -> Result<Counted<Data<SentInvitation>>, Error> {
    let (organization, id) = (call.organization()?, call.parameter("inviteId")?);
    let sent = call.tenant()?.resend_invitation(&call.context(), organization, id).await?;
    Ok(Counted(Data(sent.into()), call.tenant()?.invitation_level(&call.context())))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("inviteId")?;
    call.tenant()?.revoke_invitation(&call.context(), id).await?;
    Ok(Done("Invitation revoked successfully"))
}

async fn show(call: Call, _: Empty) -> Result<Data<ShownInvitation>, Error> {
    let token = Secret::given(&call.parameter::<String>("token")?);
    let tenant = call.tenant_of(&token, Purpose::Invitation).await?;
    Ok(Data(tenant.received_invitation(&token).await?.into()))
}

async fn accept(
    call: Call,
    Json(body): Json<AcceptInvitationRequest>,
) -> Result<Data<JoinedOrganization>, Error> {
    let token = Secret::given(&body.token);
    let tenant = call.tenant_of(&token, Purpose::Invitation).await?;
    let context = call.context();
    let accepted = match call.optional_session().await? {
        Some(caller) => tenant.accept_invitation(&context, &caller, &token).await?,
        None => {
            let new = NewMember {
                password: body.password.as_deref().map(Plaintext::new),
                first_name: body.first_name,
                last_name: body.last_name,
            };
            tenant.register_by_invitation(&context, &token, new).await?
        }
    };
    Ok(Data(accepted.into()))
}

/// Request to invite an address.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct InviteRequest {
    #[serde(default)]
    #[garde(custom(validation::email))]
    #[schema(required = true, format = Email, max_length = 254, example = "newuser@example.com")]
    email: String,
    /// Main role of the new member; `member` by default.
    #[garde(custom(validation::if_present(validation::role)))]
    #[schema(schema_with = schemas::role)]
    role: Option<String>,
    /// Permissions of the new member that no role grants.
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(length(max = 100))]
    #[schema(schema_with = schemas::permissions)]
    permissions: Vec<String>,
    /// Message to the invited person. The mail omits it if it could contain a link or a telephone number.
    #[garde(length(chars, max = 1000))]
    #[schema(max_length = 1000)]
    message: Option<String>,
}

/// Request to accept an invitation. The names and the password are for a new account.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AcceptInvitationRequest {
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "inv_1_…")]
    token: String,
    /// Password of the new account. The tenant's password policy applies too: 8 to 256 characters by default.
    #[garde(custom(validation::if_present(validation::password)))]
    #[schema(format = Password, min_length = 1, max_length = 4096)]
    password: Option<String>,
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    first_name: Option<String>,
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    last_name: Option<String>,
}

/// A page of invitations.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Invitations {
    invites: Vec<Invitation>,
    #[serde(flatten)]
    page: PageInfo,
}

/// An invitation that was sent.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SentInvitation {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "inv_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    invite_id: InvitationId,
    email: String,
    /// Main role of the new member.
    role: String,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    expires_at: Timestamp,
}

/// An invitation in a list.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Invitation {
    #[serde(flatten)]
    sent: SentInvitation,
    /// Permissions of the new member that no role grants.
    #[schema(value_type = Vec<String>)]
    permissions: Vec<Permission>,
    message: Option<String>,
    /// The inviting member; `null` for a server.
    invited_by: Option<String>,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    created_at: Timestamp,
}

/// An invitation, as the invited person sees it.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ShownInvitation {
    organization: InvitingOrganization,
    /// The invited address.
    email: String,
    /// Main role of the new member: `owner`, `admin`, `member`, `viewer` or the id of a custom role.
    role: String,
    /// Display name of the role.
    role_name: String,
    message: Option<String>,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    expires_at: Timestamp,
}

/// The organization of an invitation.
#[derive(Serialize, ToSchema)]
pub struct InvitingOrganization {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    name: String,
    slug: String,
    logo: Option<String>,
}

/// Result of an accepted invitation.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinedOrganization {
    organization: CreatedOrganization,
    user: NewUser,
    /// Tokens of a new account. A user who was signed in keeps the session.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
}

impl From<storage::Invitation> for SentInvitation {
    fn from(invitation: storage::Invitation) -> Self {
        let storage::Invitation { id, email, role, expires, .. } = invitation;
        Self { invite_id: id, email, role: role.name(), expires_at: expires }
    }
}

impl From<storage::Invitation> for Invitation {
    fn from(invitation: storage::Invitation) -> Self {
        Self {
            permissions: invitation.permissions.iter().cloned().collect(),
            message: invitation.message.clone(),
            invited_by: invitation.invited_by.map(|user| user.to_string()),
            created_at: invitation.created,
            sent: invitation.into(),
        }
    }
}

impl From<ReceivedInvitation> for ShownInvitation {
    fn from(received: ReceivedInvitation) -> Self {
        let ReceivedInvitation { invitation, organization, role, .. } = received;
        let storage::Organization { id, name, slug, logo, .. } = organization;
        Self {
            organization: InvitingOrganization { id, name, slug, logo },
            email: invitation.email,
            role: invitation.role.name(),
            role_name: role,
            message: invitation.message,
            expires_at: invitation.expires,
        }
    }
}

impl From<AcceptedInvitation> for JoinedOrganization {
    fn from(accepted: AcceptedInvitation) -> Self {
        let AcceptedInvitation { organization, role, profile, session } = accepted;
        Self {
            organization: CreatedOrganization::new(organization, Some(role)),
            user: profile.into(),
            session: session.map(|session| session.tokens.into()),
        }
    }
}
