//! Rendering of mails in the language and branding of their tenant.
//!
//! The templates escape text from users. A name is used only if it cannot be anything but a name.

use askama::Template;
use janua_base::ids::MessageId;
use janua_base::text::has_only_letters_or;
use janua_base::timestamp::Timestamp;
use janua_services::smtp;
use janua_services::texts::{MailTexts, Texts, count, fill};
use janua_services::theme::Colour;
use janua_state::identity::users::User;
use serde_json::{Value, json};

use super::message::{InvitationText, MailContent};
use crate::error::RequestError;
use crate::settings::{Mail, Settings};

/// Sender, if neither the tenant nor the deployment configures one.
const SENDER: &str = "Janua <no-reply@localhost>";

/// Maximum length of a name in a greeting, in characters.
const MAX_NAME_LENGTH: usize = 60;

/// Rendered mail, ready to be sent or read.
pub struct Rendered {
    /// Sender, optionally with a name.
    pub from: String,
    /// Address of the recipient, without a name.
    pub to: String,
    /// Subject, on one line.
    pub subject: String,
    /// Content as text.
    pub text: String,
    /// Content as HTML.
    pub html: String,
    /// Link in the mail.
    pub link: String,
    /// Name of the mail's type.
    pub kind: String,
    /// Tag of the language.
    pub locale: String,
    /// The values in the mail, for a receiver with its own templates.
    pub variables: Value,
}

impl Rendered {
    /// Names the sender after the tenant's brand, unless the tenant has chosen a name.
    pub(super) fn with_branded_sender(mut self, settings: &Settings, defaults: &Settings) -> Self {
        let Mail { from, brand, .. } = &settings.mail;
        if !brand.is_empty() && (*from == defaults.mail.from || !from.contains('<')) {
            self.from = smtp::named_sender(&self.from, brand);
        }
        self
    }

    /// Returns the mail for a mail server.
    pub fn for_smtp(&self, id: MessageId, date: Timestamp) -> smtp::Mail<'_> {
        let Self { from, to, subject, text, html, .. } = self;
        smtp::Mail { id, date, from, to, subject, text, html }
    }
}

/// The parts that text and HTML have in common.
struct Parts<'a> {
    brand: String,
    greeting: String,
    lead: String,
    button: String,
    otherwise: String,
    message: Option<String>,
    list: &'a [String],
    link: &'a str,
    code: Option<&'a str>,
    validity: Option<String>,
}

#[derive(Template)]
#[template(path = "mail.html")]
struct Html<'a> {
    mail: &'a Parts<'a>,
    t: &'a Texts,
    subject: &'a str,
    /// URLs of the logo in light and in dark mode.
    logos: Option<(&'a str, &'a str)>,
    /// True if the logo needs a light surface in dark mode.
    lacks_dark_logo: bool,
    colour: Colour,
}

#[derive(Template)]
#[template(path = "mail.txt")]
struct Text<'a> {
    mail: &'a Parts<'a>,
}

/// Renders a message in the default language.
pub fn render(message: MailContent, settings: &Settings) -> Result<Rendered, RequestError> {
    render_with_list(
        message,
        &[],
        settings,
        &settings.texts.select([settings.mail.locale.as_str()]),
    )
}

/// Renders a message with a list behind its introduction.
pub(super) fn render_with_list(
    message: MailContent,
    list: &[String],
    settings: &Settings,
    t: &Texts,
) -> Result<Rendered, RequestError> {
    let brand = on_one_line(settings.brand());
    let kind = message.kind.name();
    let invitation = message.invitation.as_ref();
    let sender = invitation.and_then(|invitation| invitation.sender.as_deref());
    let organization = invitation.and_then(InvitationText::shown_organization);
    let complete = |text: &str| {
        let name = organization.as_ref().unwrap_or(&t.mail.an_organization);
        // The dot of "Inc." also ends the sentence.
        let text = if name.ends_with('.') {
            &text.replace("{organization}.", "{organization}")
        } else {
            text
        };
        fill(&fill(text, "organization", name), "brand", &brand)
    };
    let part = |name: &str| match t.get(&format!("mail.{kind}.{name}")) {
        Some(text) => Ok(complete(text)),
        None => Err(RequestError::unavailable(format!("no text mail.{kind}.{name}"))),
    };
    let name = message.name.as_deref().filter(|name| is_plainly_a_name(name));
    let mail = &Parts {
        brand: brand.clone(),
        greeting: match name {
            Some(name) => fill(&t.mail.greeting, "name", name),
            None => t.mail.greeting_unnamed.clone(),
        },
        lead: match sender {
            Some(sender) => fill(&complete(&t.mail.invited_by), "name", sender),
            None if message.code.is_some() && !message.link.is_empty() => {
                t.mail.code_with_link.clone()
            }
            None => part("lead")?,
        },
        button: if message.link.is_empty() { String::new() } else { part("button")? },
        otherwise: part("otherwise")?,
        message: invitation.and_then(InvitationText::shown_message),
        list,
        link: &message.link,
        code: message.code.as_deref(),
        validity: message.valid_ms.map(|valid| validity(&t.mail, valid)),
    };
    let subject = on_one_line(&part("subject")?);
    let logos = settings.branding.logos();
    let colour = settings.branding.colour();
    let colour = colour.unwrap_or(Colour::DEFAULT);
    let lacks_dark_logo = settings.branding.lacks_dark_logo();
    let html = Html { mail, t, subject: &subject, logos, lacks_dark_logo, colour }.render();
    let text = Text { mail }.render();
    let broken = |error: askama::Error| RequestError::unavailable(format!("a template: {error}"));
    let variables = json!({
        "brand": brand,
        "link": message.link,
        "code": message.code,
        "name": name,
        "expiresIn": message.valid_ms.map(|valid| valid / 1000),
        "organization": organization,
        "invitedBy": sender,
        "message": mail.message,
        "items": list,
    });
    Ok(Rendered {
        kind,
        locale: t.tag.clone(),
        variables,
        from: or(&settings.mail.from, SENDER).into(),
        text: text.map_err(broken)?,
        html: html.map_err(broken)?,
        to: message.to,
        subject,
        link: message.link,
    })
}

/// Returns name and address of a member who invites.
///
/// Decision: the email address appears only if the member has verified it. Otherwise anyone could register
/// the address of a company's director, and send invitations in that name.
pub fn sender_text(user: &User) -> Option<String> {
    let name = Some(user.profile.full_name()).filter(|name| is_plainly_a_name(name));
    let email = user.is_verified().then(|| user.profile.login_name().to_owned());
    match (name, email) {
        (Some(name), Some(email)) => Some(format!("{name} ({email})")),
        (name, email) => name.or(email),
    }
}

/// Returns the sentence about the validity of a link.
fn validity(t: &MailTexts, milliseconds: u64) -> String {
    let duration = match (milliseconds / 60_000).max(1) as usize {
        minutes @ 4320.. => count(&t.days, minutes / 1440),
        minutes @ 120.. => count(&t.hours, minutes / 60),
        minutes => count(&t.minutes, minutes),
    };
    fill(&t.validity, "duration", &duration)
}

fn or<'a>(text: &'a str, otherwise: &'a str) -> &'a str {
    if text.is_empty() { otherwise } else { text }
}

fn on_one_line(text: &str) -> String {
    text.chars().map(|character| if character.is_control() { ' ' } else { character }).collect()
}

/// True if a name is safe in a greeting.
///
/// Decision: a person who registers chooses the name, possibly for another person's mailbox. A name
/// is omitted if it spans lines, or if a mail program could turn it into a link.
fn is_plainly_a_name(name: &str) -> bool {
    !name.trim().is_empty()
        && name.chars().count() <= MAX_NAME_LENGTH
        && has_only_letters_or(name, |other| " -'’".contains(other))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mail::message::MailKind;

    #[test]
    fn a_name_in_any_script_is_safe_in_a_greeting() {
        for name in ["प्रिया", "علی\u{200c}رضا", "Jose\u{301} O’Neil"] {
            assert!(is_plainly_a_name(name), "{name}");
        }
    }

    fn message(name: &str) -> MailContent {
        MailContent {
            kind: MailKind::Verification,
            to: "user@example.com".into(),
            name: Some(name.into()),
            link: "https://a.example/ui/verify?token=evt_1_x&redirect_uri=b".into(),
            valid_ms: Some(3_600_000),
            invitation: None,
            code: None,
        }
    }

    fn invitation(organization: &str, words: &str) -> String {
        let organization = organization.into();
        let words = Some(words.into());
        let text = InvitationText { organization, sender: None, message: words };
        let message =
            MailContent { kind: MailKind::Invitation, invitation: Some(text), ..message("Ann") };
        let mail = render(message, &Settings::default()).expect("it renders");
        format!("{}{}", mail.text, mail.html)
    }

    #[test]
    fn an_invitation_contains_its_texts_unless_they_could_lead_elsewhere() {
        let mail = invitation("Acme Inc.", "Welcome to Acme Corp!");
        assert!(mail.contains("invited to join Acme Inc.\n"), "{mail}");
        assert!(mail.contains("<title>You are invited to Acme Inc. on Janua<"), "{mail}");
        assert_eq!(mail.matches("Welcome to Acme Corp!").count(), 2, "{mail}");
        assert!(invitation("http://evil", "").contains("invited to join an organization."));
        for text in ["evil.example", "http://evil", "a@evil", "Call 1 800 555 0199", "\u{202e}moc"]
        {
            let mail = invitation(text, text);
            assert!(!mail.contains(text), "{mail}");
        }
    }

    #[test]
    fn a_mail_has_the_language_and_name_of_its_tenant() {
        let mail = Mail {
            from: "a@b.cd".into(),
            locale: "es-MX".into(),
            brand: "Ñandú & Co".into(),
            ..Mail::default()
        };
        let settings = Settings { mail, ..Settings::default() };
        let mail = render(message("José"), &settings).expect("it renders");
        assert_eq!(mail.subject, "Verifica tu correo electrónico para Ñandú & Co");
        assert!(mail.text.starts_with("Hola, José:\n\n"), "{}", mail.text);
        assert!(mail.text.contains("\nhttps://a.example/ui/verify?token=evt_1_x&redirect_uri=b\n"));
        assert!(mail.text.contains("60 minutos") && mail.text.contains("Ñandú & Co"));
        assert!(mail.html.contains("<html lang=\"es\">") && mail.html.contains("Ñandú &#38; Co"));
        assert!(mail.html.contains("redirect_uri=b\""), "{}", mail.html);
    }

    /// Returns the variants without fields. The error for an unknown name lists them.
    fn variants<T: serde::de::DeserializeOwned + std::fmt::Debug>() -> Vec<T> {
        let error = serde_json::from_value::<T>("".into()).expect_err("no kind").to_string();
        error.split('`').filter_map(|name| serde_json::from_value(name.into()).ok()).collect()
    }

    #[test]
    fn every_kind_of_mail_has_its_texts() {
        let mut kinds = variants::<MailKind>();
        kinds.extend(variants().into_iter().map(MailKind::Notice));
        for name in ["invitation", "new_device"] {
            assert!(kinds.iter().any(|kind| kind.name() == name), "{kinds:?}");
        }
        for kind in kinds {
            let mut message = MailContent { kind, ..message("Ann") };
            // A code with a link has the kind `MagicLink`.
            if message.kind == MailKind::EmailCode {
                message.link.clear();
            }
            render(message, &Settings::default()).expect("texts");
        }
    }

    #[test]
    fn a_duration_is_written_in_its_largest_unit() {
        for (tag, minutes, text) in [
            ("en", 15, "The link expires in 15 minutes and can be used only once."),
            ("en", 60, "in 60 minutes and"),
            ("en", 48 * 60, "in 48 hours and"),
            ("en", 7 * 24 * 60, "in 7 days and"),
            ("es", 1, " 1 minuto."),
        ] {
            let t = Settings::default().texts.select([tag]);
            assert!(validity(&t.mail, minutes * 60_000).contains(text), "{text}");
        }
    }

    #[test]
    fn suspicious_names_are_omitted() {
        for name in [
            "Visit evil.example",
            "http://evil",
            "<img src=x>",
            "A\r\nBcc: x@y.z",
            "\u{202e}moc",
            " ",
            &"A".repeat(61),
        ] {
            let mail = render(message(name), &Settings::default()).expect("it renders");
            assert!(mail.text.starts_with("Hello,\n"), "{name:?} gave {}", mail.text);
            assert!(!mail.html.contains(name) || name == " ", "{name:?}");
        }
        let mail = render(message("Mary-Jane O'Neill"), &Settings::default()).expect("it renders");
        assert!(mail.text.starts_with("Hello Mary-Jane O'Neill,\n"));
        assert!(mail.html.contains("O&#39;Neill"), "{}", mail.html);
    }

    #[test]
    fn a_brand_is_escaped_and_stays_on_one_line() {
        let mail = Mail { brand: "<b>A</b>\r\nBcc: x@y.z".into(), ..Mail::default() };
        let settings = Settings { mail, ..Settings::default() };
        let mail = render(message("A"), &settings).expect("it renders");
        assert!(!mail.subject.contains(['\r', '\n']), "{:?}", mail.subject);
        assert!(!mail.html.contains("<b>"), "{}", mail.html);
    }
}
