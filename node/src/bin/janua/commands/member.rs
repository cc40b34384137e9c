//! `janua member …`: the members of an organization.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::commands::organization;
use crate::commands::users::Person;
use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::table::{self, Column, text};

const COLUMNS: &[Column<Member>] = &[
    ("ID", |member| text(&member.person.id)),
    ("EMAIL", |member| member.person.login_name()),
    ("ROLE", |member| table::joined(&member.roles)),
    ("STATUS", |member| text(&member.status)),
    ("NAME", |member| member.person.full_name()),
];

/// A member of an organization.
#[derive(Deserialize)]
struct Member {
    #[serde(flatten)]
    person: Person,
    roles: Vec<String>,
    status: String,
}

/// `janua member …`
#[derive(Debug, Subcommand)]
pub enum MemberCommand {
    /// List the members of an organization
    List {
        /// The organization's slug or id
        organization: String,
    },
    /// Send an invitation to an organization by email
    #[command(after_help = "Example:\n  janua member invite acme ada@example.com --role admin")]
    Invite {
        /// The organization's slug or id
        organization: String,
        /// The email address to invite
        email: String,
        /// owner, admin, member, viewer, the key of a tenant role or the id of a custom role
        #[arg(long, default_value = "member")]
        role: String,
        /// The page of your application to open after the invitation is accepted
        #[arg(long, value_name = "URL")]
        redirect_url: Option<String>,
    },
    /// Add a user to an organization, without an invitation
    #[command(after_help = "Example:\n  janua member add acme ada@example.com --role admin")]
    Add {
        /// The organization's slug or id
        organization: String,
        /// The user's email address, username or id
        user: String,
        /// owner, admin, member, viewer, the key of a tenant role or the id of a custom role
        #[arg(long, default_value = "member")]
        role: String,
    },
    /// Change the role of a member
    SetRole {
        /// The organization's slug or id
        organization: String,
        /// The user's email address, username or id
        user: String,
        /// owner, admin, member, viewer, the key of a tenant role or the id of a custom role
        role: String,
    },
    /// Remove a member; the account remains
    Remove {
        /// The organization's slug or id
        organization: String,
        /// The user's email address, username or id
        user: String,
    },
}

/// `janua member …`
pub fn run(command: &MemberCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        MemberCommand::List { organization } => {
            let members = node.list(&path(node, organization).await?, &[], None).await?;
            Ok(table::of_list("members", &members, COLUMNS, "The organization has no members."))
        }
        MemberCommand::Invite { organization, email, role, redirect_url } => {
            let path = organization::path(node, organization).await? + "/invites";
            let body = json!({ "email": email, "role": role, "redirectUrl": redirect_url });
            let invitation = node.call(Method::POST, &path, Some(body)).await?;
            Ok((invitation, format!("Invited {email} to {organization} as {role}.\n")))
        }
        MemberCommand::Add { organization, user, role } => {
            let body = json!({ "userId": lookup::grantee_id(node, user).await?, "role": role });
            let member =
                node.call(Method::POST, &path(node, organization).await?, Some(body)).await?;
            Ok((member, format!("Added {user} to {organization} as {role}.\n")))
        }
        MemberCommand::SetRole { organization, user, role } => {
            let id = lookup::grantee_id(node, user).await?;
            let path = format!("{}/{id}/role", path(node, organization).await?);
            let member = node.call(Method::POST, &path, Some(json!({ "role": role }))).await?;
            Ok((member, format!("{user} now has the role {role} in {organization}.\n")))
        }
        MemberCommand::Remove { organization, user } => {
            let id = lookup::user_id(node, user).await?;
            let path = format!("{}/{id}", path(node, organization).await?);
            node.delete(&path).await?;
            Ok((
                json!({ "id": id, "removed": true }),
                format!("Removed {user} from {organization}.\n"),
            ))
        }
    })
}

async fn path(node: &OperatorClient, organization: &str) -> Result<String, Failure> {
    Ok(organization::path(node, organization).await? + "/members")
}
