//! Rate limits of requests that a replica serves. The counters stay at the leader: the replica sends
//! a count, and receives the verdict.

use std::borrow::Cow;
use std::time::Duration;

use janua_base::codec;
use serde::{Deserialize, Serialize};

use super::{Limit, Limits, RateLimitStatus, RateLimitSubject};
use crate::error::Error;

/// Result of a count at the leader.
pub(crate) struct Verdict {
    /// Status for the response headers; `None` if the limit is off.
    pub status: Option<RateLimitStatus>,
    /// The error, if the limit has rejected the request.
    pub rejection: Option<Error>,
}

#[derive(Serialize, Deserialize)]
struct EncodedStatus {
    bucket: Cow<'static, str>,
    limit: u32,
    remaining: u32,
    reset: u64,
}

#[derive(Serialize, Deserialize)]
struct EncodedRejection {
    message: String,
    retry_after: Duration,
}

/// The name of a limit, and its subject.
type EncodedCount = (String, RateLimitSubject);

type EncodedVerdict = (Option<EncodedStatus>, Option<EncodedRejection>);

/// Encodes the count of a request.
pub(crate) fn encode_count(limit: Limit, subject: &RateLimitSubject) -> Option<Vec<u8>> {
    codec::encode(&(limit.name(), subject)).ok()
}

impl Limits {
    /// Counts a request of a replica, and returns the encoded verdict.
    pub(crate) fn judge(&self, count: &[u8]) -> Option<Vec<u8>> {
        let (name, subject): EncodedCount = codec::decode(count).ok()?;
        let (status, taken) = self.take(*self.declared.get(name.as_str())?, &subject);
        let status = status.map(|RateLimitStatus { bucket, limit, remaining, reset }| {
            EncodedStatus { bucket: bucket.into(), limit, remaining, reset }
        });
        let rejection = taken.err().map(|error| EncodedRejection {
            message: error.message().into(),
            retry_after: error.retry_after().unwrap_or_default(),
        });
        codec::encode::<EncodedVerdict>(&(status, rejection)).ok()
    }

    /// Decodes a result of `judge`.
    pub(crate) fn decode_verdict(&self, verdict: &[u8]) -> Option<Verdict> {
        let (status, rejection): EncodedVerdict = codec::decode(verdict).ok()?;
        let status = status.map(|EncodedStatus { bucket, limit, remaining, reset }| {
            let known = self.bucket_names.iter().copied().find(|name| *name == bucket);
            RateLimitStatus { bucket: known.unwrap_or("api"), limit, remaining, reset }
        });
        let rejection = rejection.map(|EncodedRejection { message, retry_after }| {
            Error::rate_limited(retry_after).with_message(message)
        });
        Some(Verdict { status, rejection })
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("count", Format::of_value::<EncodedCount>()),
            ("verdict", Format::of_value::<EncodedVerdict>()),
        ];
        golden::check("golden/limits.txt", &formats);
    }
}
