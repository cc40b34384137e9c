//! Features of organizations, for pages and for checks before outgoing calls. The commands decide again.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_state::frame::feature_set::Features;

use super::Organizations;

impl Organizations<'_> {
    /// Returns the features that the caller may set up in the organization of the request.
    pub async fn features(self, context: &Context) -> Result<Features, RequestError> {
        let records = self.tenant.read().await?;
        let caller = &context.authorization;
        let default = self.tenant.node().default_self_service();
        Ok(self.tenant.view(&records).features(caller.principal, caller.organization, default)?)
    }
}
