//! The sessions and devices of the user, on the account page.

use std::cmp::Reverse;

use janua_actors::runtime::SessionCaller;
use janua_http::error::Error;
use janua_identity::sessions::Sessions;
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::sessions::{Holder, Session};

use crate::texts::Texts;

/// A session in the list.
pub(super) struct SessionRow {
    pub(super) session: Session,
    /// Name of the icon.
    pub(super) icon: &'static str,
    /// Description of the application that holds the session; `None` for a browser on these pages.
    pub(super) application: Option<String>,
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
            row.session.last_active = caller.tenant.node().clock.now();
        }
        rows.push(row);
    }
    rows.sort_by_key(|row| (!row.is_current, Reverse(row.session.last_active)));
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
        Self { session: session.clone(), icon, application, is_current }
    }
}

/// Returns the browser and the operating system from a `User-Agent`, if both are common.
pub(super) fn device_name(user_agent: &str) -> Option<String> {
    // The first match counts, because most browsers also name Chrome or Safari. On iOS, they have other marks.
    const BROWSERS: [(&str, &str); 16] = [
        ("Edg/", "Edge"),
        ("EdgA/", "Edge"),
        ("EdgiOS/", "Edge"),
        ("OPR/", "Opera"),
        ("OPT/", "Opera"),
        ("OPiOS/", "Opera"),
        ("SamsungBrowser/", "Samsung Internet"),
        ("DuckDuckGo/", "DuckDuckGo"),
        ("Ddg/", "DuckDuckGo"),
        ("GSA/", "Google"),
        ("Firefox/", "Firefox"),
        ("FxiOS/", "Firefox"),
        ("CriOS/", "Chrome"),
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
        for (mark, name) in [
            ("CriOS/140.0.7339.122", "Chrome, iPhone"),
            ("FxiOS/143.0", "Firefox, iPhone"),
            ("Version/18.0 EdgiOS/140.0.3485.94", "Edge, iPhone"),
            ("Version/18.5", "Safari, iPhone"),
        ] {
            let agent = format!(
                "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) AppleWebKit/605.1.15 \
                 (KHTML, like Gecko) {mark} Mobile/15E148 Safari/604.1"
            );
            assert_eq!(device_name(&agent).as_deref(), Some(name));
        }
        assert_eq!(device_name("reqwest/0.13").as_deref(), Some("reqwest/0.13"));
        assert_eq!(device_name(""), None);
    }
}
