//! A B2B product in the form that all APIs share, and its translation to lines.

mod domains;
mod keys;
mod present;
mod rights;

use std::collections::{BTreeMap, BTreeSet, HashSet};

use janua_http::types::fields::{FieldValue, RequiredName};
use janua_state::identity::organizations::MAX_PER_USER;
use janua_state::identity::roles::SystemRole;
use serde::Deserialize;
use serde_json::{Value, json};

use self::domains::Domains;
use self::keys::RoleKeys;
pub(crate) use self::keys::key_of;
pub use self::present::PresentOrganizations;
pub use self::rights::SourceRights;
use crate::error::Error;
use crate::export::TenantData;
use crate::lines::ExportedLine;
use crate::user::{self, Code, ExportedUser, Problem, metadata_violation};

/// Maximum number of characters of a name.
const MAX_NAME_LENGTH: usize = 100;

const NOT_IMPORTED: [&str; 9] = [
    "connections: each customer sets up single sign-on again, with a setup link",
    "directories: each customer needs a new SCIM token",
    "invitations",
    "sessions",
    "API keys",
    "groups",
    "roles outside organizations",
    "grants for resources",
    "joining by domain",
];

/// Everything that an API has, apart from users. All references are ids of the source.
#[derive(Default)]
pub struct Product {
    /// True if the users come from the API too, so that a missing one was deleted.
    pub(crate) has_all_users: bool,
    pub(crate) permissions: Vec<Permission>,
    /// Permissions of the source, each with the built-in ones that replace it.
    pub(crate) equivalents: &'static [(&'static str, &'static [&'static str])],
    pub(crate) roles: Vec<Role>,
    pub(crate) organizations: Vec<Organization>,
    pub(crate) memberships: Vec<Membership>,
    pub(crate) domains: Vec<Domain>,
    /// The active enterprise connections.
    pub(crate) connections: Vec<Connection>,
    /// The organizations in which a directory decides the roles of members.
    pub(crate) with_directory_roles: Vec<String>,
}

pub(crate) struct Permission {
    pub id: String,
    pub name: Option<String>,
    pub description: Option<String>,
}

pub(crate) struct Role {
    pub id: String,
    /// The key that it has in Janua, if that is valid and free.
    pub key: String,
    pub name: Option<String>,
    pub description: Option<String>,
    pub permissions: Vec<String>,
    pub organization: Option<String>,
}

pub(crate) struct Organization {
    pub id: String,
    pub name: Option<String>,
    /// Further fields of its line.
    pub fields: Value,
}

pub(crate) struct Membership {
    pub organization: String,
    pub user: String,
    pub roles: Vec<String>,
    pub joined_at: Option<String>,
    /// True for an owner whom no role shows.
    pub is_owner: bool,
    pub is_active: bool,
}

pub(crate) struct Domain {
    pub organization: String,
    pub name: String,
    pub is_verified: bool,
    /// True if its verification has failed. A connection that lists it then proves nothing.
    pub has_failed: bool,
}

pub(crate) struct Connection {
    pub organization: Option<String>,
    pub domains: Vec<String>,
    pub has_subdomains: bool,
}

/// The definitions of the tenant that receives the product.
pub struct Destination {
    pub permissions: Vec<PresentPermission>,
    pub roles: Vec<PresentRole>,
}

/// An entry of `GET /permissions`.
#[derive(Deserialize)]
pub struct PresentPermission {
    id: String,
    /// Absent for a built-in permission.
    roles: Option<Vec<String>>,
}

/// An entry of `GET /tenant/roles`.
#[derive(Deserialize)]
pub struct PresentRole {
    id: String,
    name: String,
    permissions: Vec<String>,
}

/// The part of a product that belongs in the lines of users.
pub struct Members {
    /// Former ids of all organizations.
    pub organizations: HashSet<String>,
    pub rights: SourceRights,
    by_user: BTreeMap<String, (Vec<user::Membership>, Vec<Problem>)>,
    domains: Domains,
}

impl Members {
    /// Moves a user's memberships into the line, and marks a user who depends on a connection.
    pub fn complete(&mut self, user: &mut ExportedUser) {
        let (mut memberships, mut problems) =
            self.by_user.remove(&user.line.external_id).unwrap_or_default();
        // A user can create organizations until the line is too long, and would then escape a ban.
        memberships.sort_by(|one, other| {
            (&one.joined_at, &one.organization).cmp(&(&other.joined_at, &other.organization))
        });
        for lost in memberships.split_off(MAX_PER_USER.min(memberships.len())) {
            let message = format!(
                "The membership in {} exceeds the maximum of {MAX_PER_USER}",
                lost.organization
            );
            problems.push(Problem::new(Code::MembershipLost, message));
        }
        user.line.memberships = Some(memberships);
        user.line.sso_only =
            Some(user.line.email.as_deref().is_some_and(|it| self.domains.needs_connection(it)));
        user.problems.extend(problems);
    }

    /// True if the source has a membership of this user.
    pub fn has_member(&self, id: &str) -> bool {
        self.by_user.contains_key(id)
    }

    /// The ids of the members for whom [`Self::complete`] was not called.
    pub fn remaining(&self) -> impl Iterator<Item = &String> {
        self.by_user.keys()
    }
}

impl Product {
    /// Adds the lists of one organization.
    pub(crate) fn append(&mut self, part: Self) {
        self.roles.extend(part.roles);
        self.organizations.extend(part.organizations);
        self.memberships.extend(part.memberships);
        self.domains.extend(part.domains);
        self.connections.extend(part.connections);
        self.with_directory_roles.extend(part.with_directory_roles);
    }

    /// Adds the lines of all permissions, organizations and roles to an export, and returns the rest.
    ///
    /// # Errors
    /// The source lacks one of `owner_roles`, whose holders become owners.
    pub fn translate(
        self,
        destination: &Destination,
        present: &PresentOrganizations,
        owner_roles: &[String],
        tenant: &mut TenantData,
    ) -> Result<Members, Error> {
        let keys = RoleKeys::assign(&self.roles, &destination.roles, owner_roles)?;
        let mut by_user = BTreeMap::<_, (Vec<_>, Vec<_>)>::new();
        let mut held = BTreeSet::new();
        let mut owned = HashSet::new();
        for membership in &self.memberships {
            let (list, problems) = by_user.entry(membership.user.clone()).or_default();
            let Some(entry) = membership.translate(&keys, problems) else { continue };
            let main = entry.roles.iter().filter_map(|key| SystemRole::named(key)).max();
            held.extend(main);
            owned.extend((main == Some(SystemRole::Owner)).then_some(&membership.organization));
            list.push(entry);
        }
        let rights = rights::translate(&self, &keys, &held);
        let domains = Domains::of(&self);
        tenant.has_all_users |= self.has_all_users;
        tenant.lines.extend(rights.permissions);
        // An organization gives up a domain before another one verifies it.
        let mut ordered = Vec::from_iter(&self.organizations);
        ordered.sort_by_key(|one| {
            present.verified_domains(&one.id).all(|name| domains.is_verified(&one.id, name))
        });
        for one in ordered {
            tenant.lines.push(one.line(
                &domains,
                owned.contains(&one.id),
                present.is_closed(&one.id),
            ));
        }
        tenant.lines.extend(rights.roles);
        tenant.notes.extend(NOT_IMPORTED.map(String::from));
        for id in &self.with_directory_roles {
            tenant.notes.decide(format!(
                "roles in {id}: its directory has decided them (directory_managed), and in Janua they are permanent. \
                 Map its groups to roles in the organization's role mapping; the groups then replace the imported roles"
            ));
        }
        let organizations = self.organizations.iter().map(|one| one.id.clone()).collect();
        Ok(Members { organizations, rights: rights.expected, by_user, domains })
    }
}

impl Membership {
    fn translate(
        &self,
        keys: &RoleKeys<'_>,
        problems: &mut Vec<Problem>,
    ) -> Option<user::Membership> {
        let organization = self.organization.clone();
        if !self.is_active {
            problems.push(Problem::new(
                Code::MembershipLost,
                format!("The membership in {organization} is pending or inactive"),
            ));
            return None;
        }
        let mut roles = BTreeSet::from_iter(self.is_owner.then_some(SystemRole::Owner.name()));
        for id in &self.roles {
            let Some(role) = keys.find(&self.organization, id) else {
                problems.push(Problem::new(
                    Code::FieldLost,
                    format!("The source does not list the role {id} in {organization}"),
                ));
                continue;
            };
            roles.insert(&role.key);
            roles.extend(role.makes_owner.then_some(SystemRole::Owner.name()));
        }
        roles.extend(self.roles.is_empty().then_some(SystemRole::Viewer.name()));
        let roles = roles.into_iter().map(str::to_owned).collect();
        let joined_at = self.joined_at.clone();
        Some(user::Membership { organization, roles, permissions: Vec::new(), joined_at })
    }
}

impl Organization {
    /// Invariant: a value that a customer has chosen never fails the line, because all members would then
    /// lose their organization. At worst, the organization is imported as closed, or without a domain.
    fn line(&self, domains: &Domains, has_owner: bool, is_closed: bool) -> ExportedLine {
        let mut line = json!({ "type": "organization", "formerId": self.id });
        let mut problems = Vec::new();
        line["name"] = valid_name(self.name.as_deref(), &self.id, &mut problems).into();
        for (name, value) in self.fields.as_object().into_iter().flatten() {
            add_field(&mut line, name, value.clone(), &mut problems);
        }
        line["domains"] = domains.list(&self.id, &mut problems);
        if domains.has_connection(&self.id) {
            line["settings"] = json!({ "ssoRequired": true, "ssoFallback": false });
            let message = format!(
                "The connection of {} is not imported. While it requires single sign-on, its members cannot enter until it has one in Janua",
                line["name"]
            );
            problems.push(Problem::new(Code::ConnectionLost, message));
        } else if is_closed {
            let message = "The source has no active connection, but it stays closed; `janua organization update ID settings.ssoRequired=false` opens it";
            problems.push(Problem::new(Code::ConnectionLost, message));
        }
        if !has_owner {
            problems.push(Problem::new(
                Code::NoOwner,
                "The source has no owner for it; --owner-role KEY selects a role",
            ));
        }
        ExportedLine::new(&line, problems)
    }
}

/// Adds a value to a line, unless its size or its characters would fail the whole line.
fn add_field(line: &mut Value, name: &str, value: Value, problems: &mut Vec<Problem>) {
    let object = if value.is_object() { value.clone() } else { json!({ name: value }) };
    match metadata_violation(name, &object) {
        None => line[name] = value,
        Some(_) => problems.push(Problem::new(
            Code::FieldLost,
            format!("{name}: is too long, or has invalid characters"),
        )),
    }
}

/// Shortens a name and removes its control characters. Without a usable name, the id takes its place.
pub(crate) fn valid_name(name: Option<&str>, id: &str, problems: &mut Vec<Problem>) -> String {
    let plain = |text: &str| {
        String::from_iter(text.chars().filter(|it| !it.is_control()).take(MAX_NAME_LENGTH))
    };
    let valid = name.map(plain).filter(|name| RequiredName::new(name).detail("name").is_none());
    if valid.as_deref() != name {
        problems.push(Problem::new(
            Code::FieldLost,
            "name: is changed to at most 100 plain characters",
        ));
    }
    valid.unwrap_or_else(|| plain(id))
}
