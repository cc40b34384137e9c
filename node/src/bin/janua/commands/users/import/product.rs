//! The part of an import that comes from the API of a source: organizations, roles, and users who were deleted there.

use std::collections::{BTreeMap, HashSet};

use janua_base::ids::OrganizationId;
use janua_importers::api::{auth0, clerk, workos};
use janua_importers::export::Export;
use janua_importers::lines::ExportedLine;
use janua_importers::product::{Destination, Members, PresentOrganizations};
use janua_importers::user::{Code, ExportedUser, ImportLine, Problem};
use reqwest::Method;
use serde_json::json;

use super::batches::Batches;
use super::replies::{CurrentTenant, ImportedUser};
use super::source_api::SourceApi;
use super::upload::Upload;
use super::{Import, SourceName};
use crate::commands::hook::Hook;
use crate::commands::users::export::Page;
use crate::failure::Failure;

const DELETED: &str = "The source no longer has this user. The import ends the imported memberships, and suspends the account unless you have released it";
const DELETED_OUTSIDE: &str = "The source does not have this user. The import leaves the account as it is, because it is in none of the source's organizations. Unless an earlier import has suspended it, it can still sign in";

/// A product on its way into a tenant.
pub struct ProductImport {
    members: Members,
    present: PresentOrganizations,
    /// The users of earlier imports that the export has not had so far, by their former ids.
    absent: BTreeMap<String, ImportedUser>,
    seen: HashSet<String>,
}

impl ProductImport {
    /// Reads the whole API, and adds its users and lines to the export. It writes nothing to the tenant.
    pub async fn read(
        command: &Import,
        api: &SourceApi,
        upload: &Upload,
        tenant: &CurrentTenant,
        export: &mut Export,
    ) -> Result<Self, Failure> {
        // This list comes first: the source has each of its users, unless it has deleted them.
        let imported = upload.imported_users(tenant).await?.into_iter();
        let present = present_organizations(upload, tenant).await?;
        let hooks = upload.node.list::<Hook>("/hooks", &[], None).await?.items;
        let has_password_hook = hooks.iter().any(|hook| hook.point == "password" && hook.enabled);
        let product = tokio::task::block_in_place(|| match command.from {
            SourceName::Clerk => clerk::read(api, export),
            SourceName::Workos => workos::read(api, export, has_password_hook),
            _ => auth0::read(api, &mut export.tenant.notes),
        })?;
        let destination = destination(upload).await?;
        let members =
            product.translate(&destination, &present, &command.owner_roles, &mut export.tenant)?;
        export.tenant.notes.decisions.extend(members.rights.limited_managers(&destination));
        Ok(Self {
            present,
            members,
            absent: imported.map(|user| (user.former_id.clone(), user)).collect(),
            seen: HashSet::new(),
        })
    }

    /// Adds the memberships to a user of the export, unless an earlier one has the same id.
    pub fn complete(&mut self, user: &mut ExportedUser) {
        self.absent.remove(&user.line.external_id);
        if self.seen.insert(user.line.external_id.clone()) {
            self.members.complete(user);
        }
    }

    /// Updates the accounts that the export lacks, and reports the remaining differences.
    pub async fn finish(
        mut self,
        upload: &Upload,
        mut batches: Batches<'_>,
    ) -> Result<(), Failure> {
        for (id, ImportedUser { email, username, organizations, .. }) in self.absent {
            let mut former_ids = organizations.iter().filter_map(|it| it.former_id.as_ref());
            let is_member = former_ids.any(|id| self.members.organizations.contains(id));
            let mut user = ExportedUser::from(ImportLine {
                external_id: id.clone(),
                email: email.clone(),
                ..ImportLine::default()
            });
            self.members.complete(&mut user);
            let memberships = user.line.memberships.unwrap_or_default();
            let is_deleted = self.members.has_all_users;
            let line = json!({
                "formerId": id,
                "email": email,
                "username": username,
                "memberships": memberships,
                "ssoOnly": user.line.sso_only.filter(|is_set| *is_set),
                "suspendFor": is_deleted.then_some(["deleted"]),
            });
            if is_deleted {
                let problem =
                    Problem::new(Code::Deleted, if is_member { DELETED } else { DELETED_OUTSIDE });
                batches.summary.add_problems(&id, email.as_deref(), vec![problem]);
            }
            if is_member || !memberships.is_empty() {
                batches.push(ExportedLine::new(&line, user.problems)).await?;
            }
        }
        batches.flush().await?;
        self.present
            .missing_in(&self.members.organizations)
            .for_each(|one| batches.summary.add_remarks(one));
        for id in self.members.remaining() {
            let problem = Problem::new(
                Code::MembershipLost,
                "The export lacks this member; export and import again",
            );
            batches.summary.add_problems(id, None, vec![problem]);
        }
        for resource in
            self.members.rights.differences(&destination(upload).await?, upload.is_dry_run)
        {
            batches.summary.add_remarks(resource);
        }
        Ok(())
    }
}

async fn destination(upload: &Upload) -> Result<Destination, Failure> {
    let permissions = upload.node.list("/permissions", &[], None).await?.items;
    Ok(Destination {
        permissions,
        roles: upload.node.list("/tenant/roles", &[], None).await?.items,
    })
}

/// Reads the first pages of an export, which have no users.
async fn present_organizations(
    upload: &Upload,
    tenant: &CurrentTenant,
) -> Result<PresentOrganizations, Failure> {
    let path = format!("/admin/tenants/{}/users/export", tenant.id);
    let mut present = PresentOrganizations::default();
    let mut cursor = None;
    loop {
        let body = json!({ "organizations": true, "cursor": cursor });
        let page: Page = upload.send(Method::POST, &path, |request| request.json(&body)).await?;
        present.extend(page.resources);
        cursor = page.next_cursor.filter(|next| next.starts_with(OrganizationId::PREFIX));
        if cursor.is_none() {
            return Ok(present);
        }
    }
}
