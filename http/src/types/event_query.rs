//! Queries of an audit log and their results, for the logs of tenants and of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use garde::Validate;
use janua_base::ids::OrganizationId;
use janua_state::features::audit::EventFilter;
use janua_state::frame::event::Event;
use janua_state::frame::event_type::{EventType, is_product_pattern, matches};
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::audit;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::Object;
use utoipa::openapi::schema::{SchemaType, Type};

use crate::call::Call;
use crate::error::{Detail, Error};
use crate::types::fields::{Email, FieldValue, Time, string};
use crate::types::pagination::{ListId, PageInfo};

/// Maximum number of the product's types in one query. Each has its own index to read.
const MAX_PRODUCT_TYPES: usize = 100;

/// Regular expression for the name of an event of the product.
pub const PRODUCT_NAME: &str = r"app\.[a-z0-9_.]{1,100}";

/// Conditions that events must meet, all together. An unknown one is rejected, because ignoring it would list all events.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schema(examples(json!({ "eventType": "user.created", "startDate": "2025-01-01T00:00:00Z" })))]
pub struct AuditQuery {
    /// Earliest time, inclusive.
    #[garde(dive)]
    start_date: Option<Time>,
    /// Latest time, inclusive.
    #[garde(dive)]
    end_date: Option<Time>,
    /// Type of the events, by its name in the audit log or in webhooks. Several types are separated by commas.
    #[garde(skip)]
    #[schema(schema_with = type_names)]
    event_type: Option<String>,
    /// The user whom the events are about.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub user_id: Option<String>,
    /// An email address. It finds the events of its account, and those without a user, such as failed logins and invitations.
    #[garde(dive)]
    email: Option<Email>,
    /// The party that has caused the events, as `details.actor` names it.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "key_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    actor: Option<String>,
    /// The organization that the events belong to. The header `X-Organization-ID` restricts the query in the same way.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Maximum number of events on the page; 50 by default.
    #[garde(range(min = 1, max = 1000))]
    #[schema(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<u32>,
    /// Number of matching events to skip; 0 by default.
    #[garde(skip)]
    #[schema(minimum = 0, maximum = 4294967295_u32, default = 0, format = Int64)]
    offset: Option<u32>,
    /// The `nextCursor` of the previous page. Unlike an offset, it repeats no event if others have arrived meanwhile.
    #[garde(length(max = 512))]
    #[schema(max_length = 512, pattern = "^[A-Za-z0-9_-]+$", example = "Zk3mP9aQEAGUZ8KqWU2TpZ")]
    cursor: Option<String>,
}

impl AuditQuery {
    /// Returns the list that the query reads, and the requested page.
    pub fn page(&self, call: &Call) -> Result<(ListId, PageRequest), Error> {
        let Self { start_date, end_date, event_type, user_id, actor, organization_id, .. } = self;
        let conditions =
            (start_date, end_date, event_type, user_id, actor, organization_id, &self.email);
        let list = ListId::new(call, "events", &conditions);
        let request = PageRequest {
            cursor: self.cursor.as_deref().map(|text| list.parse_cursor(text)).transpose()?,
            offset: self.offset.unwrap_or_default() as usize,
            limit: self.limit.unwrap_or(50) as usize,
        };
        Ok((list, request))
    }

    /// Returns the conditions, within the selected organization. Returns `None` if no event can meet them.
    pub fn filter(self, selected: Option<OrganizationId>) -> Result<Option<EventFilter>, Error> {
        let types = parse_types("eventType", self.event_type.as_deref(), |one| one.audit_name)?;
        let user = self.user_id.map(|id| id.parse()).transpose();
        let organization = self.organization_id.map(|id| id.parse::<OrganizationId>()).transpose();
        // No user or organization has an invalid id.
        let (Ok(user), Ok(organization)) = (user, organization) else { return Ok(None) };
        if selected.is_some() && organization.is_some() && selected != organization {
            return Ok(None);
        }
        let organization = selected.or(organization);
        let from = self.start_date.value()?;
        let to = self.end_date.value()?;
        let email = self.email.value()?.map(|email| email.as_str().to_owned());
        Ok(Some(EventFilter { user, actor: self.actor, email, types, organization, from, to }))
    }
}

/// A page of events.
#[derive(Serialize, ToSchema)]
pub struct AuditEvents {
    /// Matching events on this page, newest first.
    pub events: Vec<AuditEvent>,
    /// Names of the users, actors, organizations and objects of these events, by id. Deleted users are absent.
    #[schema(example = json!({ "org_01jhmz5ajs9p9tbgc0n4d5x9xq": "Acme" }))]
    pub names: BTreeMap<String, String>,
    #[serde(flatten)]
    pub page: PageInfo,
}

/// An event in the audit log. Personal values of deleted users are null.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditEvent {
    /// Unique id of the event.
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Sequence number in the tenant, without a gap.
    #[schema(example = 1042)]
    sequence: u64,
    /// Type of the event, by its name in the audit log.
    #[schema(example = "user.created")]
    event_type: String,
    /// Id of the user whom the event is about; `null` if there is none.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub user_id: Option<String>,
    /// Id of the organization that the event belongs to; `null` if there is none.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// IP address of the request that caused the event; `null` if it is unknown, withheld or
    /// erased.
    #[schema(example = "203.0.113.7")]
    ip_address: Option<String>,
    /// User agent of the request that caused the event; `null` if it is unknown, withheld or
    /// erased.
    #[schema(example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
    /// Time at which the event occurred.
    #[schema(format = DateTime)]
    timestamp: String,
    /// Further values, which depend on the type. `actor` names a key or an administrator that
    /// caused the event.
    #[schema(value_type = Object)]
    details: Value,
    /// Hash over this event and all events before it.
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash_chain: String,
    /// True if the hash is correct.
    verified: bool,
}

impl From<(Event, bool)> for AuditEvent {
    fn from((event, verified): (Event, bool)) -> Self {
        let mut json = audit::to_json(&event);
        let details = json["details"].take();
        let text = |name: &str| json[name].as_str().map(str::to_owned);
        Self {
            id: event.id.to_string(),
            sequence: event.sequence,
            event_type: event.name.clone(),
            user_id: text("userId"),
            organization_id: text("organizationId"),
            ip_address: text("ipAddress"),
            user_agent: text("userAgent"),
            timestamp: event.time.to_string(),
            details,
            hash_chain: audit::hash_text(&event.hash),
            verified,
        }
    }
}

/// Parses names and patterns of event types, separated by commas. The names of payloads and of the audit log are valid.
/// A pattern also matches the name that the response shows: `user.*` includes `user.login` only in the audit log.
pub fn parse_types(
    field: &str,
    patterns: Option<&str>,
    shown_name: fn(&EventType) -> &str,
) -> Result<Vec<String>, Error> {
    let patterns: BTreeSet<_> =
        patterns.into_iter().flat_map(|all| all.split(',')).map(str::trim).collect();
    let (of_product, patterns): (BTreeSet<&str>, BTreeSet<&str>) =
        patterns.into_iter().partition(|pattern| is_product_pattern(pattern));
    if of_product.len() > MAX_PRODUCT_TYPES {
        let rule = format!("must have at most {MAX_PRODUCT_TYPES} types that begin with app.");
        return Err(Error::invalid(vec![Detail::new(field, rule)]));
    }
    let selects = |pattern: &str, one: &EventType| {
        pattern == one.audit_name || matches(pattern, one.name) || matches(pattern, shown_name(one))
    };
    if !patterns.iter().all(|pattern| EventType::all().any(|one| selects(pattern, one))) {
        let rule = "must be types that /webhooks/event-types lists, or patterns such as user.*";
        return Err(Error::invalid(vec![Detail::new(field, rule)]));
    }
    // An empty list selects all types, and needs no filter.
    if patterns.contains("*") {
        return Ok(Vec::new());
    }
    let is_selected = |one: &&EventType| patterns.iter().any(|pattern| selects(pattern, one));
    let declared = EventType::all().filter(is_selected).map(|one| one.audit_name);
    Ok(declared.chain(of_product).map(String::from).collect())
}

/// Returns the schema of names and patterns of event types, separated by commas.
pub fn type_names() -> Object {
    let names = || EventType::all().flat_map(|one| [one.name, one.audit_name]);
    let patterns = names().filter_map(|name| Some(format!("{}.*", name.split_once('.')?.0)));
    let names: BTreeSet<_> =
        names().map(String::from).chain(patterns).chain(["*".into()]).collect();
    let name = Vec::from_iter(names).join("|").replace('.', r"\.").replace('*', r"\*");
    let name = format!(r"[\s\u0085]*({name}|app\.\*|{PRODUCT_NAME}(\.\*)?)[\s\u0085]*");
    string("user.created,auth.login")
        .schema_type(SchemaType::from_iter([Type::String, Type::Null]))
        .pattern(Some(format!("^{name}(,{name})*$")))
        .description(Some(
            "Types of events, or patterns such as `user.*`, separated by commas; all by default.",
        ))
        .build()
}
