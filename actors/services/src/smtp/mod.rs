//! Client of the mail server that accepts outgoing mail (RFC 6409).

mod bounded_stream;
mod connections;
mod oauth;
mod replies;

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use janua_base::email::with_ascii_domain;
use janua_base::ids::MessageId;
use janua_base::timestamp::Timestamp;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use url::{Url, form_urlencoded};

pub use self::connections::Connections;
pub use self::oauth::OauthClient;
use self::oauth::TokenSource;
use crate::outbound::OutboundSettings;

/// Configured mail server.
#[derive(Debug, Clone)]
pub struct Relay {
    host: String,
    port: u16,
    tls: Tls,
    hello: ClientId,
    credentials: Option<Credentials>,
    tokens: Option<TokenSource>,
}

/// Invalid address of a mail server.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidRelay(String);

/// A mail with a text part and an HTML part.
#[derive(Clone, Copy)]
pub struct Mail<'a> {
    /// Local part of the `Message-ID`. It is the same for each attempt, so that mail programs can remove duplicates.
    pub id: MessageId,
    /// Value of the header `Date`.
    pub date: Timestamp,
    /// Sender, optionally with a name.
    pub from: &'a str,
    /// Address of the recipient, without a name.
    pub to: &'a str,
    /// Subject, on one line.
    pub subject: &'a str,
    /// Content as text.
    pub text: &'a str,
    /// Content as HTML.
    pub html: &'a str,
}

/// Failure to send a mail or a text message.
#[derive(Debug, thiserror::Error)]
pub enum SmtpError {
    /// The server may accept the mail later.
    #[error("{0}")]
    Temporary(String),
    /// The server works, and may accept this recipient later.
    #[error("{0}")]
    Deferred(String),
    /// The server rejects mail of this sender until the operator corrects the configuration.
    #[error("{0}")]
    SenderRejected(String),
    /// The server works, but does not accept a mail with the tenant's own sender.
    #[error("{0}")]
    OwnSender(String),
    /// The server will never accept the mail.
    #[error("{0}")]
    Permanent(String),
}

impl SmtpError {
    /// The status code of the server's reply. `lettre` writes it as in `permanent error (550): …`.
    pub fn status_code(&self) -> Option<u16> {
        self.to_string().split_once(" error (")?.1.split_once(')')?.0.parse().ok()
    }
}

impl Relay {
    /// Creates the server at `smtp://` or `smtps://[user:password@]host[:port]`. Trusts `authority`
    /// (PEM) in addition to the public authorities.
    ///
    /// `smtps` uses TLS from the first byte (RFC 8314 §3). `smtp` switches to TLS (STARTTLS, RFC
    /// 3207), depending on a parameter:
    ///
    /// - `?tls=required`: always. This is the default.
    /// - `?tls=opportunistic`: if the server supports it. This is the default for a server on the
    ///   same machine without a password.
    /// - `?tls=none`: never.
    ///
    /// TLS matters because mails contain links that log in any reader.
    pub fn new(address: &str, authority: Option<&[u8]>) -> Result<Self, InvalidRelay> {
        let invalid = |text: &str| InvalidRelay(text.into());
        let url = Url::parse(address).map_err(|_| invalid("it is not a URL"))?;
        let host = url.host_str().filter(|host| !host.is_empty());
        let host = host.ok_or_else(|| invalid("it has no host"))?.to_owned();
        let starts_plain = match url.scheme() {
            "smtp" => true,
            "smtps" => false,
            _ => return Err(invalid("it begins with neither smtp:// nor smtps://")),
        };
        let has_password = url.password().is_some();
        let is_near = is_loopback(&host);
        let tls =
            url.query_pairs().find(|(name, _)| name == "tls").map(|(_, tls)| tls.into_owned());
        let to_invalid_relay =
            |error: lettre::transport::smtp::Error| InvalidRelay(error.to_string());
        let mut parameters =
            TlsParameters::builder(host.clone()).certificate_store(CertificateStore::Default);
        if let Some(pem) = authority {
            if !String::from_utf8_lossy(pem).contains("-----BEGIN CERTIFICATE-----") {
                return Err(invalid("it contains no PEM certificate"));
            }
            parameters = parameters
                .add_root_certificate(Certificate::from_pem(pem).map_err(to_invalid_relay)?);
        }
        let parameters = parameters.build().map_err(to_invalid_relay)?;
        let (tls, port) = match (starts_plain, tls.as_deref()) {
            (false, None) => (Tls::Wrapper(parameters), 465),
            (true, None) if has_password => (Tls::Required(parameters), 587),
            (true, None) if !is_near => (Tls::Required(parameters), 25),
            (true, Some("required")) => (Tls::Required(parameters), 587),
            (true, None | Some("opportunistic")) => (Tls::Opportunistic(parameters), 25),
            (true, Some("none")) => (Tls::None, 25),
            _ => return Err(invalid("tls must be required, opportunistic or none, with smtp://")),
        };
        let port = url.port().unwrap_or(port);
        let credentials = url
            .password()
            .map(|password| Credentials::new(decode(url.username()), decode(password)));
        Ok(Self { host, port, tls, hello: machine_name(), credentials, tokens: None })
    }

    /// Logs in with XOAUTH2, with the access tokens of a client.
    pub fn with_oauth(
        self,
        client: OauthClient,
        network: OutboundSettings,
    ) -> Result<Self, String> {
        Ok(Self { tokens: Some(TokenSource::new(client, network)?), ..self })
    }

    /// True if no mail travels as plain text.
    pub(crate) fn requires_tls(&self) -> bool {
        matches!(self.tls, Tls::Required(_) | Tls::Wrapper(_))
    }

    /// Name or address of the server.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Sets the name of this machine in `EHLO` (RFC 5321 §4.1.1.1).
    pub fn named(self, name: String) -> Self {
        Self { hello: ClientId::Domain(name), ..self }
    }
}

/// Decodes the user or the password of a URL.
fn decode(text: &str) -> String {
    let pair = format!("={}", text.replace('+', "%2B").replace('&', "%26"));
    form_urlencoded::parse(pair.as_bytes()).map(|(_, value)| value).collect()
}

/// Replaces the name of a sender.
pub fn named_sender(sender: &str, name: &str) -> String {
    let name = name.replace(['"', '\\'], "");
    let named = sender.parse::<Mailbox>().ok().map(|old| format!("\"{name}\" <{}>", old.email));
    named.filter(|named| is_sender(named)).unwrap_or_else(|| sender.into())
}

/// True if `text` is a valid sender.
pub fn is_sender(text: &str) -> bool {
    text.parse::<Mailbox>().is_ok()
}

/// Returns the domain of a sender in lower case.
pub fn sender_domain(text: &str) -> Option<String> {
    Some(text.parse::<Mailbox>().ok()?.email.domain().to_lowercase())
}

/// Returns the name of this machine, if it has a domain. Otherwise an address takes its place (RFC
/// 5321 §4.1.3), because some servers reject a name without a domain.
fn machine_name() -> ClientId {
    match ClientId::default() {
        ClientId::Domain(name) if !name.contains('.') => ClientId::Ipv4(Ipv4Addr::LOCALHOST),
        name => name,
    }
}

/// Returns the parts of a mail server's address that are no secret. Some providers use one token as user and password.
pub fn without_password(address: &str) -> Option<String> {
    let url = Url::parse(address).ok()?;
    // A password with an unencoded `/`, `?` or `#` passes for the host or the port.
    if url[url::Position::BeforePath..].contains('@') {
        return None;
    }
    let user = Some(url.username()).filter(|user| !user.is_empty());
    let user = user.filter(|user| url.password().is_some_and(|it| decode(it) != decode(user)));
    let user = user.map(|user| format!("{user}@")).unwrap_or_default();
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    let tls = url.query_pairs().find(|(name, _)| name == "tls");
    let tls = tls.map(|(_, tls)| format!("?tls={tls}")).unwrap_or_default();
    Some(format!("{}://{user}{}{port}{tls}", url.scheme(), url.host_str()?))
}

/// True if a host is the local machine. For schemes other than HTTP, the URL parser does not change
/// the host: an IPv6 address has brackets.
fn is_loopback(host: &str) -> bool {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let address = host.parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.is_loopback())
}

fn compose(mail: Mail<'_>) -> Result<lettre::Message, String> {
    let from: Mailbox =
        mail.from.parse().map_err(|_| "the sender's address is invalid".to_owned())?;
    let to: Mailbox = with_ascii_domain(mail.to)
        .parse()
        .map_err(|_| "the recipient's address is invalid".to_owned())?;
    let message_id = format!("<{}@{}>", mail.id, from.email.domain());
    let date = std::time::UNIX_EPOCH + Duration::from_secs(mail.date.unix_seconds());
    // RFC 3834 §5: prevents automatic replies, such as absence notices.
    let automatic =
        HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".into());
    lettre::Message::builder()
        .from(from)
        .to(to)
        .subject(mail.subject)
        .message_id(Some(message_id))
        .date(date)
        .raw_header(automatic)
        .multipart(MultiPart::alternative_plain_html(mail.text.to_owned(), mail.html.to_owned()))
        .map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_and_names_keep_their_special_characters() {
        assert_eq!(decode("p%40s+s&w=rd"), "p@s+s&w=rd");
        for name in ["Acme", "Ñandú & Co, Inc.", "a@b.cd <x>", "株式会社"] {
            let sender: Mailbox = named_sender("Janua <no@example.com>", name).parse().unwrap();
            assert_eq!((sender.name.as_deref(), sender.email.user()), (Some(name), "no"));
        }
    }

    #[test]
    fn the_scheme_selects_the_encryption() {
        for good in [
            "smtp://localhost:1025",
            "smtp://user:p%40ss@mail.example",
            "smtp://mail.example?tls=none",
            "smtps://user:password@mail.example:465",
        ] {
            assert!(Relay::new(good, None).is_ok(), "{good}");
        }
        for bad in [
            "mail.example",
            "http://mail.example",
            "smtp://",
            "smtp://a?tls=yes",
            "smtps://a?tls=none",
        ] {
            assert!(Relay::new(bad, None).is_err(), "{bad}");
        }
        assert!(Relay::new("smtp://a", Some(b"no certificate")).is_err());
    }

    #[test]
    fn plain_text_is_the_default_only_on_the_local_machine() {
        for near in ["localhost", "127.0.0.1", "127.3.2.1", "[::1]"] {
            assert!(is_loopback(near), "{near}");
        }
        for far in ["mail.example", "10.0.0.1", "localhost.example", "[2001:db8::1]"] {
            assert!(!is_loopback(far), "{far}");
        }
        let tls =
            |address: &str| format!("{:?}", Relay::new(address, None).expect("an address").tls);
        assert!(tls("smtp://mail.example").contains("Required"));
        assert!(tls("smtp://localhost").contains("Opportunistic"));
        assert!(tls("smtp://mail.example?tls=opportunistic").contains("Opportunistic"));
    }

    #[test]
    fn neither_address_nor_subject_can_add_a_header() {
        let id = MessageId::new(1, 2);
        let mail = |to, subject| Mail {
            id,
            date: Timestamp::MIN,
            from: "Janua <no-reply@example.com>",
            to,
            subject,
            text: "text",
            html: "<p>html</p>",
        };
        let written = compose(mail("a@b.cd", "One\r\nBcc: x@y.zz")).expect("a mail");
        let written = String::from_utf8(written.formatted()).expect("ASCII");
        assert!(!written.lines().any(|line| line.starts_with("Bcc:")), "{written}");
        assert!(written.contains(&format!("Message-ID: <{id}@example.com>")), "{written}");
        assert!(compose(mail("a@b.cd\r\nBcc: x@y.zz", "One")).is_err());
    }
}
