//! Preparation of the tenant for an export, and of each user for the tenant.

use std::collections::{BTreeMap, HashMap, HashSet};

use janua_base::email::EmailAddress;
use janua_base::secret::SecretHash;
use janua_http::request::lines::MAX_LINE_BYTES;
use janua_http::types::fields::{ExternalId, FieldValue};
use janua_importers::export::Export;
use janua_importers::lines::{ExportedLine, Subject};
use janua_importers::user::{Code, ExportedIdentity, ExportedUser, Identity, Problem};
use reqwest::{Method, RequestBuilder};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use url::Url;

use super::absent::AbsentUsers;
use super::batches::{Batches, TENANT_IMPORT, USER_IMPORT};
use super::product::ProductImport;
use super::renames::Renames;
use super::replies::{CurrentTenant, ImportedUser, SamlCertificates};
use super::summary::Summary;
use super::{groups, organizations};
use crate::commands::client::Client;
use crate::commands::tenant::Tenant;
use crate::failure::{Failure, failed};
use crate::output::print_error;
use crate::remote::OperatorClient;
use crate::reply::Resource;

/// An import into a tenant.
pub struct Upload {
    pub node: OperatorClient,
    pub is_dry_run: bool,
    pub overwrites: bool,
    pub allows_lost_factors: bool,
    /// Providers of the tenant, by their names in the source.
    pub providers: BTreeMap<String, String>,
}

/// The group in the tenant that takes the members of an exported one.
pub enum Target {
    Existing(String),
    /// A dry run would create it.
    Planned,
    /// It cannot be created, for this reason.
    Impossible(String),
}

/// Digests of the addresses, usernames, ids and identities of earlier users.
///
/// Decision: the command detects duplicates within its own files. A dry run stores nothing, so the node would
/// miss two users with the same email address in different requests, and only the real import would fail.
#[derive(Default)]
struct Claims(HashSet<SecretHash>);

impl Claims {
    /// Returns false if an earlier user has the value.
    fn insert(&mut self, kind: &str, value: &str) -> bool {
        self.0.insert(SecretHash::of(&format!("{kind} {value}")))
    }
}

impl Upload {
    /// Imports all organizations, groups and users.
    pub async fn run(
        &self,
        tenant: &CurrentTenant,
        mut export: Export,
        mut product: Option<ProductImport>,
        absent: AbsentUsers,
        renames: Renames,
        summary: &mut Summary,
    ) -> Result<(), Failure> {
        let was_email_optional = tenant.settings.usernames.email_optional;
        let is_email_optional = was_email_optional || export.tenant.needs_optional_email;
        if is_email_optional != was_email_optional {
            self.allow_missing_email().await?;
        }
        let needs_placeholder = self.is_dry_run && !was_email_optional;
        if let Some(key) = &export.tenant.saml_key
            && !self.add_saml_key(key).await?
        {
            let note =
                "the realm's SAML certificate is not active, because the tenant has SAML clients";
            export.tenant.notes.decisions.push(note.into());
        }
        let unread = export.unread_fields();
        export.tenant.notes.differences.extend(unread);
        summary.add_omissions(&export.tenant.notes);
        let groups = groups::import(&export.tenant.groups, self, summary).await?;
        let mut lines = std::mem::take(&mut export.tenant.lines);
        if !export.tenant.organizations.is_empty() {
            let present = organizations::present(self, tenant).await?;
            lines.extend(export.tenant.organizations.iter().map(|it| it.line(&present)));
        }
        let has_only_users = lines.is_empty() && product.is_none() && absent.is_empty();
        let path = if has_only_users { USER_IMPORT } else { TENANT_IMPORT };
        let total = export.total + lines.len() as u64;
        let mut batches = Batches::new(self, path, total, renames, summary);
        for line in lines {
            batches.push(line).await?;
        }
        let mut claims = Claims::default();
        for user in export.users() {
            let mut user = user?;
            if let Some(product) = &mut product {
                product.complete(&mut user);
            }
            check(&mut user, &mut claims, is_email_optional);
            // A rejected user takes no identity away from a later one.
            let mut own_claims = Claims::default();
            let claims = if user.is_rejected() { &mut own_claims } else { &mut claims };
            self.link_identities(&mut user, claims);
            let ids = group_ids(&user.groups, &groups, &mut user.problems);
            user.line.group_ids = export.tenant.shows_groups.then_some(ids);
            user.complete_causes(tenant.settings.require_verified_email);
            batches.push(line_of(user, needs_placeholder)?).await?;
        }
        match product {
            Some(product) => product.finish(self, absent, batches).await,
            None => {
                absent.push(None, &mut batches).await?;
                batches.flush().await
            }
        }
    }

    /// Sends a request about the tenant, and returns its `data`. It waits as long as the node demands.
    pub async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        complete: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> Result<T, Failure> {
        self.node.data_with_retries(|| complete(self.node.request(method.clone(), path))).await
    }

    /// Lists the users whom earlier imports have created.
    pub async fn imported_users(
        &self,
        tenant: &CurrentTenant,
    ) -> Result<Vec<ImportedUser>, Failure> {
        Ok(self
            .node
            .list(&format!("/admin/tenants/{}/users/imported", tenant.id), &[], None)
            .await?
            .items)
    }

    /// Turns on `usernames.emailOptional`, and says so.
    async fn allow_missing_email(&self) -> Result<(), Failure> {
        let change = json!({ "settings": { "usernames": { "emailOptional": true } } });
        if !self.is_dry_run {
            self.send::<Value>(Method::PATCH, "/tenant", |request| request.json(&change)).await?;
        }
        print_error(
            "Some users have no valid email address, so the import turns on usernames.emailOptional.",
        );
        Ok(())
    }

    /// Adds a SAML key, and activates it unless applications depend on another. Returns true if it is active.
    async fn add_saml_key(&self, key: &Value) -> Result<bool, Failure> {
        const PATH: &str = "/tenant/saml/certificates";
        let present: SamlCertificates = self.send(Method::GET, PATH, |request| request).await?;
        let active = present.certificates.iter().find(|it| it.active);
        if active.is_some_and(|it| key["certificate"] == it.certificate) {
            return Ok(true);
        }
        let clients = self.node.list::<Client>("/clients", &[], None).await?.items;
        let can_activate = clients.iter().all(|client| client.saml.is_none());
        if !self.is_dry_run {
            let Resource { id } =
                self.send(Method::POST, PATH, |request| request.json(key)).await?;
            if can_activate {
                let path = format!("{PATH}/{id}/activate");
                self.send::<Value>(Method::POST, &path, |request| request).await?;
            }
        }
        print_error("The import gives the tenant the SAML certificate of the realm.");
        Ok(can_activate)
    }

    /// Gives the tenant the issuer of the source and the domain of its passkeys, and says so.
    pub async fn set_issuer(
        &self,
        tenant: &CurrentTenant,
        issuer: &Url,
        relying_party: Option<String>,
    ) -> Result<(), Failure> {
        let mut change = json!({
            "issuerPath": issuer.path(),
            "settings": { "webauthn": { "rpId": relying_party } },
        });
        // The default tenant needs no domain of its own to answer at the cluster's URL.
        let origin = issuer.origin().ascii_serialization();
        if tenant.id != "default" || tenant.public_url.as_ref() != Some(&origin) {
            self.require_free_host(tenant, issuer).await?;
            change["publicUrl"] = origin.into();
        }
        if !self.is_dry_run {
            let path = format!("/admin/tenants/{}", tenant.id);
            self.send::<Value>(Method::PATCH, &path, |request| request.json(&change)).await?;
        }
        print_error(&format!("The import gives the tenant the issuer {issuer}."));
        Ok(())
    }

    /// Fails if another tenant has the host of the issuer.
    async fn require_free_host(&self, tenant: &CurrentTenant, issuer: &Url) -> Result<(), Failure> {
        for other in self.node.list::<Tenant>("/admin/tenants", &[], None).await?.items {
            let url = Url::parse(other.public_url.as_deref().unwrap_or_default());
            if other.id != tenant.id && url.is_ok_and(|it| it.host_str() == issuer.host_str()) {
                return Err(failed(format!(
                    "the tenant {:?} has the host of --issuer",
                    other.slug
                )));
            }
        }
        Ok(())
    }

    /// Reads the tenant, and checks that it has the providers of `--provider`.
    pub async fn read_tenant(&self) -> Result<CurrentTenant, Failure> {
        let tenant = self.send::<CurrentTenant>(Method::GET, "/tenant", |request| request).await;
        let tenant = tenant.map_err(|failure| {
            explain(failure, "Nothing was imported. If --url and --tenant are right, try again")
        })?;
        match self.providers.values().find(|name| !tenant.has_provider(name)) {
            Some(name) => {
                Err(Failure::Usage(format!("the tenant has no provider {name} (--provider)")))
            }
            None => Ok(tenant),
        }
    }

    /// The enabled providers of the tenant, by their names in the source.
    pub fn enabled_providers(&self, tenant: &CurrentTenant) -> BTreeMap<String, String> {
        let usual =
            ["google", "github", "facebook"].into_iter().filter(|it| tenant.has_provider(it));
        usual.map(|name| (name.to_owned(), name.to_owned())).chain(self.providers.clone()).collect()
    }

    fn link_identities(&self, user: &mut ExportedUser, claims: &mut Claims) {
        let mut linked = Vec::<Identity>::new();
        for identity in std::mem::take(&mut user.identities) {
            let name = identity.names.first().cloned().unwrap_or_default();
            let is_linked = |provider: &str| linked.iter().any(|one| one.provider == provider);
            let loss = match (self.provider_of(&identity), identity.subject) {
                (None, _) => format!("The provider {name} needs --provider {name}=NEW"),
                (_, None) => format!("The export has no subject of the provider {name}"),
                (Some(provider), _) if is_linked(provider) => {
                    format!("Only the first identity of the provider {name} is kept")
                }
                (Some(provider), Some(subject))
                    if claims.insert("identity", &format!("{provider} {subject}")) =>
                {
                    linked.push(Identity { provider: provider.into(), subject });
                    continue;
                }
                _ => format!("An earlier user has this identity of the provider {name}"),
            };
            user.add_problem(Code::IdentityLost, loss);
        }
        if user.has_only_enterprise_identities {
            *user.line.sso_only.get_or_insert_default() |= linked.is_empty();
        }
        user.line.identities = (user.shows_identities || !linked.is_empty()).then_some(linked);
    }

    /// The tenant's provider for an identity. These three have the same subjects for every client.
    fn provider_of(&self, identity: &ExportedIdentity) -> Option<&str> {
        let named = identity.names.iter().find_map(|name| self.providers.get(name));
        named.map(String::as_str).or(match identity.names.first()?.as_str() {
            "google" | "google.com" | "google-oauth2" => Some("google"),
            "github" | "github.com" => Some("github"),
            "facebook" | "facebook.com" => Some("facebook"),
            _ => None,
        })
    }
}

/// Returns the line of a user. That of a rejected one has at most its restrictions.
fn line_of(mut user: ExportedUser, needs_placeholder: bool) -> Result<ExportedLine, Failure> {
    let mut content = encode(&mut user, needs_placeholder)?;
    if content.len() > MAX_LINE_BYTES {
        user.add_problem(
            Code::ValidationError,
            format!("The user must have at most {MAX_LINE_BYTES} bytes"),
        );
    }
    if user.is_rejected() {
        content = user.line.restrictions().to_string().into_bytes();
    }
    let organizations =
        user.line.memberships.iter().flatten().map(|it| it.organization.clone()).collect();
    Ok(ExportedLine { subject: Subject::User(user.into()), organizations, content })
}

/// Encodes a line. A dry run changes no setting, so it may need a placeholder for a missing email address.
fn encode(user: &mut ExportedUser, needs_placeholder: bool) -> Result<Vec<u8>, Failure> {
    let line = &mut user.line;
    let email = line.email.clone();
    if needs_placeholder && email.is_none() {
        let digest = SecretHash::of(&line.external_id).0;
        let name = u128::from_be_bytes(std::array::from_fn(|index| digest[index]));
        line.email = Some(format!("{name:x}@dry-run.example"));
    }
    line.state_empty_values(&user.shown_fields);
    let encoded = serde_json::to_vec(line).map_err(failed);
    line.email = email;
    encoded
}

/// Finds the problems for which at most the suspension of a user is sent to the node.
fn check(user: &mut ExportedUser, claims: &mut Claims, is_email_optional: bool) {
    match (&user.line.email, &user.line.username) {
        (None, None) => user.add_problem(Code::NoEmail, "The user has no email address"),
        (None, Some(_)) if !is_email_optional => user.add_problem(
            Code::NoEmail,
            "The user has no email address; the tenant setting usernames.emailOptional allows this",
        ),
        _ => {}
    }
    if user.is_rejected() {
        return;
    }
    let address = user.line.email.as_ref().and_then(|email| email.parse::<EmailAddress>().ok());
    if address.is_some_and(|address| !claims.insert("email", address.as_str())) {
        user.add_problem(Code::EmailAlreadyExists, "An earlier user in the files has this address");
    } else if let Some(invalid) = ExternalId::new(&user.line.external_id).detail("id") {
        user.add_problem(Code::ValidationError, format!("id: {}", invalid.message));
    } else if !claims.insert("id", &user.line.external_id) {
        user.add_problem(Code::ValidationError, "An earlier user in the files has this id");
    } else if user.line.username.take_if(|name| !claims.insert("username", name)).is_some() {
        let code = if user.line.email.is_some() { Code::FieldLost } else { Code::ValidationError };
        user.add_problem(code, "An earlier user in the files has this username");
    }
}

/// Returns the ids that the groups of a user have in the tenant.
fn group_ids(
    keys: &[String],
    targets: &HashMap<&str, Target>,
    problems: &mut Vec<Problem>,
) -> Vec<String> {
    let mut ids = Vec::new();
    for key in keys {
        match targets.get(key.as_str()) {
            Some(Target::Existing(id)) => ids.push(id.clone()),
            Some(Target::Impossible(reason)) => {
                problems.push(Problem { code: Code::FieldLost, message: reason.clone() });
            }
            Some(Target::Planned) | None => {}
        }
    }
    ids
}

/// Adds advice to the failure of a request.
pub fn explain(failure: Failure, advice: &str) -> Failure {
    match failure {
        Failure::Operation(line) => failed(format!("{line}. {advice}")),
        other => other,
    }
}
