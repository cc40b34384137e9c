//! Pages of lists: the query parameters, and the fields of the response. All lists have the same.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use garde::Validate;
use janua_state::frame::pagination::{self, Cursor, PageRequest};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;
use utoipa::openapi::schema::Object;

use crate::call::Call;
use crate::error::{Detail, Error};
use crate::request::input::{Input, RawRequest, Schemas};
use crate::request::query::Query;

const USUAL: u32 = 50;

/// Length of the hash that identifies a list. It detects mistakes and grants no access.
const LIST_ID_BYTES: usize = 6;

/// The requested page of a list.
#[derive(Debug, Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct PageQuery {
    /// Maximum number of items; 50 by default.
    #[garde(inner(range(min = 1, max = 100)))]
    #[schema(minimum = 1, maximum = 100, default = 50)]
    limit: Option<u32>,
    /// Number of items to skip.
    #[garde(skip)]
    #[schema(minimum = 0, maximum = 4294967295_u32, default = 0, format = Int64)]
    offset: Option<u32>,
    /// The `nextCursor` of the previous page. Unlike an offset, it neither skips nor repeats an item if others are
    /// added or removed in the meantime.
    #[garde(length(max = 512))]
    #[schema(max_length = 512, pattern = "^[A-Za-z0-9_-]+$", example = "Zk3mP9aQEAGUZ8KqWU2TpZ")]
    cursor: Option<String>,
}

/// Identifier of a list with its filters. Each cursor of the list begins with it.
///
/// Invariant: a list rejects a cursor from another list, or from other filters. Continuing at that position
/// would silently skip items.
pub struct ListId(String);

impl ListId {
    /// Identifies a list in the tenant and organization of a request. `filter` contains all other values that select
    /// its items.
    pub fn new(call: &Call, name: &str, filter: &impl Serialize) -> Self {
        let tenant = call.tenant().ok().map(|tenant| tenant.id().to_string());
        let organization = call.authorization.organization.map(|id| id.to_string());
        let parts = serde_json::to_vec(&(name, tenant, organization, filter)).unwrap_or_default();
        let hash = Sha256::digest(parts);
        Self(URL_SAFE_NO_PAD.encode(&hash[..LIST_ID_BYTES]))
    }

    /// Converts a validated query.
    pub fn request(&self, query: PageQuery) -> Result<PageRequest, Error> {
        Ok(PageRequest {
            cursor: query.cursor.map(|text| self.parse_cursor(&text)).transpose()?,
            offset: query.offset.unwrap_or_default() as usize,
            limit: query.limit.unwrap_or(USUAL) as usize,
        })
    }

    /// Parses a cursor of this list.
    pub fn parse_cursor(&self, text: &str) -> Result<Cursor, Error> {
        let cursor =
            text.strip_prefix(self.0.as_str()).and_then(|rest| rest.parse::<Cursor>().ok());
        let message = "must be a nextCursor of this list, with the same filters";
        cursor.ok_or_else(|| Error::invalid(vec![Detail::new("cursor", message)]))
    }

    /// Separates the items of a page from the fields that describe it.
    pub fn split<T, U: From<T>>(&self, page: pagination::Page<T>) -> (Vec<U>, PageInfo) {
        self.split_with(page, U::from)
    }

    /// Like [`Self::split`], with a function that converts each item.
    pub fn split_with<T, U>(
        &self,
        page: pagination::Page<T>,
        convert: impl Fn(T) -> U,
    ) -> (Vec<U>, PageInfo) {
        let total_count_is_minimum = page.is_total_minimum().then_some(true);
        let next_cursor = page.next.map(|cursor| format!("{}{cursor}", self.0));
        let info = PageInfo {
            total_count: page.total,
            total_count_is_minimum,
            has_more: next_cursor.is_some(),
            next_cursor,
        };
        (page.items.into_iter().map(convert).collect(), info)
    }
}

/// Query parameters of a list with filters.
pub struct Filtered<F>(pub F, pub PageQuery);

impl<F> Input for Filtered<F>
where
    F: Send + 'static,
    Query<F>: Input,
{
    const TAKES_BODY: bool = false;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let Query(filter) = Query::<F>::decode(request, body)?;
        let Query(page) = Query::<PageQuery>::decode(request, body)?;
        Ok(Self(filter, page))
    }

    fn query(schemas: &mut Schemas) -> Option<Object> {
        let mut filter = Query::<F>::query(schemas)?;
        let page = Query::<PageQuery>::query(schemas)?;
        filter.properties.extend(page.properties);
        Some(filter)
    }
}

/// Fields that the response of every list has.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PageInfo {
    /// Number of items in the whole list when its first page was requested. With `totalCountIsMinimum`, it is the number
    /// of those that were counted so far.
    #[schema(example = 137)]
    total_count: u32,
    /// Present and true if the count has stopped before the end of a long list. Show the number as "1,000+".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = true)]
    total_count_is_minimum: Option<bool>,
    /// True if the list continues. Send `nextCursor` as `cursor` for the next page.
    has_more: bool,
    /// Value of `cursor` for the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "Zk3mP9aQEAGUZ8KqWU2TpZ")]
    next_cursor: Option<String>,
}
