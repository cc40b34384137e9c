//! Accounts at providers that are login methods of a user.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_services::hashing::Plaintext;
use janua_state::features::upstream::Unlink;
use janua_state::frame::command::Rejection;
use janua_state::identity::linked_accounts::Identity;

use super::UpstreamLogins;
use crate::reauthentication::Reauthentication;

impl UpstreamLogins<'_> {
    /// Lists the caller's identities, by provider.
    pub async fn identities(self, caller: &SessionCaller) -> Result<Vec<Identity>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).identities_of(caller.user())?)
    }

    /// Removes one of the caller's identities, which must not be the last login method. Requires a
    /// recent login or the user's password.
    pub async fn unlink(
        self,
        context: &Context,
        caller: &SessionCaller,
        provider: &str,
        password: Option<Plaintext>,
    ) -> Result<(), RequestError> {
        let context = &context.by(caller);
        let unlinked = self.tenant.propose_with(context, async {
            let linked = self.identities(caller).await?;
            if linked.iter().all(|identity| identity.account.provider != provider) {
                return Err(Rejection::NotFound.into());
            }
            let permit = Reauthentication::of(self.tenant)
                .require_recent_login(context, caller, password)
                .await?;
            Ok(PreparedCommand::new(&Unlink { provider: provider.into() })?.with_permit(permit))
        });
        unlinked.await.map(|accepted| accepted.reply)
    }
}
