//! Verification of phone numbers by text message.

use std::time::Duration;

use janua_actors::error::{Detail, RequestError};
use janua_actors::outbox::TextMessage;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_base::text::code_characters;
use janua_state::features::phones::{Confirm, SendCode};
use janua_state::frame::command::Rejection;
use janua_state::frame::outbox::Channel;
use zeroize::Zeroizing;

/// Validity of a code.
const CODE_TTL: Duration = Duration::from_secs(600);

/// The phone numbers of a tenant's users.
#[derive(Clone, Copy)]
pub struct Phones<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Phones<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a code to the caller's number. The message is stored in the records, so that it
    /// survives a failure of this node.
    pub async fn send_code(
        self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<(), RequestError> {
        if self.tenant.settings().await?.sms.relay_url.is_empty() {
            let detail = Detail::new("settings.sms.webhookUrl", "is not set for this tenant");
            return Err(RequestError::Rejected(Rejection::InsufficientPermissions, vec![detail]));
        }
        let context = &context.by(caller);
        let sent = self.tenant.propose_with(context, async {
            let number = caller.active.user.profile.phone_number.clone();
            let missing = || RequestError::field("phoneNumber", "is not set");
            let number = number.ok_or_else(missing)?;
            let cached = self.tenant.cached().await?;
            let code = generate_code(self.tenant.node().clock.random());
            let content = TextMessage { to: number.clone(), code: code.to_string() };
            PreparedCommand::new(&SendCode {
                number,
                code: digest(&cached, &code),
                rate: self.tenant.node().phone_rate,
                message: self.tenant.outgoing_message(Channel::Sms, &content, CODE_TTL).await?,
            })
        });
        sent.await.map(|accepted| accepted.reply)
    }

    /// Verifies the caller's number with the code that was sent to it.
    pub async fn confirm(
        self,
        context: &Context,
        caller: &SessionCaller,
        code: &str,
    ) -> Result<(), RequestError> {
        let code = digest(&*self.tenant.cached().await?, code);
        self.tenant.propose(&context.by(caller), Confirm { code }).await
    }
}

/// Generates six digits. All values are equally likely, except for one part in a trillion.
fn generate_code(random: [u8; 8]) -> Zeroizing<String> {
    Zeroizing::new(format!("{:06}", u64::from_be_bytes(random) % 1_000_000))
}

/// Computes the digest of a code for storage.
fn digest(cached: &CachedTenant, code: &str) -> [u8; 32] {
    let code = Zeroizing::new(String::from_iter(code_characters(code)));
    cached.key.derive("phone code").mac(code.as_bytes())
}
