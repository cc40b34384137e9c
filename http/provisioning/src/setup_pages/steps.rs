//! Steps of the setup page.
//!
//! The page contains the forms of all steps and shows one. The script can then change the step without losing input.

use janua_pages::texts::SetupTexts;
use janua_provisioning_actors::setup_links::Setup;
use janua_state::frame::feature_set::Feature;

use crate::group_roles::{MAP, SET_DEFAULT, UNMAP};

janua_base::named_enum! {
    /// A step of the setup.
    Step {
        Domain = "domain",
        Provider = "provider",
        /// Provisioning by SCIM, which is optional.
        Directory = "directory",
        /// The mapping of groups to roles, which is optional.
        Roles = "roles",
        Test = "test",
    }
}

/// A step in the progress bar.
pub(super) struct Progress {
    /// Value of the parameter `step`.
    pub(super) name: &'static str,
    pub(super) title: String,
    pub(super) is_complete: bool,
}

impl Step {
    /// Returns the step with this name, else the first required step that is not complete.
    pub(super) fn select(name: Option<&str>, setup: &Setup) -> Self {
        let named = name.and_then(Self::parse);
        let open = [Self::Domain, Self::Provider].into_iter().find(|step| !step.is_complete(setup));
        named.or(open).unwrap_or(Self::Test)
    }

    /// True if the link has the feature of the step.
    fn is_offered(self, setup: &Setup) -> bool {
        match self {
            Self::Domain | Self::Roles => true,
            Self::Provider | Self::Test => setup.features.allows(Feature::Sso),
            Self::Directory => setup.features.allows(Feature::Scim),
        }
    }

    /// Returns this step if the page offers it, else the next one of the other feature.
    pub(super) fn or_offered(self, setup: &Setup) -> Self {
        match self {
            _ if self.is_offered(setup) => self,
            Self::Directory => Self::Roles,
            _ => Self::Directory,
        }
    }

    /// Returns the step whose form has this action.
    pub(super) fn of_action(action: &str) -> Self {
        match action {
            "add-domain" | "verify-domain" | "remove-domain" => Self::Domain,
            "issue-scim-token" => Self::Directory,
            MAP | UNMAP | SET_DEFAULT => Self::Roles,
            "test" | "map-attributes" | "finish" => Self::Test,
            _ => Self::Provider,
        }
    }

    /// True if the step needs no further input.
    pub(super) fn is_complete(self, setup: &Setup) -> bool {
        let is_failing = setup.connection.as_ref().is_some_and(|known| known.is_failing());
        match self {
            Self::Provider | Self::Test if is_failing => false,
            Self::Domain => setup.domains.iter().any(|domain| domain.verified.is_some()),
            Self::Provider => setup.connection.as_ref().is_some_and(|known| known.is_complete()),
            Self::Directory => setup.requests.iter().any(|request| request.reason.is_none()),
            Self::Roles => setup.has_mapped_groups,
            Self::Test => setup.tests.iter().any(|test| test.result.proves_connection()),
        }
    }
}

/// Returns the state of each offered step.
pub(super) fn progress(setup: &Setup, t: &SetupTexts) -> Vec<Progress> {
    let offered = Step::ALL.into_iter().filter(|step| step.is_offered(setup));
    offered
        .map(|step| Progress {
            name: step.name(),
            title: match step {
                Step::Domain => t.step_domain.clone(),
                Step::Provider => t.step_provider.clone(),
                Step::Directory => t.step_directory.clone(),
                Step::Roles => t.step_roles.clone(),
                Step::Test => t.step_test.clone(),
            },
            is_complete: step.is_complete(setup),
        })
        .collect()
}
