//! Pages that only show a message.

use askama::Template;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_identity::sessions::Sessions;

use super::frame::Frame;
use super::page::Page;
use super::texts::fill;

/// Link to the next step.
#[derive(Debug)]
pub struct Anchor {
    /// Target of the link.
    pub address: String,
    /// Label of the link.
    pub label: String,
}

/// Page that only shows a message.
#[derive(Template)]
#[template(path = "notice.html")]
pub struct Notice<'a> {
    page: &'a Frame,
    title: String,
    lines: Vec<String>,
    /// Name of the icon above the heading.
    icon: Option<&'static str>,
    /// A value that the message concerns, and the advice below it.
    value: Option<(String, &'a str)>,
    link: Option<Anchor>,
    /// Another way to continue.
    other_link: Option<Anchor>,
    /// Address of the login page, for visitors who want to correct their input.
    back: Option<String>,
}

impl<'a> Notice<'a> {
    /// Creates a page with a heading and lines of text.
    pub fn new<const N: usize>(
        page: &'a Frame,
        title: impl Into<String>,
        lines: [impl Into<String>; N],
    ) -> Self {
        let lines = lines.into_iter().map(Into::into).collect();
        Self {
            page,
            title: title.into(),
            lines,
            icon: None,
            value: None,
            link: None,
            other_link: None,
            back: None,
        }
    }

    /// Adds a link to the next step.
    pub fn with(mut self, link: Anchor) -> Self {
        self.link = Some(link);
        self
    }

    /// Adds a link to another way to continue, if there is one.
    pub fn or(self, other_link: Option<Anchor>) -> Self {
        Self { other_link, ..self }
    }

    /// Adds an icon above the heading.
    pub fn with_icon(self, name: &'static str) -> Self {
        Self { icon: Some(name), ..self }
    }

    /// Adds a value that the message concerns, such as an address, and advice about it.
    pub fn with_value(self, value: String, advice: &'a str) -> Self {
        Self { value: Some((value, advice)), ..self }
    }

    /// Adds a link back to the login page.
    pub fn with_back_link(mut self) -> Self {
        self.back = Some(self.page.flow.to("/ui/sign-in"));
        self
    }
}

/// The endpoint of the result pages, which follow a submitted form.
pub fn endpoints() -> Vec<Endpoint> {
    vec![get("/ui/done/{what}", Access::Public, Limit::Free, done)]
}

/// Returns the link to the application for a visitor who is signed in. A login that still waits comes first.
async fn offer_application(page: &mut Page, call: &Call) -> Result<Option<Anchor>, Error> {
    let caller = page.session_at_login(call).await?.filter(|_| page.frame.flow.return_to.is_none());
    let Some(caller) = caller else { return Ok(None) };
    let frame = &mut page.frame;
    if let Some(name) = frame.flow.receiver() {
        let application = frame.flow.sdk_application().map(|application| application.id);
        if !Sessions::of(&page.owner).has_entered(&caller, application).await? {
            let label = fill(&frame.t.account_application, "host", &name);
            return Ok(Some(Anchor { address: frame.flow.next_page(), label }));
        }
        // The application has used its `state`, and would reject another code.
        frame.flow.application = frame.flow.redirect.take();
    }
    Ok(frame.application(&frame.t.account_application))
}

async fn done(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of(&call, "/ui/sign-in").await?;
    page.frame.path = None;
    let application = match call.parameters.get("what") {
        Some("verified" | "address-changed") => offer_application(&mut page, &call).await?,
        _ => None,
    };
    let frame = &page.frame;
    let t = &page.frame.t;
    let sign_in = || Anchor { address: frame.flow.to("/ui/sign-in"), label: t.sign_in.clone() };
    // Without a session, the account page redirects to the login page.
    let next = || match application {
        Some(link) => link,
        None if frame.flow.redirect.is_some() => sign_in(),
        None => Anchor { address: frame.flow.next_page(), label: t.continue_.clone() },
    };
    let notice = match call.parameters.get("what") {
        Some("mail-sent") => {
            let lines = [&t.mail_sent_lead, &t.mail_sent_hint];
            Notice::new(frame, &t.mail_sent_title, lines).with_back_link()
        }
        Some("check-mail") => {
            let (title, lead) = frame.verification_notice();
            Notice::new(frame, title, [lead]).with_back_link()
        }
        Some("pending") => {
            Notice::new(frame, &t.pending_title, [&t.error.approval_required]).with_back_link()
        }
        Some("reset") => {
            Notice::new(frame, &t.reset_done_title, [&t.reset_done_lead]).with(sign_in())
        }
        Some("verified") => Notice::new(frame, &t.verified_title, [&t.verified_lead]).with(next()),
        Some("address-changed") => {
            Notice::new(frame, &t.changed_title, [&t.changed_lead]).with(next())
        }
        Some("address-restored") => {
            let address = frame.flow.to("/ui/forgot");
            let link = Anchor { address, label: t.reset_title.clone() };
            let link = if frame.offers.password_reset { link } else { sign_in() };
            Notice::new(frame, &t.undone_title, [&t.undone_lead]).with(link)
        }
        Some("signed-out") => {
            Notice::new(frame, &t.signed_out_title, [&t.signed_out_lead]).with(sign_in())
        }
        Some("deleted") => Notice {
            link: frame.application(&t.application_back),
            ..Notice::new(frame, &t.deleted_title, [&t.signed_out_lead])
        },
        Some("setup") => {
            Notice::new(frame, &t.setup_done_title, [&t.setup_done_lead, &t.setup.who_requires])
        }
        Some("setup-saved") => Notice::new(frame, &t.setup_saved_title, [&t.setup_saved_lead]),
        Some("setup-directory") => {
            Notice::new(frame, &t.setup_saved_title, [&t.setup_directory_lead])
        }
        Some("expired") => {
            Notice::new(frame, &t.mfa_expired_title, [&t.mfa_expired_lead]).with(sign_in())
        }
        _ => return Err(Error::not_found()),
    };
    let icon = match call.parameters.get("what") {
        Some("mail-sent" | "check-mail") => "mail",
        Some("expired" | "pending" | "setup-saved") => "clock",
        _ => "check",
    };
    page.show(StatusCode::OK, &notice.with_icon(icon))
}
