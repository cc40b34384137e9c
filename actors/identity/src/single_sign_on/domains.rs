//! Domains of organizations, which a TXT record verifies.

use std::ops::ControlFlow;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::{Detail, RequestError};
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::email::{EmailDomain, ascii_domain};
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_services::dns;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::feature_set::Features;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::view::View;
use janua_state::identity::organizations::{Member, Organization, access};
use janua_state::identity::single_sign_on::{
    AddDomain, Domain, RemoveDomain, UpdateDomain, VerifyDomain, domain_of,
};

use crate::organizations::Organizations;
use crate::role_mapping::RoleMappings;

/// Label of the TXT record below the domain, so that it is apart from other records.
const LABEL: &str = "_janua-challenge";

/// Returns the name of the TXT record that verifies a domain, in ASCII.
pub fn txt_name(domain: &str) -> String {
    format!("{LABEL}.{}", ascii_domain(domain))
}

/// Returns the host in a URL, or the text itself. People also enter the address of their website or an email address.
pub fn without_scheme(text: &str) -> &str {
    let text = text.trim();
    let text = text.split_once("://").map_or(text, |(_, rest)| rest);
    let text = text.split(['/', '?', '#']).next().unwrap_or_default();
    text.rsplit_once('@').map_or(text, |(_, domain)| domain)
}

/// Parses a domain into the form that it has in normalized addresses.
pub fn normalize(text: &str) -> Result<String, RequestError> {
    let domain = text.trim().trim_end_matches('.').parse::<EmailDomain>();
    domain.map(String::from).map_err(|error| RequestError::field("domain", error.to_string()))
}

/// The domains of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct Domains<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Domains<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the domains of an organization.
    pub async fn list(
        self,
        organization: OrganizationId,
        request: &PageRequest,
    ) -> Result<Page<Domain>, RequestError> {
        let records = self.tenant.read().await?;
        let all = |_: &Domain| ControlFlow::Continue(true);
        Ok(self.tenant.view(&records).page(organization, request, all)?)
    }

    /// Adds a domain to the organization of the request. A server may declare it verified.
    pub async fn add(
        self,
        context: &Context,
        domain: &str,
        is_verified: bool,
    ) -> Result<Domain, RequestError> {
        self.tenant.propose(context, self.addition(normalize(domain)?, is_verified)).await
    }

    /// Creates the command that adds a normalized domain.
    pub(crate) fn addition(self, domain: String, is_verified: bool) -> AddDomain {
        let random = URL_SAFE_NO_PAD.encode(self.tenant.node().clock.random::<24>());
        let txt_value = format!("janua-domain-verification={random}");
        AddDomain { domain, txt_value, is_verified }
    }

    /// Looks up the TXT record of a domain. If it is right, the domain belongs to the organization of the request.
    pub async fn verify(self, context: &Context, domain: &str) -> Result<Domain, RequestError> {
        let organization = context.organization()?;
        let domain = normalize(domain).map_err(|_| Rejection::NotFound)?;
        let verified = self.tenant.propose_with(context, async {
            self.tenant.check_authority(context, |context| context.require_owner()).await?;
            Organizations::of(self.tenant)
                .features(context)
                .await?
                .require(Features::WITH_DOMAINS)?;
            let records = self.tenant.read().await?;
            let found = self.tenant.view(&records).get::<Domain>((organization, &domain))?;
            drop(records);
            let Domain { txt_value, verified, .. } = found.ok_or(Rejection::NotFound)?;
            if verified.is_none() {
                let _slot =
                    self.tenant.node().outbound.slot(self.tenant.payer(Some(organization))).await?;
                let texts = dns::txt_records(self.tenant.node().dns, &txt_name(&domain)).await?;
                if texts.iter().all(|text| text.trim() != txt_value) {
                    return Err(Rejection::DomainNotVerified.into());
                }
            }
            PreparedCommand::new(&VerifyDomain { domain, txt_value })
        });
        Ok(verified.await?.reply)
    }

    /// Turns joining by a domain of the request's organization on or off.
    pub async fn set_joining(
        self,
        context: &Context,
        domain: &str,
        allows_joining: bool,
    ) -> Result<Domain, RequestError> {
        let domain = normalize(domain).map_err(|_| Rejection::NotFound)?;
        self.tenant.propose(context, UpdateDomain { domain, allows_joining }).await
    }

    /// Finds the organization that the caller may join by the domain of their address.
    pub async fn joinable(
        self,
        caller: &SessionCaller,
    ) -> Result<Option<Organization>, RequestError> {
        let records = self.tenant.read().await?;
        let now = self.tenant.node().clock.now();
        Ok(self.tenant.view(&records).joinable_organization(&caller.active.user, now)?)
    }

    /// True unless the organization of the caller's domain requires single sign-on, and the session has another login.
    pub async fn accepts_login(self, caller: &SessionCaller) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let now = self.tenant.node().clock.now();
        match access::accept_login(&view, (&caller.active.session).into(), now) {
            Ok(()) => Ok(true),
            Err(ApplyError::Rejected(_)) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Removes a domain from the organization of the request.
    ///
    /// # Errors
    /// `OrganizationDomainInUse` with the details `members` and `ssoRequired`, unless the removal is forced.
    pub async fn remove(
        self,
        context: &Context,
        domain: &str,
        is_forced: bool,
    ) -> Result<(), RequestError> {
        let domain = normalize(domain).map_err(|_| Rejection::NotFound)?;
        let removed = self.tenant.propose_with(context, async {
            if !is_forced {
                self.tenant.check_authority(context, |context| context.require_owner()).await?;
                self.require_unused(context.organization()?, domain.clone()).await?;
            }
            PreparedCommand::new(&RemoveDomain { domain })
        });
        removed.await?;
        RoleMappings::of(self.tenant).complete_remapping(context).await
    }

    /// Rejects a verified domain in which members have their addresses, or which `ssoRequired` needs: the last one,
    /// or any that may keep a removed member out.
    ///
    /// Decision: this check runs only before the proposal, because it reads every member.
    async fn require_unused(self, id: OrganizationId, name: String) -> Result<(), RequestError> {
        let records = self.tenant.read().await?;
        let tenant = self.tenant.clone();
        let check = move || {
            let view = tenant.view(&records);
            let mut verified = view.domains_of(id)?;
            verified.retain(|domain| domain.verified.is_some());
            if verified.iter().all(|domain| domain.domain != name) {
                return Ok(());
            }
            let members = count_members(&view, id, &name)?;
            let ends_rule =
                view.get::<Organization>(id)?.is_some_and(|it| it.settings.sso_required)
                    && (verified.len() == 1 || view.count_removed_addresses(id)? > 0);
            if members == 0 && !ends_rule {
                return Ok(());
            }
            let mut details = vec![Detail::new("members", members.to_string())];
            details.extend(
                ends_rule.then(|| Detail::new("ssoRequired", "would no longer bind its addresses")),
            );
            Err(RequestError::Rejected(Rejection::OrganizationDomainInUse, details))
        };
        self.tenant.scan(self.tenant.payer(Some(id)), check).await
    }
}

/// Counts the members of an organization whose email address is in a domain.
fn count_members(view: &View<'_>, id: OrganizationId, domain: &str) -> Result<usize, StorageError> {
    const CHUNK: usize = 1000;
    let mut count = 0;
    let mut after = None;
    loop {
        let members = view.list_after::<Member>(id, after, CHUNK)?;
        for member in &members {
            let email = view.account_of(member)?.and_then(|account| account.profile.email);
            count += usize::from(email.is_some_and(|email| domain_of(&email) == domain));
        }
        let Some(last) = members.get(CHUNK - 1) else { return Ok(count) };
        after = Some((id, last.user));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_domain_has_the_form_that_it_has_in_addresses() {
        for text in ["BÜCHER.example", "bücher.example.", " xn--bcher-kva.example "] {
            assert_eq!(normalize(text).as_deref(), Ok("b\u{fc}cher.example"), "{text}");
        }
        assert_eq!(txt_name("b\u{fc}cher.example"), "_janua-challenge.xn--bcher-kva.example");
        for text in ["", "localhost", "a b.example", "127.0.0.1", "_dmarc..example", "x/y.example"]
        {
            assert!(normalize(text).is_err(), "{text}");
        }
    }

    #[test]
    fn the_domain_of_a_website_or_an_address_is_found() {
        for text in ["acme.example", "https://acme.example/about", "it@acme.example"] {
            assert_eq!(without_scheme(text), "acme.example");
        }
    }
}
