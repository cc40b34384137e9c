//! One role mapping for each organization, in place of those of its connections and the roles of its groups.
//!
//! Invariant: each member keeps exactly the present permissions. The merged mapping is stored only if the present rule
//! gives these to every member; otherwise people decide. Version 2 mixed manual roles with those of groups, so a blind
//! merge would promote a demoted administrator again.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_state::frame::permission::Permission;
use janua_state::frame::record::{self, Record};
use janua_state::frame::view::View;
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::{LoginGroups, Member, Organization};
use janua_state::identity::role_mapping::{RoleMapping, RoleRules};
use janua_state::identity::roles::{RoleId, SystemRole};

use crate::formats::organizations as old;
use crate::report::{ChangedMapping, FormerMapping};
use crate::shard::Tenant;

const MEMBER: RoleId = RoleId::System(SystemRole::Member);

/// The merged mapping, or the reason why people must decide.
type Merged = Result<RoleMapping, String>;

/// Stores the mapping of an organization. Returns its part of the report, unless it includes all former mappings.
pub fn merge_mappings(
    tenant: &Tenant<'_>,
    organization: &Organization,
) -> Result<Option<ChangedMapping>, StorageError> {
    let id = organization.id;
    let former = Former::read(&tenant.old, id)?;
    if former.connections.is_empty() && former.groups.is_empty() {
        return Ok(None);
    }
    let records = tenant.new.records();
    let view = View::new(&records, tenant.number);
    let default_role = former.lowest_default(&view, id)?;
    let mut merged = former.merge(default_role);
    if let Ok(mapping) = &merged
        && !mapping.groups.is_empty()
        && let Some(reason) = find_change(tenant, id, mapping)?
    {
        merged = Err(reason);
    }
    let reason = merged.clone().err();
    let mapping = merged.unwrap_or(RoleMapping { default_role, groups: BTreeMap::new() });
    store(tenant, id, &mapping)?;
    if reason.is_none() && former.is_part_of(&mapping) {
        return Ok(None);
    }
    Ok(Some(ChangedMapping {
        tenant: view.tenant()?.map(|tenant| tenant.slug).unwrap_or_default(),
        organization_id: id.to_string(),
        organization_name: organization.name.clone(),
        reason,
        default_role: default_role.name(),
        former: former.describe(),
    }))
}

/// The former sources of the roles in an organization.
struct Former {
    connections: Vec<old::Connection>,
    /// The groups of the directory that gave a role, by a mapping or by their name.
    groups: Vec<(old::Group, RoleId)>,
    /// True if the directory has any group. The groups of logins then count no longer.
    has_directory: bool,
}

impl Former {
    fn read(view: &View<'_>, id: OrganizationId) -> Result<Self, StorageError> {
        let mut former =
            Self { connections: view.list(id)?, groups: Vec::new(), has_directory: false };
        view.scan(Scope::Organization(id), None, |group: old::Group| {
            former.has_directory = true;
            former.groups.extend(group.role.map(|role| (group, role)));
            ControlFlow::Continue(())
        })?;
        Ok(former)
    }

    fn enabled(&self) -> impl Iterator<Item = &old::Connection> {
        self.connections.iter().filter(|connection| connection.is_enabled)
    }

    /// Returns the default role whose permissions all others include, or else `viewer`. Custom roles have no order.
    fn lowest_default(&self, view: &View<'_>, id: OrganizationId) -> Result<RoleId, StorageError> {
        // Without an enabled connection, the directory gave at most `member`.
        let of_directory = self.enabled().next().is_none().then_some(MEMBER);
        let known = view.known_permissions()?;
        let mut defaults = Vec::new();
        for role in self.connections.iter().map(|one| one.default_role).chain(of_directory) {
            let role = view.role_or_viewer(id, role)?;
            let holder = Member::new(id, UserId::from_bytes([0; 16]), role, Timestamp::default());
            defaults.push((role, permissions(view, &known, &holder)?));
        }
        let is_lowest =
            |held: &BTreeSet<_>| defaults.iter().all(|(_, other)| held.is_subset(other));
        Ok(defaults.iter().find(|(_, held)| is_lowest(held)).map_or(RoleId::VIEWER, |one| one.0))
    }

    fn merge(&self, default_role: RoleId) -> Merged {
        let mut groups = BTreeMap::new();
        for (group, role) in self.enabled().flat_map(|connection| &connection.role_mapping) {
            if groups.insert(group.clone(), *role).is_some_and(|other| other != *role) {
                return Err(format!("its connections gave different roles to the group {group:?}"));
            }
        }
        // An entry applies to the logins of all connections now. Another provider may have a group of the same name.
        if !self.has_directory && self.enabled().any(|one| one.role_mapping.len() < groups.len()) {
            return Err("its connections mapped different groups".into());
        }
        for (group, role) in &self.groups {
            let names = [Some(group.name.as_str()), group.indexed.group_external_id()];
            let names = names.map(|name| name.map(normalize));
            if !groups.iter().any(|(name, to)| to == role && names.contains(&Some(normalize(name))))
            {
                groups.entry(group.name.clone()).or_insert(*role);
            }
        }
        let fits = groups.len() <= RoleMapping::MAX_GROUPS
            && groups.keys().all(|name| name.len() <= RoleMapping::MAX_NAME_LENGTH);
        if !fits {
            return Err("its groups exceed the size of a mapping".into());
        }
        let mapping = RoleMapping { default_role, groups };
        mapping
            .check()
            .map_err(|_| "a group gave less than the default role, and groups only add")?;
        Ok(mapping)
    }

    /// Checks whether a mapping has the default role and each entry of all connections.
    fn is_part_of(&self, mapping: &RoleMapping) -> bool {
        let has_entry = |(group, role): &(String, RoleId)| mapping.groups.get(group) == Some(role);
        self.connections.iter().all(|connection| {
            connection.default_role == mapping.default_role
                && connection.role_mapping.iter().all(has_entry)
        })
    }

    fn describe(&self) -> Vec<FormerMapping> {
        let of_connection = |one: &old::Connection| FormerMapping {
            source: one.id.to_string(),
            enabled: one.is_enabled,
            default_role: Some(one.default_role.name()),
            groups: one.role_mapping.iter().map(|(to, role)| (to.clone(), role.name())).collect(),
        };
        let of_directory = (!self.groups.is_empty()).then(|| FormerMapping {
            source: "directory".into(),
            enabled: true,
            default_role: None,
            groups: self.groups.iter().map(|(to, role)| (to.name.clone(), role.name())).collect(),
        });
        self.connections.iter().map(of_connection).chain(of_directory).collect()
    }
}

/// Returns the form in which the names of a directory's groups are compared.
fn normalize(name: &str) -> String {
    name.trim().to_lowercase()
}

/// Describes the first person whose permissions a mapping would change, now or at a later login.
fn find_change(
    tenant: &Tenant<'_>,
    id: OrganizationId,
    mapping: &RoleMapping,
) -> Result<Option<String>, StorageError> {
    let mut has_demoted = false;
    tenant.old.scan(id, None, |demotion: old::RetainedDemotion| {
        has_demoted = !demotion.overruled.is_empty() || !demotion.dormant.is_empty();
        if has_demoted { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    if has_demoted {
        return Ok(Some("a demoted member who has left could return with the former role".into()));
    }

    let records = tenant.new.records();
    let view = View::new(&records, tenant.number);
    let mut draft = Transaction::new(&records);
    draft.put(record::key::<RoleMapping>(tenant.number, id), mapping.encode()?);
    let rules = RoleRules::of(&View::new(&draft, tenant.number), id)?;
    let known = view.known_permissions()?;
    let is_changed = |before: &old::Member| -> Result<bool, StorageError> {
        let Some(member) = view.get::<Member>((id, before.user))? else { return Ok(false) };
        // The group of an overruled role may be unknown at present, and return with the next login.
        if !before.sources.overruled.is_empty() && !member.is_owner() {
            return Ok(true);
        }
        let member = with_login_groups(member, before);
        let after = rules.evaluate(&view, &member)?;
        Ok(permissions(&view, &known, &after)? != permissions(&view, &known, &member)?)
    };
    let mut found = Ok(None);
    tenant.old.scan(id, None, |before: old::Member| {
        found = is_changed(&before).map(|is_changed| is_changed.then_some(before.user));
        if matches!(found, Ok(None)) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(found?.map(|user| format!("the groups would change the permissions of {user}")))
}

/// Stores a mapping, and lets the groups decide for the members whom it covers.
fn store(
    tenant: &Tenant<'_>,
    id: OrganizationId,
    mapping: &RoleMapping,
) -> Result<(), StorageError> {
    if *mapping == RoleMapping::default() {
        return Ok(());
    }
    let rules = tenant.change(|context| {
        context.put::<RoleMapping>(id, mapping)?;
        RoleRules::of(&context.view(), id)
    })?;
    if !rules.has_entries() {
        return Ok(());
    }
    tenant.change_each(id, |context, _, member: Member| {
        let key = (id, member.user);
        let Some(before) = tenant.old.get::<old::Member>(key)? else { return Ok(()) };
        let Member { role_source, login_groups, .. } =
            rules.evaluate(&context.view(), &with_login_groups(member.clone(), &before))?;
        context.put::<Member>(key, &Member { role_source, login_groups, ..member })?;
        // Other roles can give the same permissions. This step stores them together with their indexes.
        rules.apply(context, before.user)
    })
}

/// Adds the groups of a login. A member has those of one connection now.
fn with_login_groups(member: Member, before: &old::Member) -> Member {
    let logins = before.sources.logins.iter();
    let groups = logins.filter(|group| !group.is_hidden && !group.is_of_directory);
    let login_groups = groups.clone().next().map(|first| {
        let own = groups.filter(|group| group.connection == first.connection);
        let names = BTreeSet::from_iter(own.map(|group| group.name.clone()));
        LoginGroups { connection: first.connection, names: names.into_iter().collect() }
    });
    Member { login_groups, ..member }
}

/// Returns the permissions of a member. A suspended one has them again after the reactivation.
fn permissions(
    view: &View<'_>,
    known: &[Permission],
    member: &Member,
) -> Result<BTreeSet<Permission>, StorageError> {
    let active = Member { is_suspended: false, ..member.clone() };
    Ok(view.grants(&active)?.expand(known).into_iter().collect())
}
