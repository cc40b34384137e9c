//! Rate limits of requests that a replica serves. The counters stay at the leader: the replica sends
//! a count, and receives the verdict.

use std::borrow::Cow;
use std::time::Duration;

use janua_base::codec;
use serde::{Deserialize, Serialize};

use super::{Limits, RateLimitStatus, RateLimitSubject};
use crate::endpoint::Limit;

/// Result of a count at the leader.
pub(crate) struct Verdict {
    /// Status for the response headers; `None` if the limit is off.
    pub status: Option<RateLimitStatus>,
    /// Time until the next request is possible, if the limit has rejected this one.
    pub retry_after: Option<Duration>,
}

#[derive(Serialize, Deserialize)]
struct EncodedStatus {
    bucket: Cow<'static, str>,
    limit: u32,
    remaining: u32,
    reset: u64,
}

type EncodedVerdict = (Option<EncodedStatus>, Option<Duration>);

/// Encodes the count of a request.
pub(crate) fn encode_count(limit: Limit, subject: &RateLimitSubject) -> Option<Vec<u8>> {
    codec::encode(&(limit.name(), subject)).ok()
}

impl Limits {
    /// Counts a request of a replica, and returns the encoded verdict.
    pub(crate) fn judge(&self, count: &[u8]) -> Option<Vec<u8>> {
        let (name, subject): (String, RateLimitSubject) = codec::decode(count).ok()?;
        let (status, taken) = self.take(*self.declared.get(name.as_str())?, &subject);
        let status = status.map(|RateLimitStatus { bucket, limit, remaining, reset }| {
            EncodedStatus { bucket: bucket.into(), limit, remaining, reset }
        });
        let retry_after = taken.err().map(|error| error.retry_after().unwrap_or_default());
        codec::encode::<EncodedVerdict>(&(status, retry_after)).ok()
    }

    /// Decodes a result of `judge`.
    pub(crate) fn decode_verdict(&self, verdict: &[u8]) -> Option<Verdict> {
        let (status, retry_after): EncodedVerdict = codec::decode(verdict).ok()?;
        let status = status.map(|EncodedStatus { bucket, limit, remaining, reset }| {
            let known = self.bucket_names.iter().copied().find(|name| *name == bucket);
            RateLimitStatus { bucket: known.unwrap_or("api"), limit, remaining, reset }
        });
        Some(Verdict { status, retry_after })
    }
}
