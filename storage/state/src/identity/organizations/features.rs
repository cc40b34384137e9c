//! Features that the tenant grants to organizations: single sign-on, SCIM and webhooks.
//!
//! Invariant: each command that creates or changes a resource of a feature calls [`ApplyContext::require_feature`].
//! Reading, disabling and deleting need no feature.
//!
//! Decision: existing connections, SCIM tokens and webhooks continue without their feature. Otherwise the end of a
//! subscription would lock members out, and would stop the deactivation of those who leave.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::Organization;
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::single_sign_on::SetupLink;

/// A feature that members can set up only if the tenant has granted it. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Feature {
    /// Connections, domains and setup links.
    Sso,
    /// SCIM tokens, domains and setup links.
    Scim,
    #[serde(rename = "webhooks")]
    EventDelivery,
}

impl Feature {
    /// All features, in the order of lists.
    pub const ALL: [Self; 3] = [Self::Sso, Self::Scim, Self::EventDelivery];

    /// The name in requests and settings.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sso => "sso",
            Self::Scim => "scim",
            Self::EventDelivery => "webhooks",
        }
    }

    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

/// A set of features. Each session check decodes it with its organization, so it allocates nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Features(u8);

impl Features {
    /// The features that include domains and setup links.
    pub const WITH_DOMAINS: Self = Self(Feature::Sso.bit() | Feature::Scim.bit());

    /// The set of all features.
    pub fn all() -> Self {
        Feature::ALL.into_iter().collect()
    }

    /// True if the set has a feature, or one of several.
    pub fn allows(self, any_of: impl Into<Self>) -> bool {
        self.0 & any_of.into().0 != 0
    }

    /// Rejects a set without the feature, or without any of several.
    pub fn require(self, any_of: impl Into<Self>) -> Result<(), Rejection> {
        let any_of = any_of.into();
        if self.allows(any_of) { Ok(()) } else { Err(Rejection::FeatureNotEnabled(any_of)) }
    }

    /// The features in the set.
    pub fn iter(self) -> impl Iterator<Item = Feature> {
        Feature::ALL.into_iter().filter(move |feature| self.allows(*feature))
    }
}

impl From<Feature> for Features {
    fn from(feature: Feature) -> Self {
        Self(feature.bit())
    }
}

impl FromIterator<Feature> for Features {
    fn from_iter<I: IntoIterator<Item = Feature>>(features: I) -> Self {
        Self(features.into_iter().fold(0, |bits, feature| bits | feature.bit()))
    }
}

impl View<'_> {
    /// The features that a principal may set up. `default_self_service` is the setting of the deployment.
    pub fn features(
        &self,
        principal: Principal,
        organization: Option<OrganizationId>,
        default_self_service: Features,
    ) -> Result<Features, ApplyError> {
        if principal.is_server() {
            return Ok(Features::all());
        }
        let id = organization.ok_or(Rejection::OrganizationNotFound)?;
        match principal {
            Principal::ScimClient { .. } => return Ok(Feature::Scim.into()),
            Principal::SetupLink(token) => {
                let link = self.get::<SetupLink>((id, token))?.ok_or(Rejection::InvalidToken)?;
                if link.author.is_none() {
                    return Ok(Features::WITH_DOMAINS);
                }
            }
            _ => {}
        }
        let organization = self.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
        let self_service = self.self_service()?.unwrap_or(default_self_service);
        Ok(Features(organization.features.0 | self_service.0))
    }

    /// The setting `organizations.selfService`, if the tenant has set it.
    fn self_service(&self) -> Result<Option<Features>, StorageError> {
        #[derive(Deserialize)]
        struct Settings {
            organizations: Policy,
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Policy {
            self_service: Vec<Feature>,
        }
        let Some(tenant) = self.tenant()? else { return Ok(None) };
        let settings = serde_json::from_str::<Settings>(&tenant.settings).ok();
        Ok(settings.map(|settings| settings.organizations.self_service.into_iter().collect()))
    }
}

impl ApplyContext<'_, '_> {
    /// The features that the principal may set up in the organization of the request.
    pub(crate) fn features(&self) -> Result<Features, ApplyError> {
        self.view().features(self.principal, self.organization_id(), self.default_self_service)
    }

    /// Rejects a member, or the setup link of a member, without the feature.
    pub fn require_feature(&self, any_of: impl Into<Features>) -> Result<(), ApplyError> {
        Ok(self.features()?.require(any_of)?)
    }
}
