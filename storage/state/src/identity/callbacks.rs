//! Lifecycle callbacks. The core runs them without naming the capabilities that declare them.
//!
//! A callback runs in the log entry of its cause, and is as deterministic as `apply`. It has no loop without a
//! limit: see [`ApplyContext::has_room`].

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;

use crate::frame::capability::registry;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::decision::{Decider, Occasion};
use crate::frame::event::PendingEvent;
use crate::frame::notice::Item;
use crate::frame::view::View;
use crate::identity::applications::{ApplicationRules, PersonalKey};
use crate::identity::failures::DependencyFailure;
use crate::identity::organizations::{DirectoryStatus, Member, Withdrawal};
use crate::identity::previews::Consequences;
use crate::identity::reset::ResetCause;
use crate::identity::sessions::{EndReason, Login, ProviderEnd, Session};
use crate::identity::users::{LdapIdentity, User};
use crate::identity::{role_mapping, users};

/// The callbacks of one capability.
///
/// Invariant: a capability with `erase_user` must also declare `reset_account`, or its registration fails.
/// Otherwise a new login method could forget the reset, and a thief's credential would survive it.
pub struct Callbacks {
    /// Removes the records of a user whose account ends.
    pub erase_user: Option<EraseUser>,
    /// Runs before an account leaves its email address, by a change or, with `true`, by its deletion.
    pub leave_address: Option<LeaveAddress>,
    /// Removes every way into an account that is [reset](crate::identity::reset). The caller saves the user.
    pub reset_account: Option<ResetAccount>,
    /// Runs after a command, for each account that it has changed.
    pub update_user: Option<UpdateUser>,
    /// Runs after a command, for each user who has lost an organization or a group of the tenant.
    pub review_access: Option<UpdateUser>,
    /// Returns the source whose decision a registration or login needs, if the tenant has one.
    pub decider: Option<FindDecider>,
    /// Writes the link and the groups that a login brings. They are rolled back unless its session starts.
    pub apply_login: Option<ApplyLogin>,
    /// Runs after a session has ended, for any reason.
    pub end_session: Option<EndSession>,
    /// Runs after a cause that spares no session of a user, also if the user has none.
    pub end_all_sessions: Option<EndAllSessions>,
    /// Removes the credentials that have ended with a provider. Returns false if the entry has no room for all of them.
    pub end_provider: Option<EndProvider>,
    /// Makes the credentials of a user end with the named provider. Those that have a provider end now.
    pub assign_provider: Option<AssignProvider>,
    /// Runs before a membership ends, for any reason.
    pub end_membership: Option<EndMembership>,
    /// Disables the things that an account has set up before its reset in an organization, and lists them for the owner's mail.
    /// Returns false if the entry has no room for all of them. It then runs again in a later entry.
    pub disable_authored: Option<DisableAuthored>,
    /// Lists the things that a member has set up and that outlast the membership, for a mail to the owners.
    pub list_authored: Option<ListAuthored>,
    /// Returns the name of the object with an id, for readers of the audit log.
    pub object_name: Option<ObjectName>,
    /// Withdraws the credentials that have lost the authority of their author. It reports like `disable_authored`.
    pub withdraw_credentials: Option<DisableAuthored>,
    /// Adds the credential that an event reports as ended to a preview. It reads the records before the change.
    pub describe_end: Option<DescribeEnd>,
    /// Lists the capability's dependencies that are in use and fail. It only reads, and never runs in `apply`.
    pub list_failures: Option<ListFailures>,
    /// Returns true if the directory of an organization has provisioned a user.
    pub is_provisioned: Option<IsProvisioned>,
    /// Returns true if an LDAP connection exists and is enabled.
    pub is_ldap_enabled: Option<IsLdapEnabled>,
    /// Returns true if an LDAP directory has not confirmed an account for longer than its connection allows.
    pub is_ldap_stale: Option<IsLdapStale>,
    /// Makes an imported account wait for the entry of its identity. Returns false if another account already does.
    pub await_ldap_entry: Option<AwaitLdapEntry>,
    /// Finds the personal access key with this hash, if it is valid at an IP address.
    pub personal_key: Option<FindPersonalKey>,
    /// Runs in the entry that deletes an organization. The records of the organization follow in steps.
    pub erase_organization: Option<EraseOrganization>,
    /// Runs when the passkeys of the tenant stop working, because it has another relying party id.
    pub change_relying_party: Option<ChangeRelyingParty>,
    /// Reads the state of an organization's directory. It never runs in `apply`.
    pub directory_status: Option<ReadDirectoryStatus>,
    /// The access rules of the tenant's clients.
    pub application_rules: Option<&'static dyn ApplicationRules>,
}

type EraseUser = fn(&mut ApplyContext<'_, '_>, &User) -> Result<(), ApplyError>;
type LeaveAddress = fn(&mut ApplyContext<'_, '_>, &User, bool) -> Result<(), StorageError>;
type ResetAccount = fn(&mut ApplyContext<'_, '_>, &mut User, ResetCause) -> Result<(), ApplyError>;
type UpdateUser = fn(&mut ApplyContext<'_, '_>, UserId) -> Result<(), StorageError>;
type FindDecider = fn(&View<'_>, Occasion) -> Result<Option<Decider>, StorageError>;
type ApplyLogin = fn(&mut ApplyContext<'_, '_>, &Login, &User) -> Result<(), ApplyError>;
type EndSession = fn(&mut ApplyContext<'_, '_>, &Session, EndReason) -> Result<(), StorageError>;
type EndAllSessions = fn(&mut ApplyContext<'_, '_>, UserId, EndReason) -> Result<(), StorageError>;
type EndProvider = fn(&mut ApplyContext<'_, '_>, &ProviderEnd) -> Result<bool, StorageError>;
type AssignProvider = fn(&mut ApplyContext<'_, '_>, UserId, &str) -> Result<(), StorageError>;
type EndMembership = fn(&mut ApplyContext<'_, '_>, &Member) -> Result<(), ApplyError>;
type IsProvisioned = fn(&View<'_>, OrganizationId, UserId) -> Result<bool, StorageError>;
type IsLdapEnabled = fn(&View<'_>, LdapConnectionId) -> Result<bool, StorageError>;
type IsLdapStale = fn(&View<'_>, LdapConnectionId, UserId, Timestamp) -> Result<bool, StorageError>;
type AwaitLdapEntry =
    fn(&mut ApplyContext<'_, '_>, &LdapIdentity, UserId) -> Result<bool, StorageError>;
type FindPersonalKey = fn(
    &View<'_>,
    SecretHash,
    Option<IpAddr>,
    Timestamp,
) -> Result<Option<PersonalKey>, StorageError>;
type EraseOrganization = fn(&mut ApplyContext<'_, '_>, OrganizationId) -> Result<(), StorageError>;
type ChangeRelyingParty = fn(&mut ApplyContext<'_, '_>) -> Result<(), ApplyError>;
type ReadDirectoryStatus =
    fn(&View<'_>, OrganizationId, Timestamp) -> Result<DirectoryStatus, StorageError>;
type ListAuthored = fn(&View<'_>, &Member) -> Result<Vec<Item>, StorageError>;
type DescribeEnd = fn(&View<'_>, &PendingEvent, &mut Consequences) -> Result<(), StorageError>;
type ListFailures = fn(&View<'_>, Timestamp) -> Result<Vec<DependencyFailure>, StorageError>;
type ObjectName = fn(&View<'_>, &str) -> Result<Option<String>, StorageError>;
type DisableAuthored =
    fn(&mut ApplyContext<'_, '_>, &Withdrawal, &mut Vec<Item>) -> Result<bool, StorageError>;

impl Callbacks {
    /// No callbacks, as the base of a partial declaration.
    pub const NONE: Self = Self {
        erase_user: None,
        leave_address: None,
        reset_account: None,
        update_user: None,
        review_access: None,
        decider: None,
        apply_login: None,
        end_session: None,
        end_all_sessions: None,
        end_provider: None,
        assign_provider: None,
        end_membership: None,
        disable_authored: None,
        list_authored: None,
        object_name: None,
        withdraw_credentials: None,
        describe_end: None,
        list_failures: None,
        is_provisioned: None,
        is_ldap_enabled: None,
        is_ldap_stale: None,
        await_ldap_entry: None,
        personal_key: None,
        erase_organization: None,
        change_relying_party: None,
        directory_status: None,
        application_rules: None,
    };
}

/// The declared callbacks of one kind, in the order of registration.
fn declared<H>(select: fn(&Callbacks) -> Option<H>) -> impl Iterator<Item = H> {
    registry().capabilities().filter_map(move |capability| select(&capability.callbacks))
}

/// The access rules of clients; `None` if the program lacks that extension.
pub fn application_rules() -> Option<&'static dyn ApplicationRules> {
    declared(|callbacks| callbacks.application_rules).next()
}

impl ApplyContext<'_, '_> {
    pub(crate) fn erase_user(&mut self, user: &User) -> Result<(), ApplyError> {
        declared(|callbacks| callbacks.erase_user).try_for_each(|callback| callback(self, user))
    }

    /// Returns false if another account waits for the entry, or if the program lacks LDAP.
    pub(crate) fn await_ldap_entry(
        &mut self,
        identity: &LdapIdentity,
        user: UserId,
    ) -> Result<bool, StorageError> {
        let callback = declared(|callbacks| callbacks.await_ldap_entry).next();
        callback.map_or(Ok(false), |callback| callback(self, identity, user))
    }

    pub(crate) fn leave_address(&mut self, user: &User) -> Result<(), StorageError> {
        let is_deleted = self.deleted_users.iter().any(|(id, _)| *id == user.profile.id);
        declared(|callbacks| callbacks.leave_address)
            .try_for_each(|callback| callback(self, user, is_deleted))
    }

    /// Runs the callbacks `reset_account`. The caller saves the user.
    pub(crate) fn reset_account(
        &mut self,
        user: &mut User,
        cause: ResetCause,
    ) -> Result<(), ApplyError> {
        declared(|callbacks| callbacks.reset_account)
            .try_for_each(|callback| callback(self, user, cause))
    }

    pub(crate) fn update_users(&mut self) -> Result<(), StorageError> {
        role_mapping::after_unlinking(self)?;
        for user in self.subjects_of(users::UPDATED) {
            declared(|callbacks| callbacks.update_user)
                .try_for_each(|callback| callback(self, user))?;
        }
        let own = self.tenant;
        let mut former = std::mem::take(&mut self.former_members);
        former.dedup();
        let reviewed = former.into_iter().try_for_each(|(tenant, user)| {
            self.tenant = tenant;
            declared(|callbacks| callbacks.review_access)
                .try_for_each(|callback| callback(self, user))
        });
        self.tenant = own;
        reviewed
    }

    pub(crate) fn apply_login(&mut self, login: &Login, user: &User) -> Result<(), ApplyError> {
        declared(|callbacks| callbacks.apply_login)
            .try_for_each(|callback| callback(self, login, user))
    }

    pub(crate) fn end_session(
        &mut self,
        session: &Session,
        reason: EndReason,
    ) -> Result<(), StorageError> {
        declared(|callbacks| callbacks.end_session)
            .try_for_each(|callback| callback(self, session, reason))
    }

    /// Runs the callbacks `end_all_sessions`.
    pub fn end_all_sessions(
        &mut self,
        user: UserId,
        reason: EndReason,
    ) -> Result<(), StorageError> {
        declared(|callbacks| callbacks.end_all_sessions)
            .try_for_each(|callback| callback(self, user, reason))
    }

    /// Returns true if all capabilities have finished.
    pub(crate) fn end_provider(&mut self, end: &ProviderEnd) -> Result<bool, StorageError> {
        declared(|callbacks| callbacks.end_provider)
            .try_fold(true, |done, callback| Ok(done && callback(self, end)?))
    }

    pub(crate) fn assign_provider(&mut self, user: UserId, name: &str) -> Result<(), StorageError> {
        declared(|callbacks| callbacks.assign_provider)
            .try_for_each(|callback| callback(self, user, name))
    }

    pub(crate) fn end_membership(&mut self, member: &Member) -> Result<(), ApplyError> {
        self.former_members.push((self.tenant, member.user));
        declared(|callbacks| callbacks.end_membership)
            .try_for_each(|callback| callback(self, member))
    }

    /// Returns true if all capabilities have finished.
    pub(crate) fn disable_authored(
        &mut self,
        withdrawal: &Withdrawal,
        disabled: &mut Vec<Item>,
    ) -> Result<bool, StorageError> {
        for callback in declared(|callbacks| callbacks.disable_authored) {
            if !callback(self, withdrawal, disabled)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns true if all capabilities have finished.
    pub(crate) fn withdraw_credentials(
        &mut self,
        withdrawal: &Withdrawal,
        ended: &mut Vec<Item>,
    ) -> Result<bool, StorageError> {
        for callback in declared(|callbacks| callbacks.withdraw_credentials) {
            if !callback(self, withdrawal, ended)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(crate) fn erase_organization(&mut self, id: OrganizationId) -> Result<(), StorageError> {
        declared(|callbacks| callbacks.erase_organization)
            .try_for_each(|callback| callback(self, id))
    }

    pub(crate) fn change_relying_party(&mut self) -> Result<(), ApplyError> {
        declared(|callbacks| callbacks.change_relying_party).try_for_each(|callback| callback(self))
    }

    pub(crate) fn list_authored(&self, author: &Member) -> Result<Vec<Item>, StorageError> {
        let mut items = Vec::new();
        for callback in declared(|callbacks| callbacks.list_authored) {
            items.extend(callback(&self.view(), author)?);
        }
        Ok(items)
    }
}

impl View<'_> {
    /// Finds the personal access key with this hash, if it is valid at an IP address.
    pub fn personal_key(
        &self,
        hash: SecretHash,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<Option<PersonalKey>, StorageError> {
        let callback = declared(|callbacks| callbacks.personal_key).next();
        callback.map_or(Ok(None), |callback| callback(self, hash, address, now))
    }

    pub(crate) fn decider(&self, occasion: Occasion) -> Result<Option<Decider>, StorageError> {
        declared(|callbacks| callbacks.decider)
            .find_map(|callback| callback(self, occasion).transpose())
            .transpose()
    }

    /// The failing dependencies of extensions.
    pub fn extension_failures(
        &self,
        now: Timestamp,
    ) -> Result<Vec<DependencyFailure>, StorageError> {
        let mut failures = Vec::new();
        for callback in declared(|callbacks| callbacks.list_failures) {
            failures.extend(callback(self, now)?);
        }
        Ok(failures)
    }

    /// The name of an object of an extension, such as a client.
    pub fn object_name(&self, id: &str) -> Result<Option<String>, StorageError> {
        declared(|callbacks| callbacks.object_name)
            .find_map(|callback| callback(self, id).transpose())
            .transpose()
    }

    pub(crate) fn describe_end(
        &self,
        event: &PendingEvent,
        found: &mut Consequences,
    ) -> Result<(), StorageError> {
        declared(|callbacks| callbacks.describe_end)
            .try_for_each(|callback| callback(self, event, found))
    }

    /// True if an LDAP connection exists and is enabled.
    pub fn is_ldap_enabled(&self, id: LdapConnectionId) -> Result<bool, StorageError> {
        declared(|callbacks| callbacks.is_ldap_enabled)
            .next()
            .map_or(Ok(false), |callback| callback(self, id))
    }

    /// True if an LDAP directory has not confirmed an account for longer than `maxStaleness`.
    pub fn is_ldap_stale(
        &self,
        id: LdapConnectionId,
        user: UserId,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        let callback = declared(|callbacks| callbacks.is_ldap_stale).next();
        callback.map_or(Ok(false), |callback| callback(self, id, user, now))
    }

    /// The state of an organization's directory.
    pub fn directory_status(
        &self,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<DirectoryStatus, StorageError> {
        let callback = declared(|callbacks| callbacks.directory_status).next();
        callback.map_or(Ok(DirectoryStatus::default()), |read| read(self, organization, now))
    }

    /// True if the directory of an organization has a resource for the user.
    pub fn is_provisioned(
        &self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<bool, StorageError> {
        for callback in declared(|callbacks| callbacks.is_provisioned) {
            if callback(self, organization, user)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
