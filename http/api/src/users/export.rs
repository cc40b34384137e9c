//! Export of all personal data that is stored about a user.

use garde::Validate;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::query::Query;
use janua_http::response::output::Data;
use janua_http::types::resources::Exported;
use janua_identity::users::{MAX_EVENTS, Users};
use serde::Deserialize;
use utoipa::ToSchema;

/// Page of events in an export. One response may not hold all events.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct ExportQuery {
    /// Returns only events after this position: the `next` value of the previous response. No event
    /// is skipped.
    #[garde(skip)]
    #[schema(format = "uint64", minimum = 0, default = 0)]
    after: Option<u64>,
    /// Maximum number of events.
    #[garde(range(min = 1, max = 1000))]
    #[schema(minimum = 1, maximum = 1000, default = 1000)]
    limit: Option<u32>,
}

/// Handles `GET /users/me/export`.
pub async fn export(call: Call, Query(query): Query<ExportQuery>) -> Result<Data<Exported>, Error> {
    let user = call.session()?.user();
    read(&call, user, query).await
}

/// Handles `GET /users/{userId}/export`.
pub async fn export_user(
    call: Call,
    Query(query): Query<ExportQuery>,
) -> Result<Data<Exported>, Error> {
    let user = call.parameter("userId")?;
    read(&call, user, query).await
}

async fn read(call: &Call, user: UserId, query: ExportQuery) -> Result<Data<Exported>, Error> {
    let after = query.after.unwrap_or_default();
    let limit = query.limit.unwrap_or(MAX_EVENTS);
    let export = Users::of(call.tenant()?).export_personal_data(user, after, limit).await?;
    Ok(Data(Exported::of(call, export).await?))
}
