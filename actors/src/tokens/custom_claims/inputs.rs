//! The variables of expressions. Only the fields that an expression names are read.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_expressions::{Field, FieldSet, Value, Variables};
use janua_state::frame::view::View;
use janua_state::identity::groups::{GroupRole, is_in_claims};
use janua_state::identity::organizations::Organization;
use janua_state::identity::roles::{Grants, RoleId};
use janua_state::identity::sessions::Method;
use janua_state::identity::users::User;
use serde_json::json;

/// The content of a token from which the variables follow.
#[derive(Default)]
pub struct ClaimInputs<'a> {
    /// `None` for client credentials.
    pub user: Option<UserId>,
    /// The client's name for the user, instead of the email address.
    pub username: Option<String>,
    /// False for a restricted login, and for the client of an organization.
    pub has_groups: bool,
    /// The claim `org`.
    pub organization: Option<OrganizationId>,
    /// The user's roles and permissions in it.
    pub grants: Option<&'a Grants>,
    /// The methods and the time of the login.
    pub login: Option<(&'a [Method], Timestamp)>,
    pub client_id: Option<String>,
    /// The client as its own roles name it, and the groups of the other roles that it sees; `None` for all.
    pub visible_roles: Option<(String, &'a [String])>,
    /// The groups of the roles in tokens of client credentials.
    pub service_roles: &'a [String],
    pub scopes: &'a [String],
    /// Maximum size of the results in bytes, instead of the usual limit.
    pub room: Option<usize>,
}

fn parse_metadata(text: &str) -> Value {
    Value::from(&serde_json::Value::Object(serde_json::from_str(text).unwrap_or_default()))
}

/// A field of the variable `roles`.
fn role_field(field: Field, roles: &[GroupRole]) -> Value {
    let mut by_client = BTreeMap::<_, Vec<_>>::new();
    for GroupRole { client, name } in roles {
        by_client.entry(client.as_deref()).or_default().push(name.as_str());
    }
    let of_realm = by_client.remove(&None).unwrap_or_default();
    Value::from(&match field {
        Field::RealmRoles => json!(of_realm),
        Field::ClientRoles => {
            by_client.into_iter().filter_map(|(id, all)| Some((id?, all))).collect()
        }
        _ => roles.iter().map(|it| json!({ "client": it.client, "name": it.name })).collect(),
    })
}

impl ClaimInputs<'_> {
    /// Reads the roles that the client sees.
    ///
    /// Invariant: the client's own `serviceRoles` appear only in tokens without a user, and never after a
    /// token exchange for a user. Otherwise each user of the client would gain the privileges of its service.
    pub fn roles(&self, view: &View<'_>) -> Result<Vec<GroupRole>, StorageError> {
        let Some(id) = self.user else {
            return Ok(self
                .service_roles
                .iter()
                .filter_map(|it| GroupRole::of_group(it))
                .collect());
        };
        let Some(user) = view.get::<User>(id)?.filter(|_| self.has_groups) else {
            return Ok(Vec::new());
        };
        match &self.visible_roles {
            Some((client, others)) => view.visible_roles(&user, client, others),
            None => view.roles_of(&user),
        }
    }

    /// Returns `None` if the account was deleted meanwhile. Its token must not pass for one of client credentials.
    pub(super) fn read(
        &self,
        view: &View<'_>,
        fields: FieldSet,
    ) -> Result<Option<Variables>, StorageError> {
        let user = self.user.map_or(Ok(None), |id| view.get::<User>(id))?;
        if user.is_none() && self.user.is_some() {
            return Ok(None);
        }
        let organization = self.organization.map_or(Ok(None), |id| view.get::<Organization>(id))?;
        let read = |field| self.field(view, field, user.as_ref(), organization.as_ref());
        Variables::read(fields, read).map(Some)
    }

    fn field(
        &self,
        view: &View<'_>,
        field: Field,
        user: Option<&User>,
        organization: Option<&Organization>,
    ) -> Result<Option<Value>, StorageError> {
        let profile = user.map(|user| &user.profile);
        let grants = organization.and(self.grants);
        Ok(match field {
            Field::UserId => profile.map(|it| it.id.to_string().as_str().into()),
            Field::Email => profile.map(|it| it.email().into()),
            Field::EmailVerified => user.map(|it| Value::Bool(it.profile.email_verified)),
            Field::Username => {
                profile.map(|it| self.username.as_deref().unwrap_or(it.preferred_username()).into())
            }
            Field::FirstName => profile.map(|it| it.first_name.as_deref().into()),
            Field::LastName => profile.map(|it| it.last_name.as_deref().into()),
            Field::FormerId => user.map(|it| it.former_id.as_deref().into()),
            Field::ExternalId => {
                user.map(|it| it.external_subject(view)).transpose()?.map(|id| id.as_deref().into())
            }
            Field::Groups | Field::DirectGroups => {
                let Some(user) = user else { return Ok(None) };
                let groups = match field {
                    _ if !self.has_groups => Vec::new(),
                    Field::Groups => view.tenant_groups_of(user)?,
                    _ => view.direct_groups_of(user)?,
                };
                let names = groups.iter().map(|group| &group.name);
                Some(Value::texts(names.filter(|name| is_in_claims(name))))
            }
            Field::AppMetadata => user.map(|it| parse_metadata(&it.app_metadata)),
            Field::Metadata => profile.map(|it| parse_metadata(&it.metadata)),
            Field::OrganizationId => organization.map(|it| it.id.to_string().as_str().into()),
            Field::Slug => organization.map(|it| it.slug.as_str().into()),
            Field::OrganizationExternalId => {
                organization.map(|it| it.external_id.as_deref().into())
            }
            Field::Plan => organization.map(|it| it.plan.as_str().into()),
            Field::SubscriptionStatus => {
                organization.map(|it| it.subscription_status.as_str().into())
            }
            Field::Features => organization.map(|it| Value::texts(it.features.names())),
            Field::OrganizationMetadata => organization.map(|it| parse_metadata(&it.metadata)),
            Field::Roles => grants.map(|it| Value::texts(it.roles().map(RoleId::name))),
            Field::Permissions => {
                let Some(grants) = grants else { return Ok(None) };
                let permissions = grants.expand(&view.known_permissions()?);
                Some(Value::texts(permissions.iter().map(|permission| permission.as_str())))
            }
            Field::Amr => self.login.map(|(methods, _)| Value::texts(Method::amr(methods))),
            Field::AuthTime => self.login.map(|(_, time)| Value::Int(time.unix_seconds() as i64)),
            Field::ClientId => self.client_id.as_deref().map(Value::from),
            Field::AllRoles | Field::ClientRoles | Field::RealmRoles => {
                Some(role_field(field, &self.roles(view)?))
            }
            Field::Scopes => Some(Value::texts(self.scopes)),
        })
    }
}
