//! `janua organization …`: the organizations of a tenant.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::change::{Change, merge_patch, require_known};
use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::table::{self, Column, text};

/// The fields that `update` changes.
const KEYS: &str = "name slug domain logo plan subscriptionStatus storageQuota externalId metadata \
    features maxMembers settings.allowedDomains settings.allowedIpRanges settings.mfaRequired \
    settings.sessionTimeout settings.ssoFallback settings.ssoRequired";

const COLUMNS: &[Column<Organization>] = &[
    ("SLUG", |organization| text(&organization.slug)),
    ("ID", |organization| text(&organization.id)),
    ("MEMBERS", |organization| text(&organization.member_count)),
    ("PLAN", |organization| text(&organization.plan)),
    ("NAME", |organization| text(&organization.name)),
];

/// An organization in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Organization {
    pub slug: String,
    pub id: String,
    pub member_count: u32,
    plan: String,
    name: String,
}

/// `janua organization …`
#[derive(Debug, Subcommand)]
pub enum OrganizationCommand {
    /// Create an organization
    #[command(after_help = "Example:\n  janua organization create Acme --owner ada@example.com")]
    Create {
        /// Display name
        name: String,
        /// Its name in commands and URLs [default: derived from the name]
        #[arg(long, value_name = "SLUG")]
        slug: Option<String>,
        /// Email address, username or id of its owner
        #[arg(long, value_name = "USER")]
        owner: Option<String>,
    },
    /// List the organizations
    List {
        /// Part of the name or slug
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
    },
    /// Show an organization and its rules
    Get {
        /// The organization's slug or id
        organization: String,
    },
    /// Change an organization or its rules
    #[command(after_help = "Example:\n  janua organization update acme settings.ssoRequired=false")]
    Update {
        /// The organization's slug or id
        organization: String,
        /// A field that `get` shows, and its new value as JSON or text
        #[arg(value_name = "KEY=VALUE", value_parser = Change::parse, required = true)]
        changes: Vec<Change>,
    },
    /// Delete an organization with its roles and connections; its members keep their accounts
    Delete {
        /// The organization's slug or id
        organization: String,
    },
}

/// `janua organization …`
pub fn run(command: &OrganizationCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        OrganizationCommand::Create { name, slug, owner } => {
            let owner = match owner {
                Some(owner) => Some(lookup::grantee_id(node, owner).await?),
                None => None,
            };
            let body = json!({ "name": name, "slug": slug, "ownerId": owner });
            node.call(Method::POST, "/organizations", Some(body)).await.map(table::of_resource)
        }
        OrganizationCommand::List { search } => {
            let found = node.list("/organizations", &[("search", search.as_deref())], None).await?;
            Ok(table::of_list("organizations", &found, COLUMNS, "No organization was found."))
        }
        OrganizationCommand::Get { organization } => {
            let path = path(node, organization).await?;
            node.call(Method::GET, &path, None).await.map(table::of_resource)
        }
        OrganizationCommand::Update { organization, changes } => {
            require_known(changes, KEYS)?;
            let patch = merge_patch(changes)?;
            let path = path(node, organization).await?;
            node.call(Method::PATCH, &path, Some(patch)).await.map(table::of_resource)
        }
        OrganizationCommand::Delete { organization } => {
            let id = lookup::organization_id(node, organization).await?;
            node.delete(&format!("/organizations/{id}")).await?;
            Ok(table::of_deletion("organization", &id))
        }
    })
}

/// Returns the path of an organization in the API.
pub async fn path(node: &OperatorClient, organization: &str) -> Result<String, Failure> {
    Ok(format!("/organizations/{}", lookup::organization_id(node, organization).await?))
}
