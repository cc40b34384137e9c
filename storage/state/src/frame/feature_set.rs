//! Sets of the features that a tenant grants to organizations. Proposals and rejections contain them.

use std::collections::BTreeSet;

use janua_base::named_enum;
use serde::{Deserialize, Serialize};

use crate::frame::command::Rejection;

named_enum! {
    /// A feature that members can set up only if the tenant has granted it. Append-only.
    #[serde(rename_all = "lowercase")]
    Feature {
        /// Connections, domains and setup links.
        Sso = "sso",
        /// SCIM tokens, domains and setup links.
        Scim = "scim",
        #[serde(rename = "webhooks")]
        EventDelivery = "webhooks",
        /// Domains, by which colleagues can join.
        Domains = "domains",
    }
}

impl Feature {
    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

/// A set of built-in features. Each session check decodes it with its organization, so it allocates nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Features(u8);

impl Features {
    /// The features that include setup links.
    pub const WITH_SETUP_LINKS: Self = Self(Feature::Sso.bit() | Feature::Scim.bit());

    /// The features that include domains and the role mapping.
    pub const WITH_DOMAINS: Self = Self(Self::WITH_SETUP_LINKS.0 | Feature::Domains.bit());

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

    /// The features that are in one of two sets.
    pub(crate) fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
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

/// The start of the names of a product's own features.
const PRODUCT_PREFIX: &str = "app:";

/// Maximum length of such a name after its prefix.
const MAX_PRODUCT_NAME: usize = 60;

/// Maximum number of the product's features that an organization has.
const MAX_PRODUCT_FEATURES: usize = 50;

/// The field `features` of an organization: built-in features, and those of the product, such as `app:reports`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantedFeatures<Text = String> {
    /// The features that its members may set up, besides those of the tenant's `organizations.selfService`.
    pub built_in: Features,
    /// Sorted and without repetitions, so that a list in another order is no change.
    of_product: Vec<Text>,
}

/// The reason why a list of names is no [`GrantedFeatures`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidFeatures {
    /// The name at this index is invalid.
    #[error(
        "must be sso, scim, domains, webhooks, or app: and 1 to {MAX_PRODUCT_NAME} of a-z0-9_.-"
    )]
    Name(usize),
    /// The list has too many features of the product.
    #[error("must have at most {MAX_PRODUCT_FEATURES} names that begin with app:")]
    TooMany,
}

impl GrantedFeatures {
    /// Reads the names of the API.
    pub fn parse(names: &[impl AsRef<str>]) -> Result<Self, InvalidFeatures> {
        let mut built_in = Features::default();
        let mut of_product = BTreeSet::new();
        for (index, name) in names.iter().enumerate() {
            let name = name.as_ref();
            if let Some(feature) = Feature::parse(name) {
                built_in = built_in.union(feature.into());
            } else if is_product_feature(name) {
                of_product.insert(name);
            } else {
                return Err(InvalidFeatures::Name(index));
            }
        }
        if of_product.len() > MAX_PRODUCT_FEATURES {
            return Err(InvalidFeatures::TooMany);
        }
        Ok(Self { built_in, of_product: of_product.into_iter().map(String::from).collect() })
    }

    /// Returns the names of the API: the built-in ones, then those of the product in alphabetical order.
    pub fn names(&self) -> Vec<String> {
        let built_in = self.built_in.iter().map(|feature| feature.name().to_owned());
        built_in.chain(self.of_product.iter().cloned()).collect()
    }
}

fn is_product_feature(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.' | b'-');
    name.strip_prefix(PRODUCT_PREFIX).is_some_and(|rest| {
        (1..=MAX_PRODUCT_NAME).contains(&rest.len()) && rest.bytes().all(is_allowed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_of_features_have_one_order() {
        let features = GrantedFeatures::parse(&["app:b", "scim", "app:a", "sso", "app:b"]).unwrap();
        assert_eq!(features.names(), ["sso", "scim", "app:a", "app:b"]);
    }

    #[test]
    fn a_feature_of_the_product_has_a_prefix_and_a_short_plain_name() {
        let longest = format!("app:{}", "a".repeat(MAX_PRODUCT_NAME));
        assert!(GrantedFeatures::parse(&[longest.as_str(), "app:a-0_9.z"]).is_ok());
        let too_long = format!("{longest}a");
        for name in ["", "reports", "app:", "app:Reports", "app:a:b", "app:*", too_long.as_str()] {
            assert_eq!(GrantedFeatures::parse(&["sso", name]), Err(InvalidFeatures::Name(1)));
        }
    }

    #[test]
    fn an_organization_has_50_features_of_the_product_beside_the_built_in_ones() {
        let mut names = Vec::from_iter((0..50).map(|number| format!("app:{number}")));
        names.push("sso".into());
        assert!(GrantedFeatures::parse(&names).is_ok());
        names.push("app:more".into());
        assert_eq!(GrantedFeatures::parse(&names), Err(InvalidFeatures::TooMany));
    }
}
