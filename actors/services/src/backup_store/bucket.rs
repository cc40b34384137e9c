//! Backups in a bucket of an S3-compatible service. `rusty-s3` signs the requests and reads the responses.
//!
//! Decision: the upload of every backup has parts, because its size is unknown until its end.

use std::path::Path;
use std::time::Duration;

use futures::{StreamExt, stream};
use reqwest::header::{CONTENT_LENGTH, ETAG};
use reqwest::{Method, Response};
use rusty_s3::actions::{CreateMultipartUpload, ListObjectsV2};
use rusty_s3::{Credentials, S3Action, UrlStyle};
use tokio::fs::File;
use tokio::io::AsyncWriteExt;
use url::Url;

use super::credentials::{BucketCredentials, CredentialSource};
use super::directory::failure;
use super::request::{self, error_code};
use super::{Chunks, StoreError, Visit};
use crate::outbound::{OutboundSettings, Trust, root};

/// Validity of the signature of a request.
const SIGNED_FOR: Duration = Duration::from_secs(3600);
/// Maximum number of parts of an object.
const MAX_PARTS: u16 = 10_000;

/// Configuration of a bucket.
pub struct BucketSettings {
    pub name: String,
    /// Address of the service; `None` for Amazon S3.
    pub endpoint: Option<String>,
    pub region: String,
    /// Folder of the backups; empty for the root of the bucket.
    pub prefix: String,
    pub credentials: BucketCredentials,
    /// Certificate authorities, if the service has a private one.
    pub trust: Option<Trust>,
    /// Size of each part of an upload but the last.
    pub part_bytes: usize,
    /// Time for sending one part, or for receiving the next bytes of a response.
    pub timeout: Duration,
}

/// Client of a bucket.
pub struct Bucket {
    bucket: rusty_s3::Bucket,
    credentials: CredentialSource,
    /// Start of the keys of all backups.
    prefix: String,
    part_bytes: usize,
    http: reqwest::Client,
}

impl Bucket {
    /// Creates the client without sending a request.
    pub fn new(settings: BucketSettings, outbound: OutboundSettings) -> Result<Self, StoreError> {
        let (endpoint, style) = match settings.endpoint {
            Some(endpoint) => (endpoint, UrlStyle::Path),
            None => {
                // The certificate of Amazon S3 covers no host name with further dots.
                let style = if settings.name.contains('.') {
                    UrlStyle::Path
                } else {
                    UrlStyle::VirtualHost
                };
                (format!("https://s3.{}.amazonaws.com", settings.region), style)
            }
        };
        let endpoint = Url::parse(&endpoint).map_err(|error| StoreError(error.to_string()))?;
        let bucket = rusty_s3::Bucket::new(endpoint, style, settings.name, settings.region);
        let http = outbound.operator_client(settings.trust).map_err(StoreError)?;
        let http = http.read_timeout(settings.timeout).build();
        let folder = settings.prefix.trim_matches('/');
        Ok(Self {
            bucket: bucket.map_err(|error| StoreError(error.to_string()))?,
            credentials: CredentialSource::new(settings.credentials),
            prefix: if folder.is_empty() { String::new() } else { format!("{folder}/") },
            part_bytes: settings.part_bytes,
            http: http.map_err(|error| StoreError(root(&error).to_string()))?,
        })
    }

    pub(super) fn location(&self, name: &str) -> String {
        format!("s3://{}/{}", self.bucket.name(), self.key(name))
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    pub(super) async fn put(&self, name: &str, chunks: Chunks<'_>) -> Result<(), StoreError> {
        let key = self.key(name);
        let credentials = self.credentials().await?;
        let url = self.bucket.create_multipart_upload(Some(&credentials), &key).sign(SIGNED_FOR);
        let created = self.text(Method::POST, url, &[]).await?;
        let created =
            CreateMultipartUpload::parse_response(&created).map_err(|error| self.error(error))?;
        let upload = created.upload_id();
        let uploaded = self.upload(&key, upload, chunks).await;
        if uploaded.is_err()
            && let Ok(credentials) = self.credentials().await
        {
            let url = self
                .bucket
                .abort_multipart_upload(Some(&credentials), &key, upload)
                .sign(SIGNED_FOR);
            // A lifecycle rule of the bucket removes the parts that stay.
            drop(self.send(Method::DELETE, url, &[]).await);
        }
        uploaded
    }

    /// Writes a file with one request, unless it is larger than a part.
    pub(super) async fn put_bytes(&self, name: &str, content: &[u8]) -> Result<(), StoreError> {
        if content.len() > self.part_bytes {
            let parts = content.chunks(self.part_bytes).map(<[u8]>::to_vec).map(Ok);
            return self.put(name, stream::iter(parts).boxed()).await;
        }
        let key = self.key(name);
        let credentials = self.credentials().await?;
        let url = self.bucket.put_object(Some(&credentials), &key).sign(SIGNED_FOR);
        self.send(Method::PUT, url, content).await.map(drop)
    }

    async fn upload(
        &self,
        key: &str,
        upload: &str,
        mut chunks: Chunks<'_>,
    ) -> Result<(), StoreError> {
        let mut buffer = Vec::new();
        let mut tags = Vec::new();
        while let Some(chunk) = chunks.next().await {
            buffer.extend(chunk?);
            // Some services require that all parts but the last have the same size.
            while buffer.len() > self.part_bytes {
                tags.push(
                    self.upload_part(key, upload, tags.len(), &buffer[..self.part_bytes]).await?,
                );
                buffer.drain(..self.part_bytes);
            }
        }
        tags.push(self.upload_part(key, upload, tags.len(), &buffer).await?);
        let credentials = self.credentials().await?;
        let (url, body) = {
            let tags = tags.iter().map(String::as_str);
            let complete =
                self.bucket.complete_multipart_upload(Some(&credentials), key, upload, tags);
            (complete.sign(SIGNED_FOR), complete.body().map_err(|error| self.error(error))?)
        };
        // The service may report a failure with the status 200.
        match error_code(&self.text(Method::POST, url, body.as_bytes()).await?) {
            Some(code) => Err(self.error(code)),
            None => Ok(()),
        }
    }

    /// Uploads the part after `earlier` others, and returns its entity tag.
    async fn upload_part(
        &self,
        key: &str,
        upload: &str,
        earlier: usize,
        part: &[u8],
    ) -> Result<String, StoreError> {
        let number = u16::try_from(earlier + 1).ok().filter(|number| *number <= MAX_PARTS);
        let number = number
            .ok_or_else(|| self.error("the backup has too many parts: raise backup.part_bytes"))?;
        let credentials = self.credentials().await?;
        let url = self.bucket.upload_part(Some(&credentials), key, number, upload).sign(SIGNED_FOR);
        let response = self.send(Method::PUT, url, part).await?;
        let tag = response.headers().get(ETAG).and_then(|tag| tag.to_str().ok());
        tag.map(str::to_owned).ok_or_else(|| self.error("a part has received no ETag"))
    }

    /// Lists the names and sizes of the files whose names begin with `start`.
    pub(super) async fn list(&self, start: &str) -> Result<Vec<(String, u64)>, StoreError> {
        let mut files = Vec::new();
        let mut continuation = None::<String>;
        loop {
            let credentials = self.credentials().await?;
            let mut list = self.bucket.list_objects_v2(Some(&credentials));
            list.with_prefix(self.key(start));
            if let Some(token) = continuation.take() {
                list.with_continuation_token(token);
            }
            let page = self.text(Method::GET, list.sign(SIGNED_FOR), &[]).await?;
            let page = ListObjectsV2::parse_response(&page).map_err(|error| self.error(error))?;
            for object in page.contents {
                let name = object.key.strip_prefix(&self.prefix);
                files.extend(name.map(|name| (name.to_owned(), object.size.unwrap_or_default())));
            }
            continuation = page.next_continuation_token;
            if continuation.is_none() {
                return Ok(files);
            }
        }
    }

    async fn get(&self, name: &str) -> Result<Response, StoreError> {
        let key = self.key(name);
        let credentials = self.credentials().await?;
        let url = self.bucket.get_object(Some(&credentials), &key).sign(SIGNED_FOR);
        self.send(Method::GET, url, &[]).await
    }

    pub(super) async fn read_start(
        &self,
        name: &str,
        length: usize,
    ) -> Result<Vec<u8>, StoreError> {
        let mut response = self.get(name).await?;
        let mut start = Vec::new();
        while start.len() < length
            && let Some(chunk) = response.chunk().await.map_err(|error| self.error(root(&error)))?
        {
            start.extend(chunk);
        }
        Ok(start)
    }

    pub(super) async fn read(&self, name: &str, visit: Visit<'_>) -> Result<(), StoreError> {
        let mut response = self.get(name).await?;
        while let Some(chunk) = response.chunk().await.map_err(|error| self.error(root(&error)))? {
            visit(&chunk);
        }
        Ok(())
    }

    pub(super) async fn download(&self, name: &str, path: &Path) -> Result<(), StoreError> {
        let mut response = self.get(name).await?;
        let mut file = File::create(path).await.map_err(failure(path))?;
        while let Some(chunk) = response.chunk().await.map_err(|error| self.error(root(&error)))? {
            file.write_all(&chunk).await.map_err(failure(path))?;
        }
        file.flush().await.map_err(failure(path))
    }

    pub(super) async fn remove(&self, name: &str) -> Result<(), StoreError> {
        let key = self.key(name);
        let credentials = self.credentials().await?;
        let url = self.bucket.delete_object(Some(&credentials), &key).sign(SIGNED_FOR);
        let deleted = self.send(Method::DELETE, url, &[]).await;
        deleted.map(drop).map_err(|error| StoreError(format!("{error}, for {name}")))
    }

    async fn text(&self, method: Method, url: Url, body: &[u8]) -> Result<String, StoreError> {
        let response = self.send(method, url, body).await?;
        response.text().await.map_err(|error| self.error(root(&error)))
    }

    async fn send(&self, method: Method, url: Url, body: &[u8]) -> Result<Response, StoreError> {
        let sent = request::send(|| {
            let mut request = self.http.request(method.clone(), url.clone());
            if [Method::POST, Method::PUT].contains(&method) {
                request = request.header(CONTENT_LENGTH, body.len()).body(body.to_vec());
            }
            request
        });
        sent.await
            .inspect_err(|_| self.credentials.renew_early())
            .map_err(|problem| self.error(problem))
    }

    async fn credentials(&self) -> Result<Credentials, StoreError> {
        self.credentials
            .get(&self.http, self.bucket.region())
            .await
            .map_err(|problem| self.error(problem))
    }

    fn error(&self, problem: impl std::fmt::Display) -> StoreError {
        StoreError(format!("{}: {problem}", self.location("")))
    }
}
