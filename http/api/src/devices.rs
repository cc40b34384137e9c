//! The devices on which the current user has logged in.

use janua_base::ids::DeviceId;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, delete, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{Data, Done};
use janua_identity::sessions::Sessions;
use serde::Serialize;
use utoipa::ToSchema;

/// The endpoints for devices.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/users/me/devices", Access::Session, Limit::Api, list)
            .describes("List the devices of the current user"),
        delete("/users/me/devices/{deviceId}", Access::Session, Limit::Revocation, remove)
            .describes("Revoke the token of a device; its sessions continue"),
    ])
    .with_path_example("deviceId", "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

async fn list(call: Call, _: Empty) -> Result<Data<DeviceList>, Error> {
    let caller = call.session()?;
    let devices = Sessions::of(&caller.tenant).devices(caller).await?;
    let devices = devices.into_iter().map(|device| KnownDevice {
        id: device.id,
        user_agent: device.user_agent,
        is_current: device.is_current,
        last_login_at: device.last_login,
        remembered_until: device.remembered_until,
    });
    Ok(Data(DeviceList { devices: devices.collect() }))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.session()?;
    let id = call.parameter("deviceId")?;
    Sessions::of(&caller.tenant).remove_device(&call.context(), caller, id).await?;
    Ok(Done("Device removed successfully"))
}

/// At most 20 devices, the most recent one first.
#[derive(Serialize, ToSchema)]
pub struct DeviceList {
    /// Devices that have a device token, the most recent one first; at most 20.
    devices: Vec<KnownDevice>,
}

/// A device with a token.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct KnownDevice {
    /// Unique id of the device.
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: DeviceId,
    /// User agent of the device; `null` if it is unknown.
    #[schema(example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
    /// True for the device on which the session of this request has signed in.
    is_current: bool,
    /// Time of the last login on this device.
    last_login_at: Timestamp,
    /// Time until which the device token replaces the second factor; `null` if it does not.
    remembered_until: Option<Timestamp>,
}
