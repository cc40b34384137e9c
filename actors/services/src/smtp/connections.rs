//! Connections to mail servers: a pool for that of the cluster, and single ones for those of tenants.

use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::time::Duration;

use futures::future::BoxFuture;
use lettre::transport::smtp::authentication::{DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Tls};
use lettre::transport::smtp::response::Response;
use lettre::transport::smtp::{Error, PoolConfig};
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::bounded_stream::BoundedStream;
use super::{Mail, Relay, SmtpError, compose, replies};

/// Timeout for opening a connection of the pool. `lettre` does not apply it to replies.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Timeout for all steps of one mail. Without it, a silent server would keep the mail's slot forever.
const EXCHANGE: Duration = Duration::from_secs(60);

/// Timeout for opening or closing a single connection.
const CONNECT: Duration = Duration::from_secs(3);

/// Time for which an idle connection remains open.
const IDLE: Duration = Duration::from_secs(30);

type Transport = AsyncSmtpTransport<Tokio1Executor>;

/// Connections to a mail server.
pub struct Connections {
    relay: Relay,
    max: u32,
    /// The pool, and the time at which it needs a new access token.
    pool: Mutex<Option<(Transport, Option<Instant>)>>,
}

impl Relay {
    /// Creates a pool of at most `max` connections, which connects when needed.
    pub fn connections(&self, max: u32) -> Connections {
        Connections { relay: self.clone(), max, pool: Mutex::default() }
    }

    /// Sends a mail on a new connection to one of these addresses. The connection ends with the future.
    pub(crate) async fn send_once(
        &self,
        addresses: &[IpAddr],
        mail: Mail<'_>,
    ) -> Result<String, SmtpError> {
        let message = compose(mail).map_err(SmtpError::Permanent)?;
        let connected = self.connect(addresses).await;
        let mut connection = connected.map_err(|error| SmtpError::Temporary(shortened(&error)))?;
        let reply = result(mail, connection.send(message.envelope(), &message.formatted()).await)?;
        let _ = timeout(CONNECT, connection.quit()).await;
        Ok(reply)
    }

    async fn connect(&self, addresses: &[IpAddr]) -> Result<AsyncSmtpConnection, Error> {
        let sockets: Vec<_> = addresses.iter().map(|ip| SocketAddr::new(*ip, self.port)).collect();
        let wrapper = if let Tls::Wrapper(tls) = &self.tls { Some(tls.clone()) } else { None };
        let stream = Box::new(BoundedStream::connect(&sockets, CONNECT, wrapper).await?);
        let mut connection =
            AsyncSmtpConnection::connect_with_transport(stream, &self.hello).await?;
        if let Tls::Required(tls) | Tls::Opportunistic(tls) = &self.tls
            && (self.requires_tls() || connection.can_starttls())
        {
            connection.starttls(tls.clone(), &self.hello).await?;
        }
        if let Some(credentials) = &self.credentials {
            connection.auth(DEFAULT_MECHANISMS, credentials).await?;
        }
        Ok(connection)
    }
}

impl Connections {
    /// True if the server accepts the greeting and the login.
    pub async fn accepts_session(&self) -> bool {
        let Ok(transport) = self.transport().await else { return false };
        matches!(self.with_timeout(transport.test_connection()).await, Ok(Ok(true)))
    }

    /// Sends a mail to the server, and returns its reply.
    pub fn send<'a>(&'a self, mail: Mail<'a>) -> BoxFuture<'a, Result<String, SmtpError>> {
        Box::pin(async move {
            let message = compose(mail).map_err(SmtpError::Permanent)?;
            let transport = self.transport().await?;
            let repeated = |_| SmtpError::Temporary("this request has already sent a mail".into());
            crate::effects::begin_call().map_err(repeated)?;
            match result(mail, self.with_timeout(transport.send(message)).await?) {
                // A server that rejects the greeting or the login rejects an empty session, too.
                Err(SmtpError::Permanent(text) | SmtpError::SenderRejected(text))
                    if !self.accepts_session().await =>
                {
                    // The access token may have been revoked.
                    *self.pool.lock().await = None;
                    Err(SmtpError::SenderRejected(text))
                }
                sent => sent,
            }
        })
    }

    async fn with_timeout<T>(&self, exchange: impl Future<Output = T>) -> Result<T, SmtpError> {
        let mut exchange = pin!(exchange);
        if let Ok(result) = timeout(EXCHANGE, &mut exchange).await {
            return Ok(result);
        }
        // The cancelled connection returns to its pool, where a late reply would count for the next mail.
        *self.pool.lock().await = None;
        Err(SmtpError::Temporary(format!("the mail server has not answered within {EXCHANGE:?}")))
    }

    async fn transport(&self) -> Result<Transport, SmtpError> {
        let mut pool = self.pool.lock().await;
        if let Some((transport, renewal)) = &*pool
            && renewal.is_none_or(|time| Instant::now() < time)
        {
            return Ok(transport.clone());
        }
        let Relay { host, port, tls, hello, credentials, tokens } = self.relay.clone();
        let mut builder = Transport::builder_dangerous(host)
            .port(port)
            .tls(tls)
            .hello_name(hello)
            .timeout(Some(TIMEOUT))
            .pool_config(PoolConfig::new().max_size(self.max).idle_timeout(IDLE));
        let mut renewal = None;
        if let Some(tokens) = tokens {
            let (credentials, lifetime) = tokens.request().await?;
            builder = builder.credentials(credentials).authentication(vec![Mechanism::Xoauth2]);
            renewal = Some(Instant::now() + lifetime / 2);
        } else if let Some(credentials) = credentials {
            builder = builder.credentials(credentials);
        }
        Ok(pool.insert((builder.build(), renewal)).0.clone())
    }
}

/// Returns the reply of the server, or the meaning of its error.
fn result(mail: Mail<'_>, sent: Result<Response, Error>) -> Result<String, SmtpError> {
    let reply = sent.map_err(|error| {
        let text = shortened(&error);
        let code = error.status().map(u16::from).unwrap_or_default();
        if error.is_client() && text.contains("non-ascii") && has_non_ascii_local_part(mail.to) {
            // RFC 6531 §3.2: only a server with SMTPUTF8 can receive this address.
            SmtpError::Permanent(text)
        } else if error.is_transient() && replies::defer_recipient(code, &text) {
            SmtpError::Deferred(text)
        } else if !error.is_permanent() {
            SmtpError::Temporary(text)
        } else if replies::concern_sender(code, &text) {
            SmtpError::SenderRejected(text)
        } else {
            SmtpError::Permanent(text)
        }
    })?;
    Ok(format!("{} {}", reply.code(), reply.message().collect::<Vec<_>>().join(" ")))
}

fn has_non_ascii_local_part(address: &str) -> bool {
    address.rsplit_once('@').is_some_and(|(local, _)| !local.is_ascii())
}

/// Limits the text of an error, because the server of a tenant chooses it and the log repeats it.
fn shortened(error: &Error) -> String {
    error.to_string().chars().take(1000).collect()
}

#[cfg(test)]
mod tests {
    use janua_base::ids::MessageId;
    use janua_base::timestamp::Timestamp;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_silent_server_causes_a_temporary_error() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtp://{}", listener.local_addr().unwrap());
        let connections = Relay::new(&url, None).unwrap().connections(1);
        let server = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.write_all(b"220 mail.test\r\n").await.unwrap();
            stream.read_u8().await.unwrap();
            tokio::time::pause();
            stream
        };
        let mail = Mail {
            id: MessageId::new(1, 0),
            date: Timestamp::default(),
            from: "a@example.com",
            to: "b@example.com",
            subject: "",
            text: "",
            html: "",
        };
        let (sent, _stream) = tokio::join!(timeout(2 * EXCHANGE, connections.send(mail)), server);
        assert!(matches!(sent, Ok(Err(SmtpError::Temporary(_)))), "{sent:?}");
    }
}
