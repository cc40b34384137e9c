//! The logos that a tenant has uploaded.

use serde::{Deserialize, Serialize};

use super::{Logo, Tenant};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;

/// Replaces a logo. Its event names only the scheme.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetLogo {
    pub scheme: String,
    pub logo: Logo,
}

impl Command for SetLogo {
    const NAME: &'static str = "tenants.set_logo";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if context.get::<Logo>(&self.scheme)?.as_ref() == Some(&self.logo) {
            return Ok(());
        }
        context.put::<Logo>(&self.scheme, &self.logo)?;
        announce(context, &self.scheme)
    }
}

/// Removes a logo, if there is one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveLogo {
    pub scheme: String,
}

impl Command for RemoveLogo {
    const NAME: &'static str = "tenants.remove_logo";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if !context.contains::<Logo>(&self.scheme)? {
            return Ok(());
        }
        context.delete::<Logo>(&self.scheme);
        announce(context, &self.scheme)
    }
}

fn announce(context: &mut ApplyContext<'_, '_>, scheme: &str) -> Result<(), ApplyError> {
    let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
    Ok(tenant.updated(context, &format!("logos.{scheme}"))?)
}
