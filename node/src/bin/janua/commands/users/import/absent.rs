//! The users of earlier imports whom an export lacks.

use std::collections::BTreeMap;

use janua_base::ids::UserId;
use janua_importers::export::Export;
use janua_importers::lines::ExportedLine;
use janua_importers::product::Members;
use janua_importers::user::{Code, DELETED, ExportedUser, ImportLine, Problem};
use serde_json::json;

use super::batches::Batches;
use super::replies::ImportedUser;
use crate::failure::Failure;

const DELETED_AT_SOURCE: &str = "The source no longer has this user. With --overwrite, the import suspends the account, and ends its memberships";

/// The imported users whom an export lacks.
#[derive(Default)]
pub struct AbsentUsers {
    by_former_id: BTreeMap<String, ImportedUser>,
    /// True if the export is complete, so that the source has deleted them.
    are_deleted: bool,
}

impl AbsentUsers {
    /// Compares the users of earlier imports with an export.
    ///
    /// # Errors
    /// The import would suspend more than half of them.
    pub fn find(
        imported: Vec<ImportedUser>,
        export: &mut Export,
        overwrites: bool,
    ) -> Result<Self, Failure> {
        // An id of Janua belongs to no other source.
        let users = imported.into_iter().filter(|it| !it.former_id.starts_with(UserId::PREFIX));
        let mut absent = BTreeMap::from_iter(users.map(|user| (user.former_id.clone(), user)));
        let total = absent.len();
        if total > 0 {
            for id in export.user_ids()? {
                absent.remove(&id);
            }
        }
        let are_deleted = export.tenant.has_all_users;
        if overwrites && are_deleted && absent.len() * 2 > total {
            return Err(Failure::Usage(format!(
                "the source lacks {} of the {total} imported users, so the files or JANUA_SOURCE_KEY may belong to another instance. \
                 Nothing was written. If they were really deleted, delete them in Janua first",
                absent.len()
            )));
        }
        Ok(Self { by_former_id: absent, are_deleted })
    }

    pub fn is_empty(&self) -> bool {
        self.by_former_id.is_empty()
    }

    /// Adds a line for each user who is deleted, or whose memberships the source's API has.
    pub async fn push(
        self,
        mut members: Option<&mut Members>,
        batches: &mut Batches<'_>,
    ) -> Result<(), Failure> {
        for (id, ImportedUser { email, username, organizations, .. }) in self.by_former_id {
            let mut user = ExportedUser::from(ImportLine {
                external_id: id.clone(),
                email: email.clone(),
                ..ImportLine::default()
            });
            let mut is_member = false;
            if let Some(members) = &mut members {
                let mut former_ids = organizations.iter().filter_map(|it| it.former_id.as_ref());
                is_member = members.has_member(&id)
                    || former_ids.any(|id| members.organizations.contains(id));
                members.complete(&mut user);
            }
            let memberships = user.line.memberships.unwrap_or_default();
            let line = json!({
                "formerId": id,
                "email": email,
                "username": username,
                "memberships": memberships,
                "ssoOnly": user.line.sso_only.filter(|is_set| *is_set),
                "suspendFor": self.are_deleted.then_some([DELETED]),
            });
            if self.are_deleted {
                let problem = Problem::new(Code::Deleted, DELETED_AT_SOURCE);
                batches.summary.add_problems(&id, email.as_deref(), vec![problem]);
            }
            if self.are_deleted || is_member {
                batches.push(ExportedLine::new(&line, user.problems)).await?;
            }
        }
        Ok(())
    }
}
