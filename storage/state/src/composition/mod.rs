//! The top layer: the list of capabilities, and the state machine that runs their commands.

mod change_notices;
mod pending_changes;
pub mod previews;
pub mod state_machine;

use crate::cluster::{self, backups, moves, restores, tenant_registry};
use crate::features::{
    accounts, email_codes, magic_links, mfa, passkeys, password_login, password_reset, phones,
    upstream,
};
use crate::frame::capability::Capability;
use crate::frame::{
    attempt, expiry, idempotency, job, limits, one_time_token, outbox, proof_of_work, subject_index,
};
use crate::identity::{
    api_keys, applications, audit, authorship, configuration, device_tokens, email_verification,
    failures, groups, linked_accounts, organizations, passwords, pictures, proofs, role_mapping,
    roles, sessions, single_sign_on, statistics, tenants, users,
};
use crate::space;

/// The capabilities of the core.
///
/// Invariant: callbacks run in this order, and then in that of the extensions. The order never changes after
/// a release, because nodes of two versions would then write different results for the same log entry.
pub(crate) static CORE: &[&Capability] = &[
    &api_keys::CAPABILITY,
    &audit::CAPABILITY,
    &backups::CAPABILITY,
    &cluster::certificates::CAPABILITY,
    &cluster::CAPABILITY,
    &email_codes::CAPABILITY,
    &email_verification::CAPABILITY,
    &expiry::CAPABILITY,
    &space::CAPABILITY,
    &job::CAPABILITY,
    &idempotency::CAPABILITY,
    &attempt::CAPABILITY,
    &limits::CAPABILITY,
    &magic_links::CAPABILITY,
    &one_time_token::CAPABILITY,
    &password_reset::CAPABILITY,
    &passwords::CAPABILITY,
    &password_login::CAPABILITY,
    &passkeys::CAPABILITY,
    &upstream::CAPABILITY,
    &linked_accounts::CAPABILITY,
    &sessions::CAPABILITY,
    &applications::CAPABILITY,
    &device_tokens::CAPABILITY,
    &mfa::CAPABILITY,
    &phones::CAPABILITY,
    &organizations::CAPABILITY,
    &outbox::CAPABILITY,
    &roles::CAPABILITY,
    &role_mapping::CAPABILITY,
    &groups::CAPABILITY,
    &single_sign_on::CAPABILITY,
    &statistics::CAPABILITY,
    &subject_index::CAPABILITY,
    &proof_of_work::CAPABILITY,
    &proofs::CAPABILITY,
    &tenant_registry::CAPABILITY,
    &moves::CAPABILITY,
    &restores::CAPABILITY,
    &tenants::CAPABILITY,
    &users::CAPABILITY,
    &accounts::CAPABILITY,
    &authorship::CAPABILITY,
    &configuration::CAPABILITY,
    &failures::CAPABILITY,
    &pictures::CAPABILITY,
    &crate::features::audit::CAPABILITY,
    #[cfg(test)]
    &crate::testing::CAPABILITY,
];
