//! Roles in the form of Keycloak. A role is a group named `role:realm:NAME` or `role:client:CLIENT:NAME`.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::view::View;
use janua_state::identity::groups::index::ids_with;
use janua_state::identity::groups::{GroupId, IndexedAttribute, ROLE_PREFIX, Scope};
use janua_state::identity::tenants::claims::ClaimTarget;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

/// A role of the realm, or of a client.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupRole {
    pub client: Option<String>,
    pub name: String,
}

impl GroupRole {
    /// Creates a role of a client, or of the realm.
    pub fn new(client: Option<&str>, name: &str) -> Self {
        Self { client: client.map(String::from), name: name.into() }
    }

    /// Parses the name of a group.
    pub fn of_group(group: &str) -> Option<Self> {
        let rest = group.strip_prefix(ROLE_PREFIX)?;
        if let Some(name) = rest.strip_prefix("realm:") {
            return Some(Self::new(None, name));
        }
        let (client, name) = rest.strip_prefix("client:")?.split_once(':')?;
        Some(Self::new(Some(&client.replace("%3A", ":").replace("%25", "%")), name))
    }

    /// The name of its group.
    pub fn group(&self) -> String {
        let of_client = |id: &str| format!("client:{}", id.replace('%', "%25").replace(':', "%3A"));
        let owner = self.client.as_deref().map_or("realm".into(), of_client);
        format!("{ROLE_PREFIX}{owner}:{}", self.name)
    }
}

/// The option `roleClaims` of a client, in records and in the API.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct RoleClaims {
    /// `None` for all three claims in access tokens.
    pub claims: Option<Vec<RoleClaim>>,
    /// The groups of the roles that the client sees besides its own, with all that they give; `None` for all.
    pub visible_roles: Option<Vec<String>>,
    /// The groups of the roles in tokens of client credentials.
    pub service_roles: Vec<String>,
}

/// A claim that lists roles, or their clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RoleClaim {
    pub name: RoleClaimName,
    #[serde(rename = "in")]
    pub targets: Vec<ClaimTarget>,
    /// The scope without which the claim is absent.
    pub scope: Option<String>,
    /// The only client whose roles count.
    pub client_id: Option<String>,
}

/// The name of a [`RoleClaim`]. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleClaimName {
    RealmAccess,
    ResourceAccess,
    Aud,
}

impl RoleClaims {
    /// The claims of tokens with some scopes.
    pub fn claims_with(&self, scopes: &[String]) -> Vec<RoleClaim> {
        let usual = |name| RoleClaim {
            name,
            targets: vec![ClaimTarget::AccessToken],
            scope: None,
            client_id: None,
        };
        let names = [RoleClaimName::RealmAccess, RoleClaimName::ResourceAccess, RoleClaimName::Aud];
        let mut claims = self.claims.clone().unwrap_or_else(|| names.map(usual).into());
        claims.retain(|claim| claim.scope.iter().all(|scope| scopes.contains(scope)));
        claims
    }

    /// Reads the roles of a user that a client sees.
    pub fn of_user(
        &self,
        view: &View<'_>,
        user: UserId,
        client_id: &str,
    ) -> Result<Vec<GroupRole>, StorageError> {
        let Some(user) = view.get::<User>(user)? else { return Ok(Vec::new()) };
        let mut groups = view.tenant_groups_of(&user)?;
        if let Some(names) = &self.visible_roles {
            let own = GroupRole::new(Some(client_id), "").group();
            let own = groups.iter().filter(|group| group.name.starts_with(&own));
            let mut visible = Vec::from_iter(own.map(|group| group.id));
            for name in names {
                let ids = ids_with(
                    view,
                    Scope::Tenant,
                    IndexedAttribute::GroupName,
                    &name.to_lowercase(),
                )?;
                visible.extend(ids.into_iter().map(GroupId::from_bytes));
            }
            let visible = view.with_given_groups(&visible)?;
            groups.retain(|group| visible.contains(&group.id));
        }
        Ok(groups.iter().filter_map(|group| GroupRole::of_group(&group.name)).collect())
    }
}
