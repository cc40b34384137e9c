//! The effect of a line on its account: first the parts that follow the source, then the suspension.

use janua_base::upstream_account::Account;

use super::causes::{Causes, needs_release};
use super::parts::{ImportedPart, PartValues};
use super::record::{AccountParts, ImportedAccount};
use super::{
    Holders, ImportLoss, ImportOutcome, ImportResult, ImportedMembership, ImportedUser, id_of,
    memberships, record_update,
};
use crate::features::mfa;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::linked_accounts::Identity;
use crate::identity::users::{RequiredAction, Status, User};

/// Completes an account that has just received the profile, the login names and the password of its line.
pub fn new_account(
    context: &mut ApplyContext<'_, '_>,
    line: &ImportedUser,
    mut user: User,
) -> Result<ImportOutcome, ApplyError> {
    user.is_imported = true;
    let mut update = LineUpdate::new(line, user, Causes::default(), ImportResult::Created);
    line.add_login_methods(context, &mut update.user, &mut update.outcome)?;
    let mut parts = AccountParts::of(
        &context.view(),
        &update.user,
        &line.profile_values()?,
        &line.credential_values()?,
    )?;
    update.follow_actions(&mut parts);
    update.finish(context, Some(parts))
}

/// Applies a line to an existing account.
pub fn existing_account(
    context: &mut ApplyContext<'_, '_>,
    line: &ImportedUser,
    user: User,
    holders: &Holders,
) -> Result<ImportOutcome, ApplyError> {
    context.is_import = true;
    let id = id_of(&user);
    let ImportedAccount { parts, causes } = context.get::<ImportedAccount>(id)?.unwrap_or_default();
    let is_of_earlier_attempt = id.random() == line.id.random();
    let result =
        if is_of_earlier_attempt { ImportResult::Created } else { ImportResult::Unchanged };
    let mut update = LineUpdate::new(line, user, causes, result);
    let Some(mut parts) = parts else {
        update.report_lost_factors(holders);
        update.outcome.kept.extend(line.memberships.iter().flatten().map(ImportedMembership::name));
        update.outcome.lost_groups =
            memberships::differing_groups(&context.view(), &update.user, line)?;
        return update.finish(context, None);
    };

    let credentials = PartValues::of_credentials(&context.view(), &update.user)?;
    let is_used = parts.was_reset || !update.user.devices.is_empty();
    if is_used || !parts.credentials.matches(&credentials)? {
        update.report_lost_factors(holders);
        update
            .outcome
            .kept
            .extend(parts.credentials.changed_fields(&credentials, &line.credential_values()?));
    } else if let Some(taken) = holders.conflict(Some(id)) {
        update.fail(context, Some(parts))?;
        return Ok(taken);
    } else {
        update.follow_credentials(context, &mut parts.credentials)?;
        update.follow_actions(&mut parts);
    }
    update.follow_profile(context, &mut parts.profile)?;
    update.finish(context, Some(parts))
}

/// Applies only the causes of a suspension and the existing memberships, for an invalid line.
pub fn suspend_only(
    context: &mut ApplyContext<'_, '_>,
    line: &ImportedUser,
    user: User,
) -> Result<(), ApplyError> {
    let ImportedAccount { parts, causes } =
        context.get::<ImportedAccount>(id_of(&user))?.unwrap_or_default();
    LineUpdate::new(line, user, causes, ImportResult::Unchanged).fail(context, parts)
}

/// State of one line while it is applied.
struct LineUpdate<'a> {
    line: &'a ImportedUser,
    before: User,
    user: User,
    causes: Causes,
    outcome: ImportOutcome,
    /// Changed fields that have no event yet.
    fields: Vec<&'static str>,
}

impl<'a> LineUpdate<'a> {
    fn new(line: &'a ImportedUser, user: User, causes: Causes, result: ImportResult) -> Self {
        let outcome = ImportOutcome::new(result, Some(id_of(&user)));
        Self { line, before: user.clone(), user, causes, outcome, fields: Vec::new() }
    }

    fn report_lost_factors(&mut self, holders: &Holders) {
        self.outcome.has_lost_totp =
            self.line.totp_seed.is_some() && !self.user.profile.mfa_enabled;
        self.outcome.has_lost_passkey = !holders.has_all_passkeys(id_of(&self.user));
    }

    fn follow_credentials(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        part: &mut ImportedPart,
    ) -> Result<(), ApplyError> {
        let mut line = self.line.clone().without_profile();
        if line.password.as_deref().map_or(Ok(false), |hash| part.has_password(hash))? {
            line.password = None;
        }
        self.user = line.update_account(context, &self.user)?;
        self.fields = line.add_login_methods(context, &mut self.user, &mut self.outcome)?;
        self.remove_login_methods(context)?;
        let stored = PartValues::of_credentials(&context.view(), &self.user)?;
        let earlier =
            std::mem::replace(part, ImportedPart::new(&stored, &self.line.credential_values()?)?);
        if self.line.has_password == Some(false) {
            part.remember(earlier);
        }
        Ok(())
    }

    /// Removes the password, the app and the identities that the source no longer has. A stranger may have added them there.
    fn remove_login_methods(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        // The owner of the address may have replaced the password, and the line has no hash that shows it.
        let is_doubtful = self.line.password.is_none()
            && self.user.profile.email_verified
            && !self.before.profile.email_verified;
        let has_ended = self.line.has_password.is_some_and(|has| !has || is_doubtful);
        if (has_ended || self.line.has_unusable_hash) && self.user.password.take().is_some() {
            self.fields.push("passwordHash");
        }
        if self.line.has_app == Some(false) && mfa::remove_imported_app(context, &mut self.user)? {
            self.fields.push("totpSecret");
        }
        if !self.line.has_all_identities {
            return Ok(());
        }
        for identity in context.list::<Identity>(id_of(&self.user))? {
            let Account { provider, subject, .. } = &identity.account;
            if !self
                .line
                .identities
                .iter()
                .any(|it| it.provider == *provider && it.subject == *subject)
            {
                identity.unlink(context);
                self.fields.push("identities");
            }
        }
        Ok(())
    }

    /// Adds and removes the required actions that have changed in the source.
    fn follow_actions(&mut self, parts: &mut AccountParts) {
        let Some(actions) = &self.line.required_actions else { return };
        let user = &mut self.user;
        for ended in parts.actions.difference(actions) {
            if *ended != RequiredAction::EnrollMfa || !self.causes.has_lost_factor() {
                user.required_actions.remove(ended);
            }
        }
        for action in actions.difference(&parts.actions) {
            let is_open = match action {
                RequiredAction::EnrollMfa => !user.profile.mfa_enabled,
                RequiredAction::SetPassword => user.ldap.is_none(),
            };
            user.required_actions.extend(is_open.then_some(*action));
        }
        parts.actions.clone_from(actions);
    }

    fn follow_profile(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        part: &mut ImportedPart,
    ) -> Result<(), ApplyError> {
        let present = PartValues::of_profile(&self.user)?;
        let offered = self.line.profile_values()?;
        let changed = part.changed_fields(&present, &offered);
        if changed.is_empty() || !part.matches(&present)? {
            self.outcome.kept.extend(changed);
            return Ok(());
        }
        self.user.save(context)?;
        self.user = self.line.clone().without_credentials().update_account(context, &self.user)?;
        *part = ImportedPart::new(&PartValues::of_profile(&self.user)?, &offered)?;
        Ok(())
    }

    /// Applies the list `memberships` to the saved user.
    fn follow_members(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        parts: &mut AccountParts,
        may_join: bool,
    ) -> Result<(), ApplyError> {
        let Some(list) = &self.line.memberships else { return Ok(()) };
        parts.members.follow(context, list, &self.user.profile, may_join, &mut self.outcome)?;
        if self.outcome.result == ImportResult::Updated {
            // The end of a membership can change the account.
            self.user = context.get::<User>(id_of(&self.user))?.ok_or(Rejection::NotFound)?;
        }
        Ok(())
    }

    /// Applies the memberships, which can demand a second factor, and then the suspension.
    fn finish(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        mut parts: Option<AccountParts>,
    ) -> Result<ImportOutcome, ApplyError> {
        let mut has_changed = !self.fields.is_empty();
        if let Some(parts) = &mut parts {
            self.user.save(context)?;
            has_changed |=
                parts.memberships.follow(context, self.line, &self.user, &mut self.outcome)?;
            self.follow_members(context, parts, true)?;
        }
        self.causes.apply(context, self.line, &mut self.user)?;
        self.outcome.losses.extend(self.causes.has_lost_sso().then_some(ImportLoss::SingleSignOn));
        if has_changed || self.user != self.before {
            self.outcome.mark_updated();
        }
        self.outcome.is_suspended = self.user.status == Status::Suspended;
        self.outcome.has_app = self.user.profile.mfa_enabled;
        self.save(context, parts)
    }

    /// Decision: a failed line still suspends, and its existing memberships follow. A user could otherwise evade a ban
    /// or a removal with a taken or invalid address.
    fn fail(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        mut parts: Option<AccountParts>,
    ) -> Result<(), ApplyError> {
        if let Some(parts) = &mut parts {
            self.follow_members(context, parts, false)?;
        }
        if !needs_release(&self.user) {
            self.causes.apply(context, self.line, &mut self.user)?;
        }
        self.save(context, parts).map(drop)
    }

    fn save(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        parts: Option<AccountParts>,
    ) -> Result<ImportOutcome, ApplyError> {
        let id = id_of(&self.user);
        if self.user.required_actions != self.before.required_actions {
            self.fields.push("requiredActions");
        }
        record_update(context, id, self.outcome.result, self.fields);
        self.user.save(context)?;
        context.put::<ImportedAccount>(id, &ImportedAccount { parts, causes: self.causes })?;
        Ok(self.outcome)
    }
}
