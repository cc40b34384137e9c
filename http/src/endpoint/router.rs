//! Router: finds the endpoint for a method and a path.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};

use http::{HeaderValue, Method};
use percent_encoding::percent_decode_str;

use crate::endpoint::Endpoint;
use crate::error::Error;

/// The values of a path's parameters, decoded (RFC 3986 §2.1).
#[derive(Debug, Default)]
pub struct Parameters(Vec<(Box<str>, Box<str>)>);

impl Parameters {
    /// Returns the value of the parameter `name`.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| &**known == name).map(|(_, value)| &**value)
    }
}

/// The endpoints of one path.
#[derive(Clone)]
pub struct Path {
    methods: Vec<(Method, usize)>,
    /// Value of the `Allow` header.
    pub allow: HeaderValue,
    /// Value of the `Allow` header for an operator who acts on behalf of a tenant. `None` if the path has no
    /// endpoint for that.
    pub allow_on_behalf: Option<HeaderValue>,
}

/// Endpoints by path and method.
#[derive(Default)]
pub struct Router {
    paths: matchit::Router<Path>,
    /// Copy of the paths that have no parameters. Most requests use such a path, and a hash lookup is faster than a
    /// match in `paths`.
    literal_paths: HashMap<&'static str, Path>,
    endpoints: Vec<Endpoint>,
    /// Path segments that are case-insensitive, each with the path prefix of its protocol.
    spellings: BTreeSet<(&'static str, &'static str)>,
}

/// Error for a list of endpoints with conflicting routes.
#[derive(Debug, thiserror::Error)]
pub enum InvalidRoutes {
    /// Two endpoints with the same method and path.
    #[error("{0} {1} is declared twice")]
    Twice(Method, &'static str),
    /// Two paths overlap, and neither is more specific.
    #[error("{0}: {1}")]
    Conflict(&'static str, matchit::InsertError),
}

impl Router {
    /// Creates a router for these endpoints.
    pub fn new(endpoints: Vec<Endpoint>) -> Result<Self, InvalidRoutes> {
        // Group the endpoints by path, so that `find` can tell an unknown path (404) from a wrong method (405).
        let mut paths: Vec<(&'static str, Vec<(Method, usize)>)> = Vec::new();
        for (index, endpoint) in endpoints.iter().enumerate() {
            let known = paths.iter_mut().find(|(path, _)| *path == endpoint.path);
            let entry = (endpoint.method.clone(), index);
            match known {
                Some((_, methods)) if methods.iter().any(|(method, _)| *method == entry.0) => {
                    return Err(InvalidRoutes::Twice(entry.0, endpoint.path));
                }
                Some((_, methods)) => methods.push(entry),
                None => paths.push((endpoint.path, vec![entry])),
            }
        }
        let mut router = matchit::Router::new();
        let mut literal_paths = HashMap::new();
        for (path, methods) in paths {
            let consumes_any = methods.iter().any(|(_, index)| endpoints[*index].consumes_token);
            let mut on_behalf = methods.clone();
            let with_head = !consumes_any;
            on_behalf.retain(|(_, index)| endpoints[*index].is_tenant_scoped());
            let allows_slash =
                methods.iter().any(|(_, index)| endpoints[*index].allows_trailing_slash);
            let has_methods = Path {
                allow: allow(&methods, with_head),
                allow_on_behalf: (!on_behalf.is_empty()).then(|| allow(&on_behalf, with_head)),
                methods,
            };
            let conflict = |error| InvalidRoutes::Conflict(path, error);
            if allows_slash {
                router.insert(format!("{path}/"), has_methods.clone()).map_err(conflict)?;
            }
            if !path.contains('{') {
                literal_paths.insert(path, has_methods.clone());
            }
            router.insert(path, has_methods).map_err(conflict)?;
        }
        // `matchit` is case-sensitive, but some protocols are not. Collect their segments for `respell`.
        let mut spellings = BTreeSet::new();
        for Endpoint { protocol, path, .. } in &endpoints {
            if let Some(prefix) = protocol.prefix().filter(|_| protocol.ignores_path_case()) {
                spellings.extend(path.split('/').map(|segment| (prefix, segment)));
            }
        }
        Ok(Self { paths: router, literal_paths, endpoints, spellings })
    }

    /// Replaces each case-insensitive segment of a path with its declared spelling, for example `users` with
    /// `Users`.
    fn respell<'a>(&self, path: &'a str) -> Cow<'a, str> {
        let known = || self.spellings.iter().filter(|(prefix, _)| path.starts_with(prefix));
        if known().next().is_none() {
            return Cow::Borrowed(path);
        }
        let segments = path.split('/').map(|sent| {
            let found = known().find(|(_, segment)| segment.eq_ignore_ascii_case(sent));
            found.map_or(sent, |(_, segment)| *segment)
        });
        Cow::Owned(segments.collect::<Vec<_>>().join("/"))
    }

    /// Finds the endpoint of a request and its path parameters.
    ///
    /// `HEAD` uses the `GET` endpoint, unless that endpoint consumes a single-use token. Otherwise a mail scanner
    /// that probes a link with `HEAD` would use up the token before the user opens the link.
    pub fn find(&self, method: &Method, path: &str) -> Result<(&Endpoint, Parameters), Error> {
        let (found, parameters) = self.match_path(path).ok_or_else(Error::not_found)?;
        let is_head = *method == Method::HEAD;
        let method = if is_head { &Method::GET } else { method };
        let index = found.methods.iter().find(|(known, index)| {
            known == method && !(is_head && self.endpoints[*index].consumes_token)
        });
        let Some((_, index)) = index else {
            return Err(Error::method_not_allowed(found.allow.clone()));
        };
        Ok((&self.endpoints[*index], parameters))
    }

    fn match_path(&self, path: &str) -> Option<(&Path, Parameters)> {
        if let Some(found) = self.literal_paths.get(path) {
            return Some((found, Parameters::default()));
        }
        let path = self.respell(path);
        let found = self.paths.at(&path).ok()?;
        let decoded = |(name, value): (&str, &str)| {
            (name.into(), percent_decode_str(value).decode_utf8_lossy().into())
        };
        Some((found.value, Parameters(found.params.iter().map(decoded).collect())))
    }

    /// Returns the endpoints of a path, regardless of the method.
    pub fn path(&self, path: &str) -> Option<&Path> {
        self.match_path(path).map(|(found, _)| found)
    }

    /// Returns all endpoints, in the order of their declaration.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }
}

fn allow(methods: &[(Method, usize)], with_head: bool) -> HeaderValue {
    let mut names: Vec<&str> = methods.iter().map(|(method, _)| method.as_str()).collect();
    if with_head && names.contains(&"GET") {
        names.push("HEAD");
    }
    names.push("OPTIONS");
    // Method names are visible ASCII, so they are valid header values.
    HeaderValue::from_str(&names.join(", ")).unwrap_or(HeaderValue::from_static("OPTIONS"))
}
