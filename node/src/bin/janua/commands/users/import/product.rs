//! The part of an import that comes from the API of a source: organizations, roles, and users who were deleted there.

use std::collections::{BTreeMap, HashSet};

use janua_importers::api::{auth0, clerk, workos};
use janua_importers::export::Export;
use janua_importers::lines::ExportedLine;
use janua_importers::product::{Destination, Members, PresentOrganizations};
use janua_importers::user::{Code, DELETED, ExportedUser, ImportLine, Problem};
use serde_json::json;

use super::batches::Batches;
use super::replies::{CurrentTenant, ImportedUser};
use super::source_api::SourceApi;
use super::upload::Upload;
use super::{Import, SourceName, organizations};
use crate::commands::hook::Hook;
use crate::failure::Failure;

const DELETED_AT_SOURCE: &str = "The source no longer has this user. With --overwrite, the import suspends the account, and ends its memberships";

/// A product on its way into a tenant.
pub struct ProductImport {
    members: Members,
    present: PresentOrganizations,
    /// The users of earlier imports that the export lacks, by their former ids.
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
        let imported = upload.imported_users(tenant).await?;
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
        let total = imported.len();
        let mut absent =
            BTreeMap::from_iter(imported.into_iter().map(|user| (user.former_id.clone(), user)));
        for id in export.user_ids()? {
            absent.remove(&id);
        }
        if upload.overwrites && members.has_all_users && absent.len() * 2 > total {
            return Err(Failure::Usage(format!(
                "the source lacks {} of the {total} imported users, so JANUA_SOURCE_KEY may belong to another instance. \
                 Nothing was written. If they were really deleted, delete them in Janua first",
                absent.len()
            )));
        }
        Ok(Self { present, members, absent, seen: HashSet::new() })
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
        mut batches: Batches<'_>,
    ) -> Result<(), Failure> {
        for (id, ImportedUser { email, username, organizations, .. }) in self.absent {
            let mut former_ids = organizations.iter().filter_map(|it| it.former_id.as_ref());
            let is_member = self.members.has_member(&id)
                || former_ids.any(|id| self.members.organizations.contains(id));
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
                "suspendFor": is_deleted.then_some([DELETED]),
            });
            if is_deleted {
                let problem = Problem::new(Code::Deleted, DELETED_AT_SOURCE);
                batches.summary.add_problems(&id, email.as_deref(), vec![problem]);
            }
            if is_deleted || is_member {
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
