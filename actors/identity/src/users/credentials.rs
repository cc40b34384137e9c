//! Export of all users with their credentials, for an import into another tenant.

use janua_actors::cluster::backup::log_if_unrecorded;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_state::features::mfa::Factors;
use janua_state::frame::record;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::tenants::RecordExport;
use janua_state::identity::users::{Passkey, User};

use super::Users;
use crate::mfa::Mfa;
use crate::organizations::export::{MemberExport, Omissions};
use crate::passkeys::ForeignPasskey;

/// Number of users on a page.
const PAGE: usize = 200;

/// A user with the credentials that an import accepts.
pub struct ExportedUser {
    pub user: User,
    /// The hash of a password that signs in.
    pub password_hash: Option<String>,
    /// The seed of the authenticator app, with its parameters.
    pub totp_secret: Option<Secret>,
    pub passkeys: Vec<ForeignPasskey>,
    /// True if the user's passkeys stay behind, although a login needs one.
    pub loses_factor: bool,
    /// Accounts at the tenant's providers. Those of connections belong to organizations.
    pub identities: Vec<Identity>,
    pub memberships: MemberExport,
    /// The things of the account that no line can have.
    pub omissions: Omissions,
}

impl Users<'_> {
    /// Returns the users behind an id, and the id for the next page. Each page is an event.
    pub async fn export(
        self,
        context: &Context,
        after: Option<UserId>,
    ) -> Result<(Vec<ExportedUser>, Option<UserId>), RequestError> {
        let settings = self.tenant.settings().await?;
        let rp_id = &settings.webauthn.rp_id;
        let records = self.tenant.read().await?;
        let mut exported = Vec::new();
        let after = after.map(|id| record::key::<User>(self.tenant.number(), id));
        let users = self.tenant.view(&records).next::<User>((), after.as_deref(), PAGE)?;
        for (_, user) in users {
            let id = user.profile.id;
            let factors = self.tenant.view(&records).get::<Factors>(id)?.unwrap_or_default();
            let totp_secret = match &factors.totp {
                Some(app) => Some(Mfa::of(self.tenant).decrypt_seed(&app.seed).await?.secret()),
                None => None,
            };
            let password = user.password.as_ref().filter(|password| !password.awaits_verification);
            let password_hash =
                password.map(|password| password.phc.clone()).filter(|hash| !hash.is_empty());
            let mut identities = self.tenant.view(&records).list::<Identity>(id)?;
            let links = identities.extract_if(.., |it| it.account.connection().is_some()).count();
            let view = self.tenant.view(&records);
            // A passkey that a reset has kept may be a stranger's. Elsewhere it would sign in alone.
            let mut stored = view.list::<Passkey>(id)?;
            let is_paused = |it: &mut Passkey| it.needs_first_factor || user.needs_kept_factor;
            let paused = stored.extract_if(.., is_paused).count();
            let count = stored.len();
            let passkeys = stored.into_iter().filter_map(|it| ForeignPasskey::of_record(it, rp_id));
            let passkeys = Vec::from_iter(passkeys);
            let loses_factor = passkeys.len() < count
                || (paused > 0 && view.login_policy()?.requires_mfa(&view, &user)?);
            let mut omissions = Omissions::default();
            omissions.add("paused passkeys", paused);
            omissions.add("paused links", identities.extract_if(.., |it| it.is_paused).count());
            omissions.add("links to connections", links);
            for (name, is_omitted) in [
                ("sets of backup codes", !factors.backup_codes.is_empty()),
                ("links to LDAP entries", user.ldap.is_some()),
                ("acceptances of terms", user.accepted_terms.is_some()),
                (
                    "passwords that await verification",
                    user.password.is_some() && password.is_none(),
                ),
            ] {
                omissions.add(name, is_omitted.into());
            }
            exported.push(ExportedUser {
                memberships: MemberExport::read(&view, &user)?,
                omissions,
                user,
                passkeys,
                loses_factor,
                password_hash,
                totp_secret,
                identities,
            });
        }
        // A repeated request must not read credentials without an event.
        let recorded =
            self.tenant.propose(&context.for_step(), RecordExport(exported.len() as u64)).await;
        let operation =
            format!("an export of {} users of tenant {}", exported.len(), self.tenant.id());
        log_if_unrecorded(recorded, context, &operation)?;
        let next =
            exported.last().filter(|_| exported.len() == PAGE).map(|last| last.user.profile.id);
        Ok((exported, next))
    }
}
