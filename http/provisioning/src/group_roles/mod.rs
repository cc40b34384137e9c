//! The parts that the setup page and the page of an owner share: the state of the directory, and the forms of the role
//! mapping.

pub(crate) mod owner_page;

use janua_actors::request::context::Context;
use janua_base::ids::OrganizationId;
use janua_http::error::{Detail, Error};
use janua_identity::previews::Previews;
use janua_identity::role_mapping::RoleMappings;
use janua_identity::roles::Roles;
use janua_pages::organizations::members::{Choice, choices};
use janua_pages::page::Page;
use janua_pages::texts::{SetupTexts, Texts, fill};
use janua_pages::time::Time;
use janua_provisioning_actors::directory_overview::DirectoryOverview;
use janua_state::identity::role_mapping::{RoleMapping, SetRoleMapping};
use janua_state::identity::roles::RoleId;

/// Actions of the forms.
pub(crate) const MAP: &str = "map-group";
pub(crate) const UNMAP: &str = "unmap-group";
pub(crate) const SET_DEFAULT: &str = "set-default-role";

/// The submitted fields of the forms.
#[derive(Clone, Copy)]
pub(crate) struct MappingChange<'a> {
    pub(crate) action: &'a str,
    pub(crate) group: &'a str,
    pub(crate) role: &'a str,
    pub(crate) default_role: &'a str,
}

impl MappingChange<'_> {
    /// Changes the mapping of the organization of the request.
    pub(crate) async fn apply(self, page: &Page, context: &Context) -> Result<(), Error> {
        let mappings = RoleMappings::of(&page.owner);
        let mut groups = mappings.get(context.organization()?).await?.groups;
        let change = match self.action {
            MAP => {
                groups.insert(self.new_group()?.into(), find_role(page, context, self.role).await?);
                SetRoleMapping { default_role: None, groups: Some(groups) }
            }
            UNMAP => {
                groups.remove(self.group);
                SetRoleMapping { default_role: None, groups: Some(groups) }
            }
            SET_DEFAULT => {
                let default_role = Some(find_role(page, context, self.default_role).await?);
                SetRoleMapping { default_role, groups: None }
            }
            _ => return Err(Error::not_found()),
        };
        page.require_accepted(
            &Previews::of(&page.owner).run(context, change.clone()).await?,
            None,
        )?;
        mappings.set(context, change).await?;
        Ok(())
    }

    fn new_group(&self) -> Result<&str, Error> {
        let group = self.group.trim();
        if group.is_empty() {
            return Err(Error::invalid(vec![Detail::missing("group")]));
        }
        if group.len() > RoleMapping::MAX_NAME_LENGTH {
            return Err(Error::invalid(vec![Detail::new("group", "is too long")]));
        }
        Ok(group)
    }
}

/// Returns the message that follows an action of the forms.
pub(crate) fn confirmation<'a>(action: &str, t: &'a SetupTexts) -> Option<&'a str> {
    match action {
        MAP => Some(&t.group_mapped),
        UNMAP => Some(&t.group_unmapped),
        SET_DEFAULT => Some(&t.default_role_saved),
        _ => None,
    }
}

async fn mappable_roles(page: &Page, organization: OrganizationId) -> Result<Vec<Choice>, Error> {
    let mut roles = choices(&Roles::of(&page.owner).list(organization).await?, &page.frame.t);
    roles.retain(|role| role.id != RoleId::OWNER);
    Ok(roles)
}

/// Returns the role that a menu of the forms offers with this value.
async fn find_role(page: &Page, context: &Context, value: &str) -> Result<RoleId, Error> {
    let roles = mappable_roles(page, context.organization()?).await?;
    let found = roles.iter().find(|role| role.value == value).map(|role| role.id);
    found.ok_or_else(|| Error::invalid(vec![Detail::new("mappedRole", "must be a role but owner")]))
}

/// The roles, the role mapping and the directory of an organization.
pub(crate) struct Groups<'a> {
    t: &'a Texts,
    pub(crate) roles: Vec<Choice>,
    pub(crate) mapping: RoleMapping,
    /// `None` if the page does not offer the directory.
    pub(crate) directory: Option<DirectoryOverview>,
}

/// The forms of the mapping.
pub(crate) struct MappingForm<'a> {
    /// The field that identifies the setup link or the organization, with its value.
    pub(crate) origin: (&'static str, String),
    /// The submitted values. The page shows them only after it has rejected them.
    pub(crate) submitted: MappingChange<'a>,
}

impl<'a> Groups<'a> {
    pub(crate) async fn of(
        page: &'a Page,
        organization: OrganizationId,
        offers_directory: bool,
    ) -> Result<Self, Error> {
        let directory = if offers_directory {
            Some(DirectoryOverview::read(&page.owner, organization).await?)
        } else {
            None
        };
        let roles = mappable_roles(page, organization).await?;
        let mapping = RoleMappings::of(&page.owner).get(organization).await?;
        Ok(Self { t: &page.frame.t, roles, mapping, directory })
    }

    /// Returns the display name of a role.
    pub(crate) fn title(&self, id: &RoleId) -> &str {
        let role = self.roles.iter().find(|role| role.id == *id);
        let other =
            if *id == RoleId::OWNER { &self.t.role_owner } else { &self.t.setup.roles_deleted };
        role.map_or(other, |role| &role.title)
    }

    /// Returns the display names of several roles.
    pub(crate) fn titles(&self, ids: &[RoleId]) -> String {
        Vec::from_iter(ids.iter().map(|id| self.title(id))).join(", ")
    }

    /// True if the directory has a group. The groups of logins then do not count.
    pub(crate) fn uses_directory(&self) -> bool {
        self.directory.as_ref().is_some_and(|directory| directory.state.groups > 0)
    }

    /// Returns the time of the last request of the directory.
    pub(crate) fn last_request(&self) -> Option<Time> {
        self.directory.as_ref()?.state.last_request.map(Time)
    }

    /// Returns the text about the groups of the directory that the page does not list.
    pub(crate) fn unlisted(&self) -> Option<String> {
        let DirectoryOverview { state, groups, .. } = self.directory.as_ref()?;
        let number = (state.groups as usize).saturating_sub(groups.len());
        (number > 0)
            .then(|| fill(&self.t.setup.directory_groups_more, "number", &number.to_string()))
    }
}

impl MappingForm<'_> {
    /// True if the page has rejected a new entry.
    pub(crate) fn is_entry_rejected(&self) -> bool {
        self.submitted.action == MAP
    }

    /// True if the page has rejected a default role.
    pub(crate) fn is_default_rejected(&self) -> bool {
        self.submitted.action == SET_DEFAULT
    }

    /// Returns the value of the field `group`.
    pub(crate) fn group(&self) -> &str {
        if self.is_entry_rejected() { self.submitted.group } else { "" }
    }

    /// Returns the value of the field `role`.
    pub(crate) fn role(&self) -> &str {
        if self.is_entry_rejected() { self.submitted.role } else { "member" }
    }
}
