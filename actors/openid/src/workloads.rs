//! Authentication of a client by the token of a workload, such as a Kubernetes pod or a CI job.
//!
//! Decision: a token may be used more than once, without a replay check on `jti`. Kubernetes gives a pod the
//! same token until it rotates, so the second request would fail. `maxTtl` limits the use of a stolen token.

use janua_base::url_source::UrlSource;
use janua_openid_state::{Client, TrustedIssuer};
use serde_json::{Map, Value};

use crate::authentication::{LEEWAY, audiences, invalid};
use crate::jwt::{self, Header};
use crate::{OAuthError, Provider};

impl Provider {
    /// Authenticates a client with `federated_jwt`.
    ///
    /// Invariant: `client` keeps only the workloads whose issuers were enabled before the verification. The
    /// new access token records their number, and is invalid once the client has fewer. Otherwise a token
    /// would survive the deletion of its issuer during this request.
    pub(crate) async fn accept_workload(
        &self,
        client: &mut Client,
        token: &str,
    ) -> Result<(), OAuthError> {
        // The content of a file may end with a line break.
        let token = token.trim();
        let parts = Header::of(token).zip(jwt::claims::<Map<String, Value>>(token));
        let (header, claims) = parts.ok_or_else(|| invalid("The assertion must be a JWT"))?;
        let lifetime = self.workload_lifetime(&claims)?;
        let workloads = &mut client.settings.federation;
        let issuers = self.read(|view| {
            for workload in std::mem::take(workloads) {
                if workload.is_active(view)? {
                    workloads.push(workload);
                }
            }
            let matching = workloads.iter().filter(|workload| workload.matches(&claims));
            matching.map(|it| view.get::<TrustedIssuer>(it.issuer)).collect::<Result<Vec<_>, _>>()
        });
        // A sender without a valid signature does not learn which subjects and claims the client has.
        let urls = self.tenant.urls();
        let mut reason = "No workload of the client matches iss, sub, claims and signature";
        for issuer in issuers.await?.into_iter().flatten() {
            // The tenant may have taken the place of an issuer that it trusts.
            let is_own = [&urls.issuer, &urls.base].contains(&&issuer.issuer);
            if is_own || claims.get("iss").and_then(Value::as_str) != Some(issuer.issuer.as_str()) {
                continue;
            }
            let keys = self.public_keys(issuer.keys, UrlSource::Server, header.kid.as_deref());
            match keys.await? {
                None => reason = "The keys of the trusted issuer are not available",
                Some(keys) if keys.verify(token).is_err() => {}
                Some(_) if lifetime > f64::from(issuer.max_ttl) => {
                    reason = "exp - iat of the assertion exceeds maxTtl of the trusted issuer";
                }
                Some(_) => {
                    let subject = claims.get("sub").and_then(Value::as_str).unwrap_or_default();
                    tracing::info!(
                        tenant = %self.tenant.id(),
                        client = %client.id,
                        issuer = %issuer.id,
                        subject,
                        "a workload has authenticated"
                    );
                    return Ok(());
                }
            }
        }
        Err(invalid(reason))
    }

    /// Checks the audience and the times of a workload's token, and returns `exp - iat`.
    fn workload_lifetime(&self, claims: &Map<String, Value>) -> Result<f64, OAuthError> {
        let issuer = Value::from(self.issuer());
        if !claims.get("aud").is_some_and(|aud| audiences(aud).contains(&issuer)) {
            return Err(invalid("aud of the assertion must be the issuer"));
        }
        let seconds = |name: &str| claims.get(name).and_then(Value::as_f64);
        let times = seconds("iat").zip(seconds("exp"));
        let (issued, expires) = times.ok_or_else(|| invalid("The assertion needs iat and exp"))?;
        if jwt::time(expires) <= self.now() {
            return Err(invalid("The assertion has expired"));
        }
        if jwt::time(issued.max(seconds("nbf").unwrap_or(issued))) > self.now().after(LEEWAY) {
            return Err(invalid("iat or nbf of the assertion is in the future"));
        }
        Ok(expires - issued)
    }
}
