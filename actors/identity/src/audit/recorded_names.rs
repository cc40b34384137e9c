//! Names that an organization finds in its own events, such as those of former members and deleted roles.
//!
//! Invariant: each name is in the payload of an event that the organization can read. It therefore learns nothing that
//! `GET /events` does not show, and the erasure of a user also removes the name.

use std::collections::{BTreeMap, BTreeSet};

use janua_actors::error::RequestError;
use janua_base::ids::OrganizationId;
use janua_state::features::audit::EventFilter;
use janua_state::frame::event::{Event, EventType};
use janua_state::frame::pagination::{Cursor, PageRequest};
use janua_state::identity::audit::to_payload;
use serde_json::Value;
use url::Url;

use super::Audit;
use super::names::with_login_name;

/// The kind of a user.
pub(super) const USER: &str = "userId";

/// The kinds of the other objects. Each is the detail that has the id.
const KINDS: [&str; 6] =
    ["accessKeyId", "clientId", "connectionId", "groupId", "roleId", "webhookId"];

/// Maximum number of events that the search for a user reads. The newest may show nothing of a hidden member.
const MAX_EVENTS_OF_USER: usize = 10;

/// Maximum number of events that the search for all other objects of one kind reads.
const MAX_EVENTS_OF_KIND: usize = 1000;

impl Audit<'_> {
    /// Returns the names for some ids, each of which follows its kind. The newest name in `events` comes first, and
    /// then the newest one in the log of the organization.
    pub(super) async fn recorded_names(
        self,
        events: &[(Event, bool)],
        organization: OrganizationId,
        wanted: BTreeSet<(&'static str, &str)>,
    ) -> Result<BTreeMap<String, String>, RequestError> {
        let mut missing: BTreeSet<String> = wanted.iter().map(|(_, id)| (*id).to_owned()).collect();
        let mut names = take_names(events, &mut missing);
        // One search finds all objects of a kind, but each user has a list of events.
        let searches: BTreeSet<_> = wanted
            .into_iter()
            .filter(|(_, id)| missing.contains(*id))
            .map(|(kind, id)| (kind, (kind == USER).then(|| id.to_owned())))
            .collect();
        if searches.is_empty() {
            return Ok(names);
        }
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        self.tenant
            .scan(self.tenant.payer(Some(organization)), move || {
                for (kind, user) in searches {
                    let filter = EventFilter {
                        user: user.and_then(|id| id.parse().ok()),
                        types: types_with_names(kind),
                        organization: Some(organization),
                        ..EventFilter::default()
                    };
                    let limit = if kind == USER { MAX_EVENTS_OF_USER } else { MAX_EVENTS_OF_KIND };
                    let cursor = Some(Cursor::at(u64::MAX).without_count());
                    let request = PageRequest { cursor, offset: 0, limit };
                    let page = tenant.view(&records).find_events(&filter, &request)?;
                    names.extend(take_names(&page.items, &mut missing));
                }
                Ok(names)
            })
            .await
    }
}

/// Returns the kind and the id of an event's object, unless it is a user or has no name.
pub(super) fn object_of(event: &Event) -> Option<(&'static str, &str)> {
    KINDS.into_iter().find_map(|kind| Some((kind, event.text(kind)?)))
}

/// Returns the host of a URL. The rest of a webhook's URL may contain a secret.
pub(super) fn host(url: &str) -> Option<String> {
    Url::parse(url).ok()?.host_str().map(str::to_owned)
}

/// Returns the types of the events that may contain the name for an id of a kind.
fn types_with_names(kind: &str) -> Vec<String> {
    let types = EventType::of_tenants().filter(|one| match kind {
        USER => shows_user(one),
        _ => one.details.iter().any(|detail| detail.name == kind),
    });
    types.map(|one| one.audit_name.into()).collect()
}

fn shows_user(event_type: &EventType) -> bool {
    event_type.object == USER && event_type.snapshot.is_some()
}

/// Returns the first name that the events contain for each missing id, and removes these ids from the set.
fn take_names(
    events: &[(Event, bool)],
    missing: &mut BTreeSet<String>,
) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for (event, _) in events.iter().filter(|(event, _)| event.snapshot.is_some()) {
        let is_about_user = EventType::by_name(&event.name).is_some_and(shows_user);
        let id = if is_about_user {
            event.user.map(|user| user.to_string())
        } else {
            object_of(event).map(|(_, id)| id.to_owned())
        };
        let Some(id) = id.filter(|id| missing.contains(id)) else { continue };
        let payload = to_payload(event, "");
        let object = &payload["data"]["object"];
        let name = if is_about_user { user_name(object) } else { object_name(object) };
        if let Some(name) = name {
            missing.remove(&id);
            names.insert(id, name);
        }
    }
    names
}

fn user_name(user: &Value) -> Option<String> {
    let parts = ["firstName", "lastName"].into_iter().filter_map(|field| user[field].as_str());
    let login_name = first_text(user, &["email", "username"])?;
    Some(with_login_name(&parts.collect::<Vec<_>>().join(" "), login_name))
}

/// A webhook or a connection has the name of its host. A connection without a provider yet has that of its protocol.
fn object_name(object: &Value) -> Option<String> {
    if let Some(name) = first_text(object, &["name", "displayName", "clientName"]) {
        return Some(name.into());
    }
    let url = first_text(object, &["url", "issuer", "ssoUrl"]);
    url.and_then(host).or_else(|| object["type"].as_str().map(str::to_uppercase))
}

fn first_text<'a>(object: &'a Value, fields: &[&str]) -> Option<&'a str> {
    fields.iter().find_map(|field| object[*field].as_str())
}
