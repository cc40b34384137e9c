//! `janua users …`: the users of a tenant.

mod export;
mod import;

use std::num::NonZeroUsize;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use self::import::Import;
use crate::commands::ldap::read_password;
use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::reply::Reply;
use crate::table::{self, Column, text};

const PATH: &str = "/users";

const ACTIONS: [&str; 2] = ["enroll_mfa", "set_password"];

/// Fields that `get` shows first.
const FIRST_FIELDS: &[&str] =
    &["id", "email", "username", "firstName", "lastName", "status", "lockedUntil", "mfaEnabled"];

const COLUMNS: &[Column<ListedUser>] = &[
    ("ID", |user| text(&user.person.id)),
    ("EMAIL", |user| text(&user.person.email)),
    ("STATUS", |user| text(&user.status)),
    ("MFA", |user| if user.mfa_enabled { "on" } else { "off" }.into()),
    ("LAST ACTIVE", |user| text(&user.last_active_at)),
    ("USERNAME", |user| text(&user.person.username)),
    ("NAME", |user| user.person.full_name()),
];

/// The id and the names of a user or a member.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Person {
    pub id: String,
    email: Option<String>,
    username: Option<String>,
    first_name: Option<String>,
    last_name: Option<String>,
}

impl Person {
    /// Returns the first and the last name.
    pub fn full_name(&self) -> String {
        self.first_name.iter().chain(&self.last_name).map(text).collect::<Vec<_>>().join(" ")
    }

    /// Returns the email address, else the username.
    pub fn login_name(&self) -> String {
        text(&self.email.as_ref().or(self.username.as_ref()))
    }
}

/// A user in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ListedUser {
    #[serde(flatten)]
    person: Person,
    status: String,
    mfa_enabled: bool,
    last_active_at: String,
}

/// A single-use link for a user.
#[derive(Deserialize)]
struct UserLink {
    url: Option<String>,
}

/// `janua users …`
#[derive(Debug, Subcommand)]
pub enum UsersCommand {
    /// Create a user
    #[command(after_help = "Example:\n  janua users create ada@example.com --email-verified")]
    Create(Create),
    /// Delete a user permanently, with all sessions and memberships
    #[command(after_help = "Example:\n  janua users delete ada@example.com --tenant acme")]
    Delete(User),
    /// List or search the users, oldest first
    #[command(after_help = "Examples:\n  janua users list --tenant acme --search @example.com\n  \
        janua users list --status suspended --json | jq -r '.users[].email'")]
    List(List),
    /// Show a user
    #[command(after_help = "Example:\n  janua users get ada@example.com --tenant acme")]
    Get(User),
    /// Prevent all logins of a user, and end all sessions; `reactivate` reverses it
    #[command(after_help = "Example:\n  janua users suspend ada@example.com --tenant acme")]
    Suspend(User),
    /// Allow a suspended user to log in again, or approve a pending user
    #[command(after_help = "Example:\n  janua users reactivate ada@example.com --tenant acme")]
    Reactivate(User),
    /// Remove the authenticator app, backup codes and passkeys of a user, and end all sessions
    #[command(after_help = "Example:\n  janua users reset-mfa ada@example.com --tenant acme")]
    ResetMfa(User),
    /// Reset a stolen account: remove its login methods and second factors, and revoke its sessions, grants, keys and invitations
    #[command(after_help = "Example:\n  janua users reset ada@example.com --tenant acme")]
    Reset(User),
    /// Print a single-use link that lets a user set a password; it expires in an hour
    #[command(after_help = "Example:\n  janua users password-link ada --tenant acme")]
    PasswordLink(User),
    /// Send a welcome email with a single-use link to set a password; it expires in seven days
    #[command(after_help = "Example:\n  janua users welcome ada@example.com --tenant acme")]
    Welcome(User),
    /// Set the steps that a user must complete at the next login
    #[command(after_help = "Example:\n  janua users require ada@example.com enroll_mfa")]
    Require(Require),
    /// Print a single-use link that signs you in as a user; it expires in 60 seconds
    #[command(
        after_help = "Example:\n  janua users impersonate ada@example.com --reason 'Ticket 4711'"
    )]
    Impersonate(Impersonate),
    /// Import the users and organizations of another identity server; repeat it to update or complete an import
    Import(Box<Import>),
    /// Print all users with their password hashes and authenticator secrets, for `janua users import --from janua`
    #[command(after_help = "Example:\n  janua users export --tenant acme > users.ndjson")]
    Export(export::Export),
}

/// `janua users create`
#[derive(Debug, Args)]
pub struct Create {
    /// The user's email address
    #[arg(required_unless_present = "username")]
    email: Option<String>,
    /// Mark the email address as verified
    #[arg(long, requires = "email")]
    email_verified: bool,
    /// A username with which the user can sign in
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    /// Given name
    #[arg(long, value_name = "NAME")]
    first_name: Option<String>,
    /// Family name
    #[arg(long, value_name = "NAME")]
    last_name: Option<String>,
    /// The file with the password, such as /dev/stdin; to let the user choose one, run `password-link` instead
    #[arg(long, value_name = "FILE")]
    password_file: Option<String>,
    /// A step that the user must complete at the first login; can be repeated
    #[arg(long, value_name = "ACTION", value_parser = ACTIONS)]
    require: Vec<String>,
    /// Send a welcome email with a link to set a password
    #[arg(long, requires = "email")]
    welcome: bool,
}

/// `janua users require`
#[derive(Debug, Args)]
pub struct Require {
    #[command(flatten)]
    user: User,
    /// The steps, which replace the current ones; omit them to require none
    #[arg(value_parser = ACTIONS)]
    actions: Vec<String>,
}

/// `janua users list`
#[derive(Debug, Args)]
pub struct List {
    /// Part of the email address, username, name or phone number
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// List only users with this status
    #[arg(long, value_parser = ["active", "pending", "suspended"])]
    status: Option<String>,
    /// Maximum number of users [default: all]
    #[arg(long, value_name = "NUMBER")]
    limit: Option<NonZeroUsize>,
}

/// The user of a command.
#[derive(Debug, Args)]
pub struct User {
    /// The user's email address, username or id
    user: String,
}

/// `janua users impersonate`
#[derive(Debug, Args)]
pub struct Impersonate {
    /// Reason for the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    /// Lifetime of the session, at most 3600 [default: 1800]
    #[arg(long, value_name = "SECONDS")]
    ttl: Option<u32>,
    /// An application's callback, or one of the tenant's redirectUrls [default: the account page]
    #[arg(long, value_name = "URL")]
    redirect_url: Option<String>,
    #[command(flatten)]
    user: User,
}

/// `janua users …`
pub fn run(command: &UsersCommand, target: &Target) -> Result<(), Failure> {
    // Prints the changed user, or the sentence that `done` returns for the address.
    let change = |user: &User, method: Method, suffix: &str, done: fn(&str) -> String| {
        target.run(async |node| {
            let changed: Reply<Person> = user.call(node, method, suffix, None).await?;
            let sentence = done(&changed.login_name()) + "\n";
            Ok((changed.json, sentence))
        })
    };
    match command {
        UsersCommand::Create(new) => create(new, target),
        UsersCommand::Delete(User { user }) => target.run(async |node| {
            let id = lookup::user_id(node, user).await?;
            node.delete(&format!("{PATH}/{id}")).await?;
            Ok(table::of_deletion("user", &id))
        }),
        UsersCommand::List(List { search, status, limit }) => target.run(async |node| {
            let filters = [("search", search.as_deref()), ("status", status.as_deref())];
            let users = node.list(PATH, &filters, *limit).await?;
            let is_filtered = filters.iter().any(|(_, value)| value.is_some());
            let empty = if is_filtered { "No user matches." } else { "The tenant has no users." };
            Ok(table::of_list("users", &users, COLUMNS, empty))
        }),
        UsersCommand::Get(User { user }) => target.run(async |node| {
            let found = lookup::user(node, user).await?;
            let fields = table::of_fields(&found.json, FIRST_FIELDS);
            Ok((found.json, fields))
        }),
        UsersCommand::Suspend(user) => change(user, Method::POST, "/suspend", |email| {
            format!(
                "Suspended {email} and ended all sessions. `janua users reactivate` reverses it."
            )
        }),
        UsersCommand::Reactivate(user) => {
            change(user, Method::POST, "/reactivate", |email| format!("Reactivated {email}."))
        }
        UsersCommand::ResetMfa(user) => change(user, Method::DELETE, "/mfa", |email| {
            format!("{email} now has no authenticator app, backup codes or passkeys.")
        }),
        UsersCommand::Reset(user) => change(user, Method::POST, "/reset", |email| {
            format!(
                "Reset {email}. The user gets back in by email, or with `janua users password-link`."
            )
        }),
        UsersCommand::PasswordLink(user) => target.run(async |node| {
            user.call(node, Method::POST, "/password-link", None).await.map(with_url)
        }),
        UsersCommand::Welcome(User { user }) => target.run(async |node| {
            let id = lookup::user_id(node, user).await?;
            node.call::<Value>(Method::POST, &format!("{PATH}/{id}/welcome"), None).await?;
            Ok((json!({ "id": id }), format!("The welcome mail to {user} is on its way.\n")))
        }),
        UsersCommand::Require(Require { user, actions }) => target.run(async |node| {
            let body = json!({ "requiredActions": actions });
            let changed = user.call(node, Method::PATCH, "", Some(body)).await?;
            let list = if actions.is_empty() { "none".into() } else { actions.join(", ") };
            Ok((changed, format!("Required actions of {}: {list}.\n", user.user)))
        }),
        UsersCommand::Impersonate(Impersonate { reason, ttl, redirect_url, user }) => {
            let body = json!({ "reason": reason, "ttl": ttl, "redirectUrl": redirect_url });
            target.run(async |node| {
                user.call(node, Method::POST, "/impersonations", Some(body)).await.map(with_url)
            })
        }
        UsersCommand::Import(import) => import::run(import, target),
        UsersCommand::Export(export) => export::run(export, target),
    }
}

fn create(new: &Create, target: &Target) -> Result<(), Failure> {
    let password = new.password_file.as_deref().map(read_password).transpose()?;
    let body = json!({
        "email": new.email,
        "emailVerified": new.email_verified,
        "username": new.username,
        "firstName": new.first_name,
        "lastName": new.last_name,
        "password": password,
        "requiredActions": new.require,
        "sendWelcome": new.welcome,
    });
    target.run(async |node| {
        let user: Reply<Person> = node.call(Method::POST, PATH, Some(body)).await?;
        let sentence = format!("Created {} as {}.\n", user.login_name(), text(&user.id));
        Ok((user.json, sentence))
    })
}

impl User {
    /// Calls `/users/{id}{suffix}`.
    async fn call<T: DeserializeOwned>(
        &self,
        node: &OperatorClient,
        method: Method,
        suffix: &str,
        body: Option<Value>,
    ) -> Result<T, Failure> {
        let id = lookup::user_id(node, &self.user).await?;
        node.call(method, &format!("{PATH}/{id}{suffix}"), body).await
    }
}

fn with_url(link: Reply<UserLink>) -> (Value, String) {
    let line = text(&link.url) + "\n";
    (link.json, line)
}
