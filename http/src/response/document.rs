//! Static responses. They are built and compressed once, and have an ETag.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Write;
use std::sync::OnceLock;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{
    ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG,
    IF_NONE_MATCH, VARY,
};
use http::{HeaderMap, HeaderValue, StatusCode};

use crate::response::body::Body;
use crate::response::output::Response;

/// The API document in all formats.
pub struct Published {
    /// Content of `/openapi.json`.
    pub json: Document,
    /// Content of `/openapi.yaml`.
    pub yaml: Document,
    /// Content of `/postman/collection.json`.
    pub postman: Document,
}

/// A static document, plain and compressed.
pub struct Document {
    content_type: &'static str,
    plain: Bytes,
    gzip: Bytes,
    /// The content, split at the cluster's URL.
    around_url: OnceLock<Vec<Bytes>>,
    tag: String,
    caching: &'static str,
}

impl Document {
    /// Creates a document with this content.
    pub fn new(content_type: &'static str, plain: Bytes) -> Self {
        let mut hasher = DefaultHasher::new();
        plain.hash(&mut hasher);
        let tag = format!("{:016x}", hasher.finish());
        let gzip = compressed(&plain).map(Bytes::from).unwrap_or_else(|_| plain.clone());
        let around_url = OnceLock::new();
        Self { content_type, plain, gzip, around_url, tag, caching: "public, max-age=300" }
    }

    /// Marks the document as immutable (RFC 8246), for URLs that change with the content.
    pub fn immutable(mut self) -> Self {
        self.caching = "public, max-age=31536000, immutable";
        self
    }

    /// Returns the hash of the content.
    pub fn tag(&self) -> &str {
        &self.tag
    }

    /// Creates the response with a tenant's URL in place of the cluster's.
    pub(crate) fn respond_with_url(
        &self,
        headers: &HeaderMap,
        cluster_url: &str,
        url: &str,
    ) -> Response {
        let parts = self.replace(cluster_url, url);
        let mut response = self.respond_as(headers, false);
        if response.status() == StatusCode::OK {
            let length: usize = parts.iter().map(Bytes::len).sum();
            response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(length));
            *response.body_mut() = Body::stream(futures::stream::iter(parts.into_iter().map(Ok)));
        }
        response
    }

    /// Returns the parts of the content, with another URL in place of the cluster's.
    ///
    /// Invariant: the parts point into the shared document instead of copying it. Anybody may request it
    /// without a rate limit, so clients that never read their responses could otherwise fill the memory with
    /// copies.
    fn replace(&self, cluster_url: &str, url: &str) -> Vec<Bytes> {
        let parts = self.around_url.get_or_init(|| {
            let text = std::str::from_utf8(&self.plain).unwrap_or_default();
            text.split(cluster_url).map(|part| self.plain.slice_ref(part.as_bytes())).collect()
        });
        let url = Bytes::from(url.to_owned());
        parts.iter().flat_map(|part| [url.clone(), part.clone()]).skip(1).collect()
    }

    /// Creates the response for a client: compressed, plain, or 304 if the client has the current
    /// version.
    pub fn respond(&self, request: &HeaderMap) -> Response {
        self.respond_as(request, accepts_gzip(request) && self.gzip.len() < self.plain.len())
    }

    fn respond_as(&self, request: &HeaderMap, gzip: bool) -> Response {
        let etag =
            if gzip { format!("\"{}-gzip\"", self.tag) } else { format!("\"{}\"", self.tag) };
        let mut response = if is_cached(request, &etag) {
            let mut response = Response::default();
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            response
        } else {
            Response::new(Body::from(if gzip { self.gzip.clone() } else { self.plain.clone() }))
        };
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(self.content_type));
        headers.insert(CACHE_CONTROL, HeaderValue::from_static(self.caching));
        headers.insert(VARY, HeaderValue::from_static("accept-encoding"));
        if let Ok(etag) = HeaderValue::try_from(etag) {
            headers.insert(ETAG, etag);
        }
        if gzip {
            headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        response
    }
}

fn compressed(plain: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(plain)?;
    encoder.finish()
}

/// True if the client accepts gzip and does not exclude it with `q=0` (RFC 9110 §12.5.3).
fn accepts_gzip(request: &HeaderMap) -> bool {
    let lines = request.get_all(ACCEPT_ENCODING).iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).any(|coding| {
        let mut parts = coding.split(';').map(str::trim);
        let named = parts.next().is_some_and(|name| name.eq_ignore_ascii_case("gzip"));
        let refused = parts.any(|parameter| {
            let weight = parameter.strip_prefix("q=").and_then(|q| q.parse::<f32>().ok());
            weight == Some(0.0)
        });
        named && !refused
    })
}

fn is_cached(request: &HeaderMap, etag: &str) -> bool {
    let known = request.get(IF_NONE_MATCH).and_then(|known| known.to_str().ok());
    known.is_some_and(|known| {
        known
            .split(',')
            .map(|tag| tag.trim().trim_start_matches("W/"))
            .any(|tag| tag == etag || tag == "*")
    })
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use http_body_util::BodyExt;

    use super::*;

    fn headers_with(name: http::HeaderName, value: &str) -> HeaderMap {
        HeaderMap::from_iter([(name, HeaderValue::from_str(value).unwrap())])
    }

    #[test]
    fn another_url_needs_no_copy_of_the_document() {
        let document = Document::new("text/plain", "at cluster, or cluster".into());
        for url in ["acme", "globex"] {
            let parts = document.replace("cluster", url);
            assert_eq!(parts.concat(), format!("at {url}, or {url}").into_bytes());
            assert_eq!(parts[0].as_ptr(), document.plain.as_ptr());
        }
    }

    #[tokio::test]
    async fn a_document_is_compressed_for_clients_that_accept_gzip() {
        let text = "the same again ".repeat(100);
        let document = Document::new("text/plain", text.clone().into());
        let plain = document.respond(&HeaderMap::new());
        assert!(plain.headers().get(CONTENT_ENCODING).is_none());
        let refused = document.respond(&headers_with(ACCEPT_ENCODING, "gzip;q=0, br"));
        assert!(refused.headers().get(CONTENT_ENCODING).is_none());
        let gzip = document.respond(&headers_with(ACCEPT_ENCODING, "br, gzip;q=0.5"));
        assert_eq!(gzip.headers()[CONTENT_ENCODING], "gzip");
        assert_ne!(gzip.headers()[ETAG], plain.headers()[ETAG]);
        let body = gzip.into_body().collect().await.unwrap().to_bytes();
        let mut read = String::new();
        flate2::read::GzDecoder::new(&body[..]).read_to_string(&mut read).unwrap();
        assert_eq!(read, text);
    }

    #[tokio::test]
    async fn a_cached_document_results_in_304() {
        let document = Document::new("text/plain", "text".into());
        let etag = document.respond(&HeaderMap::new()).headers()[ETAG].clone();
        let again = document.respond(&headers_with(IF_NONE_MATCH, etag.to_str().unwrap()));
        assert_eq!(again.status(), StatusCode::NOT_MODIFIED);
        assert!(again.into_body().collect().await.unwrap().to_bytes().is_empty());
    }
}
