//! Features that the tenant grants to organizations: single sign-on, SCIM and webhooks.
//!
//! Invariant: each command that creates or changes a resource of a feature calls
//! [`ApplyContext::require_feature`]. Reading, disabling and deleting need no feature, so that an
//! organization that has lost one can still revoke a leaked SCIM token.
//!
//! Decision: existing connections, SCIM tokens and webhooks continue without their feature. Otherwise the end of a
//! subscription would lock members out, and would stop the deactivation of those who leave.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::Deserialize;

use super::Organization;
use crate::frame::authorization::Principal;
use crate::frame::capability::registry;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::feature_set::{Feature, Features};
use crate::frame::view::View;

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
        if let Principal::Credential { kind, token } = principal
            && let Some(features) = (registry().credential(kind)?.features)(self, id, token)?
        {
            return Ok(features);
        }
        let organization = self.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
        let self_service = self.self_service()?.unwrap_or(default_self_service);
        Ok(organization.features.built_in.union(self_service))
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
    pub fn features(&self) -> Result<Features, ApplyError> {
        self.view().features(self.principal, self.organization_id(), self.default_self_service)
    }

    /// Rejects a member, or the setup link of a member, without the feature.
    pub fn require_feature(&self, any_of: impl Into<Features>) -> Result<(), ApplyError> {
        Ok(self.features()?.require(any_of)?)
    }
}
