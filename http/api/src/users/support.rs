//! Support for users who cannot sign in: their login methods, sessions and organizations, and mails to them.

use garde::Validate;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error};
use janua_http::limits::counted::Counted;
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Accepted, Data, Done};
use janua_http::types::pagination::{ListId, PageQuery};
use janua_http::types::resources::{
    LastMail, LoginBlocker, ManagedUser, Passkey, PasskeyList, SecondFactorStatus, Session,
};
use janua_identity::failures::Failures;
use janua_identity::organizations::{OrganizationFilter, OrganizationInfo, Organizations};
use janua_identity::password_reset::PasswordReset;
use janua_identity::sessions::Sessions;
use janua_identity::users::{SupportMail, Users};
use janua_state::features::accounts::{Credential, RemoveCredential};
use janua_state::frame::event::Event;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::single_sign_on::Connection;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::managed::{READ, SUPPORT, WRITE};
use crate::organizations::{OrganizationList, OrganizationSummary};
use crate::upstream::answers::LinkedIdentity;
use crate::upstream::identities::IdentityList;

/// The endpoints for support staff.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/users/{userId}/overview", READ, Limit::Api, overview).describes(
            "Get a user with login methods, sessions, organizations and the last failed login",
        ),
        get("/users/{userId}/login-check", READ, Limit::Api, check_login)
            .describes("List the rules that refuse a login of a user"),
        get("/users/{userId}/preview", SUPPORT, Limit::Api, crate::previews::of_account)
            .describes("List what would end with the deletion, suspension or reset of a user")
            .errors(&[Code::LastOwner]),
        get("/users/{userId}/export", SUPPORT, Limit::Api, super::export::export_user)
            .describes("Export all data about a user"),
        get("/users/{userId}/mfa", READ, Limit::Api, second_factors)
            .describes("Get the second factors of a user"),
        get("/users/{userId}/passkeys", READ, Limit::Api, passkeys)
            .describes("List the passkeys of a user"),
        get("/users/{userId}/identities", READ, Limit::Api, identities)
            .describes("List the linked provider accounts of a user"),
        get("/users/{userId}/organizations", READ, Limit::Api, organizations)
            .describes("List the organizations of a user"),
        delete("/users/{userId}/passkeys/{credentialId}", SUPPORT, Limit::Api, remove_passkey)
            .describes("Remove a passkey of a user"),
        delete("/users/{userId}/identities/{provider}", SUPPORT, Limit::Api, unlink)
            .describes("Unlink a provider account of a user"),
        delete("/users/{userId}/sessions/{sessionId}", SUPPORT, Limit::Revocation, revoke_session)
            .describes("Revoke one session of a user"),
        post("/users/{userId}/mails", SUPPORT, Limit::Api, send_mail)
            .describes("Send a password reset, a verification or a magic link to a user")
            .errors(&[
                Code::LoginMethodDisabled,
                Code::ManagedByDirectory,
                Code::MailNotConfigured,
            ]),
        post("/users/{userId}/welcome", WRITE, Limit::Api, send_welcome)
            .describes("Send a welcome mail, whose link sets a password within seven days")
            .errors(&[Code::ManagedByDirectory, Code::AccountSuspended, Code::MailNotConfigured]),
        post("/users/{userId}/password-link", WRITE, Limit::Api, create_password_link)
            .describes("Create a link with which a user sets a password; no mail is sent")
            .errors(&[Code::LoginMethodDisabled, Code::ManagedByDirectory, Code::AccountSuspended]),
    ]
}

async fn overview(call: Call, _: Empty) -> Result<Data<UserOverview>, Error> {
    let tenant = call.tenant()?;
    let id = call.parameter("userId")?;
    let user = Users::of(tenant).get(id).await?;
    let methods = Users::of(tenant).login_methods(id).await?;
    let failures = Users::of(tenant).login_failures(id).await?;
    let sessions = Sessions::of(tenant).list(id, &PageRequest::all()).await?;
    let sessions = sessions.try_filter_map(|one| Session::of(&call, one, None).map(Some))?;
    let organizations = organizations_of(&call, id, PageRequest::all()).await?;
    let last_mail = match user.profile.email() {
        Some(email) => Failures::of(tenant).last_mail(email).await?,
        None => None,
    };
    Ok(Data(UserOverview {
        last_mail: last_mail.map(LastMail::from),
        user: ManagedUser::of(tenant, user),
        mfa: methods.factors.into(),
        passkeys: methods.passkeys.into_iter().map(Into::into).collect(),
        identities: methods.identities.into_iter().map(Into::into).collect(),
        sessions: sessions.items,
        organizations: organizations
            .items
            .into_iter()
            .map(|info| OrganizationSummary::of(tenant, info))
            .collect(),
        codes_locked_until: failures.codes_locked_until,
        last_failed_login: failures.last.map(FailedLogin::from),
        last_connection_failure: failures.connection.as_ref().and_then(FailedConnectionLogin::of),
    }))
}

async fn create_password_link(call: Call, _: Empty) -> Result<Data<PasswordLink>, Error> {
    let user = call.parameter("userId")?;
    let (url, expires_at) =
        PasswordReset::of(call.tenant()?).create_link(&call.context(), user).await?;
    Ok(Data(PasswordLink { url: url.expose().into(), expires_at }))
}

async fn send_welcome(call: Call, _: Empty) -> Result<Done, Error> {
    let user = call.parameter("userId")?;
    PasswordReset::of(call.tenant()?).send_welcome(&call.context(), user).await?;
    Ok(Done("The mail is on its way"))
}

async fn check_login(
    call: Call,
    Query(query): Query<LoginCheckQuery>,
) -> Result<Data<LoginCheck>, Error> {
    let users = Users::of(call.tenant()?);
    let user = call.parameter("userId")?;
    let mut blockers: Vec<_> =
        users.login_blockers(user).await?.into_iter().map(LoginBlocker::from).collect();
    if let Some(client_id) = query.client_id {
        for blocker in users.application_blockers(user, &client_id).await? {
            let blocker = LoginBlocker::from(blocker);
            if blockers.iter().all(|known| known.code != blocker.code) {
                blockers.push(blocker);
            }
        }
    }
    Ok(Data(LoginCheck { blockers }))
}

async fn second_factors(call: Call, _: Empty) -> Result<Data<SecondFactorStatus>, Error> {
    let methods = Users::of(call.tenant()?).login_methods(call.parameter("userId")?).await?;
    Ok(Data(methods.factors.into()))
}

async fn passkeys(call: Call, _: Empty) -> Result<Data<PasskeyList>, Error> {
    let methods = Users::of(call.tenant()?).login_methods(call.parameter("userId")?).await?;
    Ok(Data(PasskeyList { passkeys: methods.passkeys.into_iter().map(Into::into).collect() }))
}

async fn identities(call: Call, _: Empty) -> Result<Data<IdentityList>, Error> {
    let methods = Users::of(call.tenant()?).login_methods(call.parameter("userId")?).await?;
    Ok(Data(IdentityList { identities: methods.identities.into_iter().map(Into::into).collect() }))
}

async fn organizations(
    call: Call,
    Query(page): Query<PageQuery>,
) -> Result<Data<OrganizationList>, Error> {
    let user = call.parameter("userId")?;
    // An unknown user is an error.
    let tenant = call.tenant()?;
    Users::of(tenant).get(user).await?;
    let list = ListId::new(&call, "organizations", &user);
    let found = organizations_of(&call, user, list.request(page)?).await?;
    let (organizations, page) =
        list.split_with(found, |info| OrganizationSummary::of(tenant, info));
    Ok(Data(OrganizationList { organizations, can_create: None, page }))
}

async fn organizations_of(
    call: &Call,
    user: UserId,
    request: PageRequest,
) -> Result<Page<OrganizationInfo>, Error> {
    let filter = OrganizationFilter { user: Some(user), ..OrganizationFilter::default() };
    Ok(Organizations::of(call.tenant()?).list(None, filter, request).await?)
}

async fn remove_passkey(call: Call, _: Empty) -> Result<Done, Error> {
    remove(&call, Credential::Passkey(call.parameter("credentialId")?)).await?;
    Ok(Done("Passkey removed successfully"))
}

async fn unlink(call: Call, _: Empty) -> Result<Done, Error> {
    remove(&call, Credential::Identity(call.parameter("provider")?)).await?;
    Ok(Done("Provider unlinked successfully"))
}

async fn revoke_session(call: Call, _: Empty) -> Result<Done, Error> {
    remove(&call, Credential::Session(call.parameter("sessionId")?)).await?;
    Ok(Done("Session revoked successfully"))
}

async fn remove(call: &Call, credential: Credential) -> Result<(), Error> {
    let user = call.parameter("userId")?;
    call.propose(RemoveCredential { user, credential }).await
}

async fn send_mail(
    call: Call,
    Json(body): Json<SendMailRequest>,
) -> Result<Counted<Accepted>, Error> {
    let mail = match body.kind {
        UserMailKind::PasswordReset => SupportMail::PasswordReset,
        UserMailKind::Verification => SupportMail::Verification,
        UserMailKind::MagicLink => SupportMail::MagicLink,
    };
    let user = call.parameter("userId")?;
    let sent = Users::of(call.tenant()?).send_support_mail(&call.context(), user, mail).await?;
    Ok(Counted(Accepted("The mail is on its way"), sent.level))
}

/// Purpose of a mail to a user.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UserMailKind {
    PasswordReset,
    Verification,
    MagicLink,
}

/// Request to send a mail to a user.
#[derive(Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "kind": "password_reset" })))]
pub struct SendMailRequest {
    /// Email to send: a link that resets the password, verifies the email address or signs the user
    /// in.
    #[garde(skip)]
    kind: UserMailKind,
}

/// A user with everything that affects their logins.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UserOverview {
    /// The account, as `GET /users/{userId}` returns it.
    user: ManagedUser,
    /// Second factors that the user has set up.
    mfa: SecondFactorStatus,
    /// Passkeys that the user has registered.
    passkeys: Vec<Passkey>,
    /// Accounts at identity providers that are linked to the user.
    identities: Vec<LinkedIdentity>,
    /// Active sessions of the user.
    sessions: Vec<Session>,
    /// Organizations of which the user is a member.
    organizations: Vec<OrganizationSummary>,
    /// End of the lock after too many wrong codes of a second factor.
    codes_locked_until: Option<Timestamp>,
    /// The last failed login; `null` if the user's recent events contain none.
    last_failed_login: Option<FailedLogin>,
    /// The last failed login of anybody through a connection of the user. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_connection_failure: Option<FailedConnectionLogin>,
    /// The last email to the user. Absent if there is none, or if the link of a sent one has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_mail: Option<LastMail>,
}

/// A failed login through a connection. Most happen before the provider has identified a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailedConnectionLogin {
    /// Id of the organization that has the connection.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: String,
    /// The cause, as readable text. It may contain text of an anonymous sender: escape it.
    #[schema(example = "the provider rejects this client: invalid_client")]
    message: String,
    /// Time at which the login failed.
    at: Timestamp,
}

impl FailedConnectionLogin {
    fn of(connection: &Connection) -> Option<Self> {
        let failure = connection.last_failure()?;
        let organization_id = connection.organization.to_string();
        Some(Self { organization_id, message: failure.message.clone(), at: failure.at })
    }
}

/// A failed login.
#[derive(Serialize, ToSchema)]
pub struct FailedLogin {
    /// Time of the failed attempt.
    at: Timestamp,
    /// Login method of the attempt, such as `password` or `passkey`.
    #[schema(example = "passkey")]
    method: String,
    /// The reason, unless it was a wrong password or code.
    #[schema(example = "signature")]
    reason: Option<String>,
}

impl From<Event> for FailedLogin {
    fn from(event: Event) -> Self {
        let text = |name| event.text(name).map(str::to_owned);
        Self {
            at: event.time,
            method: text("method").unwrap_or_default(),
            reason: text("reason").filter(|reason| {
                !["invalid_credentials", "invalid_mfa_code"].contains(&reason.as_str())
            }),
        }
    }
}

/// The application for which a login is checked.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct LoginCheckQuery {
    /// The id or `clientId` of a client. Its blockers follow those of the account.
    #[garde(length(max = 64))]
    #[schema(max_length = 64, example = "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    client_id: Option<String>,
}

/// The result of the checks of a login.
#[derive(Serialize, ToSchema)]
pub struct LoginCheck {
    /// Rules that block the user's login; empty if there are none. Open steps and hooks are not
    /// checked.
    blockers: Vec<LoginBlocker>,
}

/// A single-use link that sets a password.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasswordLink {
    /// URL of the page on which the user sets a password. It works once.
    #[schema(example = "https://auth.example.com/ui/reset?token=…")]
    url: String,
    /// Time at which the link expires.
    expires_at: Timestamp,
}
