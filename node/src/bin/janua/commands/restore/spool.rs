//! Temporary file with the records of a tenant. A restore fills it while it verifies the backup, so that it need not
//! hold a large tenant in memory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Seek, Write};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_openid_state::SamlKeys;
use janua_state::cluster::moves::CopiedRecord;
use janua_state::cluster::restores::{check_record, credential_name};
use janua_state::frame::record::{self, Record, Restoration};
use janua_state::identity::tenants::{Tenant, TenantDomain};

use super::key_change::KeyChange;

/// Size of records at which a request ends.
const REQUEST_BYTES: usize = 256 * 1024;

/// The verified records of a tenant, in a temporary file with one line for each request.
pub struct Spool {
    file: BufWriter<File>,
    pub requests: usize,
    pending: Vec<CopiedRecord>,
    pending_bytes: usize,
    pub tenant: Option<Tenant>,
    pub credentials: BTreeMap<&'static str, u64>,
    pub has_saml_keys: bool,
    pub domain: TenantDomain,
    /// The report of the conversion, if the backup is from Janua 0.3.0 or 0.2.0.
    pub migration: Option<janua_migration::Report>,
}

impl Spool {
    pub fn new() -> io::Result<Self> {
        let (pending, tenant, credentials, has_saml_keys) = Default::default();
        let file = BufWriter::new(tempfile::tempfile()?);
        Ok(Self {
            file,
            requests: 0,
            pending,
            pending_bytes: 0,
            tenant,
            credentials,
            has_saml_keys,
            domain: TenantDomain::default(),
            migration: None,
        })
    }

    pub fn add(&mut self, key: &[u8], value: &[u8]) -> Result<(), StorageError> {
        if check_record(key, value)? == Restoration::Omitted {
            return Ok(());
        }
        match record::type_of(key).map(|(_, kind)| kind) {
            Some(Tenant::KIND) => self.tenant = Some(record::decode(value)?),
            Some(TenantDomain::KIND) => self.domain = record::decode(value)?,
            Some(SamlKeys::KIND) => self.has_saml_keys = true,
            _ => {}
        }
        if let Some(name) = credential_name(key) {
            *self.credentials.entry(name).or_default() += 1;
        }
        if self.pending_bytes >= REQUEST_BYTES {
            self.write_request()?;
        }
        self.pending_bytes += key.len() + value.len();
        self.pending.push(CopiedRecord { key: key.to_vec(), value: value.to_vec() });
        Ok(())
    }

    pub fn write_request(&mut self) -> Result<(), StorageError> {
        let records = codec::encode(&std::mem::take(&mut self.pending))?;
        (self.requests, self.pending_bytes) = (self.requests + 1, 0);
        Ok(writeln!(self.file, "{}", STANDARD.encode(records))?)
    }

    /// Returns the records under another key.
    pub fn convert(
        &mut self,
        change: &mut KeyChange,
        tenant: TenantNumber,
    ) -> Result<Self, StorageError> {
        let mut converted = Self::new()?;
        for line in self.lines()? {
            let bytes = STANDARD.decode(line?).map_err(io::Error::other)?;
            let records: Vec<CopiedRecord> = codec::decode(&bytes)?;
            for CopiedRecord { key, value } in records {
                converted.add(&key, &change.convert(&key, value)?)?;
            }
        }
        for CopiedRecord { key, value } in change.added_records(tenant)? {
            converted.add(&key, &value)?;
        }
        converted.write_request()?;
        Ok(converted)
    }

    pub fn lines(&mut self) -> io::Result<impl Iterator<Item = io::Result<String>>> {
        self.file.rewind()?;
        Ok(BufReader::new(self.file.get_ref()).lines())
    }
}
