//! The fields `exchanges` and `federation` of a client.

use garde::Validate;
use janua_http::error::{Detail, Error};
use janua_openid_actors::{RequestedExchange, RequestedResource};
use janua_openid_state::Workload;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// Maximum size of the claims of a workload, as JSON.
const MAX_CLAIMS_BYTES: usize = 2048;

/// A permitted token exchange between two resource servers.
#[derive(Serialize, Deserialize, Validate, ToSchema)]
pub struct ClientExchange {
    /// The `aud` of the subject token.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://mcp.example.com")]
    from: String,
    /// Identifier of the resource server for which the client obtains the new token.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://api.example.com")]
    to: String,
    /// Scopes of that resource server that the new token may have.
    #[serde(default)]
    #[garde(length(max = 200))]
    #[schema(max_items = 200, example = json!(["files:read"]))]
    scopes: Vec<String>,
}

impl From<&ClientExchange> for RequestedExchange {
    fn from(ClientExchange { from, to, scopes }: &ClientExchange) -> Self {
        let to = RequestedResource { identifier: to.clone(), scopes: scopes.clone() };
        Self { from: from.clone(), to }
    }
}

/// A workload that authenticates as the client. All values match exactly.
#[derive(Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClientWorkload {
    /// Id of the trusted issuer that signs the workload's tokens.
    #[garde(skip)]
    #[schema(example = "iss_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    issuer_id: String,
    /// The claim `sub` of the workload's tokens. It must match exactly.
    #[garde(length(min = 1, max = 1024))]
    #[schema(min_length = 1, max_length = 1024, example = "system:serviceaccount:shop:billing")]
    subject: String,
    /// Further top-level claims of its token.
    #[garde(skip)]
    #[schema(value_type = Option<Object>)]
    claims: Option<Map<String, Value>>,
}

/// Converts the field `federation`.
pub fn workloads(sent: &[ClientWorkload]) -> Result<Vec<Workload>, Error> {
    let mut workloads = Vec::new();
    for (index, ClientWorkload { issuer_id, subject, claims }) in sent.iter().enumerate() {
        let invalid = |name: &str, rule: &'static str| {
            Error::invalid(vec![Detail::new(format!("federation[{index}].{name}"), rule)])
        };
        let issuer = issuer_id.parse().map_err(|_| invalid("issuerId", "is not a valid id"))?;
        let mut claims = Value::Object(claims.clone().unwrap_or_default());
        // Another order of the same claims is the same workload.
        claims.sort_all_objects();
        let claims = claims.to_string();
        if claims.len() > MAX_CLAIMS_BYTES {
            return Err(invalid("claims", "must have at most 2 KiB"));
        }
        workloads.push(Workload { issuer, subject: subject.clone(), claims });
    }
    Ok(workloads)
}
