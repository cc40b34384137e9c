//! Parameters of lists, in a query or in the body of a search (RFC 7644 §3.4.2 and §3.4.3).

use garde::Validate;
use janua_http::error::Error;
use janua_provisioning_actors::scim::error::{request_error, scim_error};
use janua_provisioning_actors::scim::list::{ListQuery, MAX_RESULTS};
use janua_scim::error::{INVALID_VALUE, TOO_MANY};
use janua_scim::filter;
use janua_scim::path::{self, Attributes};
use janua_scim::projection::Projection;
use janua_scim::schema::ResourceType;
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

/// Maximum number of names in `attributes` and in `excludedAttributes`.
const MAX_NAMES: usize = 100;

/// Maximum length of the name of an attribute in a parameter, in bytes.
const MAX_NAME_LENGTH: usize = 256;

/// The attributes of a resource in a response.
#[derive(Debug, Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct AttributesQuery {
    /// Names of the wanted attributes, separated by commas.
    #[schema(example = "userName,emails")]
    attributes: Option<String>,
    /// Names of the unwanted attributes, separated by commas.
    #[schema(example = "groups")]
    excluded_attributes: Option<String>,
}

/// Filter, order and page of a list.
#[derive(Debug, Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct ResourceQuery {
    /// A filter such as `userName eq "ada@example.com"`.
    #[schema(example = r#"userName eq "alice@example.com""#)]
    filter: Option<String>,
    /// Name of the attribute that determines the order.
    #[schema(example = "userName")]
    sort_by: Option<String>,
    /// `ascending` or `descending`.
    #[schema(example = "ascending")]
    sort_order: Option<String>,
    /// Position of the first resource, from 1.
    #[schema(default = 1)]
    start_index: Option<i64>,
    /// Maximum number of resources in the response.
    #[schema(default = 1000)]
    count: Option<i64>,
    /// Names of the wanted attributes, separated by commas.
    #[schema(example = "userName,emails")]
    attributes: Option<String>,
    /// Names of the unwanted attributes, separated by commas.
    #[schema(example = "groups")]
    excluded_attributes: Option<String>,
}

impl TryFrom<AttributesQuery> for Projection {
    type Error = Error;

    fn try_from(query: AttributesQuery) -> Result<Self, Error> {
        Ok(Self {
            attributes: names("attributes", query.attributes)?,
            excluded: names("excludedAttributes", query.excluded_attributes)?,
        })
    }
}

impl AttributesQuery {
    /// Reads the parameters of a request that has a body.
    pub fn of(query: &str) -> Self {
        let parameter = |wanted: &str| {
            let mut pairs = url::form_urlencoded::parse(query.as_bytes());
            pairs.find(|(name, _)| name == wanted).map(|(_, value)| value.into_owned())
        };
        let excluded_attributes = parameter("excludedAttributes");
        Self { attributes: parameter("attributes"), excluded_attributes }
    }
}

fn names(field: &str, text: Option<String>) -> Result<Vec<String>, Error> {
    let text = text.unwrap_or_default();
    let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
    let names: Vec<_> = names.take(MAX_NAMES + 1).collect();
    if names.len() > MAX_NAMES {
        return Err(
            scim_error(TOO_MANY, field, format!("must have at most {MAX_NAMES} names")).into()
        );
    }
    names.into_iter().map(|text| name(field, text).map(str::to_owned)).collect()
}

fn name<'a>(field: &str, text: &'a str) -> Result<&'a str, Error> {
    if text.len() > MAX_NAME_LENGTH {
        let message = format!("a name has at most {MAX_NAME_LENGTH} bytes");
        return Err(scim_error(INVALID_VALUE, field, message).into());
    }
    Ok(text)
}

impl ResourceQuery {
    /// Reads the body of a search.
    pub fn from_search(body: &Attributes) -> Result<Self, Error> {
        let text = |name: &str| match path::get(body, name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(text)) => Ok(Some(text.clone())),
            Some(Value::Array(items)) => {
                let names: Vec<_> = items.iter().filter_map(Value::as_str).collect();
                Ok(Some(names.join(",")))
            }
            Some(_) => Err(scim_error(INVALID_VALUE, name, "must be a text")),
        };
        let number = |name: &str| match path::get(body, name) {
            None | Some(Value::Null) => Ok(None),
            Some(value) => {
                let number = value.as_i64().map(Some);
                number.ok_or_else(|| scim_error(INVALID_VALUE, name, "must be a whole number"))
            }
        };
        Ok(Self {
            filter: text("filter")?,
            sort_by: text("sortBy")?,
            sort_order: text("sortOrder")?,
            start_index: number("startIndex")?,
            count: number("count")?,
            attributes: text("attributes")?,
            excluded_attributes: text("excludedAttributes")?,
        })
    }

    /// Converts the parameters for resources of these types.
    pub fn into_list(self, resource_types: &[ResourceType]) -> Result<ListQuery, Error> {
        let filter = self.filter.filter(|filter| !filter.trim().is_empty());
        let within = |number: Option<i64>, min: i64| {
            number.map(|number| usize::try_from(number.max(min)).unwrap_or(usize::MAX))
        };
        let attributes = self.attributes;
        let excluded_attributes = self.excluded_attributes;
        Ok(ListQuery {
            resource_types: resource_types.to_vec(),
            filter: filter.as_deref().map(filter::parse).transpose().map_err(request_error)?,
            sort_by: self
                .sort_by
                .as_deref()
                .map(|text| name("sortBy", text).map(path::parse))
                .transpose()?,
            is_descending: self
                .sort_order
                .is_some_and(|order| order.eq_ignore_ascii_case("descending")),
            start_index: within(self.start_index, 1).unwrap_or(1),
            count: within(self.count, 0).unwrap_or(MAX_RESULTS).min(MAX_RESULTS),
            projection: AttributesQuery { attributes, excluded_attributes }.try_into()?,
        })
    }
}
