//! Hosted page with the audit log of an organization, and its export as CSV.
//!
//! Invariant: both show only the events and names that `POST /audit/events` returns to the visitor. Otherwise
//! the page would be a way around the API's restrictions, for example to the logins and IP addresses of
//! guests.

mod csv;
mod entry;
mod filter;

use std::time::Duration;

use askama::Template;
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use http::{HeaderValue, StatusCode};
use janua_http::error::{Detail, Error};
use janua_http::limits::Bucket;
use janua_http::limits::key::Key;
use janua_http::limits::rate::Rate;
use janua_http::response::output::{Raw, Response};
use janua_identity::audit::Audit;
use janua_state::features::audit::EventFilter;
use janua_state::frame::event::Event;
use janua_state::frame::permission::Permission;
use serde::Deserialize;
use serde_json::Value;
use url::form_urlencoded;
use utoipa::ToSchema;

use self::entry::Entry;
use self::filter::Filter;
use super::{OrganizationForm, Selected, Tab};
use crate::frame::Frame;
use crate::hosted_flow::parameter;

/// Path of the page.
pub(super) const PATH: &str = "/ui/organization/audit";

pub(super) const READ: &Permission = &Permission::new("audit:read");

/// Maximum number of events on a page.
const LIMIT: usize = 50;

/// Maximum number of events in one part of an export, as in one response of the API.
const EVENTS_PER_PART: usize = 1000;

/// Maximum number of parts of an export.
const MAX_PARTS: usize = 10;

/// Time after a login within which a new session counts as part of it, as in the console. An application starts its own
/// session a moment after that of the browser.
const LOGIN_DURATION: Duration = Duration::from_secs(60);

/// Rate limit of the exports of one user.
const EXPORTS: Bucket =
    Bucket { name: "audit_exports", default_rate: Rate::new(10, Duration::from_secs(3600)) };

#[derive(Template)]
#[template(path = "audit.html")]
struct AuditPage<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    organization: String,
    /// Parameters of the flow, for the form of the filter.
    flow: Vec<(String, String)>,
    filter: Filter<'a>,
    /// The message about an invalid filter.
    problem: Option<&'a str>,
    entries: Vec<Entry>,
    /// Address of the page without a filter, if this one has one.
    unfiltered: Option<String>,
    /// Address of the first page, if this is a later one.
    newest: Option<String>,
    /// Address of the next page.
    older: Option<String>,
}

/// Fields of the form that exports events. The page has the same filter in its query.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AuditForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Email address, username or id of a user.
    person: String,
    /// Name of a category of events.
    kind: String,
    /// First day, in UTC.
    from: String,
    /// Last day, in UTC.
    to: String,
}

impl AuditForm {
    fn filter(&self) -> Filter<'_> {
        Filter { person: self.person.trim(), kind: &self.kind, from: &self.from, to: &self.to }
    }
}

impl OrganizationForm for AuditForm {
    const PATH: &'static str = PATH;
    const PERMISSION: Option<&'static Permission> = Some(READ);

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(selected: &Selected) -> Result<Self, Error> {
        let [person, kind, from, to] = ["person", "kind", "from", "to"]
            .map(|name| parameter(&selected.call.query, name).unwrap_or_default());
        Ok(Self { person, kind, from, to, ..Self::default() })
    }

    async fn stored_values(&self, _: &Selected) -> Result<Value, Error> {
        Ok(Value::Null)
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let call = &selected.call;
        let t = &*selected.page.frame.t;
        let conditions = self.filter().parse(t);
        let conditions =
            conditions.map_err(|text| Error::invalid(vec![Detail::new("filter", text)]))?;
        let caller = call.session()?;
        let tenant = caller.tenant.number().0;
        let is_restricted = caller.active.restriction.is_some();
        let user = Key::User { tenant, user: caller.user(), is_restricted };
        call.app.limits.take_action(&EXPORTS, user)?;

        let filters = self.filter().resolve(selected, conditions).await?;
        let mut file = csv::header(t);
        let mut before = None;
        for _ in 0..MAX_PARTS {
            let (events, next) = read(selected, &filters, before, EVENTS_PER_PART).await?;
            let entries = describe(selected, &events).await?;
            file.extend(entries.iter().map(csv::row));
            before = next;
            if before.is_none() {
                break;
            }
        }
        if before.is_some() {
            file.push_str(&csv::notice(&t.audit.export_incomplete));
        }
        let mut response = Response::new(file.into());
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
        let attachment = HeaderValue::from_static("attachment; filename=\"audit-log.csv\"");
        headers.insert(CONTENT_DISPOSITION, attachment);
        Ok(response)
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        let frame = &selected.page.frame;
        let filter = self.filter();
        let before = parameter(&selected.call.query, "before").map(|text| text.parse::<u64>());
        let before = before
            .transpose()
            .map_err(|_| Error::invalid(vec![Detail::new("before", "must be a number")]))?;
        let (filters, problem) = match filter.parse(&frame.t) {
            Ok(conditions) => (filter.resolve(selected, conditions).await?, None),
            Err(text) => (Vec::new(), Some(text)),
        };
        let (events, next) = read(selected, &filters, before, LIMIT).await?;
        let entries = describe(selected, &without_effects(&events)).await?;
        let query = filter.query();
        let template = AuditPage {
            page: frame,
            tabs: selected.tabs(PATH),
            name: &selected.organization.name,
            organization: selected.organization.id.to_string(),
            flow: form_urlencoded::parse(frame.flow.query().as_bytes()).into_owned().collect(),
            filter,
            problem,
            entries,
            unfiltered: (!query.is_empty()).then(|| selected.address(PATH, "")),
            newest: before.map(|_| selected.address(PATH, &query)),
            older: next.map(|next| selected.address(PATH, &format!("{query}&before={next}"))),
        };
        let status = if problem.is_some() { StatusCode::BAD_REQUEST } else { StatusCode::OK };
        selected.page.show(status, &template)
    }
}

/// Reads the events before a sequence, each with the result of its verification. Also returns the sequence at
/// which the list continues.
async fn read(
    selected: &Selected,
    filters: &[EventFilter],
    before: Option<u64>,
    limit: usize,
) -> Result<(Vec<(Event, bool)>, Option<u64>), Error> {
    let call = &selected.call;
    let organization = Some(selected.organization.id);
    // No command verifies the permission of a read, and an export consists of several.
    call.session()?.organization(organization, Some(call.client), Some(READ)).await?;
    Ok(Audit::of(&selected.page.owner).find_events_of_any(filters, before, limit).await?)
}

/// Omits the events about sessions that another event explains, so that each login and logout is one row.
fn without_effects(events: &[(Event, bool)]) -> Vec<(Event, bool)> {
    let has_cause = |event: &Event| events.iter().any(|(cause, _)| is_effect_of(event, cause));
    let mut rows = events.to_vec();
    // An altered event keeps its row, which has the warning.
    rows.retain(|(event, is_verified)| !(*is_verified && has_cause(event)));
    rows
}

/// True if an event is the start of a session by a login or registration, or its end by a logout.
fn is_effect_of(event: &Event, cause: &Event) -> bool {
    let max_delay = match (event.name.as_str(), cause.name.as_str()) {
        ("session.created", "user.login" | "user.created") => LOGIN_DURATION,
        ("session.revoked", "user.logout") => Duration::ZERO,
        _ => return false,
    };
    event.user == cause.user
        && event.sequence > cause.sequence
        && event.time.since(cause.time) <= max_delay
}

/// Turns events into sentences, with the names that the organization may read.
async fn describe(selected: &Selected, events: &[(Event, bool)]) -> Result<Vec<Entry>, Error> {
    let organization = Some(selected.organization.id);
    let names = Audit::of(&selected.page.owner).names_in(events, organization).await?;
    let frame = &selected.page.frame;
    let entry = |(event, is_verified): &(_, bool)| Entry::new(event, *is_verified, &names, frame);
    Ok(events.iter().map(entry).collect())
}
