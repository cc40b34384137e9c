//! Authentication on the cluster's port: every node that has the cluster's secret is accepted, and
//! no other.
//!
//! The key of a certificate authority is derived from the secret. So every node issues its own
//! certificate, which all others accept, and nothing must be distributed or stored. Both ends
//! present their certificates (TLS 1.3, RFC 8446 §4.3.2). A certificate is valid for a month, and
//! is renewed long before. During a rotation of the secret, certificates of both secrets are
//! accepted.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::encryption::mac;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use rcgen::{BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer};
use rcgen::{KeyPair, KeyUsagePurpose, PKCS_ED25519};
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, CommonState, RootCertStore, ServerConfig, SupportedProtocolVersion};
use time::OffsetDateTime;
use zeroize::Zeroizing;

/// Protocol version between nodes.
pub const PROTOCOL: u16 = 3;
/// Supported protocol versions, newest first.
pub const UNDERSTOOD: &[u16] = &[PROTOCOL];

const VERSIONS: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13];
/// PKCS #8 prefix of an Ed25519 key, before its 32 bytes (RFC 8410 §7).
const ED25519_PKCS8: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];

/// Purpose of a connection. The handshake negotiates it with the protocol version (ALPN, RFC 7301).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Channel {
    /// Raft traffic of all shards.
    Raft,
    /// Transfer of one snapshot.
    Snapshot,
    /// Calls between actors.
    Actors,
    /// Requests to join, and of operators.
    Control,
}

impl Channel {
    const ALL: [Self; 4] = [Self::Raft, Self::Snapshot, Self::Actors, Self::Control];

    const fn name(self) -> &'static str {
        match self {
            Self::Raft => "raft",
            Self::Snapshot => "snapshot",
            Self::Actors => "actors",
            Self::Control => "control",
        }
    }

    fn protocols(self) -> impl Iterator<Item = Vec<u8>> {
        UNDERSTOOD.iter().map(move |version| format!("janua/{version}/{}", self.name()).into())
    }

    /// Returns the channel that a handshake has negotiated.
    pub fn agreed(protocol: Option<&[u8]>) -> Option<Self> {
        let protocol = protocol?;
        Self::ALL.into_iter().find(|channel| channel.protocols().any(|known| known == protocol))
    }
}

/// Validity of a certificate before and after its creation. It limits the difference between clocks
/// with which nodes can still connect, and so report that difference.
const GOOD_FOR: Duration = Duration::from_secs(30 * 24 * 3600);

/// Secrets of the cluster.
#[derive(Clone)]
pub struct Secrets {
    /// Secret with which this node authenticates itself.
    pub own: Secret,
    /// Second secret with which other nodes may authenticate themselves, during a rotation.
    pub also: Option<Secret>,
}

impl From<Secret> for Secrets {
    fn from(own: Secret) -> Self {
        Self { own, also: None }
    }
}

/// Certificate authority of one cluster secret, identified by its name in certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authority(Vec<u8>);

impl Authority {
    /// Returns the authority that issued the peer's certificate. Without a certificate the name is
    /// empty, and no node trusts it.
    pub fn of_peer(connection: &CommonState) -> Self {
        let certificate = connection.peer_certificates().and_then(|chain| chain.first());
        certificate.and_then(Self::of).unwrap_or(Self(Vec::new()))
    }

    fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
        Some(Self(certificate.issuer().to_vec()))
    }
}

/// Error: the node's certificate could not be created.
#[derive(Debug, thiserror::Error)]
#[error("the node's certificate cannot be made: {0}")]
pub struct IdentityError(String);

/// Certificate of a node, and the TLS configuration that verifies the others.
pub struct Identity {
    server: Arc<ServerConfig>,
    clients: [Arc<ClientConfig>; 4],
    trusted: Vec<Authority>,
    issued: Timestamp,
}

impl Identity {
    /// Creates the identity of a node with a certificate valid from now. Node 0 has no number yet.
    pub fn new(secrets: &Secrets, node: u64, now: Timestamp) -> Result<Self, IdentityError> {
        let failed = |error: rustls::Error| IdentityError(error.to_string());
        let unmade = |error: rcgen::Error| IdentityError(error.to_string());
        let (chain, key) = issue(&secrets.own, node, now).map_err(unmade)?;
        let mut roots = RootCertStore::empty();
        for secret in [&secrets.own].into_iter().chain(&secrets.also) {
            let (authority, key) = authority(secret).map_err(unmade)?;
            let root = authority.self_signed(&key).map_err(unmade)?;
            roots.add(root.der().clone()).map_err(failed)?;
        }
        let trusted = roots.roots.iter().map(|root| Authority(root.subject.to_vec())).collect();
        let roots = Arc::new(roots);
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone())
            .build()
            .map_err(|error| IdentityError(error.to_string()))?;
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(VERSIONS)
            .map_err(failed)?
            .with_client_cert_verifier(verifier)
            .with_single_cert(vec![chain.clone()], key.clone_key())
            .map_err(failed)?;
        server.alpn_protocols = Channel::ALL.into_iter().flat_map(Channel::protocols).collect();
        // TLS sessions are not resumed, so a revoked peer cannot continue one.
        server.send_tls13_tickets = 0;
        let client = |channel: Channel| {
            let mut client = ClientConfig::builder_with_provider(provider.clone())
                .with_protocol_versions(VERSIONS)?
                .with_root_certificates(roots.clone())
                .with_client_auth_cert(vec![chain.clone()], key.clone_key())?;
            client.alpn_protocols = channel.protocols().collect();
            client.resumption = rustls::client::Resumption::disabled();
            Ok(Arc::new(client))
        };
        let [raft, snapshot, actors, control] = Channel::ALL.map(client);
        let clients = [
            raft.map_err(failed)?,
            snapshot.map_err(failed)?,
            actors.map_err(failed)?,
            control.map_err(failed)?,
        ];
        Ok(Self { server: Arc::new(server), clients, trusted, issued: now })
    }

    /// Returns the time of the system clock at which the certificate was issued.
    pub fn issued(&self) -> Timestamp {
        self.issued
    }

    /// Checks whether certificates of this authority are accepted.
    pub fn trusts(&self, authority: &Authority) -> bool {
        self.trusted.contains(authority)
    }

    /// Returns the configuration for incoming connections.
    pub fn server(&self) -> Arc<ServerConfig> {
        self.server.clone()
    }

    /// Returns the configuration for outgoing connections.
    pub fn client(&self, channel: Channel) -> Arc<ClientConfig> {
        self.clients[channel as usize].clone()
    }
}

/// Derives the certificate authority of a secret.
///
/// Invariant: authorities of different secrets have different names, so a verified certificate identifies the
/// secret of its holder. Otherwise a node could not tell which connections to close when a secret is retired.
fn authority(secret: &Secret) -> Result<(CertificateParams, KeyPair), rcgen::Error> {
    let mut authority = CertificateParams::new(Vec::new())?;
    let key = authority_key(secret)?;
    let name = format!("janua cluster {}", URL_SAFE_NO_PAD.encode(key.public_key_raw()));
    authority.distinguished_name.push(DnType::CommonName, name);
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    Ok((authority, key))
}

/// Issues a certificate, and returns it with its key.
fn issue(
    secret: &Secret,
    node: u64,
    now: Timestamp,
) -> Result<(CertificateDer<'static>, PrivateKeyDer<'static>), rcgen::Error> {
    let (authority, authority_key) = authority(secret)?;
    let key = KeyPair::generate_for(&PKCS_ED25519)?;
    // Each certificate has the node's own name, and a common one for clients that do not know the
    // node's number.
    let mut leaf = CertificateParams::new(vec![name(node), ANY.to_owned()])?;
    let now = OffsetDateTime::UNIX_EPOCH + Duration::from_millis(now.unix_ms());
    (leaf.not_before, leaf.not_after) = (now - GOOD_FOR, now + GOOD_FOR);
    leaf.distinguished_name.push(DnType::CommonName, format!("janua node {node}"));
    leaf.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    let leaf = leaf.signed_by(&key, &Issuer::new(authority, authority_key))?;
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
    Ok((leaf.der().clone(), key))
}

fn authority_key(secret: &Secret) -> Result<KeyPair, rcgen::Error> {
    let seed = mac(secret.expose().as_bytes(), b"janua cluster authority 1");
    let key = Zeroizing::new([ED25519_PKCS8.as_slice(), &seed].concat());
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.as_slice()));
    KeyPair::from_der_and_sign_algo(&key, &PKCS_ED25519)
}

/// Common name of all nodes of a cluster.
const ANY: &str = "any.janua";

fn name(node: u64) -> String {
    format!("node-{node}.janua")
}

/// Returns the name that a node's certificate must have; the common one if no node is expected.
pub fn expected(node: Option<u64>) -> ServerName<'static> {
    let name = node.map_or_else(|| ANY.to_owned(), name);
    #[expect(clippy::expect_used, reason = "both forms are DNS names")]
    ServerName::try_from(name).expect("a DNS name")
}

/// Returns the node that a client expects, given the name in its TLS handshake.
pub fn expected_node(name: &str) -> Option<u64> {
    name.strip_prefix("node-")?.strip_suffix(".janua")?.parse().ok()
}

/// Checks whether a verified certificate belongs to `node`.
pub fn is_of(certificate: &CertificateDer<'_>, node: u64) -> bool {
    let parsed = ParsedCertificate::try_from(certificate);
    parsed.is_ok_and(|parsed| verify_server_name(&parsed, &expected(Some(node))).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_names_only_its_node() {
        let secret = Secret::given("a secret of the cluster's members");
        let (certificate, _) = issue(&secret, 3, Timestamp::MIN).expect("a certificate");
        assert!(is_of(&certificate, 3));
        assert!(!is_of(&certificate, 4));
    }

    #[test]
    fn a_certificate_identifies_its_cluster_secret() {
        let issued_with = |secret| {
            let (certificate, _) =
                issue(&Secret::given(secret), 3, Timestamp::MIN).expect("issued");
            Authority::of(&certificate).expect("an authority")
        };
        let secrets = Secrets { own: Secret::given("one"), also: Some(Secret::given("two")) };
        let identity = Identity::new(&secrets, 3, Timestamp::MIN).expect("an identity");
        assert!(identity.trusts(&issued_with("one")) && identity.trusts(&issued_with("two")));
        assert!(!identity.trusts(&issued_with("three")));
    }

    #[test]
    fn the_authority_depends_on_the_secret_alone() {
        let key = |secret| {
            let key = authority_key(&Secret::given(secret)).expect("a key");
            key.public_key_raw().to_vec()
        };
        assert_eq!(key("one"), key("one"));
        assert_ne!(key("one"), key("two"));
    }
}
