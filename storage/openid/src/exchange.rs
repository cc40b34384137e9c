//! Token exchange (RFC 8693): the rules of a client, and the references of an exchanged token.
//!
//! Invariant: an exchanged token has no record of its own. [`Exchange::check`] runs at the exchange and again
//! at each use, so the token stops working as soon as the original login or the client's rule ends.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::access::{require_size, require_usable, select};
use crate::{
    Client, ClientId, ClientResource, Denial, Epochs, Failure, LiveFamily, ResourceServer,
    ResourceServerId, SpentId, same_identifier,
};

/// An entry of a client's `exchanges`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExchangeRule {
    /// The resource server of the subject token.
    pub from: ResourceServerId,
    pub from_identifier: String,
    pub to: ClientResource,
}

impl ExchangeRule {
    /// The rule as responses and events show it.
    pub fn to_json(&self) -> Value {
        json!({ "from": self.from_identifier, "to": self.to.identifier, "scopes": self.to.scopes })
    }

    /// Removes the rules and scopes of resource servers that were deleted since.
    pub fn remove_deleted(rules: &mut Vec<Self>, view: &View<'_>) -> Result<(), StorageError> {
        for mut rule in std::mem::take(rules) {
            if view.contains::<ResourceServer>(rule.from)?
                && let Some(target) = view.get::<ResourceServer>(rule.to.server)?
            {
                rule.to.scopes.retain(|name| target.has_scope(name));
                rules.push(rule);
            }
        }
        Ok(())
    }
}

/// One exchange, as its token and the descendants of that token name it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exchange {
    id: u64,
    client: ClientId,
    target: ResourceServerId,
    epochs: Epochs,
    /// Digests of the first scopes of the subject token. The exchange ends when that token has lost them all.
    subject_scopes: Vec<[u8; 3]>,
}

/// The number of a subject token's scopes that an exchange records.
const MAX_SUBJECT_SCOPES: usize = 16;

fn scope_digest(name: &str) -> [u8; 3] {
    let [a, b, c, ..] = SecretHash::of(name).0;
    [a, b, c]
}

/// The current records on which one exchange depends.
#[derive(Debug, Clone)]
pub struct LiveExchange {
    pub client: Client,
    pub target: ResourceServer,
    /// The scopes that the rule has had since the exchange.
    pub scopes: Vec<String>,
}

impl LiveExchange {
    /// Keeps the scopes that a parameter `scope` names, or all without one.
    pub fn narrow(self, scope: Option<&str>) -> Result<Self, Denial> {
        let scopes = match scope {
            Some(scope) => require_usable(select(self.scopes, scope))?,
            None => require_size(self.scopes)?,
        };
        Ok(Self { scopes, ..self })
    }
}

impl Exchange {
    /// Finds the rule of a client for `aud` and the remaining scopes of a subject token, and the parameter `resource`. `id` is random.
    pub fn new(
        view: &View<'_>,
        id: u64,
        client: &Client,
        audience: &str,
        scopes: &[String],
        resource: &str,
    ) -> Result<Self, Failure> {
        let target = ResourceServer::find(view, resource)?.ok_or(Denial::Target)?;
        let rules = &client.settings.exchanges;
        let is_from = |rule: &ExchangeRule| same_identifier(&rule.from_identifier, audience);
        let is_to = |rule: &ExchangeRule| rule.to.server == target.id;
        if rules.iter().any(|rule| is_from(rule) && is_to(rule)) {
            let epochs = Epochs::of(client, Some(&target));
            let subject_scopes =
                scopes.iter().take(MAX_SUBJECT_SCOPES).map(|name| scope_digest(name)).collect();
            return Ok(Self { id, client: client.id, target: target.id, epochs, subject_scopes });
        }
        let is_foreign_token = rules.iter().any(is_to) && !rules.iter().any(is_from);
        Err(if is_foreign_token { Denial::Unknown } else { Denial::Target }.into())
    }

    /// The key of the record that keeps a refused token ended.
    pub fn revocation(&self) -> SecretHash {
        SecretHash::of(&format!("exchange\n{}\n{}", self.client, self.id))
    }

    /// Checks the exchanges that lead from a family to a token, and returns the last one.
    ///
    /// [`Denial::Refused`] means that a client does not admit the user now. All other denials are permanent.
    pub fn check(
        chain: &[Self],
        view: &View<'_>,
        family: &LiveFamily,
        now: Timestamp,
    ) -> Result<LiveExchange, Failure> {
        for exchange in chain {
            if view.contains::<SpentId>(exchange.revocation())? {
                return Err(Denial::Ended.into());
            }
        }
        let mut from = family.authorization.access.resource.ok_or(Denial::Ended)?;
        let mut last: Option<LiveExchange> = None;
        for exchange in chain {
            let kept = last.map_or_else(|| family.scopes(), |parent| parent.scopes);
            let is_kept = |name: &String| exchange.subject_scopes.contains(&scope_digest(name));
            if !exchange.subject_scopes.is_empty() && !kept.iter().any(is_kept) {
                return Err(Denial::Ended.into());
            }
            let client = view.get::<Client>(exchange.client)?.ok_or(Denial::Ended)?;
            let target = view.get::<ResourceServer>(exchange.target)?.ok_or(Denial::Ended)?;
            let mut scopes = client.kept_exchange_scopes(view, from, &target, exchange.epochs)?;
            let withheld =
                client.withheld_scopes(view, Some(&target), &family.user, family.restriction)?;
            scopes.retain(|name| !withheld.contains(name));
            if !family.is_admitted_by(view, &client, now)? {
                return Err(Denial::Refused.into());
            }
            from = target.id;
            last = Some(LiveExchange { client, target, scopes });
        }
        Ok(last.ok_or(Denial::Ended)?)
    }
}

impl LiveFamily {
    /// True if an acting client admits the login.
    fn is_admitted_by(
        &self,
        view: &View<'_>,
        client: &Client,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        let login = &self.authorization;
        let session = self.login();
        let request = SessionRequest { session: &session, address: login.address, now };
        // The client of an organization accepts no token that names another one.
        let named = login.membership.map(|(id, _)| id);
        let organization = client.settings.organization.map(|only| named.unwrap_or(only));
        let applicant = login.applicant(Some(&self.user));
        match client.admit(view, &self.user, applicant, request, organization) {
            Err(ApplyError::Storage(error)) => Err(error),
            admitted => Ok(admitted.is_ok()),
        }
    }
}
