//! `janua export`: the configuration of a tenant as a document.

use clap::Args;
use janua::document::{PATH, references};
use janua_base::ids::TenantId;
use reqwest::Method;
use serde_json::Value;

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_result, printable};
use crate::remote::{Remote, tenant_name};

/// Fields that precede the others.
const FIRST: [&str; 5] = ["tenant", "source", "settings", "groups", "name"];

/// `janua export`
#[derive(Debug, Args)]
#[command(after_help = "With --url, set JANUA_OPERATOR_TOKEN or JANUA_SECRET_KEY.\n\n\
    Example:\n  janua export --tenant acme > acme.yaml")]
pub struct Export {
    /// The tenant's slug or id [default: that of the secret key, or `default`]
    #[arg(long, value_parser = tenant_name)]
    tenant: Option<TenantId>,
    /// Print JSON instead of YAML
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: Remote,
}

/// `janua export`
pub fn run(command: &Export) -> Result<(), Failure> {
    let node = command.remote.node_with_token_or_key(command.tenant.clone())?;
    let document: Value = block_on(node.data_with_retries(|| node.request(Method::GET, PATH)))?;
    // Invariant: an export never contains a reference to a file or a variable. Otherwise a tenant could store
    // a value that looks like one, and the next `janua apply` would send the operator's secret to that
    // tenant.
    if let Some((steps, _)) = references(&document).first() {
        let path = printable(&steps.join("."));
        return Err(failed(format!("{path} would read a file or a variable; change it first")));
    }
    // `{"<<": {}, env: NAME}` becomes a reference when the file is read, also in JSON.
    if let Some(path) = find_merge_key(&document) {
        return Err(failed(format!("{} is a merge key in YAML; rename it", printable(&path))));
    }
    print_result(command.json, &document, &to_yaml(&document))
}

/// Returns a configuration document as YAML.
pub fn to_yaml(document: &Value) -> String {
    janua_http::response::yaml::to_text(document, &FIRST)
}

/// Returns the path of the first key `<<`. The parser merges it even if it is quoted.
fn find_merge_key(value: &Value) -> Option<String> {
    match value {
        Value::Object(fields) if fields.contains_key("<<") => Some("<<".into()),
        Value::Object(fields) => fields
            .iter()
            .find_map(|(key, field)| find_merge_key(field).map(|rest| format!("{key}.{rest}"))),
        Value::Array(items) => items.iter().find_map(find_merge_key),
        _ => None,
    }
}
