//! The error codes that follow from the declaration of an endpoint.

use http::Method;

use super::{Access, Endpoint, Limit};
use crate::error::{Code, IN_ORGANIZATION};

impl Endpoint {
    /// Returns every error code of the endpoint.
    pub fn codes(&self) -> Vec<Code> {
        let mut codes = vec![Code::HeadersTooLarge, Code::InternalError, Code::ServiceUnavailable];
        if self.limit != Limit::Free {
            codes.push(Code::RateLimitExceeded);
        }
        if self.takes_body || self.takes_lines {
            codes.extend([
                Code::ValidationError,
                Code::RequestTimeout,
                Code::PayloadTooLarge,
                Code::UnsupportedMediaType,
            ]);
        }
        if self.method == Method::POST {
            // The idempotency key may be malformed.
            codes.extend([Code::ValidationError, Code::IdempotencyConflict]);
        }
        if self.access != Access::Service {
            // A header that names the caller or the tenant may be malformed, or the tenant may not
            // exist.
            codes.extend([Code::ValidationError, Code::ResourceNotFound]);
        }
        if self.may_use_default_tenant() {
            codes.push(Code::MisdirectedRequest);
        }
        match self.access {
            Access::Service => {}
            Access::Public => codes.extend([Code::TenantMismatch, Code::InvalidToken]),
            Access::Session => codes.extend([
                Code::TenantMismatch,
                Code::AuthenticationRequired,
                Code::InvalidToken,
                Code::SessionExpired,
                Code::SessionRevoked,
                Code::AccountSuspended,
                Code::InsufficientPermissions,
            ]),
            Access::Client => codes.extend([
                Code::TenantMismatch,
                Code::AuthenticationRequired,
                Code::InvalidToken,
            ]),
            Access::Operator | Access::OperatorOr(_) | Access::Administrator => codes.extend([
                Code::AuthenticationRequired,
                Code::InvalidToken,
                Code::SessionExpired,
                Code::InsufficientPermissions,
            ]),
            Access::Permission(_)
            | Access::Server
            | Access::SessionOr(_)
            | Access::Organization(_)
            | Access::TenantOrOrganization(_)
            | Access::ClientOr(_) => codes.extend([
                Code::TenantMismatch,
                Code::AuthenticationRequired,
                Code::InvalidToken,
                Code::InsufficientPermissions,
                Code::SessionExpired,
                Code::SessionRevoked,
                Code::AccountSuspended,
            ]),
        }
        if !matches!(
            self.access,
            Access::Service | Access::Operator | Access::OperatorOr(_) | Access::Administrator
        ) {
            codes.push(Code::TenantSuspended);
        }
        if self.access.selects_organization() {
            codes.extend(IN_ORGANIZATION);
        }
        if !self.allows_impersonation && (self.access == Access::Session || self.is_tenant_scoped())
        {
            codes.push(Code::ImpersonationNotAllowed);
        }
        if self.changes() && self.access != Access::Service {
            codes.push(Code::InsufficientStorage);
            codes.extend((self.method != Method::DELETE).then_some(Code::QuotaExceeded));
        }
        codes.extend(self.needs_recent_login.then_some(Code::ReauthenticationRequired));
        codes.extend(&self.errors);
        codes.sort_unstable_by_key(|code| (code.status(), code.as_str()));
        codes.dedup();
        codes
    }
}
