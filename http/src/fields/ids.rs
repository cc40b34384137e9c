//! Ids in bodies.

use janua_base::ids;
use utoipa::openapi::Schema;

use super::{Field, Rule, Violation, not_empty, string};

/// The id of a user.
pub type UserId = Field<UserIdRule>;

/// Rule of [`UserId`].
pub struct UserIdRule;

impl Rule for UserIdRule {
    type Sent = String;
    type Value = ids::UserId;

    fn parse(text: &String) -> Result<ids::UserId, Violation> {
        not_empty(text)?;
        text.parse().map_err(|_| Violation::new("is not a valid id"))
    }

    fn schema() -> impl Into<Schema> {
        string("usr_01jhmz5ajs9p9tbgc0n4d5x9xq").pattern(Some("^usr_[0-9a-z]{26}$"))
    }
}

/// The id of a tenant.
pub type TenantId = Field<TenantIdRule>;

/// Rule of [`TenantId`].
pub struct TenantIdRule;

impl Rule for TenantIdRule {
    type Sent = String;
    type Value = ids::TenantId;

    fn parse(text: &String) -> Result<ids::TenantId, Violation> {
        let message = "must be at most 64 lower-case letters, digits, dashes and underscores";
        text.parse().map_err(|_| Violation::new(message))
    }

    fn schema() -> impl Into<Schema> {
        string("default").pattern(Some("^[a-z0-9_-]{1,64}$"))
    }
}
