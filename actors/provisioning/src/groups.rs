//! Groups of the tenant, as the REST API manages them.

use std::ops::ControlFlow;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_provisioning_state::scim::{
    DeleteGroup, GroupUpdate, MemberChanges, SaveGroup, TenantGroup,
};
use janua_state::frame::command::{Command, Rejection};
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::view::View;
use janua_state::identity::groups::{
    Counter, Group, GroupId, GroupMember, Scope, is_reserved_name,
};
use janua_state::identity::role_mapping::Remapping;
use janua_state::identity::users::User;

use crate::scim::resource::{group_data, keep_equal, parse};

/// The number of attempts, if other requests change the same group.
const MAX_ATTEMPTS: usize = 8;

/// Fields of a group: `None` leaves one, `Some(None)` clears it.
#[derive(Debug, Clone, Default)]
pub struct GroupChanges {
    pub name: Option<String>,
    pub description: Option<Option<String>>,
    pub external_id: Option<Option<String>>,
    pub member_of: Option<Vec<String>>,
}

impl GroupChanges {
    /// Computes the command. Further attributes that SCIM has stored stay.
    pub fn command(
        &self,
        id: GroupId,
        expected: Option<String>,
    ) -> Result<SaveGroup, RequestError> {
        let stored = expected.as_deref().unwrap_or("{}");
        let mut attributes = parse(stored)?;
        if let Some(name) = self.name.as_deref().map(str::trim) {
            if name.is_empty() || is_reserved_name(name) {
                return Err(RequestError::field("name", "must not be empty or begin with org_"));
            }
            attributes.insert("displayName".into(), name.into());
        }
        if let Some(external_id) = self.external_id.clone() {
            attributes.remove("externalId");
            attributes.extend(external_id.map(|id| ("externalId".to_owned(), id.into())));
        }
        let mut data = group_data(attributes)?;
        keep_equal(&mut data.attributes, stored)?;
        let parse_ids = |ids: &[String]| {
            ids.iter().map(|id| id.parse::<GroupId>()).collect::<Result<Vec<_>, _>>()
        };
        let member_of = self.member_of.as_deref().map(parse_ids).transpose();
        let member_of =
            member_of.map_err(|_| RequestError::field("memberOf", "contains an invalid id"))?;
        Ok(SaveGroup { id, expected, data, description: self.description.clone(), member_of })
    }
}

/// The groups of one tenant.
#[derive(Clone, Copy)]
pub struct Groups<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Groups<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates a group without members.
    pub async fn create(
        self,
        context: &Context,
        fields: &GroupChanges,
    ) -> Result<TenantGroup, RequestError> {
        self.tenant.propose(context, fields.command(self.tenant.new_id(GroupId::new), None)?).await
    }

    /// Changes the fields of a group, whatever its source.
    pub async fn update(
        self,
        context: &Context,
        id: GroupId,
        changes: &GroupChanges,
    ) -> Result<TenantGroup, RequestError> {
        let attempt = move || {
            self.tenant.propose_with(context, async move {
                let stored = self.get(id).await?.group.attributes;
                PreparedCommand::new(&changes.command(id, Some(stored))?)
            })
        };
        Ok(self.retry(id, attempt).await?.reply)
    }

    /// Deletes a group with its memberships.
    ///
    /// Invariant: a group that demands a second factor stays. A new one with its name would pass the guards of
    /// applications, without the rule. A configuration document may delete both, so `apply` does not check this.
    pub async fn delete(self, context: &Context, id: GroupId) -> Result<(), RequestError> {
        let attempt = || {
            self.tenant.propose_with(context, async {
                let records = self.tenant.read().await?;
                if self.tenant.view(&records).login_policy()?.mfa_groups().contains(&id) {
                    return Err(Rejection::MfaGroupInUse.into());
                }
                PreparedCommand::new(&DeleteGroup { id })
            })
        };
        self.retry(id, attempt).await?;
        complete(self.tenant, Scope::Tenant, id).await
    }

    /// Proposes the addition or removal of a member of the group `id`.
    pub async fn change_member(
        self,
        context: &Context,
        id: GroupId,
        command: impl Command<Reply = ()> + Clone,
    ) -> Result<(), RequestError> {
        self.retry(id, || self.tenant.propose(context, command.clone())).await
    }

    /// Finds a group by its id.
    pub async fn get(self, id: GroupId) -> Result<TenantGroup, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        Ok(TenantGroup::of(&view, find(&view, id)?)?)
    }

    /// Lists the groups whose name contains a text, oldest first.
    pub async fn list(
        self,
        search: &str,
        request: PageRequest,
    ) -> Result<Page<TenantGroup>, RequestError> {
        let search = search.to_lowercase();
        self.scan(move |view| {
            let page = if search.is_empty() {
                view.page_of_all::<Group>(Scope::Tenant, &request, Counter::Groups.read(view)?)?
            } else {
                view.page(Scope::Tenant, &request, |group: &Group| {
                    ControlFlow::Continue(group.name.to_lowercase().contains(&search))
                })?
            };
            Ok(page.try_filter_map(|group| TenantGroup::of(view, group).map(Some))?)
        })
        .await
    }

    /// Lists the members of a group, in the order of their ids.
    pub async fn members(
        self,
        id: GroupId,
        request: PageRequest,
    ) -> Result<Page<User>, RequestError> {
        self.scan(move |view| {
            find(view, id)?;
            let total = Counter::MembersOf(id).read(view)?;
            let page = view.page_of_all::<GroupMember>((Scope::Tenant, id), &request, total)?;
            Ok(page.try_filter_map(|member| view.get::<User>(member.user))?)
        })
        .await
    }

    /// Reads a user with a page of their groups, also if these do not count yet. `true` marks an inherited one.
    pub async fn of_user(
        self,
        id: UserId,
        request: &PageRequest,
    ) -> Result<(User, Page<(bool, TenantGroup)>), RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let user = view.get::<User>(id)?.ok_or(Rejection::NotFound)?;
        let [direct, inherited] = view.group_ids_of(id)?;
        let all =
            direct.iter().map(|id| (false, *id)).chain(inherited.iter().map(|id| (true, *id)));
        let page =
            Page::of(all, request, |position| *position).try_filter_map(|(is_inherited, id)| {
                let group = view.get::<Group>((Scope::Tenant, id))?;
                group
                    .map(|group| TenantGroup::of(&view, group).map(|it| (is_inherited, it)))
                    .transpose()
            })?;
        Ok((user, page))
    }

    async fn scan<T: Send + 'static>(
        self,
        read: impl FnOnce(&View<'_>) -> Result<T, RequestError> + Send + 'static,
    ) -> Result<T, RequestError> {
        let records = self.tenant.read().await?;
        let number = self.tenant.number();
        self.tenant.scan(self.tenant.payer(None), move || read(&View::new(&records, number))).await
    }

    /// Repeats a change that another request has overtaken, after the remaining steps of that request.
    async fn retry<T, F: Future<Output = Result<T, RequestError>>>(
        self,
        id: GroupId,
        attempt: impl Fn() -> F,
    ) -> Result<T, RequestError> {
        for _ in 0..MAX_ATTEMPTS {
            match attempt().await {
                Err(RequestError::Rejected(Rejection::Stale, _)) => {}
                result => return result,
            }
            complete(self.tenant, Scope::Tenant, id).await?;
        }
        Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) })
    }
}

fn find(view: &View<'_>, id: GroupId) -> Result<Group, RequestError> {
    Ok(view.get::<Group>((Scope::Tenant, id))?.ok_or(Rejection::NotFound)?)
}

/// Runs the remaining steps of a group.
pub(crate) async fn complete(
    tenant: &TenantRef,
    scope: Scope,
    id: GroupId,
) -> Result<(), RequestError> {
    tenant.complete_job::<MemberChanges>((scope, id)).await?;
    tenant.complete_job::<GroupUpdate>((scope, id)).await?;
    // The first and the last group of an organization change the roles of all its members.
    let Scope::Organization(organization) = scope else { return Ok(()) };
    tenant.complete_job::<Remapping>(organization).await
}
