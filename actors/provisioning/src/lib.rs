//! Use cases of SCIM and setup links.

pub mod scim;
pub mod setup_links;

use std::sync::Arc;

use janua_actors::extension::{Extension, ExtensionFactory};
use janua_actors::mail::MailType;

/// Registration of the extension. It has no actors and no state.
struct Registration;

impl Extension for Registration {
    fn name(&self) -> &'static str {
        "provisioning"
    }

    fn mails(&self) -> &'static [MailType] {
        &[setup_links::MAIL]
    }
}

/// Returns the extension, for the options of the runtime.
pub fn extension() -> ExtensionFactory {
    Box::new(|_| Ok(Arc::new(Registration)))
}
