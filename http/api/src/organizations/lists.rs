//! Filters of the lists of organizations, members and invitations.

use garde::Validate;
use janua_http::error::Error;
use janua_http::fields::{FieldValue, Role};
use janua_state::capability::organizations::ListFilter;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Filters of a list.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct ListQuery {
    /// Role of the member, of the current user or of the invited person: `owner`, `admin`, `member`, `viewer` or the id of
    /// a custom role.
    #[garde(dive)]
    role: Option<Role>,
    /// The beginning of a name or email address, regardless of case.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "alice")]
    search: Option<String>,
}

impl TryFrom<ListQuery> for ListFilter {
    type Error = Error;

    /// Converts a validated query.
    fn try_from(query: ListQuery) -> Result<Self, Error> {
        let role = query.role.value()?;
        Ok(Self { role, search: query.search.map(|text| text.trim().to_owned()) })
    }
}
