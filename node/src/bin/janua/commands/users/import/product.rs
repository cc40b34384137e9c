//! The part of an import that comes from the API of a source: organizations, roles and members.

use std::collections::HashSet;

use janua_importers::api::{auth0, clerk, workos};
use janua_importers::export::Export;
use janua_importers::product::{Destination, Members, PresentOrganizations};
use janua_importers::user::{Code, ExportedUser, Problem};

use super::absent::AbsentUsers;
use super::batches::Batches;
use super::replies::CurrentTenant;
use super::source_api::SourceApi;
use super::upload::Upload;
use super::{Import, SourceName, organizations};
use crate::commands::hook::Hook;
use crate::failure::Failure;

/// A product on its way into a tenant.
pub struct ProductImport {
    members: Members,
    present: PresentOrganizations,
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
        let present = organizations::present(upload, tenant).await?;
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
        Ok(Self { present, members, seen: HashSet::new() })
    }

    /// Adds the memberships to a user of the export, unless an earlier one has the same id.
    pub fn complete(&mut self, user: &mut ExportedUser) {
        if self.seen.insert(user.line.external_id.clone()) {
            self.members.complete(user);
        }
    }

    /// Updates the accounts that the export lacks, and reports the remaining differences.
    pub async fn finish(
        mut self,
        upload: &Upload,
        absent: AbsentUsers,
        mut batches: Batches<'_>,
    ) -> Result<(), Failure> {
        absent.push(Some(&mut self.members), &mut batches).await?;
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
