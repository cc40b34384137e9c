//! Export of all personal data that is stored about a user.

use janua_base::ids::DeviceId;
use janua_base::timestamp::Timestamp;
use janua_state::features::personal_data::Export;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::users::Device;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::{ManagedUser, Passkey, SecondFactorStatus, Session};
use crate::call::Call;
use crate::error::Error;

/// All data that is stored about a user. Secrets (password hashes, tokens, codes) are excluded,
/// because they contain no personal information.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Exported {
    /// The account with its profile and custom data.
    #[schema(value_type = ManagedUser)]
    user: ManagedUser,
    /// Active sessions of the user.
    sessions: Vec<Session>,
    /// Devices that the user has signed in from.
    devices: Vec<ExportedDevice>,
    /// Accounts at identity providers that are login methods of the user.
    identities: Vec<ExportedIdentity>,
    /// Passkeys that the user has registered.
    passkeys: Vec<Passkey>,
    /// Second factors that the user has set up, without their secrets.
    mfa: SecondFactorStatus,
    /// Applications that the user has authorized, as in `GET /users/me/grants`.
    #[schema(value_type = Vec<Object>)]
    grants: Vec<Value>,
    /// Keys of the user, without their secrets. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>, required = false)]
    credentials: Vec<Value>,
    /// Events in the audit log about the user, oldest first, up to the requested limit.
    #[schema(value_type = Vec<Object>)]
    events: Vec<Value>,
    /// True if no later events exist.
    events_complete: bool,
    /// Value of `after` for the next page of events. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 1042, nullable = false)]
    next: Option<u64>,
}

impl Exported {
    /// Converts the data about the current user, and adds that of the extensions.
    pub async fn of(call: &Call, export: Export) -> Result<Self, Error> {
        let caller = call.session()?;
        let mut grants = Vec::new();
        for list in &call.app.grant_exports {
            grants.extend(list(call).await?);
        }
        let mut credentials = Vec::new();
        for list in &call.app.credential_exports {
            credentials.extend(list(call).await?);
        }
        let sessions = export.sessions.into_iter();
        let sessions = sessions.map(|session| Session::of(call, session, Some(caller.session())));
        Ok(Self {
            user: ManagedUser(export.user),
            sessions: sessions.collect::<Result<_, _>>()?,
            devices: export.devices.iter().map(ExportedDevice::from).collect(),
            identities: export.identities.into_iter().map(ExportedIdentity::from).collect(),
            passkeys: export.passkeys.into_iter().map(Passkey::from).collect(),
            mfa: export.factors.into(),
            grants,
            credentials,
            events: export.events,
            events_complete: export.next.is_none(),
            next: export.next,
        })
    }

    /// Returns the position after which the next page of events starts, if there is one.
    pub const fn next(&self) -> Option<u64> {
        self.next
    }

    /// Appends the next page of events.
    pub fn append(&mut self, next: Self) {
        self.events.extend(next.events);
        (self.events_complete, self.next) = (next.events_complete, next.next);
    }
}

/// A device that a user has signed in from.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedDevice {
    /// Unique id of the device.
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: DeviceId,
    /// Time of the last login on this device.
    last_seen_at: Timestamp,
}

/// An account at an identity provider that is a login method, with the profile data from the
/// provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedIdentity {
    /// Name of the provider, or id of the single sign-on connection.
    #[schema(example = "google")]
    provider: String,
    /// Identifier of the account at the provider.
    #[schema(example = "110248495921238986420")]
    subject: String,
    /// Email address that the provider has sent; `null` if it sent none.
    #[schema(example = "alice@example.com")]
    email: Option<String>,
    /// Given name that the provider has sent; `null` if it sent none.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name that the provider has sent; `null` if it sent none.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// URL of the profile picture at the provider; `null` if there is none.
    #[schema(example = "https://example.com/alice.png")]
    avatar: Option<String>,
    /// Time at which the identity was linked to the user.
    linked_at: Timestamp,
    /// Time of the last login with this identity, or else of the linking.
    last_used_at: Timestamp,
}

impl From<Identity> for ExportedIdentity {
    fn from(identity: Identity) -> Self {
        Self {
            provider: identity.account.provider,
            subject: identity.account.subject,
            email: identity.account.email,
            first_name: identity.account.first_name,
            last_name: identity.account.last_name,
            avatar: identity.account.avatar,
            linked_at: identity.linked,
            last_used_at: identity.last_used,
        }
    }
}

impl From<&Device> for ExportedDevice {
    fn from(device: &Device) -> Self {
        Self { id: device.id, last_seen_at: device.last_seen }
    }
}
