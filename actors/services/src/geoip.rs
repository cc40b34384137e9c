//! Geolocation of IP addresses with a database file in MaxMind's format. The file is reloaded when
//! it changes. Without a file, and for addresses without a location, there is no result.

use std::fs;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use maxminddb::{Reader, geoip2};
use parking_lot::RwLock;

use crate::outbound::is_public;

/// Location of an IP address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GeoLocation {
    /// Country code (ISO 3166-1 alpha-2).
    pub country: Option<String>,
    /// Name of the city in English.
    pub city: Option<String>,
    /// Code of the subdivision, without the country (ISO 3166-2).
    pub region: Option<String>,
}

/// The geolocation database of a node.
pub struct GeoIp {
    path: Option<PathBuf>,
    open: RwLock<OpenDatabase>,
}

#[derive(Default)]
struct OpenDatabase {
    state: Option<State>,
    reader: Option<Arc<Reader<Vec<u8>>>>,
}

/// Version of the file: modification time and size.
type State = (SystemTime, u64);

impl GeoIp {
    /// Loads the database from this path, if one is configured.
    pub fn new(path: Option<PathBuf>) -> Self {
        let places = Self { path, open: RwLock::default() };
        places.reload_if_changed();
        places
    }

    /// True if a database file is configured.
    pub fn is_configured(&self) -> bool {
        self.path.is_some()
    }

    /// Reloads the file if it has changed. If it cannot be read, the previous content remains.
    pub fn reload_if_changed(&self) {
        let Some(path) = &self.path else { return };
        let state = fs::metadata(path).and_then(|file| Ok((file.modified()?, file.len()))).ok();
        if state == self.open.read().state {
            return;
        }
        if state.is_none() {
            tracing::warn!(file = %path.display(), "the GeoIP database is missing");
            *self.open.write() = OpenDatabase::default();
            return;
        }
        match Reader::open_readfile(path) {
            Ok(reader) => {
                *self.open.write() = OpenDatabase { state, reader: Some(Arc::new(reader)) }
            }
            Err(error) => {
                self.open.write().state = state;
                tracing::error!(file = %path.display(), %error, "the GeoIP database is unusable");
            }
        }
    }

    /// Finds the location of an address in text form.
    pub fn find(&self, address: &str) -> Option<GeoLocation> {
        let reader = self.open.read().reader.clone()?;
        let address: IpAddr = address.parse().ok()?;
        let address = address.to_canonical();
        if !is_public(address) {
            return None;
        }
        let found = reader.lookup(address).ok()?.decode::<geoip2::City<'_>>().ok()??;
        let text = |text: Option<&str>| text.map(str::to_owned);
        let location = GeoLocation {
            country: text(found.country.iso_code.or(found.registered_country.iso_code)),
            city: text(found.city.names.english),
            region: text(found.subdivisions.first().and_then(|region| region.iso_code)),
        };
        let known = location.country.is_some() || location.city.is_some();
        known.then_some(location)
    }
}
