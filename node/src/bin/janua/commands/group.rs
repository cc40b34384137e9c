//! `janua group …`: the groups of a tenant.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::change::{Change, merge_patch};
use crate::commands::users::Person;
use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::table::{self, Column, text};

const COLUMNS: &[Column<Group>] = &[
    ("ID", |group| text(&group.id)),
    ("MEMBERS", |group| text(&group.member_count)),
    ("SOURCE", |group| text(&group.source)),
    ("NAME", |group| text(&group.name)),
];

const OF_USER: &[Column<Group>] = &[
    COLUMNS[0],
    COLUMNS[1],
    COLUMNS[2],
    ("INHERITED", |group| group.inherited.to_string()),
    COLUMNS[3],
];

const MEMBERS: &[Column<Member>] = &[
    ("ID", |member| text(&member.person.id)),
    ("EMAIL", |member| member.person.login_name()),
    ("EFFECTIVE", |member| text(&member.effective)),
    ("NAME", |member| member.person.full_name()),
];

/// A group of a tenant.
#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Group {
    pub id: String,
    pub name: String,
    pub source: String,
    pub member_of: Vec<String>,
    pub managed_by: Option<String>,
    pub member_count: u32,
    /// Only the list of a user's groups has it.
    #[serde(default)]
    pub inherited: bool,
}

/// A member of a group.
#[derive(Deserialize)]
struct Member {
    #[serde(flatten)]
    person: Person,
    effective: bool,
}

/// A page of a user's groups.
#[derive(Deserialize)]
struct UserGroups {
    effective: bool,
}

/// `janua group …`
#[derive(Debug, Subcommand)]
pub enum GroupCommand {
    /// Create a group
    #[command(
        after_help = "Example:\n  janua group create engineering --description 'All engineers'"
    )]
    Create {
        /// The name that applications receive in the claim `groups`
        name: String,
        /// A note for administrators
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// The id in another system
        #[arg(long, value_name = "ID")]
        external_id: Option<String>,
        /// Also make its members part of the group with this name or id; can be repeated
        #[arg(long, value_name = "GROUP")]
        member_of: Vec<String>,
    },
    /// List the groups
    List {
        /// Part of the name
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        /// List the groups of the user with this email address, username or id
        #[arg(long, conflicts_with = "search")]
        user: Option<String>,
    },
    /// Show a group
    Get {
        /// The group's name or id
        group: String,
    },
    /// Change the name, description, externalId or memberOf of a group
    #[command(
        after_help = "Examples:\n  janua group update engineering name=developers\n  janua group update backend --member-of engineering"
    )]
    Update {
        /// The group's name or id
        group: String,
        /// A field that `get` shows, and its new value as JSON or text
        #[arg(value_name = "KEY=VALUE", value_parser = Change::parse, required_unless_present = "member_of")]
        changes: Vec<Change>,
        /// Replace the groups that its members inherit; can be repeated. `memberOf=[]` removes all
        #[arg(long, value_name = "GROUP")]
        member_of: Vec<String>,
    },
    /// Delete a group, and revoke the access that it grants
    Delete {
        /// The group's name or id
        group: String,
    },
    /// List the members of a group
    Members {
        /// The group's name or id
        group: String,
    },
    /// Add a user to a group
    #[command(after_help = "Example:\n  janua group add engineering ada@example.com")]
    Add {
        /// The group's name or id
        group: String,
        /// The user's email address, username or id
        user: String,
    },
    /// Remove a user from a group
    Remove {
        /// The group's name or id
        group: String,
        /// The user's email address, username or id
        user: String,
    },
}

/// `janua group …`
pub fn run(command: &GroupCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        GroupCommand::Create { name, description, external_id, member_of } => {
            let mut body =
                json!({ "name": name, "description": description, "externalId": external_id });
            set_member_of(node, &mut body, member_of).await?;
            node.call(Method::POST, "/groups", Some(body)).await.map(table::of_resource)
        }
        GroupCommand::List { search, user } => {
            let path = match user {
                Some(user) => format!("/users/{}/groups", lookup::user_id(node, user).await?),
                None => "/groups".into(),
            };
            let groups = node.list(&path, &[("search", search.as_deref())], None).await?;
            let columns = if user.is_some() { OF_USER } else { COLUMNS };
            Ok(table::of_list("groups", &groups, columns, "No group was found."))
        }
        GroupCommand::Get { group } => {
            node.call(Method::GET, &path(node, group).await?, None).await.map(table::of_resource)
        }
        GroupCommand::Update { group, changes, member_of } => {
            let mut patch = merge_patch(changes)?;
            let path = path(node, group).await?;
            set_member_of(node, &mut patch, member_of).await?;
            node.call(Method::PATCH, &path, Some(patch)).await.map(table::of_resource)
        }
        GroupCommand::Delete { group } => {
            let id = lookup::group_id(node, group).await?;
            node.delete(&format!("/groups/{id}")).await?;
            Ok(table::of_deletion("group", &id))
        }
        GroupCommand::Members { group } => {
            let members = node.list(&(path(node, group).await? + "/members"), &[], None).await?;
            Ok(table::of_list("members", &members, MEMBERS, "The group has no members."))
        }
        GroupCommand::Add { group, user } => {
            let (group_id, user_id) = set_member(node, Method::PUT, group, user).await?;
            let path = format!("/users/{user_id}/groups?limit=1");
            let UserGroups { effective } = node.call(Method::GET, &path, None).await?;
            let result = json!({ "groupId": group_id, "userId": user_id, "effective": effective });
            let note = if effective {
                ""
            } else {
                " The membership counts once the user has verified the email address."
            };
            Ok((result, format!("Added {user} to {group}.{note}\n")))
        }
        GroupCommand::Remove { group, user } => {
            let (group_id, user_id) = set_member(node, Method::DELETE, group, user).await?;
            let remaining = node.list(&format!("/users/{user_id}/groups"), &[], None).await?;
            let givers = names_of_givers(&remaining.items, &group_id).join(", ");
            let result =
                json!({ "groupId": group_id, "userId": user_id, "inherited": !givers.is_empty() });
            let message = if givers.is_empty() {
                format!("Removed {user} from {group}.\n")
            } else {
                format!(
                    "{user} has no direct membership now, \
                     but still inherits {group} from {givers}.\n"
                )
            };
            Ok((result, message))
        }
    })
}

/// Returns the names of the groups that have `id` in their `memberOf`.
fn names_of_givers(groups: &[Group], id: &str) -> Vec<String> {
    groups
        .iter()
        .filter(|group| group.member_of.iter().any(|parent| parent == id))
        .map(|group| text(&group.name))
        .collect()
}

/// Adds the groups of `--member-of` to a request.
async fn set_member_of(
    node: &OperatorClient,
    body: &mut Value,
    groups: &[String],
) -> Result<(), Failure> {
    let mut ids = body["memberOf"].as_array().cloned().unwrap_or_default();
    for group in groups {
        ids.push(lookup::group_id(node, group).await?.into());
    }
    if !groups.is_empty() {
        body["memberOf"] = ids.into();
    }
    Ok(())
}

async fn path(node: &OperatorClient, group: &str) -> Result<String, Failure> {
    Ok(format!("/groups/{}", lookup::group_id(node, group).await?))
}

/// Adds or removes a member. Returns the ids of the group and of the user.
async fn set_member(
    node: &OperatorClient,
    method: Method,
    group: &str,
    user: &str,
) -> Result<(String, String), Failure> {
    let group = lookup::group_id(node, group).await?;
    let user = lookup::user_id(node, user).await?;
    node.call::<Value>(method, &format!("/groups/{group}/members/{user}"), None).await?;
    Ok((group, user))
}
