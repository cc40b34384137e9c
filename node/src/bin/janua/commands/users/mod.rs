//! `janua users …`: the users of a tenant.

mod import;

use std::num::NonZeroUsize;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::{Value, json};

use self::import::Import;
use crate::commands::ldap::read_password;
use crate::failure::Failure;
use crate::lookup;
use crate::offline::block_on;
use crate::output::{print, print_error, print_result};
use crate::remote::Target;
use crate::table::{self, Column, text};

const PATH: &str = "/users";

const ACTIONS: [&str; 2] = ["enroll_mfa", "set_password"];

const COLUMNS: &[Column] = &[
    ("ID", |user| text(&user["id"])),
    ("EMAIL", |user| text(&user["email"])),
    ("STATUS", |user| text(&user["status"])),
    ("MFA", |user| if user["mfaEnabled"] == true { "on" } else { "off" }.into()),
    ("LAST ACTIVE", |user| text(&user["lastActiveAt"])),
    ("USERNAME", |user| text(&user["username"])),
    ("NAME", full_name),
];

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
    /// Remove the authenticator app, backup codes and required passkeys of a user, and end all sessions
    #[command(after_help = "Example:\n  janua users reset-mfa ada@example.com --tenant acme")]
    ResetMfa(User),
    /// End all login methods, second factors, sessions and grants of a user, and all that the user has issued
    #[command(after_help = "Example:\n  janua users reset ada@example.com --tenant acme")]
    Reset(User),
    /// Print a link with which a user sets a password; it works once, within an hour
    #[command(after_help = "Example:\n  janua users password-link ada --tenant acme")]
    PasswordLink(User),
    /// Send a welcome mail, whose link sets a password; it works once, within seven days
    #[command(after_help = "Example:\n  janua users welcome ada@example.com --tenant acme")]
    Welcome(User),
    /// Replace the steps that a user must take at the next login
    #[command(after_help = "Example:\n  janua users require ada@example.com enroll_mfa")]
    Require(Require),
    /// Print a link that starts a session as a user; it works once, within 60 seconds
    #[command(
        after_help = "Example:\n  janua users impersonate ada@example.com --reason 'Ticket 4711'"
    )]
    Impersonate(Impersonate),
    /// Import the export files of another identity server; repeat it to update or complete an import
    Import(Import),
    /// Print all users with their password hashes and authenticator secrets, in the format of POST /users/import
    #[command(after_help = "Example:\n  janua users export --tenant acme > users.ndjson")]
    Export {
        /// Do not mark users as suspended who lose a required passkey; their password alone then sets up a new factor
        #[arg(long)]
        allow_lost_factors: bool,
        #[command(flatten)]
        target: Target,
    },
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
    /// The file with the password, such as /dev/stdin; with `password-link`, the user chooses one
    #[arg(long, value_name = "FILE")]
    password_file: Option<String>,
    /// A step of the first login; repeat it for several
    #[arg(long, value_name = "ACTION", value_parser = ACTIONS)]
    require: Vec<String>,
    /// Send a welcome mail, whose link sets a password
    #[arg(long, requires = "email")]
    welcome: bool,
    #[command(flatten)]
    target: Target,
}

/// `janua users require`
#[derive(Debug, Args)]
pub struct Require {
    #[command(flatten)]
    user: User,
    /// The steps; without any, the present ones are removed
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
    #[command(flatten)]
    target: Target,
}

/// The user of a command.
#[derive(Debug, Args)]
pub struct User {
    /// The user's email address, username or id
    user: String,
    #[command(flatten)]
    target: Target,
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
pub fn run(command: &UsersCommand) -> Result<(), Failure> {
    match command {
        UsersCommand::Create(new) => create(new),
        UsersCommand::Delete(User { user, target }) => target.run(async |node| {
            let id = lookup::user_id(node, user).await?;
            node.call(Method::DELETE, &format!("{PATH}/{id}"), None).await?;
            Ok(table::of_deletion("user", &id))
        }),
        UsersCommand::List(list) => list.print(),
        UsersCommand::Get(user) => user.print(),
        UsersCommand::Suspend(user) => user.change(Method::POST, "suspend", |email| {
            format!(
                "Suspended {email} and ended all sessions. `janua users reactivate` reverses it."
            )
        }),
        UsersCommand::Reactivate(user) => {
            user.change(Method::POST, "reactivate", |email| format!("Reactivated {email}."))
        }
        UsersCommand::ResetMfa(user) => user.change(Method::DELETE, "mfa", |email| {
            format!("{email} now has no authenticator app, backup codes or required passkeys.")
        }),
        UsersCommand::Reset(user) => user.change(Method::POST, "reset", |email| {
            format!(
                "Reset {email}. The user gets back in by email, or with `janua users password-link`."
            )
        }),
        UsersCommand::PasswordLink(user) => user.print_password_link(),
        UsersCommand::Welcome(User { user, target }) => target.run(async |node| {
            let id = lookup::user_id(node, user).await?;
            node.call(Method::POST, &format!("{PATH}/{id}/welcome"), None).await?;
            Ok((json!({ "id": id }), format!("The welcome mail to {user} is on its way.\n")))
        }),
        UsersCommand::Require(request) => require(request),
        UsersCommand::Impersonate(request) => request.print(),
        UsersCommand::Import(import) => import::run(import),
        UsersCommand::Export { allow_lost_factors, target } => export(target, *allow_lost_factors),
    }
}

fn create(new: &Create) -> Result<(), Failure> {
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
    new.target.run(async |node| {
        let user = node.call(Method::POST, PATH, Some(body)).await?;
        let sentence = format!("Created {} as {}.\n", login_name(&user), text(&user["id"]));
        Ok((user, sentence))
    })
}

fn require(Require { user: User { user, target }, actions }: &Require) -> Result<(), Failure> {
    target.run(async |node| {
        let path = format!("{PATH}/{}", lookup::user_id(node, user).await?);
        let body = json!({ "requiredActions": actions });
        let changed = node.call(Method::PATCH, &path, Some(body)).await?;
        let list = if actions.is_empty() { "none".into() } else { actions.join(", ") };
        Ok((changed, format!("Required actions of {user}: {list}.\n")))
    })
}

fn export(target: &Target, allows_lost_factors: bool) -> Result<(), Failure> {
    let (node, path) = (target.node()?, format!("/admin/tenants/{}/users/export", target.tenant));
    let (mut cursor, mut count, mut suspended) = (Value::Null, 0, 0);
    block_on(async {
        loop {
            let body = json!({ "cursor": cursor, "allowLostFactors": allows_lost_factors });
            let page =
                node.data_with_retries(|| node.request(Method::POST, &path).json(&body)).await?;
            let users = page["users"].as_array().map_or(&[][..], Vec::as_slice);
            print(&String::from_iter(users.iter().map(|user| user.to_string() + "\n")))?;
            (cursor, count) = (page["nextCursor"].clone(), count + users.len());
            suspended += users.iter().filter(|user| user["suspendOnce"] == true).count();
            if cursor.is_null() {
                if suspended > 0 {
                    print_error(&format!(
                        "Users who lose a required passkey, and arrive suspended: {suspended}. \
                         Release each with `janua users reactivate USER`."
                    ));
                }
                print_error(&format!(
                    "Users exported: {count}. The output contains credentials; keep it secret."
                ));
                return Ok(());
            }
        }
    })
}

impl List {
    fn print(&self) -> Result<(), Failure> {
        let filters = [("search", self.search.as_deref()), ("status", self.status.as_deref())];
        let users = block_on(self.target.node()?.list(PATH, &filters, self.limit))?;
        let is_filtered = filters.iter().any(|(_, value)| value.is_some());
        let empty = if is_filtered { "No user matches." } else { "The tenant has no users." };
        let (object, text) = table::of_list("users", &users, COLUMNS, empty);
        print_result(self.target.json, &object, &text)
    }
}

impl Impersonate {
    fn print(&self) -> Result<(), Failure> {
        let User { user, target } = &self.user;
        let node = target.node()?;
        let body =
            json!({ "reason": self.reason, "ttl": self.ttl, "redirectUrl": self.redirect_url });
        let link = block_on(async {
            let path = format!("{PATH}/{}/impersonations", lookup::user_id(&node, user).await?);
            node.data(node.request(Method::POST, &path).json(&body)).await
        })?;
        print_result(target.json, &link, &(text(&link["url"]) + "\n"))
    }
}

impl User {
    fn print(&self) -> Result<(), Failure> {
        let user = block_on(lookup::user(&self.target.node()?, &self.user))?;
        let first = [
            "id",
            "email",
            "username",
            "firstName",
            "lastName",
            "status",
            "lockedUntil",
            "mfaEnabled",
        ];
        print_result(self.target.json, &user, &table::of_fields(&user, &first))
    }

    /// Calls `/users/{id}/{action}`, and prints the changed user or the sentence that `done` returns for the address.
    fn change(
        &self,
        method: Method,
        action: &str,
        done: fn(&str) -> String,
    ) -> Result<(), Failure> {
        let user = self.call(method, action)?;
        print_result(self.target.json, &user, &(done(&login_name(&user)) + "\n"))
    }

    fn print_password_link(&self) -> Result<(), Failure> {
        let link = self.call(Method::POST, "password-link")?;
        print_result(self.target.json, &link, &(text(&link["url"]) + "\n"))
    }

    fn call(&self, method: Method, action: &str) -> Result<Value, Failure> {
        let node = self.target.node()?;
        block_on(async {
            let id = lookup::user_id(&node, &self.user).await?;
            node.data(node.request(method, &format!("{PATH}/{id}/{action}"))).await
        })
    }
}

/// Returns the first and the last name.
pub fn full_name(user: &Value) -> String {
    let names = [&user["firstName"], &user["lastName"]].into_iter().filter(|name| name.is_string());
    names.map(text).collect::<Vec<_>>().join(" ")
}

/// Returns the email address, else the username.
pub fn login_name(user: &Value) -> String {
    text(&user[if user["email"].is_string() { "email" } else { "username" }])
}
