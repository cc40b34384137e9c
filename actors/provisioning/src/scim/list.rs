//! Lists of resources: filter, order and page (RFC 7644 §3.4.2).

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::records::with_cache_allowance;
use janua_base::timestamp::Timestamp;
use janua_base::username::Username;
use janua_scim::budget::{self, Size};
use janua_scim::filter;
use janua_scim::path::{Attributes, Location};
use janua_scim::projection::Projection;
use janua_scim::schema::ResourceType;
use janua_scim::sort::SortKey;
use janua_state::identity::groups::index::ids_with;
use janua_state::identity::groups::{Group, IndexedAttribute, Scope};
use janua_state::identity::organizations::Member;
use janua_state::identity::users::{EmailOwner, User};
use scim_v2::filter::{AttrExp, AttrPath, CompValue, CompareOp, Filter, ValFilter};
use serde_json::Value;

use super::ScimService;
use super::error::request_error;
use super::members::{collect_ids, is_members};
use super::page_ids::{KEY_WEIGHT, PageIds};
use super::resource::{MANY_ADDRESSES, Members, Reader, ResourceId};

/// Maximum number of resources on one page, and their number if the client does not limit it.
pub const MAX_RESULTS: usize = 1000;

/// The number of values after which a page of large resources ends early.
const MAX_PAGE_VALUES: usize = 2_000_000;

/// The number of values up to which a resource counts once for the bound of a filter.
const USUAL_RESOURCE: usize = 500;

/// The number of values of an attribute up to which a term counts once.
const USUAL_ATTRIBUTE: usize = 32;

/// The cost of reading the id of a resource, in values.
const ID_WEIGHT: usize = 20;

/// A list of resources to be read.
#[derive(Debug, Clone)]
pub struct ListQuery {
    pub resource_types: Vec<ResourceType>,
    /// The filter, if there is one.
    pub filter: Option<Filter>,
    /// The attribute that determines the order. Without it, resources are in the order of their creation.
    pub sort_by: Option<AttrPath>,
    /// True for the reverse order.
    pub is_descending: bool,
    /// Position of the first resource on the page, from 1.
    pub start_index: usize,
    /// Maximum number of resources on the page.
    pub count: usize,
    /// The attributes of the resources.
    pub projection: Projection,
}

/// A page of resources.
#[derive(Debug, Clone, Default)]
pub struct ListPage {
    /// The number of resources that match.
    pub total: usize,
    /// The resources on the page, each as JSON text. It needs much less memory than their values.
    pub resources: Vec<String>,
}

impl ScimService {
    /// Lists resources.
    pub async fn list(&self, query: ListQuery) -> Result<ListPage, RequestError> {
        for resource_type in &query.resource_types {
            if let Some(filter) = &query.filter {
                filter::check(filter, *resource_type).map_err(request_error)?;
            }
        }
        let service = self.clone();
        self.run(move |records, budget| {
            List { reader: service.reader(records, budget), query: &query }.page()
        })
        .await
    }
}

struct List<'a> {
    reader: Reader<'a>,
    query: &'a ListQuery,
}

impl List<'_> {
    fn page(&self) -> Result<ListPage, RequestError> {
        let ids = self.page_of_ids()?;
        // A directory reads each page once, and would fill the cache with all its users. It repeats only lookups.
        let resources = if ids.page.len() > 1 {
            with_cache_allowance(0, || self.resources(&ids.page))?
        } else {
            self.resources(&ids.page)?
        };
        Ok(ListPage { total: ids.total, resources })
    }

    /// Finds the ids on the page. Only a filter or an order that no index covers reads other resources.
    fn page_of_ids(&self) -> Result<PageIds, RequestError> {
        let ListQuery { resource_types, filter, sort_by, start_index, count, .. } = self.query;
        let mut ids = PageIds::new(start_index - 1, *count);
        if sort_by.is_some() {
            ids.add(self.select(resource_types)?);
            return Ok(ids);
        }
        let Reader { view, scope, .. } = self.reader;
        for &resource_type in resource_types {
            let since = filter.as_ref().and_then(|filter| modified_since(resource_type, filter));
            match since {
                None if filter.is_some() => ids.add(self.select(&[resource_type])?),
                Some(since) if view.has_modified_before(scope, since)? => {
                    ids.add(self.modified_users(since)?);
                }
                // The first run of a directory asks for all changes since a time before its first user.
                None | Some(_) => ids.add_all(&self.reader, resource_type)?,
            }
        }
        Ok(ids)
    }

    /// The resources of a page as JSON texts.
    fn resources(&self, page: &[ResourceId]) -> Result<Vec<String>, RequestError> {
        let projection = &self.query.projection;
        let members = if projection.has_members() { Members::All } else { Members::None };
        let passes = 1 + (projection.attributes.len() + projection.excluded.len()) / 8;
        let mut resources = Vec::new();
        let mut values = 0;
        for id in page {
            if values >= MAX_PAGE_VALUES {
                break;
            }
            if let Some(resource) = self.reader.resource(*id, &members, true)? {
                values += passes * budget::weight(&resource);
                let shown = projection.apply(id.resource_type(), resource);
                resources.push(Value::Object(shown).to_string());
            }
        }
        Ok(resources)
    }

    /// The users that have changed at a time or later, in the order of their creation.
    ///
    /// Decision: the order is not that of the changes. Otherwise a user who changes between two pages would move to the
    /// end, and the directory would miss the user who takes the free position.
    fn modified_users(&self, since: Timestamp) -> Result<Vec<ResourceId>, RequestError> {
        let Reader { view, scope, budget, .. } = self.reader;
        let mut ids = Vec::new();
        let mut result = Ok(());
        view.visit_modified(scope, since, |user| {
            ids.push(ResourceId::User(user));
            result = budget.count(KEY_WEIGHT).map_err(request_error);
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        result?;
        ids.sort_unstable();
        ids.dedup();
        Ok(ids)
    }

    /// The ids of all resources of a type, in the order of their creation.
    fn all(&self, resource_type: ResourceType) -> Result<Vec<ResourceId>, RequestError> {
        let Reader { view, scope, budget, .. } = self.reader;
        let mut ids = Vec::new();
        let mut result = Ok(());
        let mut add = |id| {
            ids.push(id);
            result = budget.count(ID_WEIGHT).map_err(request_error);
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        match (resource_type, scope) {
            (ResourceType::Group, _) => {
                view.scan(scope, None, |group: Group| add(ResourceId::Group(group.id)))?;
            }
            (ResourceType::User, Scope::Tenant) => {
                view.scan((), None, |user: User| add(ResourceId::User(user.profile.id)))?;
            }
            (ResourceType::User, Scope::Organization(id)) => {
                view.scan(id, None, |member: Member| add(ResourceId::User(member.user)))?;
            }
        }
        result?;
        Ok(ids)
    }

    /// The resources that may match the filter.
    fn ids_to_compare(
        &self,
        resource_types: &[ResourceType],
    ) -> Result<Vec<ResourceId>, RequestError> {
        let mut ids = Vec::new();
        for resource_type in resource_types {
            let candidates = match &self.query.filter {
                Some(filter) => self.candidates(*resource_type, filter)?,
                None => None,
            };
            match candidates {
                Some(candidates) => ids.extend(candidates),
                None => ids.extend(self.all(*resource_type)?),
            }
        }
        Ok(ids)
    }

    /// The resources that match the filter, in the requested order.
    fn select(&self, resource_types: &[ResourceType]) -> Result<Vec<ResourceId>, RequestError> {
        let ListQuery { filter, sort_by, is_descending, .. } = self.query;
        let ids = self.ids_to_compare(resource_types)?;
        let terms = filter.as_ref().map_or(0, filter::terms);
        let cost = terms.saturating_mul(ids.len());
        self.reader.budget.spend_on_filter(cost).map_err(request_error)?;
        let members = filter.as_ref().map_or(Members::None, compared_members);
        let with_groups =
            sort_by.as_ref().is_some_and(is_groups) || filter.as_ref().is_some_and(names_groups);
        let mut selected = Vec::new();
        for id in ids {
            let Some(resource) = self.reader.resource(id, &members, with_groups)? else { continue };
            let cost = further_comparisons(&resource, terms);
            self.reader.budget.spend_on_filter(cost).map_err(request_error)?;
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
                // A lookup finds few resources, and a time may find all.
                let (times, others): (Vec<&Filter>, Vec<&Filter>) =
                    all.iter().partition(|one| modified_since(resource_type, one).is_some());
                for one in others.into_iter().chain(times) {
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
            _ if let Some(since) = modified_since(resource_type, filter) => {
                let users = self.modified_users(since)?;
                // Otherwise each term of a long filter could read the whole index.
                self.reader.budget.spend_on_filter(users.len()).map_err(request_error)?;
                Ok(Some(BTreeSet::from_iter(users)))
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
        let mut ids = ids_with(&view, scope, attribute, &text)?;
        if attribute == IndexedAttribute::EmailValue {
            ids.extend(ids_with(&view, scope, attribute, MANY_ADDRESSES)?);
        }
        self.reader.budget.spend_on_filter(ids.len().saturating_sub(1)).map_err(request_error)?;
        self.reader.budget.count(ID_WEIGHT).map_err(request_error)?;
        let mut found: BTreeSet<_> =
            ids.into_iter().map(|id| ResourceId::from_bytes(resource_type, id)).collect();
        // A user whom the directory has not changed has the address of the account, else its username.
        let is_address =
            matches!(attribute, IndexedAttribute::UserName | IndexedAttribute::EmailValue);
        if is_address && let Ok(email) = value.parse::<EmailAddress>() {
            let owner = view.get::<EmailOwner>(email.as_str())?;
            found.extend(owner.map(|EmailOwner(user)| ResourceId::User(user)));
        } else if is_address && let Ok(name) = value.parse::<Username>() {
            let user =
                view.user_by_username(name.as_str())?.filter(|user| user.profile.email.is_none());
            found.extend(user.map(|user| ResourceId::User(user.profile.id)));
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

/// The earliest time of a change that a filter such as `meta.lastModified gt "…"` selects among users.
fn modified_since(resource_type: ResourceType, filter: &Filter) -> Option<Timestamp> {
    let Filter::Attr(AttrExp::Comparison(path, operator, CompValue::Str(text))) = filter else {
        return None;
    };
    let location = Location::new(resource_type, &Attributes::new(), path);
    let is_indexed = resource_type == ResourceType::User
        && location.extension.is_none()
        && location.attribute.as_deref() == Some("meta")
        && location.sub_attribute.as_deref() == Some("lastModified");
    if !is_indexed {
        return None;
    }
    // A resource shows its time in whole seconds, and the filter compares that value.
    let ms = text.parse::<Timestamp>().ok()?.unix_ms();
    let seconds = match operator {
        CompareOp::Gt => ms / 1000 + 1,
        CompareOp::Ge => ms.div_ceil(1000),
        _ => return None,
    };
    Some(Timestamp::from_unix_ms(seconds * 1000))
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

/// The comparisons for which a large resource counts, beyond one for each term.
fn further_comparisons(resource: &Attributes, terms: usize) -> usize {
    let weights: Vec<_> = resource.values().map(|value| Size::of(value).weight()).collect();
    let widest = weights.iter().copied().fold(weights.len(), usize::max);
    let excess = weights.iter().sum::<usize>().saturating_sub(USUAL_RESOURCE);
    terms * (widest / USUAL_ATTRIBUTE) + excess / 8
}

/// The members on which a filter depends. Most filters name them, so that the size of a group does not matter.
fn compared_members(filter: &Filter) -> Members {
    let mut ids = Vec::new();
    if collect_members(filter, &mut ids) { Members::Among(ids) } else { Members::All }
}

/// Collects the members that a filter names. Returns false if it depends on others.
fn collect_members(filter: &Filter, ids: &mut Vec<UserId>) -> bool {
    match filter {
        Filter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(id)))
            if is_members(&path.name) =>
        {
            ids.extend(id.parse::<UserId>());
            path.sub_attr.as_ref().is_none_or(|part| part.eq_ignore_ascii_case("value"))
        }
        Filter::Attr(AttrExp::Present(path) | AttrExp::Comparison(path, ..)) => {
            !is_members(&path.name)
        }
        Filter::ValuePath(selection) => {
            !is_members(&selection.attr.name) || collect_ids(&selection.filter, ids)
        }
        Filter::Not(inner) => collect_members(inner, ids),
        Filter::And(all) | Filter::Or(all) => all.iter().all(|one| collect_members(one, ids)),
    }
}

fn is_groups(path: &AttrPath) -> bool {
    path.name.eq_ignore_ascii_case("groups")
}

fn names_groups(filter: &Filter) -> bool {
    match filter {
        Filter::Attr(AttrExp::Present(path) | AttrExp::Comparison(path, ..)) => is_groups(path),
        Filter::ValuePath(selection) => is_groups(&selection.attr),
        Filter::Not(inner) => names_groups(inner),
        Filter::And(all) | Filter::Or(all) => all.iter().any(names_groups),
    }
}

#[cfg(test)]
mod tests {
    use janua_scim::budget::Budget;
    use janua_state::frame::view::View;
    use janua_state::identity::users::lists;
    use janua_state::testing::fixtures::large_organizations::{employee, organization};
    use janua_state::testing::{MeasuredRecords, START, TENANT, World};

    use super::*;

    fn scopes() -> [Scope; 2] {
        [Scope::Tenant, Scope::Organization(organization(1))]
    }

    /// Lists five users. Returns the total, the length of the page, and the number of records that it has read.
    fn list(world: &World, scope: Scope, text: Option<&str>) -> (usize, usize, usize) {
        let query = ListQuery {
            resource_types: vec![ResourceType::User],
            filter: text.map(|text| filter::parse(text).expect("a filter")),
            sort_by: None,
            is_descending: false,
            start_index: 3,
            count: 5,
            projection: Projection::default(),
        };
        let records = MeasuredRecords::new(&world.records);
        let budget = Budget::default();
        let reader =
            Reader { view: View::new(&records, TENANT), scope, base_url: "", budget: &budget };
        let page = List { reader, query: &query }.page().expect("a page");
        (page.total, page.resources.len(), records.reads())
    }

    #[test]
    fn a_page_of_all_users_reads_as_many_records_in_a_large_directory_as_in_a_small_one() {
        let (small, large) = (World::with_only_employees(20), World::with_only_employees(200));
        for scope in scopes() {
            for filter in [None, Some("meta.lastModified ge \"1970-01-01T00:00:00Z\"")] {
                let (_, _, reads) = list(&small, scope, filter);
                assert_eq!(list(&large, scope, filter), (200, 5, reads), "{scope:?} {filter:?}");
            }
        }
    }

    #[test]
    fn a_list_of_changes_reads_only_the_changed_users() {
        let filter = format!("meta.lastModified gt \"{START}\"");
        for scope in scopes() {
            let [small, large] = [20, 200].map(|employees| {
                let mut world = World::with_only_employees(employees);
                world.change(|context| {
                    for number in 0..4 {
                        lists::add_modified(
                            context,
                            scope,
                            employee(number),
                            START.after_ms(1000),
                        )?;
                    }
                    Ok(())
                });
                list(&world, scope, Some(&filter))
            });
            assert_eq!((large.0, large.1), (4, 2), "{scope:?}");
            assert_eq!(large, small, "{scope:?}");
        }
    }
}
