//! Sets of the features that a tenant grants to organizations. Proposals and rejections contain them.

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
    }
}

impl Feature {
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
