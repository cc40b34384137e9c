//! Creation, changes and deletion of organizations.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::Creation;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::{
    Changes, Create, Delete, Leave, Organization, Settings, Transfer, Update,
};
use unicode_normalization::UnicodeNormalization;

use super::{OrganizationInfo, Organizations};
use crate::pictures::Pictures;

/// Completes the values of a new organization. `max_members` is the default of the tenant.
pub(crate) fn with_defaults(
    new: Changes,
    id: OrganizationId,
    created: Timestamp,
    max_members: Option<u32>,
) -> Organization {
    let name = new.name.unwrap_or_default();
    Organization {
        id,
        slug: new.slug.unwrap_or_else(|| slug_of(&name)),
        name,
        domain: new.domain.flatten(),
        logo: new.logo.flatten(),
        plan: new.plan.unwrap_or_else(|| Organization::DEFAULT_PLAN.into()),
        subscription_status: new
            .subscription_status
            .unwrap_or_else(|| Organization::DEFAULT_SUBSCRIPTION_STATUS.into()),
        storage_quota: new.storage_quota.flatten(),
        external_id: new.external_id.flatten(),
        metadata: new.metadata.unwrap_or_else(|| "{}".into()),
        features: new.features.unwrap_or_default(),
        max_members: new.max_members.unwrap_or(max_members),
        settings: new.settings.merge_into(Settings::default()),
        created,
    }
}

impl Organizations<'_> {
    /// Creates an organization with the values of `new`. An absent slug is derived from the name.
    ///
    /// Only a server can set the plan, its status and the first `owner`. A user owns what they create.
    pub async fn create(
        self,
        context: &Context,
        mut new: Changes,
        owner: Option<UserId>,
    ) -> Result<OrganizationInfo, RequestError> {
        let settings = self.tenant.settings().await?;
        let is_server = context.authorization.principal.is_server();
        if settings.organizations.creation == Creation::Servers && !is_server {
            return Err(Rejection::ServerRequired.into());
        }
        if !is_server {
            (new.plan, new.subscription_status) = (None, None);
        }
        let (ms, random) = self.tenant.node().clock.id_bits();
        let has_derived_slug = new.slug.is_none();
        // The time of the entry replaces that of the id.
        let id = OrganizationId::new(ms, random);
        let now = Timestamp::from_unix_ms(ms);
        let organization = with_defaults(new, id, now, settings.organizations.max_members);
        let create = Create { organization, has_derived_slug, owner };
        let organization = self.tenant.propose(context, create).await?;
        self.with_member_count(organization).await
    }

    /// True if a session may create an organization.
    pub async fn allows_creation(self, caller: &SessionCaller) -> Result<bool, RequestError> {
        let creation = self.tenant.settings().await?.organizations.creation;
        Ok(creation == Creation::Anyone && !caller.active.session.is_impersonated())
    }

    /// Reads an organization in which the caller may act.
    pub async fn get(self, id: OrganizationId) -> Result<OrganizationInfo, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let organization = view.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
        Ok(OrganizationInfo::new(&view, organization, None)?)
    }

    /// Changes the organization of the request.
    pub async fn update(
        self,
        context: &Context,
        changes: Changes,
    ) -> Result<OrganizationInfo, RequestError> {
        Pictures::of(self.tenant).require_not_erased("logo", changes.logo.as_ref()).await?;
        let organization = self.tenant.propose(context, Update { changes }).await?;
        self.with_member_count(organization).await
    }

    /// Deletes the organization of the request. Its members keep their accounts.
    pub async fn delete(self, context: &Context) -> Result<(), RequestError> {
        self.tenant.propose(context, Delete).await
    }

    /// Makes another member the owner of the organization of the request.
    pub async fn transfer(
        self,
        context: &Context,
        user: UserId,
    ) -> Result<OrganizationInfo, RequestError> {
        let organization = self.tenant.propose(context, Transfer { user }).await?;
        self.with_member_count(organization).await
    }

    /// Ends the caller's membership.
    pub async fn leave(
        self,
        context: &Context,
        caller: &SessionCaller,
        organization: OrganizationId,
    ) -> Result<(), RequestError> {
        self.tenant.propose(&context.by(caller), Leave { organization }).await
    }

    async fn with_member_count(
        self,
        organization: Organization,
    ) -> Result<OrganizationInfo, RequestError> {
        let records = self.tenant.read().await?;
        Ok(OrganizationInfo::new(&self.tenant.view(&records), organization, None)?)
    }
}

/// Derives a slug from a name: lower-case letters and digits without accents, separated by dashes.
fn slug_of(name: &str) -> String {
    let mut slug = String::new();
    // The decomposition separates letters from their accents (UAX #15).
    for character in name.nfkd().flat_map(char::to_lowercase) {
        if slug.len() >= Organization::MAX_SLUG_STEM {
            break;
        }
        if character.is_ascii_alphanumeric() {
            slug.push(character);
        } else if !unicode_normalization::char::is_combining_mark(character)
            && !slug.is_empty()
            && !slug.ends_with('-')
        {
            slug.push('-');
        }
    }
    let slug = slug.trim_end_matches('-');
    if slug.is_empty() { "organization".into() } else { slug.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slug_is_derived_from_any_name() {
        let long = "x".repeat(100);
        for (name, slug) in [
            ("Acme Corp", "acme-corp"),
            ("  Café Müller & Söhne, 2nd  ", "cafe-muller-sohne-2nd"),
            ("株式会社", "organization"),
            ("--", "organization"),
            (&long, &long[..Organization::MAX_SLUG_STEM]),
        ] {
            assert_eq!(slug_of(name), slug, "{name}");
        }
    }
}
