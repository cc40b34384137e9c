//! Registration of a capability in the HTTP layer.

use futures::future::BoxFuture;
use janua_actors::request::context::Context;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_services::texts::Texts;
use janua_state::frame::permission::Permission;
use serde_json::Value;

use crate::call::Call;
use crate::configuration::{Section, SectionType};
use crate::endpoint::Endpoint;
use crate::error::Error;

/// The endpoints of a capability. Routes, protocols, rate limits and the API documents derive from
/// the capabilities that the program lists.
pub struct Capability {
    /// The endpoints, in the order of the API documents.
    pub endpoints: Vec<Endpoint>,
    /// OpenAPI tag that the capability introduces; `None` if other tags cover its paths.
    pub tag: Option<Tag>,
    /// Path parameters that the capability introduces, each with an example.
    pub path_examples: Vec<(&'static str, Value)>,
    /// Hosted pages that the capability adds to the navigation of the account.
    pub account_pages: Vec<AccountPage>,
    /// The capability's part of the export of an account.
    pub export: Option<(ExportField, ExportedList)>,
    /// The source of setup links for the hosted settings of an organization.
    pub setup_links: Option<SetupLinkSource>,
    /// Its sections of the configuration document.
    pub sections: Vec<SectionType>,
}

/// Group of endpoints in the API documents. A capability declares it beside its endpoints.
#[derive(Clone, Copy)]
pub struct Tag {
    /// Name of the tag in OpenAPI and of the directory in Postman.
    pub name: &'static str,
    /// One line about the endpoints of the group.
    pub description: &'static str,
    /// First segments of the paths that have this tag. A tag without segments covers all other paths.
    pub segments: &'static [&'static str],
}

/// A list in the export of an account that extensions fill.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExportField {
    Grants,
    Credentials,
    Directories,
}

/// Lists things of a user for the export of the account.
pub type ExportedList = fn(&Call, UserId) -> BoxFuture<'_, Result<Vec<Value>, Error>>;

/// Creates a setup link for the organization of a request, and returns its URL.
pub type SetupLinkSource = fn(&TenantRef, Context) -> BoxFuture<'_, Result<Secret, Error>>;

/// An entry in the navigation of the hosted account pages.
#[derive(Debug, Clone, Copy)]
pub struct AccountPage {
    pub path: &'static str,
    /// Returns the title in a language.
    pub title: fn(&Texts) -> &str,
    /// Name of the icon.
    pub icon: &'static str,
    /// Returns true if a tenant with these settings has the entry.
    pub is_offered: fn(&Settings) -> bool,
    /// Returns true if the current user can see or do something on the page. Each page with a session calls it, so it
    /// must be cheap. A tab of an organization depends on `permission` instead.
    pub has_content: fn(&Call) -> BoxFuture<'_, Result<bool, Error>>,
    /// With a permission, the entry is a tab of each organization in which the user has it.
    pub permission: Option<&'static Permission>,
}

impl AccountPage {
    /// Creates an entry that every account has.
    pub const fn new(path: &'static str, title: fn(&Texts) -> &str) -> Self {
        Self {
            path,
            title,
            icon: "grid",
            is_offered: |_| true,
            has_content: always,
            permission: None,
        }
    }
}

fn always(_: &Call) -> BoxFuture<'_, Result<bool, Error>> {
    Box::pin(async { Ok(true) })
}

impl Capability {
    /// Creates a capability without a tag.
    pub fn new(endpoints: Vec<Endpoint>) -> Self {
        Self {
            endpoints,
            tag: None,
            path_examples: Vec::new(),
            account_pages: Vec::new(),
            export: None,
            setup_links: None,
            sections: Vec::new(),
        }
    }

    /// Introduces an OpenAPI tag.
    pub fn with_tag(self, tag: Tag) -> Self {
        Self { tag: Some(tag), ..self }
    }

    /// Introduces a path parameter. The example is a text or a number.
    pub fn with_path_example(mut self, name: &'static str, example: impl Into<Value>) -> Self {
        self.path_examples.push((name, example.into()));
        self
    }

    /// Adds a page to the navigation of the account.
    pub fn with_account_page(mut self, page: AccountPage) -> Self {
        self.account_pages.push(page);
        self
    }

    /// Adds a section to the configuration document.
    pub fn with_section<S: Section>(mut self) -> Self {
        self.sections.push(SectionType::of::<S>());
        self
    }

    /// Adds entries to a list in the export of an account.
    pub fn with_export(self, field: ExportField, list: ExportedList) -> Self {
        Self { export: Some((field, list)), ..self }
    }

    /// Lets the hosted settings of an organization create setup links.
    pub fn with_setup_links(self, source: SetupLinkSource) -> Self {
        Self { setup_links: Some(source), ..self }
    }

    /// Omits the endpoints from the API documents. They need no list of errors.
    pub fn undocumented(mut self) -> Self {
        self.endpoints.iter_mut().for_each(|endpoint| endpoint.is_documented = false);
        self
    }
}
