//! Look-up of names that strangers have chosen: TXT records, which prove that an organization owns a domain, and
//! addresses.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::future::BoxFuture;
use hickory_resolver::TokioResolver;
use hickory_resolver::config::{
    ConnectionConfig, LookupIpStrategy, NameServerConfig, ResolverConfig, ResolverOpts,
};
use hickory_resolver::net::NetError;
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::rr::RData;
use tokio::time::timeout;

/// Timeout of one attempt.
const ATTEMPT: Duration = Duration::from_secs(2);

/// Timeout of all attempts; shorter than the timeout of an incoming request.
const LOOKUP: Duration = Duration::from_secs(8);

/// Failed look-up of TXT records.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("TXT records of {name}: {reason}")]
pub struct DnsError {
    name: String,
    reason: String,
}

/// Returns the TXT records of a name, from this name server or from those of the system.
///
/// Decision: nothing is cached. An administrator who has just added a record repeats the lookup until it
/// succeeds, and a cached answer would keep hiding the record.
pub fn txt_records(
    server: Option<SocketAddr>,
    name: &str,
) -> BoxFuture<'_, Result<Vec<String>, DnsError>> {
    Box::pin(async move {
        let error = |reason: String| DnsError { name: name.into(), reason };
        let failed = |cause: NetError| error(cause.to_string());
        let resolver = resolver(server).map_err(failed)?;
        let late = |_| error("no answer in time".into());
        // The dot at the end prevents the search in the domain of this host.
        match timeout(LOOKUP, resolver.txt_lookup(format!("{name}."))).await.map_err(late)? {
            Ok(found) => {
                let records = found.answers().iter();
                Ok(records.filter_map(|record| text(&record.data)).collect())
            }
            Err(error) if error.is_no_records_found() => Ok(Vec::new()),
            Err(error) => Err(failed(error)),
        }
    })
}

/// Returns the addresses of a host, from the hosts file and the name servers of the system.
///
/// Decision: the resolver of the C library is not used. With a silent name server, it would occupy a thread that the
/// storage needs, also after the timeout of the call.
pub fn addresses(host: &str) -> BoxFuture<'_, Result<Vec<IpAddr>, NetError>> {
    Box::pin(async move { Ok(resolver(None)?.lookup_ip(host).await?.iter().collect()) })
}

fn resolver(server: Option<SocketAddr>) -> Result<TokioResolver, NetError> {
    let mut builder = match server {
        Some(server) => {
            let connections = [ConnectionConfig::udp(), ConnectionConfig::tcp()];
            let connections = connections.map(|mut connection| {
                connection.port = server.port();
                connection
            });
            let server = NameServerConfig::new(server.ip(), true, connections.into());
            let config = ResolverConfig::from_name_servers(vec![server]);
            let builder =
                TokioResolver::builder_with_config(config, TokioRuntimeProvider::default());
            builder.with_options(ResolverOpts::default())
        }
        None => TokioResolver::builder_tokio()?,
    };
    let options = builder.options_mut();
    options.timeout = ATTEMPT;
    options.cache_size = 0;
    options.ip_strategy = LookupIpStrategy::Ipv4thenIpv6;
    builder.build()
}

/// The text of a TXT record. Its parts have at most 255 bytes each, and belong together (RFC 7208 §3.3).
fn text(data: &RData) -> Option<String> {
    let RData::TXT(record) = data else { return None };
    Some(String::from_utf8_lossy(&record.txt_data.concat()).into_owned())
}
