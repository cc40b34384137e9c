//! Connections to the mail servers of tenants. Required TLS has the rules of `https`, and all else those of `http`.

use std::net::IpAddr;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::url_source::UrlSource;
use url::{Host, Url};

use super::Outbound;
use super::network::Reach;
use crate::dns;
use crate::smtp::{Mail, Relay, SmtpError};

/// Time limit of a whole delivery.
const DELIVERY: Duration = Duration::from_secs(30);

const RULE: &str = "must require TLS and have a public IP address. For any other server, add its network to \
    outbound.allowed_networks in the configuration file of each node, or with `janua serve --set`";

impl Outbound {
    /// Checks the present addresses of a tenant's mail server.
    pub async fn check_relay(&self, relay: &Relay) -> Result<(), &'static str> {
        let (url, reach) = self.reach_of(relay).ok_or(RULE)?;
        self.settings.check_name(&url, reach).await.map(drop).map_err(|_| RULE)
    }

    /// Sends a mail to a tenant's mail server, and returns its reply. The caller holds a `slot`.
    pub fn send_mail<'a>(
        &'a self,
        relay: &'a Relay,
        mail: Mail<'a>,
    ) -> BoxFuture<'a, Result<String, SmtpError>> {
        Box::pin(async move {
            let sending = async {
                let addresses = self.addresses_of(relay).await.unwrap_or_default();
                if addresses.is_empty() {
                    let reason = format!(
                        "{} has no public IP address, and none in outbound.allowed_networks in the configuration file of the node",
                        relay.host()
                    );
                    return Err(SmtpError::Temporary(reason));
                }
                relay.send_once(&addresses, mail).await
            };
            let sent = tokio::time::timeout(DELIVERY, sending).await;
            sent.unwrap_or_else(|_| Err(SmtpError::Temporary("timeout".into())))
        })
    }

    fn reach_of(&self, relay: &Relay) -> Option<(Url, Reach)> {
        let scheme = if relay.requires_tls() { "https" } else { "http" };
        let url = Url::parse(&format!("{scheme}://{}", relay.host())).ok()?;
        let reach = self.settings.reach(&url, UrlSource::Server, false).ok()?;
        Some((url, reach))
    }

    async fn addresses_of(&self, relay: &Relay) -> Option<Vec<IpAddr>> {
        let (url, reach) = self.reach_of(relay)?;
        let mut addresses: Vec<IpAddr> = match url.host()? {
            Host::Domain(name) => dns::addresses(name).await.ok()?,
            Host::Ipv4(address) => vec![address.into()],
            Host::Ipv6(address) => vec![address.into()],
        };
        addresses.retain(|address| self.settings.permits(reach, *address));
        Some(addresses)
    }
}
