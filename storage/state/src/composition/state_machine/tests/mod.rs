//! The effect of commands on records, one proposal at a time.

mod account_changes;
mod accounts;
mod api_keys;
mod browser_sessions;
mod cluster;
mod device_tokens;
mod email_changes;
mod entry_size;
mod erasure;
mod events;
mod factors;
mod fixtures;
mod growth;
mod hidden_accounts;
mod hooks;
mod hostile;
mod key_management;
mod lockouts;
mod mails;
mod organizations;
mod ownership;
mod phones;
mod proof_validity;
mod read_bytes;
mod refresh;
mod remaining_commands;
mod repetitions;
mod scim;
mod single_sign_on;
mod statistics;
mod support;
mod tenants;
mod time;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::ControlFlow;
use std::time::Duration;

use janua_base::ids::{TenantNumber, UserId};
use janua_base::records::Records;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;

use super::apply;
use crate::features::mfa::LoginOutcome;
use crate::frame::authorization::{Authorization, Principal};
use crate::frame::command::{ApplyError, Command, EncodedCommand, Outcome, Proposal, Rejection};
use crate::frame::event::{Event, Origin};
use crate::frame::expiry::RemoveExpired;
use crate::frame::idempotency::IdempotencyKey;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::outbox::Channel;
use crate::frame::view::View;
use crate::frame::{expiry, record};
use crate::identity::passwords::RecordFailedLogin;
use crate::identity::sessions::{AccessGrant, NewSession, Refresh, StartedSession};
use crate::identity::single_sign_on::{OidcSettings, Protocol};
use crate::identity::users::{NewUser, Registration, User};
use crate::identity::{audit, passwords};
use crate::testing::*;

/// The settings of a complete connection to an OpenID provider.
fn oidc(issuer: &str) -> Protocol {
    let (issuer, client_id) = (issuer.into(), "janua".into());
    Protocol::Oidc(OidcSettings { issuer, client_id, ..OidcSettings::default() })
}
