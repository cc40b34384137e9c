//! Bulk requests (RFC 7644 §3.7).
//!
//! Decision: the operations are stored together or not at all, so a client can retry the whole request
//! without finding out which part was applied. If one fails, the others have the status 424.

use http::StatusCode;
use janua_http::call::Call;
use janua_http::error::{Code, Error};
use janua_provisioning_actors::scim::error::scim_error;
use janua_provisioning_actors::scim::write::{Action, BulkOutcome, Operation};
use janua_scim::error::{INVALID_SYNTAX, INVALID_VALUE};
use janua_scim::path;
use janua_scim::schema::ResourceType;
use serde_json::{Value, json};

use super::message::{Scim, ScimBody};
use super::{base_url, error, service};

/// Maximum number of operations in one request. So many new users always fit into one log entry.
pub const MAX_OPERATIONS: usize = 150;

/// An operation as the client has sent it.
struct Request<'a> {
    method: String,
    path: &'a str,
    base_url: &'a str,
    bulk_id: Option<&'a str>,
    version: Option<&'a str>,
}

/// Makes several changes at once.
pub async fn bulk(call: Call, ScimBody(mut body): ScimBody) -> Result<Scim<200>, Error> {
    let Some(Value::Array(mut operations)) = path::take(&mut body, "Operations") else {
        return Err(scim_error(INVALID_SYNTAX, "Operations", "must be a list of operations").into());
    };
    if operations.len() > MAX_OPERATIONS {
        let message = format!("A request has at most {MAX_OPERATIONS} operations (maxOperations)");
        return Err(Error::new(Code::PayloadTooLarge, message));
    }
    let data = operations.iter_mut().map(|one| path::take(one.as_object_mut()?, "data"));
    let data: Vec<_> = data.collect();
    let base_url = base_url(&call);
    let requests: Vec<_> = operations.iter().map(|one| Request::new(one, &base_url)).collect();
    let mut parsed = Vec::with_capacity(requests.len());
    for (index, (request, data)) in requests.iter().zip(data).enumerate() {
        match request.operation(data) {
            Ok(operation) => parsed.push(operation),
            Err(error) => return Ok(failure(&requests, index, &error)),
        }
    }
    let service = service(&call)?;
    match service.write_all(&call.context(), parsed).await? {
        BulkOutcome::Failed { index, error } => Ok(failure(&requests, index, &error.into())),
        BulkOutcome::Stored(ids) => {
            let versions = service.versions(ids.clone()).await?;
            let results = requests.iter().zip(ids).zip(versions);
            let results = results
                .map(|((request, id), version)| stored(request, service.location(id), version));
            Ok(response(results.collect()))
        }
    }
}

/// Creates the result of a stored operation. It has no version if a later operation has deleted the resource.
fn stored(request: &Request<'_>, location: String, version: Option<String>) -> Value {
    let mut result = match &*request.method {
        "DELETE" => return request.result(StatusCode::NO_CONTENT),
        "POST" => request.result(StatusCode::CREATED),
        _ => request.result(StatusCode::OK),
    };
    result["location"] = location.into();
    if let Some(version) = version {
        result["version"] = version.into();
    }
    result
}

fn failure(requests: &[Request<'_>], failed: usize, error: &Error) -> Scim<200> {
    let results = requests.iter().enumerate().map(|(index, request)| {
        if index == failed {
            let mut result = request.result(error::status(error));
            result["response"] = error::body(error);
            return result;
        }
        let mut result = request.result(StatusCode::FAILED_DEPENDENCY);
        result["response"] = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
            "status": StatusCode::FAILED_DEPENDENCY.as_str(),
            "detail": "Nothing was changed, because another operation has failed",
        });
        result
    });
    response(results.collect())
}

fn response(results: Vec<Value>) -> Scim<200> {
    Scim::new(json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:BulkResponse"],
        "Operations": results,
    }))
}

impl<'a> Request<'a> {
    fn new(operation: &'a Value, base_url: &'a str) -> Self {
        let member = |name| operation.as_object().and_then(|members| path::get(members, name));
        let text = |name| member(name).and_then(Value::as_str);
        Self {
            method: text("method").unwrap_or_default().to_ascii_uppercase(),
            path: text("path").unwrap_or_default(),
            base_url,
            bulk_id: text("bulkId"),
            version: text("version"),
        }
    }

    fn operation(&self, data: Option<Value>) -> Result<Operation, Error> {
        let mut parts = self.path.trim_start_matches('/').splitn(2, '/');
        let endpoint = parts.next().unwrap_or_default();
        let id = parts.next().filter(|id| !id.is_empty()).map(str::to_owned);
        let mut types = ResourceType::ALL.into_iter();
        let resource_type =
            types.find(|one| one.endpoint().trim_start_matches('/').eq_ignore_ascii_case(endpoint));
        let invalid = |field: &str, message: &str| scim_error(INVALID_VALUE, field, message);
        let resource_type =
            resource_type.ok_or_else(|| invalid("path", "must begin with /Users or /Groups"))?;
        let data = match data {
            Some(Value::Object(data)) => Ok(data),
            _ => Err(invalid("data", "is required")),
        };
        let action = match (&*self.method, &id) {
            ("POST", None) if self.bulk_id.is_none() => {
                return Err(invalid("bulkId", "is required").into());
            }
            ("POST", None) | ("PUT", Some(_)) => Action::Put(data?),
            ("PATCH", Some(_)) => Action::patch(resource_type, data?)?,
            ("DELETE", Some(_)) => Action::Delete,
            _ => return Err(invalid("method", "does not fit the path").into()),
        };
        let versions = self.version.map(|version| vec![version.to_owned()]);
        let bulk_id = self.bulk_id.map(str::to_owned);
        Ok(Operation { resource_type, id, versions, bulk_id, action })
    }

    /// Creates the result without its response. The URL of a new resource is added later.
    fn result(&self, status: StatusCode) -> Value {
        let mut result = json!({ "method": self.method, "status": status.as_str() });
        if self.method != "POST" && !self.path.contains("bulkId:") {
            result["location"] =
                format!("{}/{}", self.base_url, self.path.trim_start_matches('/')).into();
        }
        if let Some(bulk_id) = self.bulk_id {
            result["bulkId"] = bulk_id.into();
        }
        result
    }
}
