//! Filters of the lists of organizations, members and invitations.

use garde::Validate;
use janua_http::error::Error;
use janua_http::types::fields::{Email, ExternalId, FieldValue, Role, UserId};
use janua_identity::organizations::OrganizationFilter;
use janua_state::identity::organizations::ListFilter;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Filters of a list.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct ListQuery {
    /// Role of the member or of the invited person: `owner`, `admin`, `member`, `viewer` or the id of a custom role.
    #[garde(dive)]
    role: Option<Role>,
    /// Part of a name or email address, regardless of case, or the id of a member.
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

/// Filters of a list of organizations.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct OrganizationQuery {
    /// A user whose organizations a server lists.
    #[garde(dive)]
    user_id: Option<UserId>,
    /// Id in the tenant's application.
    #[garde(dive)]
    external_id: Option<ExternalId>,
    /// An email address with an invitation to the organization. Only for a server, and not with `userId`.
    #[garde(dive)]
    invited_email: Option<Email>,
    /// Role of the current user or of `userId`: `owner`, `admin`, `member`, `viewer` or the id of a custom role.
    #[garde(dive)]
    role: Option<Role>,
    /// Part of a name or slug, regardless of case, or the id of an organization.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "acme")]
    search: Option<String>,
}

impl TryFrom<OrganizationQuery> for OrganizationFilter {
    type Error = Error;

    fn try_from(query: OrganizationQuery) -> Result<Self, Error> {
        let OrganizationQuery { user_id, external_id, invited_email, role, search } = query;
        let list = ListQuery { role, search }.try_into()?;
        let invited_email = invited_email.value()?.map(|email| email.as_str().to_owned());
        Ok(Self { user: user_id.value()?, external_id: external_id.value()?, invited_email, list })
    }
}
