//! Invitations to an organization.

use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error, NEW_PASSWORD};
use janua_http::limits::counted::Counted;
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{
    Email, FieldValue, Name, Password, Permissions, Role, Token, Username,
};
use janua_http::types::pagination::{Filtered, ListId, PageInfo, PageQuery};
use janua_identity::organizations::{
    AcceptedInvitation, Invitations, NewInvitation, NewMember, ReceivedInvitation,
};
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations as storage;
use janua_state::identity::organizations::InvitationId;
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::CreatedOrganization;
use super::lists::ListQuery;
use crate::mfa::LoginProgress;
use crate::passwords::NewUser;
use crate::sessions::SessionTokens;

const READ: Access = Access::Organization(&Permission::new("invites:read"));
const WRITE: Access = Access::Organization(&Permission::new("invites:write"));

pub(super) fn invitation_endpoints() -> Vec<Endpoint> {
    vec![
        get("/organizations/{orgId}/invites", READ, Limit::Api, list)
            .describes("List the invitations that were not accepted yet"),
        post("/organizations/{orgId}/invites", WRITE, Limit::Api, invite)
            .describes(
                "Invite an email address to an organization; replaces its earlier invitation",
            )
            .errors(&[
                Code::MemberAlreadyExists,
                Code::MemberLimitReached,
                Code::EmailDomainNotAllowed,
            ]),
        post("/organizations/{orgId}/invites/{inviteId}/resend", WRITE, Limit::Api, resend)
            .describes("Send an invitation again, with another link")
            .errors(&[Code::MailNotConfigured]),
        delete("/organizations/{orgId}/invites/{inviteId}", WRITE, Limit::Revocation, revoke)
            .describes("Revoke an invitation"),
        get("/users/me/invitations", Access::Session, Limit::Api, list_own).describes(
            "List the invitations of the current user; none until the address is verified",
        ),
        get("/organizations/invites/{token}", Access::Public, Limit::Authentication, show)
            .describes("Get the invitation of a mailed token; the token stays valid")
            .tenant_from_body()
            .errors(&[Code::TokenUsed, Code::OrganizationNotFound]),
        post("/organizations/invites/accept", Access::Public, Limit::Authentication, accept)
            .describes("Accept an invitation as the current user, or register by it")
            .errors(&[Code::LoginMethodDisabled, Code::RegistrationDomainNotAllowed])
            .errors(&[Code::DeniedByHook, Code::HookFailed])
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
                Code::UsernameTaken,
                Code::MemberAlreadyExists,
                Code::MemberLimitReached,
                Code::QuotaExceeded,
                Code::EmailDomainNotAllowed,
            ]),
    ]
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<ListQuery>,
) -> Result<Data<InvitationList>, Error> {
    let organization = call.organization()?;
    let list = ListId::new(&call, "invites", &query);
    let found = Invitations::of(call.tenant()?)
        .list(organization, query.try_into()?, list.request(page)?)
        .await?;
    let (invites, page) = list.split(found);
    Ok(Data(InvitationList { invites, page }))
}

async fn list_own(
    call: Call,
    Query(page): Query<PageQuery>,
) -> Result<Data<OwnInvitations>, Error> {
    let caller = call.session()?;
    let list = ListId::new(&call, "own invites", &caller.user());
    let found = Invitations::of(&caller.tenant).list_received(caller, list.request(page)?).await?;
    let (invites, page) = list.split_with(found, |one| OwnInvitation::of(&caller.tenant, one));
    Ok(Data(OwnInvitations { invites, page }))
}

async fn invite(
    call: Call,
    Json(body): Json<InviteRequest>,
) -> Result<Counted<Created<SentInvitation>>, Error> {
    let role = body.role.value()?;
    let new = NewInvitation {
        email: body.email.value()?,
        role: role.unwrap_or(RoleId::System(SystemRole::Member)),
        permissions: body.permissions.value()?.unwrap_or_default(),
        message: body.message,
        redirect_url: body.redirect_url,
    };
    let invitations = Invitations::of(call.tenant()?);
    let context = call.context();
    let invited = invitations.create(&context, call.organization()?, new).await?;
    Ok(Counted(
        Created(SentInvitation::of(invitations, invited)),
        invitations.limit_level(&context),
    ))
}

async fn resend(call: Call, _: Empty) -> Result<Counted<Data<SentInvitation>>, Error> {
    let organization = call.organization()?;
    let id = call.parameter("inviteId")?;
    let invitations = Invitations::of(call.tenant()?);
    let context = call.context();
    let sent = invitations.resend(&context, organization, id).await?;
    Ok(Counted(Data(SentInvitation::of(invitations, sent)), invitations.limit_level(&context)))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("inviteId")?;
    Invitations::of(call.tenant()?).revoke(&call.context(), id).await?;
    Ok(Done("Invitation revoked successfully"))
}

async fn show(call: Call, _: Empty) -> Result<Data<ShownInvitation>, Error> {
    let token = Secret::given(&call.parameter::<String>("token")?);
    let tenant = call.tenant_of(&token, Purpose::Invitation).await?;
    Ok(Data(ShownInvitation::of(&tenant, Invitations::of(&tenant).by_token(&token).await?)))
}

async fn accept(
    call: Call,
    Json(body): Json<AcceptInvitationRequest>,
) -> Result<Data<JoinedOrganization>, Error> {
    let token = body.token.value()?;
    let tenant = call.tenant_of(&token, Purpose::Invitation).await?;
    let context = call.context();
    let accepted = match call.optional_session().await? {
        Some(caller) => Invitations::of(&tenant).accept(&context, &caller, &token).await?,
        None => {
            let new = NewMember {
                username: body.username.value()?,
                accepted_terms: body.accepted_terms,
                password: body.password.value()?,
                first_name: body.first_name.value()?,
                last_name: body.last_name.value()?,
            };
            Invitations::of(&tenant).register(&context, &token, new).await?
        }
    };
    Ok(Data(accepted.into()))
}

/// Request to invite an address.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "email": "bob@example.com", "role": "member" })))]
pub struct InviteRequest {
    /// Email address to invite. An earlier invitation to it is revoked.
    #[garde(dive)]
    email: Email,
    /// Main role of the new member; `member` by default.
    #[garde(dive)]
    role: Option<Role>,
    /// Permissions of the new member that no role grants.
    #[garde(dive)]
    permissions: Option<Permissions>,
    /// Message to the invited person. The mail omits it if it could contain a link or a telephone number.
    #[garde(length(chars, max = 1000))]
    #[schema(max_length = 1000, example = "Welcome to the team!")]
    message: Option<String>,
    /// Page at which the new member arrives. It needs the origin of `applicationUrl`, or of an enabled client's `homeUrl` or
    /// `sdk.origin`. The default is the `homeUrl` of the session's application.
    #[garde(length(chars, max = 1024))]
    #[schema(max_length = 1024, example = "https://app.example.com/projects")]
    redirect_url: Option<String>,
}

/// Request to accept an invitation. The names and the password are for a new account.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "token": "inv_1_…",
    "password": "SecurePassword123!",
    "firstName": "Alice",
    "lastName": "Smith",
})))]
pub struct AcceptInvitationRequest {
    /// Token from the link in the invitation email.
    #[garde(dive)]
    token: Token,
    /// Password of the new account. The tenant's password policy applies too: 8 to 256 characters by default.
    #[garde(dive)]
    password: Option<Password>,
    /// Username of a new account. It needs the tenant setting `usernames.assignedBy: users`.
    #[garde(dive)]
    username: Option<Username>,
    /// Given name for a new account.
    #[garde(dive)]
    first_name: Option<Name>,
    /// Family name for a new account.
    #[garde(dive)]
    last_name: Option<Name>,
    /// The `terms.version` that the person has accepted.
    #[garde(length(chars, max = 256))]
    #[schema(max_length = 256, example = "2027-01")]
    accepted_terms: Option<String>,
}

/// A page of invitations.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Invitations)]
pub struct InvitationList {
    /// Invitations on this page. Accepted ones are omitted.
    invites: Vec<Invitation>,
    #[serde(flatten)]
    page: PageInfo,
}

/// An invitation that was sent.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SentInvitation {
    /// Unique id of the invitation.
    #[schema(value_type = String, example = "inv_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    invite_id: InvitationId,
    /// Email address of the invited person.
    #[schema(example = "alice@example.com")]
    email: String,
    /// Main role of the new member.
    #[schema(example = "member")]
    role: String,
    /// Page of your application at which the new member arrives; absent for the tenant's default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://app.example.com/projects")]
    redirect_url: Option<String>,
    /// Time at which the invitation expires, seven days after it was last sent.
    expires_at: Timestamp,
    /// The texts that the email lacks, because they have a URL or a telephone number: `organization`, `message`, or
    /// both. Absent if it has all, and in lists.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>, required = false, example = json!(["message"]))]
    omitted_from_email: Vec<&'static str>,
}

/// An invitation in a list.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Invitation {
    #[serde(flatten)]
    sent: SentInvitation,
    /// Permissions of the new member that no role grants.
    #[schema(value_type = Vec<String>, example = json!(["content:read", "content:write"]))]
    permissions: Vec<Permission>,
    /// Message to the invited person; `null` if there is none.
    #[schema(example = "Welcome to the team!")]
    message: Option<String>,
    /// The inviting member; `null` for a server.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    invited_by: Option<String>,
    /// Time at which the invitation was created.
    created_at: Timestamp,
    /// Failure of the invitation's email; absent unless Janua has given it up. A resend clears it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    delivery_error: Option<DeliveryError>,
}

/// The failure of an invitation's email.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeliveryError {
    /// Time at which Janua gave the email up.
    at: Timestamp,
    /// Status code of the mail server; `null` if it has sent none.
    #[schema(example = 550)]
    status_code: Option<u16>,
}

/// An invitation, as the invited person sees it.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ShownInvitation {
    /// The organization that the person is invited to.
    organization: InvitingOrganization,
    /// The invited address.
    #[schema(example = "alice@example.com")]
    email: String,
    /// Main role of the new member: `owner`, `admin`, `member`, `viewer` or the id of a custom role.
    #[schema(example = "member")]
    role: String,
    /// Display name of the role.
    #[schema(example = "Member")]
    role_name: String,
    /// Page of your application at which the new member arrives; absent for the tenant's default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://app.example.com/projects")]
    redirect_url: Option<String>,
    /// Message to the invited person; `null` if there is none.
    #[schema(example = "Welcome to the team!")]
    message: Option<String>,
    /// Time at which the invitation expires, seven days after it was last sent.
    expires_at: Timestamp,
}

/// A page of the invitations of the current user.
#[derive(Serialize, ToSchema)]
pub struct OwnInvitations {
    /// Invitations on this page. The list is empty until the user has verified the email address.
    invites: Vec<OwnInvitation>,
    #[serde(flatten)]
    page: PageInfo,
}

/// An invitation of the current user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OwnInvitation {
    /// Unique id of the invitation.
    #[schema(value_type = String, example = "inv_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    invite_id: InvitationId,
    #[serde(flatten)]
    shown: ShownInvitation,
}

/// The organization of an invitation.
#[derive(Serialize, ToSchema)]
pub struct InvitingOrganization {
    /// Unique id of the organization.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs, unique in the tenant.
    #[schema(example = "acme")]
    slug: String,
    /// URL of the organization's logo; `null` if none is set.
    #[schema(example = "https://example.com/logo.png")]
    logo: Option<String>,
}

/// Result of an accepted invitation.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinedOrganization {
    /// The organization that the user has joined.
    organization: CreatedOrganization,
    /// The new member: the current user, or the account that the request has created.
    user: NewUser,
    /// Tokens of a new account. A user who was signed in keeps the session.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    #[serde(flatten)]
    progress: LoginProgress,
}

impl From<storage::Invitation> for SentInvitation {
    fn from(invitation: storage::Invitation) -> Self {
        let storage::Invitation { id, email, role, redirect_url, expires, .. } = invitation;
        Self {
            invite_id: id,
            email,
            role: role.name(),
            redirect_url,
            expires_at: expires,
            omitted_from_email: Vec::new(),
        }
    }
}

impl SentInvitation {
    fn of(invitations: Invitations<'_>, mut sent: storage::Invitation) -> Self {
        let omitted_from_email = invitations.omissions(sent.organization, sent.message.take());
        Self { omitted_from_email, ..sent.into() }
    }
}

impl From<storage::Invitation> for Invitation {
    fn from(invitation: storage::Invitation) -> Self {
        Self {
            permissions: invitation.permissions.iter().cloned().collect(),
            message: invitation.message.clone(),
            invited_by: invitation.invited_by.map(|user| user.to_string()),
            created_at: invitation.created,
            delivery_error: invitation
                .delivery_error
                .map(|error| DeliveryError { at: error.at, status_code: error.status_code }),
            sent: invitation.into(),
        }
    }
}

impl ShownInvitation {
    pub(crate) fn of(tenant: &TenantRef, received: ReceivedInvitation) -> Self {
        let ReceivedInvitation { invitation, organization, role, .. } = received;
        let storage::Organization { id, name, slug, logo, .. } = organization;
        Self {
            organization: InvitingOrganization { id, name, slug, logo: tenant.picture_url(logo) },
            email: invitation.email,
            role: invitation.role.name(),
            role_name: role,
            redirect_url: invitation.redirect_url,
            message: invitation.message,
            expires_at: invitation.expires,
        }
    }
}

impl OwnInvitation {
    pub(crate) fn of(tenant: &TenantRef, received: ReceivedInvitation) -> Self {
        Self { invite_id: received.invitation.id, shown: ShownInvitation::of(tenant, received) }
    }
}

impl From<AcceptedInvitation> for JoinedOrganization {
    fn from(accepted: AcceptedInvitation) -> Self {
        let AcceptedInvitation { organization, seats_used, role, profile, status, login } =
            accepted;
        let (session, progress) = LoginProgress::of_new_account(login);
        Self {
            organization: CreatedOrganization::new(organization, seats_used, Some(role)),
            user: NewUser::new(profile, status),
            session,
            progress,
        }
    }
}
