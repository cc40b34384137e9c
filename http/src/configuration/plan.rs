//! The planned state of a tenant, on which sections run their commands. Nothing is stored.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::encryption::Key;
use janua_base::ids::LdapConnectionId;
use janua_base::records::Records;
use janua_base::secret::{Secret, SecretHash};
use janua_base::transaction::Transaction;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{Command, EncodedCommand};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Record};
use janua_state::frame::size::MAX_READ_BYTES;
use janua_state::frame::view::View;
use janua_state::identity::groups::is_in_claims;
use serde::Serialize;
use serde_json::Value;

use super::Resource;
use crate::app::App;
use crate::error::{Code, Error};

/// Maximum memory of the resources that one plan or export lists. A plan lists each up to three times.
const MAX_LISTED_BYTES: usize = 96 << 20;

/// Memory of a JSON value without its content.
const VALUE_BYTES: usize = 72;

/// The records of a tenant with the changes that a document has caused so far.
pub struct Plan<'r> {
    pub app: &'r App,
    /// The tenant. Its own reads do not contain the planned changes.
    pub tenant: &'r TenantRef,
    /// The context of the caller.
    pub context: &'r Context,
    /// The key that encrypts the readable secrets of the tenant.
    pub key: Key,
    /// The key of the hashes of ended secrets.
    pub ended_secret_key: Key,
    /// The planned settings.
    pub settings: Arc<Settings>,
    /// The secret that was generated for the current resource. The response returns it.
    pub generated_secret: Option<Secret>,
    /// Parts of the current resource that have no effect. The response lists them with its change.
    pub warnings: Vec<String>,
    /// The value of [`Section::GIVEN_SECRET`](super::Section::GIVEN_SECRET) in the current resource.
    pub given_secret: Option<Secret>,
    /// The given API keys that need a route to the tenant before the plan applies.
    pub unrouted_keys: Vec<SecretHash>,
    draft: Transaction<'r>,
    commands: Vec<EncodedCommand>,
    listed_bytes: AtomicUsize,
}

impl<'r> Plan<'r> {
    /// Starts with the present records.
    pub async fn new(
        app: &'r App,
        tenant: &'r TenantRef,
        context: &'r Context,
        records: &'r dyn Records,
    ) -> Result<Self, Error> {
        let cached = tenant.cached().await?;
        let mut draft = Transaction::new(records);
        draft.max_read_bytes = MAX_READ_BYTES;
        Ok(Self {
            app,
            tenant,
            context,
            key: cached.key.clone(),
            ended_secret_key: cached.ended_secret_key.clone(),
            settings: cached.settings.clone(),
            generated_secret: None,
            warnings: Vec::new(),
            given_secret: None,
            unrouted_keys: Vec::new(),
            draft,
            commands: Vec::new(),
            listed_bytes: AtomicUsize::new(0),
        })
    }

    /// The planned records.
    pub fn view(&self) -> View<'_> {
        View::new(&self.draft, self.tenant.number())
    }

    /// Applies a command to the planned records, and adds it to the change of the current resource.
    ///
    /// Decision: the draft runs with the operator's authority, so that a caller who may only read can still
    /// get a plan. This grants nothing, because the real log entry runs the command as the caller.
    pub fn run<C: Command>(&mut self, command: C) -> Result<C::Reply, RequestError> {
        let encoded = EncodedCommand::new(&command)?;
        let node = self.tenant.node();
        let operator = Authorization::from(Principal::Operator);
        self.draft.reset_read_bytes();
        let mut context =
            ApplyContext::new(&mut self.draft, self.tenant.number(), node.clock.now(), &operator);
        context.default_self_service = node.default_self_service();
        let result = command.apply(&mut context);
        if result.is_ok() {
            self.draft.accept();
            self.commands.push(encoded);
        } else {
            self.draft.discard();
        }
        Ok(result?)
    }

    /// Creates an unknown group, if an LDAP connection may still supply it. Returns its id.
    pub fn reserve_group(
        &mut self,
        name: &str,
        connection: Option<LdapConnectionId>,
    ) -> Result<Option<String>, Error> {
        if !is_in_claims(name) || name.contains(char::is_control) {
            return Ok(None);
        }
        let mut sections = self.app.sections.iter();
        sections
            .find_map(|section| (section.reserve_group)(self, name, connection).transpose())
            .transpose()
    }

    /// Returns the commands that have run since the last call.
    pub fn take_commands(&mut self) -> Vec<EncodedCommand> {
        std::mem::take(&mut self.commands)
    }

    /// Describes the resource in a record; `None` if the record has no [definition](Record::DEFINE).
    pub fn resource<R: Record>(
        &self,
        record_key: R::Key<'_>,
        stored: &R,
        key: &str,
        fields: &impl Serialize,
    ) -> Result<Option<Resource>, Error> {
        let record = record::key::<R>(self.tenant.number(), record_key);
        let Some(define) = R::DEFINE else { return Ok(None) };
        let Some(definition) = define(stored, record::rest_of(&record))?.pop() else {
            return Ok(None);
        };
        let fields = serde_json::to_value(fields)
            .map_err(|_| Error::internal("the fields of a resource have no JSON form"))?;
        let bytes = estimate_memory(&fields);
        if self.listed_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes > MAX_LISTED_BYTES {
            let message = "The resources of the tenant exceed the 96 MiB of memory of a plan";
            return Err(Error::new(Code::PayloadTooLarge, message));
        }
        Ok(Some(Resource {
            record,
            definition,
            key: key.into(),
            fields,
            secrets: Vec::new(),
            is_implicit: false,
        }))
    }
}

fn estimate_memory(value: &Value) -> usize {
    let content: usize = match value {
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(estimate_memory).sum(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| name.len() + estimate_memory(field)).sum()
        }
        _ => 0,
    };
    VALUE_BYTES + content
}
