//! Lookup of passwords in known data breaches, by the range protocol of Have I Been Pwned
//! (k-anonymity). The request contains the first digits of the password's SHA-1. The response lists
//! the remaining digits of all breached passwords with that prefix. Neither the password nor its
//! digest leaves the node.
//!
//! Decision: if the service does not answer, the password is accepted, and a warning is logged. Otherwise an
//! outage of that service would stop all registrations and password changes.

use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use futures::future::BoxFuture;
use janua_base::url_source::UrlSource;
use tokio::time::timeout;
use url::Url;
use zeroize::Zeroizing;

use crate::fair::PoolError;
use crate::hashing::Plaintext;
use crate::outbound::{Outbound, OutboundError};
use janua_base::payer::Payer;

/// Timeout of a lookup.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Number of the 40 digits that are sent.
const PREFIX_LENGTH: usize = 5;

/// Client of the service that lists breached passwords.
pub struct BreachClient {
    base_url: String,
    outbound: Arc<Outbound>,
}

/// Failed lookup. It is only logged.
#[derive(Debug, thiserror::Error)]
enum LookupError {
    #[error(transparent)]
    Pool(#[from] PoolError),
    #[error(transparent)]
    Call(#[from] OutboundError),
}

impl BreachClient {
    /// Creates a client. `base_url` has no trailing slash.
    pub fn new(base_url: String, outbound: Arc<Outbound>) -> Self {
        Self { base_url, outbound }
    }

    /// True if the service lists the password as breached. False if the lookup fails.
    pub fn is_breached<'a>(&'a self, payer: Payer, password: &'a Plaintext) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let digits = digits(password);
            let (prefix, suffix) = digits.split_at(PREFIX_LENGTH);
            match timeout(TIMEOUT, self.fetch_suffixes(payer, prefix)).await {
                Ok(Ok(known)) => return is_among(&known, suffix),
                Ok(Err(error)) => {
                    tracing::warn!(%error, "a password was not looked up among breached ones");
                }
                Err(_) => tracing::warn!("the lookup of a password among breached ones timed out"),
            }
            false
        })
    }

    async fn fetch_suffixes(&self, payer: Payer, prefix: &str) -> Result<String, LookupError> {
        let _slot = self.outbound.slot(payer).await?;
        let host = Url::parse(&self.base_url).ok();
        let host = host.and_then(|url| url.host_str().map(str::to_owned)).unwrap_or_default();
        let request = oauth2::http::Request::get(format!("{}/{prefix}", self.base_url))
            // Padding hides the number of results from observers of the response length.
            .header("add-padding", "true")
            .body(Vec::new())
            .map_err(|_| OutboundError::Forbidden(host.clone(), "must be a URL"))?;
        let answer = self.outbound.send_as(request, UrlSource::Server, Some(&host), None).await?;
        match answer.status().as_u16() {
            200 => Ok(String::from_utf8_lossy(answer.body()).into_owned()),
            status => Err(OutboundError::Status(host, status).into()),
        }
    }
}

/// The SHA-1 of a password in upper-case digits.
fn digits(password: &Plaintext) -> Zeroizing<String> {
    let digest = digest(&SHA1_FOR_LEGACY_USE_ONLY, password.expose().as_bytes());
    let mut digits = Zeroizing::new(String::with_capacity(40));
    for byte in digest.as_ref() {
        for digit in [byte >> 4, byte & 15] {
            digits
                .extend(char::from_digit(digit.into(), 16).map(|digit| digit.to_ascii_uppercase()));
        }
    }
    digits
}

/// True if one of the lines `SUFFIX:COUNT` has this suffix. Padding lines have the count 0.
fn is_among(known: &str, suffix: &str) -> bool {
    let lines = known.lines().filter_map(|line| line.trim().split_once(':'));
    let mut counted = lines.filter(|(_, count)| count.trim().parse::<u64>().is_ok_and(|n| n > 0));
    counted.any(|(one, _)| one.eq_ignore_ascii_case(suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_found_by_the_end_of_its_digest() {
        let digits = digits(&Plaintext::new("password").expect("a password"));
        assert_eq!(*digits, "5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8");
        let suffix = &digits[PREFIX_LENGTH..];
        let known =
            "0018A45C4D1DEF81644B54AB7F969B88D65:10\r\n1E4C9B93F3F0682250B6CF8331B7EE68FD8:3\r\n";
        assert!(is_among(known, suffix));
        assert!(!is_among(&known.replace(":3", ":0"), suffix), "that is padding");
        assert!(!is_among("", suffix) && !is_among("<html>", suffix));
    }
}
