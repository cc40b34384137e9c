//! The applications with an SDK, which a tenant caches with its settings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use janua_base::error::StorageError;
use janua_state::frame::view::View;
use janua_state::identity::applications::Application;

/// The applications of a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Applications {
    by_callback: BTreeMap<String, Arc<Application>>,
    origins: BTreeSet<String>,
}

impl Applications {
    pub(crate) fn read(view: &View<'_>) -> Result<Self, StorageError> {
        let mut all = Self::default();
        for application in view.list::<Application>(())? {
            all.origins.insert(application.origin.clone());
            all.by_callback.insert(application.callback.clone(), Arc::new(application));
        }
        Ok(all)
    }

    /// Finds the application with exactly this callback.
    pub fn with_callback(&self, url: &str) -> Option<&Arc<Application>> {
        self.by_callback.get(url)
    }

    /// Lists the applications whose clients are enabled.
    pub fn enabled(&self) -> impl Iterator<Item = &Arc<Application>> {
        self.by_callback.values().filter(|application| application.is_enabled)
    }

    /// True if an application has this origin.
    pub fn has_origin(&self, origin: &str) -> bool {
        self.origins.contains(origin)
    }
}
