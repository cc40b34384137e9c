//! The logos that a tenant has uploaded.

use janua_base::codec;
use serde::{Deserialize, Serialize};

use super::Tenant;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};

/// The content of an image file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logo(#[serde(with = "codec::bytes")] pub Vec<u8>);

impl Record for Logo {
    const KIND: u16 = 231;
    const BOUND: Bound = Bound::Servers;
    /// The colour scheme: `light` or `dark`.
    type Key<'a> = &'a str;
}

/// Replaces a logo. Its event names only the scheme.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetLogo {
    pub scheme: String,
    /// The image; `None` removes it.
    pub logo: Option<Logo>,
}

impl Command for SetLogo {
    const NAME: &'static str = "tenants.set_logo";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        let scheme = self.scheme.as_str();
        if context.get::<Logo>(scheme)? == self.logo {
            return Ok(());
        }
        match &self.logo {
            Some(logo) => context.put::<Logo>(scheme, logo)?,
            None => context.delete::<Logo>(scheme),
        }
        Ok(tenant.updated(context, &format!("logos.{scheme}"))?)
    }
}
