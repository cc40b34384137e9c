//! The schema of a custom claim. Its use cases check the rules.

use utoipa::ToSchema;

/// A custom claim.
#[derive(ToSchema)]
#[schema(rename_all = "camelCase", examples(json!({ "name": "plan", "value": "user.appMetadata.plan" })))]
pub struct CustomClaim {
    /// Name of the claim in tokens.
    #[schema(example = "plan")]
    pub name: String,
    /// A CEL expression.
    #[schema(max_length = 2048, example = "user.appMetadata.plan")]
    pub value: String,
    /// Some of `accessToken`, `idToken` and `userinfo`; all by default.
    #[schema(rename = "in", required = false, example = json!(["accessToken"]))]
    pub targets: Vec<String>,
    /// The scope without which the claim is absent.
    #[schema(example = "profile")]
    pub scope: Option<String>,
    /// True if the expression may read `user.metadata`.
    #[schema(required = false)]
    pub user_input: bool,
    /// True if `null`, empty lists and empty objects are left out, at any depth. The claim is absent
    /// if nothing remains.
    #[schema(required = false)]
    pub omit_empty: bool,
    /// The last error that has omitted the claim, if there was one. Requests do not change it.
    pub last_failure: Option<ClaimFailure>,
}

/// The last error that has omitted a claim. Requests do not change it.
#[derive(ToSchema)]
pub struct ClaimFailure {
    /// Time at which the evaluation failed.
    #[schema(format = DateTime)]
    pub at: String,
    /// Reason why the evaluation failed.
    #[schema(example = "No such key: plan")]
    pub message: String,
}
