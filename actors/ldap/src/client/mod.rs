//! A read-only LDAP client (RFC 4511) with one request at a time: StartTLS, simple binds and paged searches.
//!
//! Invariant: each wait has a deadline, and the size, depth and number of messages have limits. A tenant
//! chooses the server, which could otherwise exhaust the memory or the stack of a node that all tenants
//! share.

mod ber;
mod dn;
mod filter;
mod network;
mod search;

use std::time::Duration;

use bytes::{Buf, BytesMut};
use janua_base::task;
use ldap3_proto::LdapCodec;
use ldap3_proto::proto::{LdapMsg, LdapOp, LdapResult, LdapResultCode};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::codec::Decoder;
use zeroize::Zeroizing;

use self::ber::{INTEGER, SEQUENCE, STRING, element, number};
pub(crate) use self::dn::Dn;
pub use self::dn::check_dn;
pub(crate) use self::filter::Filter;
pub use self::filter::{check_filter, is_attribute};
use self::network::Server;
pub use self::network::{Networks, check_certificate};
pub(crate) use self::search::{RawEntry, Search};

/// Timeout of a connection attempt, and of its TLS handshake.
const CONNECT: Duration = Duration::from_secs(2);

/// Size from which a message is decoded outside the threads of the runtime.
const LARGE_MESSAGE_BYTES: usize = 64 << 10;

/// Maximum length of a server's text in an error.
const MAX_TEXT_CHARS: usize = 200;

const BIND_REQUEST: u8 = 0x60;
const SEARCH_RESULT_ENTRY: u8 = 0x64;
const EXTENDED_REQUEST: u8 = 0x77;
const START_TLS: &str = "1.3.6.1.4.1.1466.20037";

const GARBAGE: LdapError =
    LdapError::Protocol("the response is not LDAP; check scheme and port in urls");
const CLOSED: LdapError =
    LdapError::Protocol("it closed the connection; check scheme and port in urls");

/// The error of responses beyond a limit.
pub(crate) const TOO_LARGE: LdapError =
    LdapError::Protocol("the response is too large; narrow baseDn or filter");

/// The failure of a request. Its text is for administrators.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LdapError {
    /// No connection was opened.
    #[error("No connection to {0}. Check urls and the firewall")]
    Connect(String),
    /// StartTLS or the handshake has failed.
    #[error(
        "No TLS with {0}. Set caCertificate to the server's certificate, or set it to the authority and use a host name from the certificate in urls"
    )]
    Tls(String),
    /// The server has rejected the credentials of the service account.
    #[error(
        "The server rejected the service account with code {code} ({message}). Check bindDn and bindPassword"
    )]
    ServiceBind { code: i64, message: String },
    /// A request has ended with another code than 0.
    #[error("The server returned code {code} ({message}){}", remedy(*.code))]
    Rejected { code: i64, message: String },
    /// The response did not arrive in time.
    #[error("The server did not respond in time. Check the server, or add another one to urls")]
    Timeout,
    /// The response is invalid, or exceeds a limit.
    #[error("The directory cannot be read: {0}")]
    Protocol(&'static str),
}

fn remedy(code: i64) -> &'static str {
    match code {
        3 | 4 | 11 => ". Raise the server's size and time limits for bindDn",
        8 | 13 => ". Use ldaps:// in urls",
        10 | 32 | 34 | 50 => ". Check baseDn, and that bindDn may read it",
        _ => "",
    }
}

/// Limits of a connection.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// Time for all responses to one request.
    pub response: Duration,
    /// Size of one message.
    pub message_bytes: usize,
    /// True if a larger entry is read without its attributes, and is no error.
    pub skips_large_entries: bool,
    /// Remaining size of all messages.
    pub bytes: usize,
    /// Remaining number of messages.
    pub messages: usize,
    /// Number of requests.
    pub requests: u32,
}

impl Limits {
    /// The limits of a new connection, which suffice for a login.
    pub const LOGIN: Self = Self {
        response: Duration::from_secs(3),
        message_bytes: 256 << 10,
        skips_large_entries: false,
        bytes: 2 << 20,
        messages: 10_000,
        requests: 1000,
    };
}

trait Stream: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Sync + Unpin> Stream for S {}

/// A connection to one server.
pub(crate) struct Client {
    stream: Box<dyn Stream>,
    buffer: BytesMut,
    /// Id and deadline of the last request.
    id: u32,
    deadline: Instant,
    pub limits: Limits,
}

impl Client {
    /// Connects to the first server that completes its handshake.
    pub async fn open(
        urls: &[String],
        ca: Option<&str>,
        networks: &Networks,
    ) -> Result<Self, LdapError> {
        let mut failure = LdapError::Connect("any server".into());
        for url in urls {
            match Self::connect(url, ca, networks).await {
                Ok(client) => return Ok(client),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    /// Connects to one server.
    pub async fn connect(
        url: &str,
        ca: Option<&str>,
        networks: &Networks,
    ) -> Result<Self, LdapError> {
        let unreachable = |reason: &str| LdapError::Connect(format!("{url}: {reason}"));
        let server = Server::parse(url).map_err(unreachable)?;
        let stream = timeout(CONNECT, networks.connect(&server))
            .await
            .map_err(|_| unreachable("timeout"))?;
        let client = Self {
            stream: Box::new(stream.map_err(|reason| unreachable(&reason))?),
            buffer: BytesMut::new(),
            id: 0,
            deadline: Instant::now(),
            limits: Limits::LOGIN,
        };
        if server.is_plain() {
            return Ok(client);
        }
        let insecure = |reason: &str| LdapError::Tls(format!("{url}: {}", printable(reason)));
        let client =
            timeout(CONNECT, client.encrypt(server, ca)).await.map_err(|_| insecure("timeout"))?;
        client.map_err(|reason| insecure(&reason))
    }

    async fn encrypt(mut self, server: Server, ca: Option<&str>) -> Result<Self, String> {
        if !server.is_ldaps {
            self.start_tls().await.map_err(|error| format!("StartTLS failed. {error}"))?;
        }
        let connector = network::connector(ca).map_err(|error| error.to_string())?;
        let stream = connector.connect(server.name, self.stream).await;
        self.stream = Box::new(stream.map_err(|error| error.to_string())?);
        Ok(self)
    }

    /// Invariant: the buffer must be empty when the TLS handshake begins. Otherwise an attacker on the
    /// network could append a plaintext "bind succeeded", which the client would later read as if it had come
    /// over TLS.
    async fn start_tls(&mut self) -> Result<(), LdapError> {
        self.send(&element(EXTENDED_REQUEST, element(0x80, START_TLS))).await?;
        match self.receive().await?.op {
            LdapOp::ExtendedResponse(response) if self.buffer.is_empty() => {
                require_success(response.res)
            }
            _ => Err(GARBAGE),
        }
    }

    /// Verifies a password. An empty name or password is not sent: servers accept it as an anonymous bind.
    pub async fn bind(&mut self, dn: &str, password: &str) -> Result<(), LdapError> {
        if dn.is_empty() || password.is_empty() || password.starts_with('\0') {
            let code = LdapResultCode::InvalidCredentials as i64;
            return Err(LdapError::Rejected { code, message: "empty name or password".into() });
        }
        let password = Zeroizing::new(element(0x80, password));
        let fields = Zeroizing::new(
            [&number(INTEGER, 3)[..], &element(STRING, dn)[..], &password[..]].concat(),
        );
        self.send(&Zeroizing::new(element(BIND_REQUEST, &fields[..]))).await?;
        self.bind_result(self.limits.response).await
    }

    /// Waits for the result of the last bind. After a timeout, it can be called again.
    pub async fn bind_result(&mut self, wait: Duration) -> Result<(), LdapError> {
        self.deadline = Instant::now() + wait;
        match self.receive().await?.op {
            LdapOp::BindResponse(response) => require_success(response.res),
            _ => Err(GARBAGE),
        }
    }

    /// Sends an operation with its controls.
    async fn send(&mut self, request: &[u8]) -> Result<(), LdapError> {
        if self.id >= self.limits.requests {
            return Err(TOO_LARGE);
        }
        self.id += 1;
        self.deadline = Instant::now() + self.limits.response;
        let content = Zeroizing::new([&number(INTEGER, self.id)[..], request].concat());
        let message = Zeroizing::new(element(SEQUENCE, &content[..]));
        let write = async {
            self.stream.write_all(&message).await?;
            self.stream.flush().await
        };
        timeout_at(self.deadline, write).await.map_err(|_| LdapError::Timeout)?.map_err(|_| CLOSED)
    }

    /// Receives the next response to the last request.
    async fn receive(&mut self) -> Result<LdapMsg, LdapError> {
        tokio::task::coop::consume_budget().await;
        let frame = timeout_at(self.deadline, self.read_frame())
            .await
            .map_err(|_| LdapError::Timeout)??;
        self.limits.bytes = self.limits.bytes.checked_sub(frame.len()).ok_or(TOO_LARGE)?;
        self.limits.messages = self.limits.messages.checked_sub(1).ok_or(TOO_LARGE)?;
        let message = if frame.len() < LARGE_MESSAGE_BYTES {
            decode(frame)
        } else {
            task::named("LDAP decoding").spawn_blocking(|| decode(frame)).await.ok().flatten()
        };
        message.filter(|message| u32::try_from(message.msgid) == Ok(self.id)).ok_or(GARBAGE)
    }

    async fn read_frame(&mut self) -> Result<BytesMut, LdapError> {
        loop {
            if self.buffer.first().is_some_and(|tag| *tag != SEQUENCE) {
                return Err(GARBAGE);
            }
            match ber::sizes(&self.buffer) {
                Some((header, size)) if size > self.limits.message_bytes => {
                    return self.skip_entry(header, size).await;
                }
                Some((header, size)) if header + size <= self.buffer.len() => {
                    return Ok(self.buffer.split_to(header + size));
                }
                _ => self.fill_buffer().await?,
            }
        }
    }

    /// Discards the message of a large entry, and returns one with only its DN.
    async fn skip_entry(&mut self, header: usize, size: usize) -> Result<BytesMut, LdapError> {
        if !self.limits.skips_large_entries {
            return Err(TOO_LARGE);
        }
        self.limits.bytes = self.limits.bytes.checked_sub(size).ok_or(TOO_LARGE)?;
        while self.buffer.len() < self.limits.message_bytes {
            self.fill_buffer().await?;
        }
        let frame = strip_attributes(&self.buffer[header..]).ok_or(TOO_LARGE)?;
        let mut rest = header + size;
        while self.buffer.len() < rest {
            rest -= self.buffer.len();
            self.buffer.clear();
            self.fill_buffer().await?;
        }
        self.buffer.advance(rest);
        Ok(BytesMut::from(frame.as_slice()))
    }

    async fn fill_buffer(&mut self) -> Result<(), LdapError> {
        self.buffer.reserve(8192);
        match self.stream.read_buf(&mut self.buffer).await {
            Ok(1..) => Ok(()),
            _ => Err(CLOSED),
        }
    }
}

/// Encodes an entry without attributes, from the start of its message's content. Any other message is `None`.
fn strip_attributes(content: &[u8]) -> Option<Vec<u8>> {
    let (id, operation) = ber::split_element(content)?;
    let (header, _) = ber::sizes(operation).filter(|_| operation[0] == SEARCH_RESULT_ENTRY)?;
    let (dn, _) = ber::split_element(&operation[header..])?;
    let entry = element(SEARCH_RESULT_ENTRY, [dn, [SEQUENCE, 0].as_slice()].concat());
    Some(element(SEQUENCE, [id, entry.as_slice()].concat()))
}

fn decode(mut frame: BytesMut) -> Option<LdapMsg> {
    let mut codec = LdapCodec::new(Some(frame.len()), Some(ber::MAX_DEPTH));
    if ber::is_well_formed(&frame) { codec.decode(&mut frame).ok()? } else { None }
}

fn require_success(result: LdapResult) -> Result<(), LdapError> {
    if result.code == LdapResultCode::Success {
        return Ok(());
    }
    let message = if result.message.is_empty() {
        format!("{:?}", result.code)
    } else {
        printable(&result.message)
    };
    Err(LdapError::Rejected { code: result.code as i64, message })
}

/// True if the connection to a URL has no TLS.
pub(crate) fn is_plain(url: &str) -> bool {
    Server::parse(url).is_ok_and(|server| server.is_plain())
}

/// Shortens a text from a server, and removes its control characters.
pub(crate) fn printable(text: &str) -> String {
    text.chars().take(MAX_TEXT_CHARS).filter(|character| !character.is_control()).collect()
}
