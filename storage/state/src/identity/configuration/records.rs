//! Records of applied configuration documents, and of the resources that they manage.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::tenants::records::Tenant;

/// The mark of a resource or setting that a source manages. It outlives a revoked resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The id of its `Definition`.
    pub id: String,
    pub source: String,
    /// Its key in the document.
    pub key: String,
    /// True if the document itself has disabled the resource.
    pub is_disabled: bool,
    /// The ids of the directories' groups that it refers to, by their names in the document.
    pub directory_groups: BTreeMap<String, String>,
}

impl Record for Mark {
    const KIND: u16 = 223;
    const BOUND: Bound = Bound::Servers;
    /// See [`Mark::path`].
    type Key<'a> = &'a str;
}

impl Mark {
    /// The key of the record.
    pub fn path(section: &str, id: &str) -> String {
        format!("{section}.{id}")
    }
}

/// The highest revision that a source has applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceRevision(pub u64);

impl Record for SourceRevision {
    const KIND: u16 = 224;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// The number of applied documents. Marks and revisions change only together with it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DocumentCount(pub u64);

impl Record for DocumentCount {
    const KIND: u16 = 225;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl View<'_> {
    /// The source that manages a resource.
    pub fn managed_by(&self, section: &str, id: &str) -> Result<Option<String>, StorageError> {
        Ok(self.get::<Mark>(Mark::path(section, id).as_str())?.map(|mark| mark.source))
    }

    /// The marks of a section, by the ids of their resources.
    pub fn marks(&self, section: &str) -> Result<BTreeMap<String, Mark>, StorageError> {
        let marks = self.list::<Mark>(Mark::path(section, "").as_str())?;
        Ok(marks.into_iter().map(|mark| (mark.id.clone(), mark)).collect())
    }

    /// The sources of the managed settings, by paths such as `settings.login.mfa`.
    pub fn managed_settings(&self) -> Result<BTreeMap<String, String>, StorageError> {
        let marks = self.marks(Tenant::SECTION)?.into_values();
        Ok(marks.map(|mark| (Mark::path(Tenant::SECTION, &mark.id), mark.source)).collect())
    }
}
