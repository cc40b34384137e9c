//! Domains of organizations. A TXT record proves that the organization owns the domain.
//!
//! Invariant: only one organization of a tenant can verify a domain. That organization manages all accounts
//! in it, so a second one could sign in as the first one's employees.

use serde::{Deserialize, Serialize};

use super::records::MAX_DOMAINS;
use super::{DOMAIN_ADDED, DOMAIN_REMOVED, DOMAIN_UPDATED, DOMAIN_VERIFIED, Domain, DomainOwner};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::feature_set::Features;
use crate::identity::organizations::{self, Organization};
use crate::identity::role_mapping::Remapping;

/// Adds a domain to the organization of the request. A domain that was added before keeps its TXT record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddDomain {
    /// The domain in the form that it has in normalized addresses: Unicode, in lower case.
    pub domain: String,
    /// The content of the TXT record.
    pub txt_value: String,
    /// True if a server declares the domain verified, without a TXT record.
    pub is_verified: bool,
}

/// Marks a domain as verified. The TXT record was found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifyDomain {
    pub domain: String,
    /// The content of the record that was found.
    pub txt_value: String,
}

/// Turns joining by a verified domain on or off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateDomain {
    pub domain: String,
    pub allows_joining: bool,
}

/// Removes a domain. Its members become guests, and the links that their logins have created end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveDomain {
    pub domain: String,
}

impl Domain {
    /// Assigns the domain to its organization, unless another one has it.
    fn verify(mut self, context: &mut ApplyContext<'_, '_>) -> Result<Self, ApplyError> {
        if self.verified.is_some() {
            return Ok(self);
        }
        let id = self.organization;
        if let Some(DomainOwner(owner)) = context.get::<DomainOwner>(&self.domain)?
            && owner != id
            // The records of a deleted organization are removed in steps.
            && context.contains::<Organization>(owner)?
        {
            return Err(Rejection::DomainTaken.into());
        }
        self.verified = Some(context.now);
        context.put::<DomainOwner>(&self.domain, &DomainOwner(id))?;
        context.put::<Self>((id, &self.domain), &self)?;
        self.record(context, DOMAIN_VERIFIED);
        // The links that have ended with an earlier removal of the domain count again.
        Remapping::start_if_mapped(context, id)?;
        Ok(self)
    }

    pub(super) fn delete(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.delete::<Self>((self.organization, &self.domain));
        if context.get::<DomainOwner>(&self.domain)? == Some(DomainOwner(self.organization)) {
            context.delete::<DomainOwner>(&self.domain);
        }
        Ok(())
    }

    fn record(&self, context: &mut ApplyContext<'_, '_>, event_type: EventType) {
        let event = organizations::event(event_type, None, self.organization);
        context.record(event.with("domain", self.domain.as_str()));
    }
}

/// Reads a domain of the organization of the request.
fn find(context: &ApplyContext<'_, '_>, domain: &str) -> Result<Domain, ApplyError> {
    let organization = context.organization()?.id;
    Ok(context.get::<Domain>((organization, domain))?.ok_or(Rejection::NotFound)?)
}

impl Command for AddDomain {
    const NAME: &'static str = "single_sign_on.add_domain";
    type Reply = Domain;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Domain, ApplyError> {
        let Self { domain, txt_value, is_verified } = self;
        context.require_owner()?;
        if is_verified {
            context.require_server()?;
        }
        context.require_feature(Features::WITH_DOMAINS)?;
        context.require_verified_email()?;
        let organization = context.organization()?.id;
        let created = context.now;
        let domain = match context.get::<Domain>((organization, &domain))? {
            Some(known) => known,
            None if context.list::<Domain>(organization)?.len() >= MAX_DOMAINS => {
                return Err(Rejection::TooMany.into());
            }
            None => {
                let new = Domain {
                    organization,
                    domain,
                    txt_value,
                    created,
                    verified: None,
                    allows_joining: false,
                };
                context.put::<Domain>((organization, &new.domain), &new)?;
                new.record(context, DOMAIN_ADDED);
                new
            }
        };
        if is_verified { domain.verify(context) } else { Ok(domain) }
    }
}

impl Command for VerifyDomain {
    const NAME: &'static str = "single_sign_on.verify_domain";
    type Reply = Domain;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Domain, ApplyError> {
        context.require_owner()?;
        context.require_feature(Features::WITH_DOMAINS)?;
        let domain = find(context, &self.domain)?;
        if domain.verified.is_none() && domain.txt_value != self.txt_value {
            return Err(Rejection::DomainNotVerified.into());
        }
        domain.verify(context)
    }
}

impl Command for UpdateDomain {
    const NAME: &'static str = "single_sign_on.update_domain";
    type Reply = Domain;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Domain, ApplyError> {
        context.require_owner()?;
        let mut domain = find(context, &self.domain)?;
        if self.allows_joining {
            context.require_feature(Features::WITH_DOMAINS)?;
            if domain.verified.is_none() {
                return Err(Rejection::DomainNotVerified.into());
            }
        }
        if domain.allows_joining != self.allows_joining {
            domain.allows_joining = self.allows_joining;
            context.put::<Domain>((domain.organization, &domain.domain), &domain)?;
            let updated = organizations::event(DOMAIN_UPDATED, None, domain.organization)
                .with("domain", domain.domain.as_str())
                .with("autoJoin", domain.allows_joining);
            context.record(updated);
        }
        Ok(domain)
    }
}

impl Command for RemoveDomain {
    const NAME: &'static str = "single_sign_on.remove_domain";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.require_owner()?;
        let domain = find(context, &self.domain)?;
        domain.delete(context)?;
        domain.record(context, DOMAIN_REMOVED);
        Ok(Remapping::start_if_mapped(context, domain.organization)?)
    }
}
