//! Device authorizations (RFC 8628).

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

use crate::{
    Access, Approval, Authorization, Client, ClientId, Denial, Failure, Issuance, NewFamily,
    Verdict, scopes,
};

/// Lifetime of a device code and its user code.
pub const DEVICE_TTL: Duration = Duration::from_secs(600);

/// The request of a device, as its user sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceRequest {
    pub client: ClientId,
    pub client_id: String,
    pub access: Access,
    /// The user code, as `XXXX-XXXX`.
    pub user_code: String,
    /// The parameter `organization`.
    pub organization: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Decision {
    Pending,
    Refused,
    Approved(Box<Authorization>),
}

/// A request that has yielded no tokens yet, under the hash of its device code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceAuthorization {
    pub request: DeviceRequest,
    decision: Decision,
    expires: Timestamp,
}

impl Record for DeviceAuthorization {
    const KIND: u16 = 210;
    const BOUND: Bound = Bound::Expiry(&["oauth"]);
    const SINGLE_USE: bool = true;
    type Key<'a> = SecretHash;

    /// The record remains for a while, so that a late poll learns of the expiry.
    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires.after(DEVICE_TTL))
    }
}

/// The device code that belongs to the user code of a pending request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UserCode {
    device_code: SecretHash,
    expires: Timestamp,
}

impl Record for UserCode {
    const KIND: u16 = 211;
    const BOUND: Bound = Bound::Per("DeviceAuthorization");
    const SINGLE_USE: bool = true;
    type Key<'a> = &'a str;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

impl DeviceAuthorization {
    /// Finds a pending request, with the hash of its device code.
    pub fn pending(
        view: &View<'_>,
        user_code: &str,
        now: Timestamp,
    ) -> Result<Option<(SecretHash, Self)>, StorageError> {
        match view.get::<UserCode>(user_code)? {
            Some(UserCode { device_code, expires }) if expires > now => {
                Ok(view.get::<Self>(device_code)?.map(|found| (device_code, found)))
            }
            _ => Ok(None),
        }
    }

    /// Returns the authorization for a client's device code, once the user has approved it.
    pub fn approved(
        view: &View<'_>,
        device_code: SecretHash,
        client: ClientId,
        now: Timestamp,
    ) -> Result<Authorization, Failure> {
        let found = view.get::<Self>(device_code)?;
        let found = found.filter(|found| found.request.client == client);
        match found.ok_or(Denial::Unknown)? {
            Self { expires, .. } if expires <= now => Err(Denial::DeviceCodeExpired.into()),
            Self { decision: Decision::Pending, .. } => Err(Denial::Pending.into()),
            Self { decision: Decision::Refused, .. } => Err(Denial::Refused.into()),
            Self { decision: Decision::Approved(authorization), .. } => Ok(*authorization),
        }
    }
}

/// Stores the request of a device. A user code that is in use is `UserCodeTaken`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartDevice {
    pub device_code: SecretHash,
    pub request: DeviceRequest,
}

impl Command for StartDevice {
    const NAME: &'static str = "openid.start_device";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { device_code, request } = self;
        if context.contains::<UserCode>(&request.user_code)? {
            return Err(Rejection::UserCodeTaken.into());
        }
        let expires = context.now.after(DEVICE_TTL);
        context.put::<UserCode>(&request.user_code, &UserCode { device_code, expires })?;
        let device = DeviceAuthorization { request, decision: Decision::Pending, expires };
        Ok(context.put::<DeviceAuthorization>(device_code, &device)?)
    }
}

/// Records the decision of the current user about a device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecideDevice {
    pub user_code: String,
    /// `None` denies the request.
    pub approval: Option<Approval>,
}

impl Command for DecideDevice {
    const NAME: &'static str = "openid.decide_device";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.user_session()?;
        let pending = DeviceAuthorization::pending(&context.view(), &self.user_code, context.now)?;
        let (device_code, mut device) = pending.ok_or(Rejection::InvalidToken)?;
        let DeviceRequest { client, access, .. } = &device.request;
        // The comparison comes first, because `accept` removes the scopes that the user cannot have.
        if self.approval.as_ref().is_some_and(|approval| approval.access != *access) {
            return Err(Rejection::InvalidToken.into());
        }
        device.decision = match self.approval.map(|one| one.accept(context)).transpose()? {
            None => Decision::Refused,
            Some(approved) if approved.client == *client => Decision::Approved(Box::new(approved)),
            Some(_) => return Err(Rejection::InvalidToken.into()),
        };
        context.delete::<UserCode>(&self.user_code);
        Ok(context.put::<DeviceAuthorization>(device_code, &device)?)
    }
}

/// Exchanges an approved device code for the first tokens of a family.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemDevice {
    pub device_code: SecretHash,
    /// The authenticated client.
    pub client: ClientId,
    pub family: NewFamily,
}

impl Command for RedeemDevice {
    const NAME: &'static str = "openid.redeem_device";
    const CLASS: Class = Class::Login;
    type Reply = Verdict<Box<Issuance>>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        let Self { device_code, client, family } = self;
        let approved =
            DeviceAuthorization::approved(&context.view(), device_code, client, context.now);
        let needs_scope =
            context.get::<Client>(client)?.is_some_and(|client| !client.keeps_devices_signed_in());
        let issued = approved.and_then(|authorization| {
            let is_offline = !needs_scope || authorization.access.has(scopes::OFFLINE_ACCESS);
            family.start(context, authorization, is_offline)
        });
        if let Ok(_) | Err(Failure::Denied(Denial::Ended)) = issued {
            context.delete::<DeviceAuthorization>(device_code);
        }
        Ok(Verdict::of(issued)?)
    }
}
