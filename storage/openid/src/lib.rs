//! Records and commands of the OpenID provider.
//!
//! A user's authorization of a client is a [`Grant`]. A code or a device code starts a [`Family`] of tokens within the
//! grant. Access tokens have no records: they name their family, and are valid while it is alive.

mod access;
mod admission;
mod admission_review;
mod approval;
mod claims;
mod client;
mod client_changes;
mod client_index;
mod client_options;
mod client_removal;
mod code;
mod device;
mod diagnosis;
mod events;
mod exchange;
mod family;
mod family_end;
mod forward_auth;
mod grant;
mod groups;
mod keys;
mod live_family;
mod logout;
mod missing_rules;
mod pushed;
mod refresh;
mod resource;
mod rights;
mod role_claims;
mod saml;
mod saml_certificates;
mod scope_groups;
mod sdk;
mod settings;
mod single_use;
#[cfg(test)]
mod tests;
mod trusted_issuer;

use janua_state::frame::capability::{Capability, CommandType, JobType, RecordType};
use janua_state::frame::permission::Permission;
use janua_state::identity::callbacks::Callbacks;

pub use self::access::{Access, Denial, Failure, Verdict, scopes};
pub use self::admission::{AccessReason, AccessRule, AllowList, Applicant, RecordDenial};
pub use self::approval::{Approval, Authorization, ClientRef, IssueAssertion};
pub use self::claims::UserClaims;
pub use self::client::{Client, ClientResource, ClientSettings, Source};
pub use self::client_changes::{
    CreateClient, DeleteClient, Registration, RotateSecret, UpdateClient,
};
pub use self::client_options::{
    AccessTokenType, AuthMethod, GrantType, MfaRule, SubjectSource, Username,
};
pub use self::code::{CodeBinding, IssueCode, RedeemCode};
pub use self::device::{
    DEVICE_TTL, DecideDevice, DeviceAuthorization, DeviceRequest, RedeemDevice, StartDevice,
};
pub use self::diagnosis::Diagnosis;
pub use self::exchange::{Exchange, ExchangeRule, LiveExchange};
pub use self::family::{Family, FamilyKey, Issuance, Lifetimes, NewFamily, RevokeFamily};
pub use self::family_end::EndRejectedFamily;
pub use self::forward_auth::ForwardAuth;
pub use self::grant::{Grant, GrantInfo, RevokeGrant};
pub use self::groups::{GroupLimits, Groups};
pub use self::keys::{AddKeys, IssuerKeys};
pub use self::live_family::LiveFamily;
pub use self::logout::{Logout, LogoutDelivery, ReportLogout};
pub use self::pushed::{OpenPushed, PUSHED_TTL, Push, PushedRequest};
pub use self::refresh::Refresh;
pub use self::resource::{
    CreateResourceServer, DeleteResourceServer, ResourceServer, Scope, UpdateResourceServer,
    same_identifier,
};
pub use self::rights::{Epochs, RightsHistory};
pub use self::role_claims::{RoleClaim, RoleClaimName, RoleClaims};
pub use self::saml::{AttributeFormat, EntityIdOwner, NameIdFormat, Saml, SamlAttribute};
pub use self::saml_certificates::{
    ActivateSamlCertificate, AddSamlCertificate, DeleteSamlCertificate, SamlCertificate, SamlKey,
    SamlKeys,
};
pub use self::sdk::Sdk;
pub use self::settings::ProviderSettings;
pub use self::single_use::{Spend, SpendInLogin, SpentId};
pub use self::trusted_issuer::{
    CreateTrustedIssuer, DeleteTrustedIssuer, KeySource, TrustedIssuer, UpdateTrustedIssuer,
    Workload,
};

static SERVER_PERMISSIONS: [Permission; 2] =
    [Permission::new("clients:read"), Permission::new("clients:write")];

/// Registration of the capability.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateClient>(),
        CommandType::of::<UpdateClient>(),
        CommandType::of::<RotateSecret>(),
        CommandType::of::<DeleteClient>(),
        CommandType::of::<CreateResourceServer>(),
        CommandType::of::<UpdateResourceServer>(),
        CommandType::of::<DeleteResourceServer>(),
        CommandType::of::<CreateTrustedIssuer>(),
        CommandType::of::<UpdateTrustedIssuer>(),
        CommandType::of::<DeleteTrustedIssuer>(),
        CommandType::of::<AddKeys>(),
        CommandType::of::<AddSamlCertificate>(),
        CommandType::of::<ActivateSamlCertificate>(),
        CommandType::of::<DeleteSamlCertificate>(),
        CommandType::of::<Push>(),
        CommandType::of::<OpenPushed>(),
        CommandType::of::<RecordDenial>(),
        CommandType::of::<IssueCode>(),
        CommandType::of::<RedeemCode>(),
        CommandType::of::<IssueAssertion>(),
        CommandType::of::<StartDevice>(),
        CommandType::of::<DecideDevice>(),
        CommandType::of::<RedeemDevice>(),
        CommandType::of::<Refresh>(),
        CommandType::of::<RevokeFamily>(),
        CommandType::of::<EndRejectedFamily>(),
        CommandType::of::<RevokeGrant>(),
        CommandType::of::<Spend>(),
        CommandType::of::<SpendInLogin>(),
        CommandType::of::<ReportLogout>(),
    ],
    records: &[
        RecordType::of::<Client>(),
        RecordType::of::<client_changes::UnusedRegistrations>(),
        RecordType::of::<client_changes::UnusedClient>(),
        RecordType::of::<client_index::ChosenIdOwner>(),
        RecordType::of::<client_index::ListedClient>(),
        RecordType::of::<client_index::RedirectOrigin>(),
        RecordType::of::<ResourceServer>(),
        RecordType::of::<resource::IdentifierOwner>(),
        RecordType::of::<resource::OpenScope>(),
        RecordType::of::<TrustedIssuer>(),
        RecordType::of::<IssuerKeys>(),
        RecordType::of::<EntityIdOwner>(),
        RecordType::of::<saml::StartNameOwner>(),
        RecordType::of::<SamlKeys>(),
        RecordType::of::<Grant>(),
        RecordType::of::<grant::ClientUser>(),
        RecordType::of::<PushedRequest>(),
        RecordType::of::<code::Code>(),
        RecordType::of::<DeviceAuthorization>(),
        RecordType::of::<device::UserCode>(),
        RecordType::of::<Family>(),
        RecordType::of::<SpentId>(),
        RecordType::of::<logout::SessionClients>(),
        RecordType::of::<logout::IdleCheck>(),
        RecordType::of::<Logout>(),
        RecordType::of::<claims::ProfileUpdate>(),
    ],
    jobs: &[
        JobType::of::<client_removal::ClientRemoval>(),
        JobType::of::<admission_review::AdmissionReview>(),
    ],
    events: events::ALL,
    server_permissions: &SERVER_PERMISSIONS,
    callbacks: Callbacks {
        erase_user: Some(grant::erase_user),
        reset_account: Some(|context, user, _| grant::revoke_all(context, user)),
        end_all_sessions: Some(grant::end_all_sessions),
        object_name: Some(events::object_name),
        update_user: Some(claims::update_user),
        review_access: Some(admission_review::AdmissionReview::start),
        end_session: Some(logout::end_session),
        end_membership: Some(family_end::end_membership),
        list_failures: Some(missing_rules::list),
        application_rules: Some(&sdk::ClientRules),
        ..Callbacks::NONE
    },
    settings: &[settings::SECTION],
    ..Capability::EMPTY
};

janua_base::declare_ids! {
    /// A client.
    ClientId = "cli_";
    /// A resource server.
    ResourceServerId = "res_";
    /// A trusted issuer.
    TrustedIssuerId = "iss_";
    /// A user's authorization of a client.
    GrantId = "grt_";
    /// A certificate of the SAML identity provider.
    SamlCertificateId = "crt_";
}
