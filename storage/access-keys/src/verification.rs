//! The rights that a key grants now.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::feature_set::GrantedFeatures;
use janua_state::frame::permission::Permission;
use janua_state::frame::view::View;
use janua_state::identity::applications::{ApplicationId, KeyHolder, PersonalKey};
use janua_state::identity::callbacks::application_rules;
use janua_state::identity::organizations::access::{self, Authentication};
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::roles::{Grants, RoleId};
use janua_state::identity::users::{Status, User};

use crate::{AccessKey, Authority, KeySettings, WRITE};

/// The present rights of a valid key. A key without an organization has none.
#[derive(Debug, Default)]
pub struct KeyRights {
    /// The permissions in its organization, without wildcards.
    pub permissions: Vec<Permission>,
    /// The features of its organization.
    pub features: GrantedFeatures,
}

/// Finds a personal key that is valid for a request from this IP address.
pub(crate) fn personal_key(
    view: &View<'_>,
    hash: SecretHash,
    address: Option<IpAddr>,
    now: Timestamp,
) -> Result<Option<PersonalKey>, StorageError> {
    let Some(key) = AccessKey::live(view, hash, now)? else { return Ok(None) };
    if !KeySettings::read(view)?.is_enabled || key.verify(view, address, now)?.is_none() {
        return Ok(None);
    }
    let holder = key.holder();
    let methods = key.author.map(|author| author.methods);
    let created = key.created;
    Ok(key.authority.user().map(|user| PersonalKey { user, holder, methods, created }))
}

impl AccessKey {
    /// Returns the rights of a request from this IP address; `None` if the key is invalid.
    pub fn verify(
        &self,
        view: &View<'_>,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<Option<KeyRights>, StorageError> {
        match self.check(view, now, |ranges| access::allows_address(ranges, address)) {
            Err(ApplyError::Storage(error)) => Err(error),
            checked => Ok(checked.ok()),
        }
    }

    /// True if an application admits a request with this key from this IP address.
    pub fn is_admitted_by(
        &self,
        view: &View<'_>,
        application: ApplicationId,
        address: Option<IpAddr>,
    ) -> Result<bool, StorageError> {
        let methods = self.author.as_ref().map(|author| author.methods.as_slice());
        let rules = application_rules();
        rules.map_or(Ok(false), |rules| {
            rules.admits_key(view, application, self.holder(), methods, address)
        })
    }

    fn holder(&self) -> KeyHolder {
        match self.authority {
            Authority::User { user, organization: None, .. } => KeyHolder::User(user),
            Authority::User { user, .. } => KeyHolder::Member(user),
            Authority::Role { organization, .. } => KeyHolder::Organization(organization),
        }
    }

    /// Returns the rights, or the rule that rejects the key. `is_within` judges `allowedIpRanges`.
    pub(crate) fn check(
        &self,
        view: &View<'_>,
        now: Timestamp,
        is_within: impl FnOnce(&[String]) -> bool,
    ) -> Result<KeyRights, ApplyError> {
        if let Some(user) = self.authority.user() {
            self.require_account(view, user, now)?;
        }
        let Some(id) = self.authority.organization() else { return Ok(KeyRights::default()) };
        let organization = view.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
        if !is_within(&organization.settings.allowed_ip_ranges) {
            return Err(Rejection::IpNotAllowed.into());
        }
        let mut permissions = self.named_permissions(view)?;
        let (member, held) = match (self.authority.user(), self.author_id()) {
            (Some(user), _) => {
                let member = view.get::<Member>((id, user))?.filter(|member| !member.is_suspended);
                let member = member.ok_or(Rejection::AccountSuspended)?;
                let held = view.grants(&member)?;
                (member, held)
            }
            (None, Some(author)) => {
                let author =
                    view.active_author(id, author)?.filter(|(_, held)| held.include(WRITE));
                author.ok_or(Rejection::InsufficientPermissions)?
            }
            (None, None) => return Ok(KeyRights { permissions, features: organization.features }),
        };
        let login = self.login_of(member.user);
        // The connection of another organization has lost the domain by which it signed in as the author.
        if access::restriction(view, member.user, login.connection)?.is_some_and(|only| only != id)
        {
            return Err(Rejection::RestrictedSession.into());
        }
        access::require_methods(view, &organization, login)?;
        permissions.retain(|permission| held.include(permission));
        Ok(KeyRights { permissions, features: organization.features })
    }

    /// Rejects a personal key if a session with its login could not continue.
    fn require_account(
        &self,
        view: &View<'_>,
        id: UserId,
        now: Timestamp,
    ) -> Result<(), ApplyError> {
        let user = view.get::<User>(id)?.ok_or(Rejection::NotFound)?;
        let has_directory = user.ldap.as_ref().map(|entry| view.is_ldap_enabled(entry.connection));
        if user.status != Status::Active || has_directory.transpose()? == Some(false) {
            return Err(Rejection::AccountSuspended.into());
        }
        if view.version()? < 4 {
            return crate::v3::require_login(view, &user, self.login_of(id), now);
        }
        let login = self.login_of(id);
        // A verification reports no restriction, so the application would open the whole account.
        if access::restriction(view, id, login.connection)?.is_some() {
            return Err(Rejection::RestrictedSession.into());
        }
        login.require_continuable(
            view,
            &user,
            user.ldap.as_ref().map(|entry| entry.connection),
            now,
        )
    }

    /// The login that the key remembers. A key that a server has issued has no methods.
    fn login_of(&self, user: UserId) -> Authentication<'_> {
        let author = self.author.as_ref();
        let methods = author.map(|author| author.methods.as_slice()).unwrap_or_default();
        Authentication { user, methods, connection: author.and_then(|author| author.connection) }
    }

    /// The permissions of the key or of its role that the tenant still has.
    fn named_permissions(&self, view: &View<'_>) -> Result<Vec<Permission>, ApplyError> {
        let definitions = view.definitions()?;
        let named = definitions.effective(match &self.authority {
            Authority::User { permissions, .. } => permissions.clone(),
            Authority::Role { role: RoleId::System(role), .. } => {
                let grants = Grants::of_role(*role, &definitions);
                return Ok(grants.expand(&definitions.into_known()));
            }
            Authority::Role { organization, role } => {
                view.role_content(*organization, *role)?.ok_or(Rejection::RoleNotFound)?.1
            }
        });
        if named.iter().any(Permission::is_wildcard) {
            return Ok(Grants::of_scopes(named).expand(&definitions.into_known()));
        }
        Ok(named.iter().cloned().collect())
    }
}
