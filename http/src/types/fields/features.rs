//! Features of organizations.

use janua_state::frame::feature_set::{GrantedFeatures, InvalidFeatures};
use utoipa::openapi::{ArrayBuilder, Schema};

use super::{Field, Rule, Violation, string};

/// A list of built-in features, and of those of the product.
pub type Features = Field<FeaturesRule>;

/// Rule of [`Features`].
pub struct FeaturesRule;

impl Rule for FeaturesRule {
    type Sent = Vec<String>;
    type Value = GrantedFeatures;

    fn parse(names: &Vec<String>) -> Result<GrantedFeatures, Violation> {
        GrantedFeatures::parse(names).map_err(|error| match error {
            InvalidFeatures::Name(index) => Violation::new(error).at(index),
            InvalidFeatures::TooMany => Violation::new(error),
        })
    }

    fn schema() -> impl Into<Schema> {
        let pattern = "^(sso|scim|webhooks|app:[a-z0-9_.-]{1,60})$";
        ArrayBuilder::new().items(string("app:reports").pattern(Some(pattern)))
    }
}
