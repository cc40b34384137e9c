//! Export of a tenant's users with their credentials, in the format of `POST /users/import`.

use garde::Validate;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Detail, Error};
use janua_http::request::input::OptionalJson;
use janua_http::response::output::Data;
use janua_identity::users::{ExportedUser, Users};
use janua_state::identity::users::{RequiredAction, Status};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::addressed;

pub(super) fn endpoint() -> Endpoint {
    post("/admin/tenants/{tenantId}/users/export", Access::Operator, Limit::Api, export).describes(
        "Export a page of a tenant's users, with password hashes and authenticator secrets",
    )
}

async fn export(
    call: Call,
    OptionalJson(body): OptionalJson<ExportUsersRequest>,
) -> Result<Data<ExportedUsers>, Error> {
    let invalid =
        |_| Error::invalid(vec![Detail::new("cursor", "must be a nextCursor of this export")]);
    let after = body.cursor.map(|cursor| cursor.parse::<UserId>().map_err(invalid)).transpose()?;
    let (users, next) = Users::of(&addressed(&call).await?).export(&call.context(), after).await?;
    let users = users.into_iter().map(|user| line(user, body.allow_lost_factors)).collect();
    Ok(Data(ExportedUsers { users, next_cursor: next.map(|id| id.to_string()) }))
}

fn line(exported: ExportedUser, allows_lost_factors: bool) -> Value {
    let ExportedUser { mut user, password_hash, totp_secret, loses_factor, identities } = exported;
    user.required_actions.extend(loses_factor.then_some(RequiredAction::EnrollMfa));
    let needs_review = loses_factor && !allows_lost_factors && user.status == Status::Active;
    let (profile, object) = (user.profile, |text: &str| serde_json::from_str::<Value>(text).ok());
    let identities = identities
        .iter()
        .map(|one| json!({ "provider": one.account.provider, "subject": one.account.subject }));
    let mut line = json!({
        "id": profile.id.to_string(),
        "externalId": user.external_id,
        "formerId": user.former_id,
        "email": profile.email,
        "emailVerified": profile.email_verified,
        "username": profile.username,
        "firstName": profile.first_name,
        "lastName": profile.last_name,
        "phoneVerified": profile.phone_number.as_ref().map(|_| profile.phone_verified),
        "phoneNumber": profile.phone_number,
        "avatar": profile.avatar,
        "locale": profile.locale,
        "createdAt": profile.created.to_string(),
        "passwordHash": password_hash,
        "totpSecret": totp_secret.as_ref().map(|secret| secret.expose()),
        "identities": Vec::from_iter(identities),
        // An import must not admit a user who waits for approval.
        "suspended": user.status != Status::Active || needs_review,
        "suspendOnce": needs_review.then_some(true),
        "requiredActions": user.required_actions,
        "metadata": object(&profile.metadata),
        "appMetadata": object(&user.app_metadata),
    });
    if let Value::Object(fields) = &mut line {
        fields.retain(|_, value| ![Value::Null, json!([]), json!({})].contains(value));
    }
    line
}

/// Request for a page of users.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({})))]
pub struct ExportUsersRequest {
    /// The `nextCursor` of the previous page.
    #[garde(length(max = 64))]
    #[schema(max_length = 64, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    cursor: Option<String>,
    /// True if users stay active although they lose a passkey that a rule demands.
    #[serde(default)]
    #[garde(skip)]
    allow_lost_factors: bool,
}

/// A page of exported users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedUsers {
    /// Users with their credentials, oldest first. Each is a line for `POST /users/import`.
    #[schema(value_type = Vec<Object>, example = json!([{ "email": "alice@example.com", "emailVerified": true }]))]
    users: Vec<Value>,
    /// Value of `cursor` for the next page, if there may be one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    next_cursor: Option<String>,
}
