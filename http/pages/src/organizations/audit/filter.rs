//! The filter of the audit log: person, kind and days.

use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_http::error::Error;
use janua_identity::audit::Audit;
use janua_state::features::audit::EventFilter;
use janua_state::frame::event_type::{EventType, OF_PRODUCT};
use url::form_urlencoded::byte_serialize;

use crate::organizations::Selected;
use crate::texts::Texts;

/// Maximum length of an email address, a username or an id, in bytes.
const MAX_PERSON_BYTES: usize = 512;

/// The kinds of events, in the order of the menu. Each has the text `audit.kind_NAME`.
const KINDS: [&str; 8] =
    ["product", "logins", "accounts", "members", "roles", "sso", "integrations", "organization"];

/// The beginnings of the names of events, with their kind. The first match applies.
const PREFIXES: [(&str, &str); 20] = [
    ("user.log", "logins"),
    ("user.account_locked", "logins"),
    ("user.impersonation_", "logins"),
    ("session.", "logins"),
    ("user.", "accounts"),
    ("organization.member_", "members"),
    ("organization.invite_", "members"),
    ("mail.", "members"),
    ("organization.role_", "roles"),
    ("organization.resource_", "roles"),
    ("role.", "roles"),
    ("group.", "roles"),
    ("organization.connection_", "sso"),
    ("organization.domain_", "sso"),
    ("organization.scim_", "sso"),
    ("organization.setup_", "sso"),
    ("access_key.", "integrations"),
    ("webhook.", "integrations"),
    ("client.", "integrations"),
    ("grant.", "integrations"),
];

/// The values of the filter, as the visitor has entered them. An empty one is no condition.
#[derive(Clone, Copy)]
pub(super) struct Filter<'a> {
    pub person: &'a str,
    pub kind: &'a str,
    pub from: &'a str,
    pub to: &'a str,
}

/// An entry in the menu of kinds.
pub(super) struct KindOption<'t> {
    pub value: &'static str,
    pub label: &'t str,
    pub is_selected: bool,
}

impl Filter<'_> {
    /// Returns the conditions apart from the person, or the message about an invalid value.
    pub fn parse(self, t: &Texts) -> Result<EventFilter, &str> {
        let time = |day: &str, time: &str| {
            let parsed = (!day.is_empty()).then(|| format!("{day}T{time}Z").parse::<Timestamp>());
            parsed.transpose().map_err(|_| t.audit.invalid_date.as_str())
        };
        let from = time(self.from, "00:00:00")?;
        let to = time(self.to, "23:59:59")?;
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            return Err(&t.audit.invalid_period);
        }
        let types = EventType::of_tenants().filter(|one| kind_of(one) == self.kind);
        let types = types.map(|one| one.audit_name);
        let types = types.chain((self.kind == "product").then_some(OF_PRODUCT));
        let types: Vec<_> = types.map(String::from).collect();
        if (types.is_empty() && !self.kind.is_empty()) || self.person.len() > MAX_PERSON_BYTES {
            return Err(&t.audit.invalid_filter);
        }
        Ok(EventFilter { types, from, to, ..EventFilter::default() })
    }

    /// Adds the organization and the person to the conditions. An event has to match one of the results.
    ///
    /// Invariant: an email address outside the organization gives the same result as one without an account.
    /// Otherwise any owner could use this filter to test who is registered in the tenant.
    pub async fn resolve(
        self,
        selected: &Selected,
        conditions: EventFilter,
    ) -> Result<Vec<EventFilter>, Error> {
        let organization = selected.organization.id;
        let conditions = EventFilter { organization: Some(organization), ..conditions };
        if self.person.is_empty() {
            return Ok(vec![conditions]);
        }
        let user = match self.person.parse::<UserId>() {
            Ok(user) => Some(user),
            Err(_) => {
                Audit::of(&selected.page.owner).find_member(organization, self.person).await?
            }
        };
        let Some(user) = user else { return Ok(Vec::new()) };
        let caused = EventFilter { actor: Some(user.to_string()), ..conditions.clone() };
        Ok(vec![EventFilter { user: Some(user), ..conditions }, caused])
    }

    /// Returns the names and values of the conditions.
    pub fn fields(&self) -> Vec<(&'static str, &str)> {
        let all =
            [("person", self.person), ("kind", self.kind), ("from", self.from), ("to", self.to)];
        all.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }

    /// Returns the conditions as further parameters of a query, such as `&kind=roles`.
    pub fn query(self) -> String {
        let mut query = String::new();
        for (name, value) in self.fields() {
            query.extend(["&", name, "="]);
            query.extend(byte_serialize(value.as_bytes()));
        }
        query
    }

    /// Returns the entries of the menu of kinds.
    pub fn kinds<'t>(&self, t: &'t Texts) -> Vec<KindOption<'t>> {
        let option = |value: &'static str| KindOption {
            value,
            label: t.get(&format!("audit.kind_{value}")).unwrap_or(value),
            is_selected: value == self.kind,
        };
        KINDS.map(option).into()
    }
}

fn kind_of(event_type: &EventType) -> &'static str {
    let found = PREFIXES.iter().find(|(prefix, _)| event_type.audit_name.starts_with(prefix));
    found.map_or("organization", |(_, kind)| kind)
}
