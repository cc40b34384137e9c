//! The pages with which a guard refuses a person. They look like the hosted pages, and need no script.

use http::Method;
use http::request::Parts;
use janua_pages::hosted_flow::HostedFlow;
use serde::{Deserialize, Serialize};
use url::form_urlencoded::byte_serialize;

use super::rejection::Denial;
use super::requests;
use super::visitor::Visitor;
use crate::api::ApiError;
use crate::sessions::{Caller, Session, Sessions};

const STYLE: &str = include_str!("page.css");

const NO_ACCESS: &str = "No access";

const HOME_LINK: &str = r#"<a href="/">Back to the home page</a>"#;

/// The reply of `GET /auth/tenant`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Branding {
    name: String,
    logo_url: Option<String>,
    dark_logo_url: Option<String>,
    upgrade_url: Option<String>,
    pub colors: Option<Colors>,
}

/// The colour of a tenant with its readable variants. The node computes these CSS values, so they need no escape.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Colors {
    accent: String,
    on_accent: String,
    link: String,
}

impl Branding {
    /// Loads the branding of a tenant; `None` if that fails, because a page is also useful without it.
    pub async fn of(sessions: &Sessions) -> Option<Self> {
        sessions.client().call(Method::GET, "/auth/tenant").send().await.ok()
    }

    /// Returns the logo, else the name.
    fn brand(&self) -> String {
        let name = escape(&self.name);
        let Some(logo) = &self.logo_url else { return format!(r#"<p class="brand">{name}</p>"#) };
        let image = format!(r#"src="{}" alt="{name}" referrerpolicy="no-referrer""#, escape(logo));
        // The only logo may have dark lettering, so it keeps a light surface.
        let Some(dark) = &self.dark_logo_url else {
            return format!(r#"<p><img class="on-light" {image}></p>"#);
        };
        // A space ends the URL in `srcset`.
        let dark = escape(&dark.replace(' ', "%20"));
        format!(
            r#"<picture><source srcset="{dark}" media="(prefers-color-scheme: dark)"><img {image}></picture>"#
        )
    }
}

impl Colors {
    fn style_sheet(&self) -> String {
        let Self { accent, on_accent, link } = self;
        format!(":root {{ --accent: {accent}; --on-accent: {on_accent}; --link: {link}; }}")
    }
}

/// Returns the page of an error, without branding.
pub(super) fn plain(error: &ApiError) -> String {
    let title = if error.status().is_client_error() { NO_ACCESS } else { "Something went wrong" };
    layout(title, None, &(paragraph(&error.to_string()) + HOME_LINK))
}

/// Returns the page for status 403, which says who is signed in and what they can do.
pub(super) async fn forbidden(denial: &Denial, visitor: &Visitor, head: &Parts) -> String {
    let branding = Branding::of(&visitor.sessions).await;
    let session = match visitor.caller() {
        Some(Caller::Session(session)) => Some(session),
        _ => None,
    };
    let organization = session.as_ref().and_then(|session| session.organization.as_ref());
    let reason = paragraph(&denial.error().to_string());
    let mut content = match (denial, organization) {
        (Denial::Permission(_), Some(own)) => {
            let advice = paragraph(&format!("Ask an administrator of {} for access.", own.name));
            format!("{reason}{advice}")
        }
        (Denial::Group(name), _) => paragraph(&format!(
            "This page is for members of {name}. Ask your administrator for access."
        )),
        (Denial::Feature(_), Some(_)) => {
            let url = branding.as_ref().and_then(|branding| branding.upgrade_url.as_deref());
            let button = url.map(|url| {
                format!(r#"<a class="button" href="{}">Upgrade your plan</a>"#, escape(url))
            });
            let reason = paragraph("Your plan does not include this feature.");
            format!("{reason}{}", button.unwrap_or_default())
        }
        _ => reason,
    };
    content.push_str(HOME_LINK);
    if let Some(session) = session.filter(|_| requests::bearer(&head.headers).is_none()) {
        content.push_str(&footer(&visitor.sessions, &session, head));
    }
    layout(NO_ACCESS, branding.as_ref(), &content)
}

/// Names the user, and offers a switch. The user may have access with another account, or in another organization.
fn footer(sessions: &Sessions, session: &Session, head: &Parts) -> String {
    let page = requests::requested_page(head).unwrap_or("/");
    let user = &session.user;
    let name = user.email.as_ref().or(user.username.as_ref()).unwrap_or(&user.id);
    let place = session.organization.as_ref().map(|own| format!(" in {}", own.name));
    let identity = paragraph(&format!("Signed in as {name}{}", place.unwrap_or_default()));
    let return_to: String = byte_serialize(page.as_bytes()).collect();
    let mut choices = String::from("<button>Switch account</button>");
    if session.organization.is_some() && session.restricted_to.is_none() {
        let flow = HostedFlow { asks_for_organization: true, ..sessions.flow_to(page) };
        let url = escape(&sessions.page_url("/ui/continue", &flow));
        choices.push_str(&format!(r#"<a href="{url}">Switch organization</a>"#));
    }
    format!(
        r#"<footer>{identity}<form method="post" action="/auth/logout?returnTo={return_to}">{choices}</form></footer>"#
    )
}

/// Returns a whole page around HTML.
fn layout(title: &str, branding: Option<&Branding>, content: &str) -> String {
    let product = branding.map(|it| format!(" · {}", escape(&it.name))).unwrap_or_default();
    let brand = branding.map(Branding::brand).unwrap_or_default();
    let colors = branding.and_then(|it| it.colors.as_ref());
    let theme = colors.map(Colors::style_sheet).unwrap_or_default();
    format!(
        r#"<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>{title}{product}</title>
<style>{STYLE}{theme}</style>
<main>{brand}<h1>{title}</h1>{content}</main>"#
    )
}

fn paragraph(text: &str) -> String {
    format!("<p>{}</p>", escape(text))
}

/// Escapes a text for an element, or for an attribute in double quotes.
pub(super) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
