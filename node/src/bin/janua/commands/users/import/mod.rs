//! `janua users import`: moves the users and organizations of another identity server in, through the public API.
//!
//! The command reads all files and pages before it writes anything, so a truncated file imports nobody.
//! Meanwhile the users wait in a temporary file without a name. Only data that another part of an export refers to stays in memory.

mod absent;
mod batches;
mod configuration;
mod groups;
mod organizations;
mod product;
mod renames;
mod replies;
mod source_api;
mod summary;
mod upload;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use janua_importers::api::clerk::VERSION_HEADER;
use janua_importers::error::Error;
use janua_importers::export::{Export, Source};
use janua_importers::lines::{JanuaLines, Subject};
use janua_importers::{auth0, clerk, firebase, keycloak, supabase};
use url::Url;

use self::absent::AbsentUsers;
use self::product::ProductImport;
use self::renames::Renames;
use self::source_api::SourceApi;
use self::summary::Summary;
use self::upload::Upload;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::remote::Target;

const WITHOUT_API: &str = "organizations, roles and required single sign-on: the files do not show them; --api reads them";

/// `janua users import`
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 no line failed; 1 a line or the node failed, or a line needs --overwrite; 2 nothing was written, because the command line or a file is invalid, or the source failed."
)]
pub struct Import {
    /// The server that the users come from
    #[arg(long, value_name = "SOURCE")]
    from: SourceName,
    /// Export files, with or without gzip
    #[arg(value_name = "FILE", required_unless_present = "api")]
    files: Vec<PathBuf>,
    /// Read organizations, roles and members from the API of Clerk, WorkOS or Auth0, with the key or token in JANUA_SOURCE_KEY
    #[arg(long, value_name = "ORIGIN", value_parser = source_api::origin, required_if_eq("from", "workos"))]
    api: Option<Url>,
    /// Make members who have this role in the source the owners of their organizations; can be repeated
    #[arg(long = "owner-role", value_name = "KEY", requires = "api")]
    owner_roles: Vec<String>,
    /// Auth0's export of password hashes
    #[arg(long, value_name = "FILE")]
    passwords: Option<PathBuf>,
    /// Firebase's password hash parameters, as its console shows them
    #[arg(long, value_name = "FILE")]
    hash_config: Option<PathBuf>,
    /// Also write Keycloak's settings, clients, roles and LDAP providers as a document for `janua apply`; it contains secrets, and replaces no other content
    #[arg(long, value_name = "FILE")]
    configuration: Option<PathBuf>,
    /// Give the tenant the issuer of Keycloak's realm, such as `https://HOST/realms/NAME`, and import passkeys
    #[arg(long, value_name = "URL", value_parser = realm_issuer)]
    issuer: Option<Url>,
    /// Turn Keycloak's redirect URIs of the form `ORIGIN/*` into redirectOrigins; an open redirect there can leak codes
    #[arg(long, requires = "configuration")]
    keep_wildcards: bool,
    /// Name a group that exists only in Keycloak and not in LDAP, so that it keeps its members; can be repeated
    #[arg(long = "local-group", value_name = "NAME")]
    local_groups: Vec<String>,
    /// The number of all users of the source; files with another number are rejected, and --overwrite suspends the imported users whom they lack. Required for Firebase's CSV
    #[arg(long, value_name = "COUNT")]
    expect_users: Option<u64>,
    /// Link the identities of the provider OLD to the tenant's provider NEW; can be repeated
    #[arg(long = "provider", value_name = "OLD=NEW", value_parser = old_and_new)]
    providers: Vec<(String, String)>,
    /// Do not suspend users whose second factors cannot be imported, and accept files that show no factors or no bans; these users can then sign in with only a password
    #[arg(long)]
    allow_lost_factors: bool,
    /// Overwrite existing users, organizations and roles with the data of the source. This undoes changes made in Janua, so use it only until you switch over
    #[arg(long)]
    overwrite: bool,
    /// Print the result that the import would have, and change nothing in the tenant
    #[arg(long)]
    dry_run: bool,
    /// Write one JSON line for each user, organization, role and permission: externalId, id, result
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum SourceName {
    Auth0,
    Firebase,
    Keycloak,
    Supabase,
    Clerk,
    Workos,
    Janua,
}

/// `janua users import`
pub fn run(command: &Import, target: &Target) -> Result<(), Failure> {
    let node = target.node()?;
    let mut export = Export::read(command.source()?, &command.files)?;
    if command.api.is_none() {
        command.require_user_count(&export)?;
        if matches!(command.from, SourceName::Auth0 | SourceName::Clerk) {
            export.tenant.notes.decisions.push(WITHOUT_API.into());
        }
    }
    // The users of Clerk's API replace those of its file.
    let reads_users = command.from == SourceName::Clerk && command.api.is_some();
    if let Some(hidden) = export.tenant.hidden.take().filter(|_| !reads_users) {
        let loss = hidden.describe();
        if !command.allow_lost_factors {
            return Err(Failure::Usage(format!(
                "{loss}. {}. To accept the loss, pass --allow-lost-factors",
                hidden.remedy
            )));
        }
        export.tenant.notes.decisions.insert(0, loss.into());
    }
    let mut summary = Summary::new(command.dry_run, command.report.as_deref())?;
    summary.counts_only_users = command.from == SourceName::Keycloak;
    let providers = BTreeMap::from_iter(command.providers.iter().cloned());
    block_on(async {
        let upload = Upload {
            node,
            is_dry_run: command.dry_run,
            overwrites: command.overwrite,
            allows_lost_factors: command.allow_lost_factors,
            providers,
        };
        let mut tenant = upload.read_tenant().await?;
        // This list comes before that of an API: the source has each of its users, unless it has deleted them.
        let imported = if command.overwrite || command.api.is_some() {
            upload.imported_users(&tenant).await?
        } else {
            Vec::new()
        };
        let renames = if command.overwrite { Renames::of(&imported) } else { Renames::default() };
        let mut product = None;
        if let Some(url) = &command.api {
            let api = &SourceApi::new(
                url,
                (command.from == SourceName::Clerk).then_some(VERSION_HEADER),
            )?;
            product = Some(ProductImport::read(command, api, &upload, &tenant, &mut export).await?);
            command.require_user_count(&export)?;
        }
        // The lines of a script may be about any part of the users.
        export.tenant.has_all_users |=
            command.expect_users.is_some() && command.from != SourceName::Janua;
        let absent = if export.tenant.has_all_users || product.is_some() {
            AbsentUsers::find(imported, &mut export, command.overwrite)?
        } else {
            AbsentUsers::default()
        };
        let providers = upload.enabled_providers(&tenant);
        if let Some(path) = &command.configuration
            && let Some(configuration) =
                export.source.configuration(&providers, &mut export.tenant.notes)
        {
            configuration::write(&configuration, &tenant.slug, path)?;
            // The document replaces this setting before the users sign in.
            tenant.settings.require_verified_email =
                configuration.settings["requireVerifiedEmail"] == true;
        }
        if let Some(issuer) = &command.issuer {
            upload.set_issuer(&tenant, issuer, export.tenant.relying_party.take()).await?;
        }
        upload.run(&tenant, export, product, absent, renames, &mut summary).await
    })?;
    summary.print(target.json)
}

impl Import {
    fn require_user_count(&self, export: &Export) -> Result<(), Failure> {
        let lines =
            export.tenant.lines.iter().filter(|line| matches!(line.subject, Subject::User(_)));
        let found = export.total + lines.count() as u64;
        let Some(expected) = self.expect_users.filter(|expected| *expected != found) else {
            return Ok(());
        };
        Err(Failure::Usage(format!(
            "the files have {found} users instead of {expected}; they are incomplete, or have forged rows. Do not raise --expect-users: export again, as JSON"
        )))
    }

    fn source(&self) -> Result<Box<dyn Source>, Failure> {
        let mistake = match (self.from, self.files.is_empty()) {
            (SourceName::Workos, false) => {
                Some("--from workos takes no files; use --api https://api.workos.com")
            }
            (SourceName::Auth0, true) => {
                Some("--from auth0 needs the bulk export of users, also with --api")
            }
            (SourceName::Auth0 | SourceName::Clerk | SourceName::Workos, _) => None,
            _ if self.api.is_some() => Some("--api needs --from clerk, workos or auth0"),
            (SourceName::Janua, _) if !self.providers.is_empty() => {
                Some("--from janua takes no --provider; change the lines instead")
            }
            _ => None,
        };
        if let Some(mistake) = mistake {
            return Err(Failure::Usage(mistake.into()));
        }
        if self.passwords.is_some() && self.from != SourceName::Auth0 {
            return Err(Failure::Usage("--passwords needs --from auth0".into()));
        }
        if self.hash_config.is_some() && self.from != SourceName::Firebase {
            return Err(Failure::Usage("--hash-config needs --from firebase".into()));
        }
        if self.configuration.is_some() && self.from != SourceName::Keycloak {
            return Err(Failure::Usage("--configuration needs --from keycloak".into()));
        }
        if self.issuer.is_some() && self.from != SourceName::Keycloak {
            return Err(Failure::Usage("--issuer needs --from keycloak".into()));
        }
        let resolve = |path: &PathBuf| path.canonicalize().ok();
        let inputs = self.files.iter().chain(&self.passwords).chain(&self.hash_config);
        let others = inputs.chain(&self.configuration);
        if let Some(report) = self.report.as_ref().and_then(resolve)
            && others.filter_map(resolve).any(|other| other == report)
        {
            return Err(Failure::Usage("--report would replace another file of the import".into()));
        }
        Ok(match self.from {
            SourceName::Auth0 => Box::new(auth0::Auth0::new(self.passwords.as_deref())?),
            SourceName::Firebase => Box::new(firebase::Firebase::new(
                self.hash_config.as_deref(),
                self.expect_users.is_some(),
            )?),
            SourceName::Keycloak => Box::new(keycloak::Keycloak::new(keycloak::Options {
                needs_users: self.configuration.is_none(),
                issuer_name: self.issuer.as_ref().and_then(realm_name),
                issuer: self.issuer.clone(),
                local_groups: self.local_groups.clone(),
                keeps_wildcards: self.keep_wildcards,
            })),
            SourceName::Supabase => Box::new(supabase::Supabase::default()),
            SourceName::Clerk => Box::new(clerk::Clerk::default()),
            SourceName::Janua | SourceName::Workos => Box::new(JanuaLines::default()),
        })
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Input(line) => Self::Usage(line),
            Error::TemporaryFile(_) => failed(error),
        }
    }
}

/// The name of the realm in an issuer of Keycloak.
fn realm_name(issuer: &Url) -> Option<String> {
    let (prefix, name) = issuer.path().rsplit_once('/')?;
    matches!(prefix, "/realms" | "/auth/realms").then(|| name.into())
}

fn realm_issuer(text: &str) -> Result<Url, &'static str> {
    let is_plain = |url: &Url| url.as_str() == url.origin().ascii_serialization() + url.path();
    let url = Url::parse(text.trim_end_matches('/')).ok().filter(is_plain);
    url.filter(|url| realm_name(url).is_some())
        .ok_or("must be https://HOST/realms/NAME or https://HOST/auth/realms/NAME")
}

fn old_and_new(text: &str) -> Result<(String, String), String> {
    let names = text.rsplit_once('=').filter(|(old, new)| !old.is_empty() && !new.is_empty());
    names.map(|(old, new)| (old.into(), new.into())).ok_or("must be OLD=NEW".into())
}
