//! Representation of the second factors of a user.

use janua_base::timestamp::Timestamp;
use janua_state::features::mfa::SecondFactor;
use janua_state::features::personal_data::SecondFactors;
use serde::Serialize;
use utoipa::ToSchema;

/// Second factors of a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecondFactorStatus {
    /// True if login requires a second factor.
    enabled: bool,
    /// Accepted second factors: `totp`, `backup_code`, `passkey`.
    #[schema(example = json!(["totp", "backup_code"]))]
    methods: Vec<&'static str>,
    /// State of the user's authenticator app.
    totp: TotpStatus,
    /// Number of backup codes that are still unused.
    #[schema(example = 8)]
    backup_codes_remaining: usize,
    /// Number of passkeys that the user has registered.
    #[schema(example = 1)]
    passkeys: usize,
}

/// Authenticator app of a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TotpStatus {
    /// True if the user has an active authenticator app.
    enabled: bool,
    /// Time at which the app was set up; `null` if the user has none.
    enrolled_at: Option<Timestamp>,
}

impl From<SecondFactors> for SecondFactorStatus {
    fn from(factors: SecondFactors) -> Self {
        let SecondFactors { totp, backup_codes, passkeys } = factors;
        let ways = [
            (SecondFactor::Totp, totp.is_some()),
            (SecondFactor::BackupCode, backup_codes > 0),
            (SecondFactor::Passkey, passkeys > 0),
        ];
        let methods = ways.into_iter().filter(|(_, has)| *has).map(|(way, _)| way.name());
        Self {
            enabled: totp.is_some(),
            methods: methods.collect(),
            totp: TotpStatus { enabled: totp.is_some(), enrolled_at: totp },
            backup_codes_remaining: backup_codes,
            passkeys,
        }
    }
}
