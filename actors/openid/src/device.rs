//! Device authorizations (RFC 8628): their codes, the user's decision, and the pace of polls.

use std::sync::Arc;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::text::code_characters;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    Access, Client, Denial, DeviceAuthorization, DeviceRequest, StartDevice, Verdict,
};
use janua_state::frame::command::Rejection;
use quick_cache::sync::Cache;

use crate::{ErrorCode, OAuthError, Provider};

/// Time that a device waits between two polls.
pub const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Time by which a poll may be early, because requests take different times to arrive.
const POLL_TOLERANCE: Duration = Duration::from_millis(500);

/// Maximum number of device codes whose last poll is in memory.
pub(crate) const MAX_POLLS: usize = 10_000;

/// The letters of user codes (RFC 8628 §6.1).
const ALPHABET: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";

const USER_CODE_LETTERS: usize = 8;

/// Maximum number of attempts to find an unused user code.
const MAX_ATTEMPTS: usize = 4;

/// Time of the last poll of each pending device code. Only the leader has it, so that a poll needs no write.
pub(crate) type Polls = Arc<Cache<SecretHash, Timestamp>>;

/// Formats a user code as `XXXX-XXXX`. Case, spaces and dashes are ignored.
fn normalized(typed: &str) -> String {
    let mut code = String::new();
    for (index, letter) in code_characters(typed).take(USER_CODE_LETTERS + 1).enumerate() {
        code.extend((index == USER_CODE_LETTERS / 2).then_some('-'));
        code.push(letter.to_ascii_uppercase());
    }
    code
}

impl Provider {
    /// Starts a device authorization, and returns its device code and user code. `organization` is the parameter of that name.
    pub async fn start_device(
        &self,
        context: &Context,
        client: &Client,
        access: Access,
        organization: Option<&str>,
    ) -> Result<(Secret, String), RequestError> {
        for _ in 0..MAX_ATTEMPTS {
            let started = self.tenant.propose_with(context, async {
                let code = self.tenant.new_secret(Purpose::DeviceCode);
                let user_code = self.new_user_code();
                let both = Secret::given(&format!("{user_code} {}", code.expose()));
                let request = DeviceRequest {
                    client: client.id,
                    client_id: client.client_id(),
                    access: access.clone(),
                    user_code,
                    organization: organization.map(String::from),
                };
                let start = StartDevice { device_code: code.hash(), request };
                Ok(PreparedCommand::new(&start)?.with_secrets(both))
            });
            let ((), both) = match started.await {
                Err(RequestError::Rejected(Rejection::UserCodeTaken, _)) => continue,
                started => started?.with_secrets()?,
            };
            let (user_code, code) = both.expose().split_once(' ').unwrap_or_default();
            return Ok((Secret::given(code), user_code.into()));
        }
        Err(RequestError::unavailable("no unused user code was found"))
    }

    fn new_user_code(&self) -> String {
        let mut random = u128::from_be_bytes(self.tenant.node().clock.random());
        let mut letters = String::new();
        for _ in 0..USER_CODE_LETTERS {
            letters.push(ALPHABET[(random % ALPHABET.len() as u128) as usize].into());
            random /= ALPHABET.len() as u128;
        }
        normalized(&letters)
    }

    /// Finds the pending request with a user code, as the user has typed it.
    pub async fn device_request(
        &self,
        user_code: &str,
    ) -> Result<Option<DeviceRequest>, RequestError> {
        let user_code = normalized(user_code);
        let pending = self.read(|view| DeviceAuthorization::pending(view, &user_code, self.now()));
        Ok(pending.await?.map(|(_, device)| device.request))
    }

    /// Answers a poll without a write, unless the user has approved the request.
    pub(crate) async fn require_approved(
        &self,
        client: &Client,
        code: SecretHash,
    ) -> Result<(), OAuthError> {
        let polls = &self.shared.polls;
        let now = self.now();
        match self.check(|view| DeviceAuthorization::approved(view, code, client.id, now)).await? {
            Verdict::Accepted(_) => Ok(()),
            Verdict::Denied(Denial::Pending) => {
                let last = polls.get(&code);
                if last.is_some_and(|last| now.since(last) < POLL_INTERVAL - POLL_TOLERANCE) {
                    return Err(OAuthError::new(ErrorCode::SlowDown, "Wait longer between polls"));
                }
                polls.insert(code, now);
                Err(Denial::Pending.into())
            }
            Verdict::Denied(denial) => Err(denial.into()),
        }
    }
}
