//! The sessions and devices of the user, on the account page.

use std::cmp::Reverse;

use janua_actors::runtime::SessionCaller;
use janua_http::error::Error;
use janua_identity::sessions::Sessions;
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::sessions::{Holder, Session};

use crate::texts::Texts;
use crate::time::Time;

/// A session in the list.
pub(super) struct SessionRow {
    pub(super) id: String,
    /// Name of the icon.
    pub(super) icon: &'static str,
    pub(super) device: String,
    /// Description of the application that holds the session; `None` for a browser on these pages.
    pub(super) application: Option<String>,
    /// IP address of the login.
    pub(super) address: Option<String>,
    pub(super) created: Time,
    pub(super) last_active: Time,
    pub(super) is_current: bool,
}

/// Reads the logins: the current one, then the most recently active. The sessions of applications end with that of
/// their browser, and share its row.
pub(super) async fn list(caller: &SessionCaller, t: &Texts) -> Result<Vec<SessionRow>, Error> {
    let sessions =
        Sessions::of(&caller.tenant).list(caller.user(), &PageRequest::all()).await?.items;
    let mut rows = Vec::new();
    let is_listed = |id| sessions.iter().any(|session| session.id == id);
    for login in sessions.iter().filter(|one| !one.browser_session().is_some_and(is_listed)) {
        let derived = sessions.iter().filter(|other| other.browser_session() == Some(login.id));
        let is_current = derived.chain([login]).any(|session| session.id == caller.session());
        let mut row = SessionRow::of(login, is_current, t);
        if is_current {
            row.last_active = Time(caller.tenant.node().clock.now());
        }
        rows.push(row);
    }
    rows.sort_by_key(|row| (!row.is_current, Reverse(row.last_active)));
    Ok(rows)
}

impl SessionRow {
    fn of(session: &Session, is_current: bool, t: &Texts) -> Self {
        let user_agent = session.origin.user_agent.as_deref().unwrap_or_default();
        let (icon, application) = match &session.holder {
            _ if session.is_impersonated() => ("shield", Some(t.impersonation_session.clone())),
            Holder::Browser(_) if user_agent.contains("Mobile") => ("phone", None),
            Holder::Browser(_) => ("monitor", None),
            Holder::Client => ("terminal", Some(t.session_direct.clone())),
            Holder::Application { .. } => ("grid", Some(t.application_session.clone())),
            Holder::Offline { client_name, .. } => ("grid", Some(client_name.clone())),
        };
        Self {
            id: session.id.to_string(),
            icon,
            device: device_name(user_agent).unwrap_or_else(|| t.unknown_device.clone()),
            application,
            address: session.origin.ip_address.clone(),
            created: Time(session.created),
            last_active: Time(session.last_active),
            is_current,
        }
    }
}

/// A device that replaces the second factor.
pub(super) struct DeviceRow {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) until: Time,
    pub(super) is_current: bool,
}

/// Reads the remembered devices. The tokens of the others grant nothing.
pub(super) async fn devices(caller: &SessionCaller, t: &Texts) -> Result<Vec<DeviceRow>, Error> {
    let devices = Sessions::of(&caller.tenant).devices(caller).await?;
    let rows = devices.into_iter().filter_map(|device| {
        Some(DeviceRow {
            until: Time(device.remembered_until?),
            id: device.id.to_string(),
            name: device
                .user_agent
                .as_deref()
                .and_then(device_name)
                .unwrap_or_else(|| t.unknown_device.clone()),
            is_current: device.is_current,
        })
    });
    Ok(rows.collect())
}

/// Returns the browser and the operating system from a `User-Agent`, if both are common.
fn device_name(user_agent: &str) -> Option<String> {
    const BROWSERS: [(&str, &str); 6] = [
        ("Edg/", "Edge"),
        ("OPR/", "Opera"),
        ("Firefox/", "Firefox"),
        ("Chrome/", "Chrome"),
        ("Safari/", "Safari"),
        ("curl/", "curl"),
    ];
    const SYSTEMS: [(&str, &str); 7] = [
        ("iPhone", "iPhone"),
        ("iPad", "iPad"),
        ("Android", "Android"),
        ("Windows", "Windows"),
        ("Mac OS X", "macOS"),
        ("CrOS", "ChromeOS"),
        ("Linux", "Linux"),
    ];
    let known = |table: &[(&str, &'static str)]| {
        table.iter().find(|(mark, _)| user_agent.contains(mark)).map(|(_, name)| *name)
    };
    match (known(&BROWSERS), known(&SYSTEMS)) {
        (Some(browser), Some(system)) => Some(format!("{browser}, {system}")),
        (Some(one), None) | (None, Some(one)) => Some(one.into()),
        (None, None) => user_agent.split_whitespace().next().map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_have_readable_names() {
        let chrome = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) \
                      Chrome/140.0.0.0 Safari/537.36";
        assert_eq!(device_name(chrome).as_deref(), Some("Chrome, Linux"));
        assert_eq!(device_name("reqwest/0.13").as_deref(), Some("reqwest/0.13"));
        assert_eq!(device_name(""), None);
    }
}
