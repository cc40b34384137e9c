//! The parts that the setup page and the page of an owner share: the state of the directory, and the form that maps
//! groups to roles.

pub(crate) mod owner_page;

use janua_actors::request::context::Context;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_http::error::{Detail, Error};
use janua_identity::roles::Roles;
use janua_pages::organizations::members::{Choice, choices};
use janua_pages::page::Page;
use janua_pages::texts::{SetupTexts, fill};
use janua_pages::time::Time;
use janua_provisioning_actors::group_roles::{DirectoryOverview, GroupRoles};
use janua_state::identity::roles::RoleId;
use janua_state::identity::single_sign_on::Connection;

/// Actions of the form.
pub(crate) const MAP: &str = "map-group";
pub(crate) const UNMAP: &str = "unmap-group";

/// The submitted fields of the form.
#[derive(Clone, Copy)]
pub(crate) struct MappingChange<'a> {
    pub(crate) action: &'a str,
    pub(crate) group: &'a str,
    pub(crate) role: &'a str,
}

impl MappingChange<'_> {
    /// Changes the mapping of a connection.
    pub(crate) async fn apply(
        self,
        page: &Page,
        context: &Context,
        connection: ConnectionId,
    ) -> Result<(), Error> {
        let (group, role) = match self.action {
            MAP => {
                let roles = mappable_roles(page, context.organization()?).await?;
                let role = roles.iter().find(|role| role.value == self.role).ok_or_else(|| {
                    Error::invalid(vec![Detail::new("roleMapping", "must give a role but owner")])
                })?;
                (self.group.trim(), Some(role.id))
            }
            UNMAP => (self.group, None),
            _ => return Err(Error::not_found()),
        };
        Ok(GroupRoles::of(&page.owner).set(context, connection, group, role).await?)
    }
}

/// Returns the message that follows an action of the form.
pub(crate) fn confirmation<'a>(action: &str, t: &'a SetupTexts) -> Option<&'a str> {
    match action {
        MAP => Some(&t.group_mapped),
        UNMAP => Some(&t.group_unmapped),
        _ => None,
    }
}

async fn mappable_roles(page: &Page, organization: OrganizationId) -> Result<Vec<Choice>, Error> {
    let mut roles = choices(&Roles::of(&page.owner).list(organization).await?, &page.frame.t);
    roles.retain(|role| role.id != RoleId::OWNER);
    Ok(roles)
}

/// The roles and the directory of an organization.
pub(crate) struct Groups<'a> {
    t: &'a SetupTexts,
    pub(crate) roles: Vec<Choice>,
    /// `None` if the page does not offer the directory.
    pub(crate) directory: Option<DirectoryOverview>,
}

/// The form of one connection.
pub(crate) struct MappingForm<'a> {
    pub(crate) connection: &'a Connection,
    /// The field that identifies the setup link or the organization, with its value.
    pub(crate) origin: (&'static str, String),
    /// The values that the page has rejected.
    pub(crate) rejected: Option<MappingChange<'a>>,
}

impl<'a> Groups<'a> {
    pub(crate) async fn of(
        page: &'a Page,
        organization: OrganizationId,
        offers_directory: bool,
    ) -> Result<Self, Error> {
        let directory = if offers_directory {
            Some(GroupRoles::of(&page.owner).directory(organization).await?)
        } else {
            None
        };
        let roles = mappable_roles(page, organization).await?;
        Ok(Self { t: &page.frame.t.setup, roles, directory })
    }

    /// Returns the display name of a role.
    pub(crate) fn title(&self, id: &RoleId) -> &str {
        let role = self.roles.iter().find(|role| role.id == *id);
        role.map_or(&self.t.roles_deleted, |role| &role.title)
    }

    /// Returns the sentence about the default role of a connection. A deleted one gives `viewer`.
    pub(crate) fn default_role(&self, connection: &Connection) -> String {
        let exists = self.roles.iter().any(|role| role.id == connection.default_role);
        let role = if exists { connection.default_role } else { RoleId::VIEWER };
        fill(&self.t.roles_default, "role", self.title(&role))
    }

    /// Returns the time of the last request of the directory.
    pub(crate) fn last_request(&self) -> Option<Time> {
        self.directory.as_ref()?.state.last_request.map(Time)
    }

    /// Returns the text about the groups of the directory that the page does not list.
    pub(crate) fn unlisted(&self) -> Option<String> {
        let DirectoryOverview { state, groups, .. } = self.directory.as_ref()?;
        let number = (state.groups as usize).saturating_sub(groups.len());
        (number > 0).then(|| fill(&self.t.directory_groups_more, "number", &number.to_string()))
    }
}

impl MappingForm<'_> {
    /// Returns the value of the field `group`.
    pub(crate) fn group(&self) -> &str {
        self.rejected.map_or("", |change| change.group)
    }

    /// Returns the value of the field `role`.
    pub(crate) fn role(&self) -> &str {
        self.rejected.map_or("member", |change| change.role)
    }
}
