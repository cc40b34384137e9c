//! Representation of a session.

use janua_base::ids::{DeviceId, SessionId};
use janua_base::timestamp::Timestamp;
use janua_services::geoip::GeoLocation;
use janua_state::identity::sessions;
use serde::Serialize;
use utoipa::ToSchema;

use crate::call::Call;
use crate::error::Error;

/// An active session.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Session {
    /// Unique id of the session, which is the claim `sid` of its tokens.
    #[schema(value_type = String, example = "sess_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: SessionId,
    /// Id of the device on which the session began.
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    device_id: DeviceId,
    /// User agent of the login; `null` if it is unknown.
    #[schema(example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
    /// IP address from which the login arrived; `null` if it is unknown.
    #[schema(example = "203.0.113.7")]
    ip_address: Option<String>,
    /// Approximate location of the IP address; `null` without a GeoIP database or a match in it.
    location: Option<Location>,
    /// True for the session of this request. Always false when your backend lists a user's
    /// sessions.
    is_current: bool,
    /// The session of the browser in which an application has obtained this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "sess_01jhmz4w7e8k2r5tq3v6y9b0cd")]
    browser_session_id: Option<String>,
    /// The `clientId` of the application with an SDK to which the session belongs, or of the OAuth
    /// client that holds it for offline access.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    client_id: Option<String>,
    /// The key or administrator who impersonates the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "adm_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    actor: Option<String>,
    /// Time at which the session began.
    created_at: Timestamp,
    /// Time of the session's last activity, accurate to one hour.
    last_active_at: Timestamp,
    /// Time at which the session expires. With `tokens.slidingSession`, each refresh extends it.
    expires_at: Timestamp,
}

impl Session {
    /// Converts a session. `current` is the session of the caller, which is active now.
    pub fn of(
        call: &Call,
        session: sessions::Session,
        current: Option<SessionId>,
    ) -> Result<Self, Error> {
        let browser_session_id = session.browser_session().map(|id| id.to_string());
        let application = session.admitted_login().map(|it| it.application.client_id.as_str());
        let client_id = session.client_id().or(application).map(String::from);
        let address = session.origin.ip_address;
        let runtime = call.app.runtime()?;
        let is_current = Some(session.id) == current;
        Ok(Self {
            is_current,
            browser_session_id,
            client_id,
            actor: session.impersonator,
            id: session.id,
            device_id: session.device,
            user_agent: session.origin.user_agent,
            location: address.as_deref().and_then(|it| runtime.locate(it)).map(Location::from),
            ip_address: address,
            created_at: session.created,
            last_active_at: if is_current {
                runtime.clock().now().max(session.last_active)
            } else {
                session.last_active
            },
            expires_at: session.expires,
        })
    }
}

/// Location of an IP address. Available only if a GeoIP database is configured.
#[derive(Serialize, ToSchema)]
pub struct Location {
    /// Country code (ISO 3166-1 alpha-2).
    #[schema(example = "US")]
    country: Option<String>,
    /// Name of the city; `null` if the database has none for the IP address.
    #[schema(example = "San Francisco")]
    city: Option<String>,
    /// Subdivision part of the ISO 3166-2 code.
    #[schema(example = "CA")]
    region: Option<String>,
}

impl From<GeoLocation> for Location {
    fn from(location: GeoLocation) -> Self {
        Self { country: location.country, city: location.city, region: location.region }
    }
}

/// All sessions of the current user. A user has few, so that there are no pages.
#[derive(Serialize, ToSchema)]
pub struct OwnSessions {
    /// Sessions, oldest first.
    pub sessions: Vec<Session>,
}
