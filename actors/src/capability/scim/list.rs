//! Lists of resources: filter, order and page (RFC 7644 §3.4.2).

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_storage::capability::organizations::Member;
use janua_storage::capability::scim::{IndexedAttribute, ScimGroup, Scope};
use janua_storage::capability::users::{EmailOwner, User};
use janua_storage::timestamp::Timestamp;
use scim_v2::filter::{AttrExp, AttrPath, CompValue, CompareOp, Filter, ValFilter};
use serde_json::Value;

use super::path::{self, Attributes, Location};
use super::projection::Projection;
use super::resource::{Reader, ResourceId};
use super::schema::{DataType, ResourceType};
use super::{ScimService, filter};
use crate::email::EmailAddress;
use crate::error::RequestError;

/// The most resources on one page, and their number if the client does not limit it.
pub const MOST_RESULTS: usize = 1000;

/// A list of resources to be read.
#[derive(Debug, Clone)]
pub struct ListQuery {
    /// The types of the resources.
    pub resource_types: Vec<ResourceType>,
    /// The filter, if there is one.
    pub filter: Option<Filter>,
    /// The attribute that determines the order. Without it, resources are in the order of their creation.
    pub sort_by: Option<AttrPath>,
    /// True for the reverse order.
    pub is_descending: bool,
    /// Position of the first resource on the page, from 1.
    pub start_index: usize,
    /// The most resources on the page.
    pub count: usize,
    /// The attributes of the resources.
    pub projection: Projection,
}

/// A page of resources.
#[derive(Debug, Clone, Default)]
pub struct ListPage {
    /// The number of resources that match.
    pub total: usize,
    /// The resources on the page.
    pub resources: Vec<Attributes>,
}

impl ScimService {
    /// Lists resources.
    pub async fn list(&self, query: ListQuery) -> Result<ListPage, RequestError> {
        for resource_type in &query.resource_types {
            if let Some(filter) = &query.filter {
                filter::check(filter, *resource_type)?;
            }
        }
        let tenant = self.tenant.0.clone();
        let records = tenant.shard.read().await?;
        let (scope, base_url) = (self.scope, self.base_url.clone());
        let reads_members = query.resource_types.contains(&ResourceType::Group)
            && (query.projection.has_members() || query.filter.as_ref().is_some_and(names_members));
        let is_short = !reads_members
            && query.sort_by.is_none()
            && query.filter.as_ref().is_some_and(|filter| is_indexed(filter, &query));
        let read = move || {
            let reader = Reader { view: tenant.view(&records), scope, base_url: &base_url };
            List { reader, query: &query }.page()
        };
        if is_short { read() } else { self.tenant.scan(self.party(), read).await }
    }
}

struct List<'a> {
    reader: Reader<'a>,
    query: &'a ListQuery,
}

impl List<'_> {
    fn page(&self) -> Result<ListPage, RequestError> {
        let ListQuery { filter, sort_by, projection, .. } = self.query;
        let mut ids = Vec::new();
        for resource_type in &self.query.resource_types {
            let candidates = match filter {
                Some(filter) => self.candidates(*resource_type, filter)?,
                None => None,
            };
            match candidates {
                Some(candidates) => ids.extend(candidates),
                None => ids.extend(self.all(*resource_type)?),
            }
        }
        if filter.is_some() || sort_by.is_some() {
            ids = self.select(ids)?;
        }
        let page = ids.iter().skip(self.query.start_index - 1).take(self.query.count);
        let mut resources = Vec::new();
        for id in page {
            if let Some(resource) = self.reader.resource(*id, projection.has_members())? {
                resources.push(projection.apply(id.resource_type(), resource));
            }
        }
        Ok(ListPage { total: ids.len(), resources })
    }

    /// The ids of all resources of a type, in the order of their creation.
    fn all(&self, resource_type: ResourceType) -> Result<Vec<ResourceId>, RequestError> {
        let Reader { view, scope, .. } = self.reader;
        let mut ids = Vec::new();
        match (resource_type, scope) {
            (ResourceType::Group, _) => view.scan(scope, None, |group: ScimGroup| {
                ids.push(ResourceId::Group(group.id));
                ControlFlow::Continue(())
            })?,
            (ResourceType::User, Scope::Tenant) => view.scan((), None, |user: User| {
                ids.push(ResourceId::User(user.profile.id));
                ControlFlow::Continue(())
            })?,
            (ResourceType::User, Scope::Organization(id)) => {
                view.scan(id, None, |member: Member| {
                    ids.push(ResourceId::User(member.user));
                    ControlFlow::Continue(())
                })?;
            }
        }
        Ok(ids)
    }

    /// The resources that match the filter, in the requested order.
    fn select(&self, ids: Vec<ResourceId>) -> Result<Vec<ResourceId>, RequestError> {
        let ListQuery { filter, sort_by, is_descending, .. } = self.query;
        let with_members = filter.as_ref().is_some_and(names_members);
        let mut selected = Vec::new();
        for id in ids {
            let Some(resource) = self.reader.resource(id, with_members)? else { continue };
            let resource_type = id.resource_type();
            let is_match = filter
                .as_ref()
                .is_none_or(|filter| filter::matches(filter, resource_type, &resource));
            if is_match {
                let path = sort_by.as_ref();
                selected
                    .push((path.and_then(|path| SortKey::of(resource_type, &resource, path)), id));
            }
        }
        if sort_by.is_some() {
            selected.sort_by(|(one, _), (other, _)| {
                let order = match (one, other) {
                    (Some(one), Some(other)) => one.partial_cmp(other).unwrap_or(Ordering::Equal),
                    // A resource without a value is the last one.
                    (one, other) => other.is_some().cmp(&one.is_some()),
                };
                if *is_descending { order.reverse() } else { order }
            });
        }
        Ok(selected.into_iter().map(|(_, id)| id).collect())
    }

    /// Finds resources by the index. The result contains all that match the filter; `None` if the index does not help.
    fn candidates(
        &self,
        resource_type: ResourceType,
        filter: &Filter,
    ) -> Result<Option<BTreeSet<ResourceId>>, RequestError> {
        match filter {
            Filter::And(all) => {
                for one in all {
                    if let Some(found) = self.candidates(resource_type, one)? {
                        return Ok(Some(found));
                    }
                }
                Ok(None)
            }
            Filter::Or(any) => {
                let mut all = BTreeSet::new();
                for one in any {
                    match self.candidates(resource_type, one)? {
                        Some(found) => all.extend(found),
                        None => return Ok(None),
                    }
                }
                Ok(Some(all))
            }
            _ => match lookup(resource_type, filter) {
                Some((lookup, value)) => self.find(resource_type, lookup, value).map(Some),
                None => Ok(None),
            },
        }
    }

    fn find(
        &self,
        resource_type: ResourceType,
        lookup: Lookup,
        value: &str,
    ) -> Result<BTreeSet<ResourceId>, RequestError> {
        let Reader { view, scope, .. } = self.reader;
        let attribute = match lookup {
            Lookup::Id => return Ok(ResourceId::parse(resource_type, value).into_iter().collect()),
            Lookup::Index(attribute) => attribute,
        };
        let is_exact = matches!(
            attribute,
            IndexedAttribute::UserExternalId | IndexedAttribute::GroupExternalId
        );
        let text = if is_exact { value.to_owned() } else { value.to_lowercase() };
        let ids = view.scim_ids_with(scope, attribute, &text)?;
        let mut found: BTreeSet<_> =
            ids.into_iter().map(|id| ResourceId::from_bytes(resource_type, id)).collect();
        // A user whom the directory has not changed has the address of the account.
        let is_address =
            matches!(attribute, IndexedAttribute::UserName | IndexedAttribute::EmailValue);
        if is_address && let Ok(email) = value.parse::<EmailAddress>() {
            let owner = view.get::<EmailOwner>(email.as_str())?;
            found.extend(owner.map(|EmailOwner(user)| ResourceId::User(user)));
        }
        Ok(found)
    }
}

/// Way to find resources without a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Lookup {
    Id,
    Index(IndexedAttribute),
}

/// The lookup that a comparison allows, with the value.
fn lookup(resource_type: ResourceType, filter: &Filter) -> Option<(Lookup, &str)> {
    match filter {
        Filter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(value))) => {
            Some((lookup_by(resource_type, path)?, value))
        }
        Filter::ValuePath(selection) => {
            let emails = lookup_by(resource_type, &selection.attr)?;
            if emails != Lookup::Index(IndexedAttribute::EmailValue) {
                return None;
            }
            let expressions = match &*selection.filter {
                ValFilter::And(all) => all.as_slice(),
                single => std::slice::from_ref(single),
            };
            expressions.iter().find_map(|expression| match expression {
                ValFilter::Attr(AttrExp::Comparison(
                    path,
                    CompareOp::Eq,
                    CompValue::Str(value),
                )) if path.name.eq_ignore_ascii_case("value") => Some((emails, value.as_str())),
                _ => None,
            })
        }
        _ => None,
    }
}

fn lookup_by(resource_type: ResourceType, path: &AttrPath) -> Option<Lookup> {
    let location = Location::new(resource_type, &Attributes::new(), path);
    if location.extension.is_some() {
        return None;
    }
    let part = location.sub_attribute.as_deref();
    Some(match (resource_type, location.attribute.as_deref()?, part) {
        (_, "id", None) => Lookup::Id,
        (ResourceType::User, "userName", None) => Lookup::Index(IndexedAttribute::UserName),
        (ResourceType::User, "externalId", None) => Lookup::Index(IndexedAttribute::UserExternalId),
        (ResourceType::User, "emails", None | Some("value")) => {
            Lookup::Index(IndexedAttribute::EmailValue)
        }
        (ResourceType::Group, "displayName", None) => Lookup::Index(IndexedAttribute::GroupName),
        (ResourceType::Group, "externalId", None) => {
            Lookup::Index(IndexedAttribute::GroupExternalId)
        }
        _ => return None,
    })
}

/// True if the index finds all candidates for a filter.
fn is_indexed(filter: &Filter, query: &ListQuery) -> bool {
    query.resource_types.iter().all(|resource_type| match filter {
        Filter::And(all) => all.iter().any(|one| is_indexed(one, query)),
        Filter::Or(any) => any.iter().all(|one| is_indexed(one, query)),
        _ => lookup(*resource_type, filter).is_some(),
    })
}

fn names_members(filter: &Filter) -> bool {
    let is_members = |path: &AttrPath| path.name.eq_ignore_ascii_case("members");
    match filter {
        Filter::Attr(AttrExp::Present(path) | AttrExp::Comparison(path, ..)) => is_members(path),
        Filter::ValuePath(selection) => is_members(&selection.attr),
        Filter::Not(inner) => names_members(inner),
        Filter::And(all) | Filter::Or(all) => all.iter().any(names_members),
    }
}

/// The value that determines the position of a resource.
#[derive(Debug, Clone, PartialEq, PartialOrd)]
enum SortKey {
    Boolean(bool),
    Number(f64),
    Time(Timestamp),
    Text(String),
}

impl SortKey {
    /// For a list of values, the primary one counts, else the first.
    fn of(resource_type: ResourceType, resource: &Attributes, path: &AttrPath) -> Option<Self> {
        let location = Location::new(resource_type, resource, path);
        let value = match location.value(resource)? {
            Value::Array(items) => {
                items.iter().find(|item| super::normalize::is_primary(item)).or(items.first())?
            }
            single => single,
        };
        let definition = location.target(resource_type);
        match path::part_of(value, location.sub_attribute.as_deref())? {
            Value::Bool(value) => Some(Self::Boolean(*value)),
            Value::Number(number) => number.as_f64().map(Self::Number),
            Value::String(text) => {
                let is_time = definition.is_some_and(|known| known.data_type == DataType::DateTime);
                let is_case_exact = definition.is_some_and(|known| known.is_case_exact);
                Some(match text.parse().ok().filter(|_| is_time) {
                    Some(time) => Self::Time(time),
                    None if is_case_exact => Self::Text(text.clone()),
                    None => Self::Text(text.to_lowercase()),
                })
            }
            _ => None,
        }
    }
}
