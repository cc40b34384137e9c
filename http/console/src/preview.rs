//! Previews for a frame of the console: the sign-in page and a mail with unsaved settings, and a mail of the outbox.
//!
//! Invariant: a preview stores nothing, runs no script and submits no form, and only the console can frame
//! it. It shows a tenant's content at the console's origin, where a script could act as the administrator.

use garde::Validate;
use http::HeaderValue;
use http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, X_FRAME_OPTIONS};
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::ids::TenantId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::query::Query;
use janua_http::response::output::{Raw, Response};
use janua_identity::email_verification;
use janua_identity::tenants::TenantConfiguration;
use janua_pages::sign_in;
use janua_pages::texts::{Entries, language_tag};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

/// Mails have inline styles. So does the page, because the admin listener serves no files of the hosted pages.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; \
                      img-src data: https: http://localhost:* http://127.0.0.1:*; form-action 'none'; \
                      base-uri 'none'; frame-ancestors 'self'; sandbox allow-same-origin";

/// Type of the mail in a preview that names none.
const DEFAULT_MAIL: &str = "verification";

/// The condition of the dark styles of a mail.
const DARK_MODE: &str = "@media (prefers-color-scheme:dark)";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/console/preview", Access::Administrator, Limit::Api, show)
            .describes("Console: preview of the sign-in page or of a mail"),
    ]
}

/// Content of a preview.
#[derive(Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
enum Content {
    #[default]
    SignIn,
    Mail,
    Outbox,
}

/// Parameters of a preview. An absent value of the branding is the saved one, and an empty one is the default.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
struct PreviewQuery {
    page: Content,
    /// Id of the tenant. A frame cannot send the header `X-Tenant-ID`.
    tenant: Option<String>,
    brand: Option<String>,
    logo_url: Option<String>,
    /// It counts only with `logoUrl`.
    dark_logo_url: String,
    primary_color: Option<String>,
    /// `light` or `dark`; by default, the preference of the browser.
    scheme: String,
    /// Language of the page or mail.
    lang: Option<String>,
    /// Unsaved texts in this language, as a JSON object.
    texts: Option<String>,
    /// Type of the mail.
    kind: Option<String>,
    /// Id of a mail in the outbox.
    id: String,
}

impl PreviewQuery {
    fn scheme(&self) -> Result<Option<&'static str>, Error> {
        match self.scheme.as_str() {
            "" => Ok(None),
            "light" => Ok(Some("light")),
            "dark" => Ok(Some("dark")),
            _ => Err(Error::invalid(vec![Detail::new("scheme", "must be light or dark")])),
        }
    }

    /// The tenant's settings with the branding of the query, which is validated as if it were saved.
    async fn settings(&self, tenant: &TenantRef) -> Result<Settings, Error> {
        let mut settings = Settings::clone(&*tenant.settings().await?);
        if let Some(brand) = &self.brand {
            settings.mail.brand.clone_from(brand);
        }
        if let Some(url) = &self.logo_url {
            settings.branding.logo_url.clone_from(url);
            settings.branding.dark_logo_url.clone_from(&self.dark_logo_url);
        }
        if let Some(colour) = &self.primary_color {
            settings.branding.primary_color.clone_from(colour);
        }
        let mut settings =
            Settings { texts: settings.texts.clone(), ..settings.merged(&json!({}))? };
        if let Some(tag) = self.lang.as_deref().and_then(language_tag) {
            let draft = serde_json::from_str::<Entries>(self.texts.as_deref().unwrap_or("{}"));
            let invalid = |_| Error::invalid(vec![Detail::new("texts", "must be a JSON object")]);
            let draft = draft.map_err(invalid)?;
            TenantConfiguration::check_texts(&draft)?;
            settings.texts = settings.texts.with_draft(&tag, &draft);
        }
        Ok(settings)
    }
}

async fn show(call: Call, Query(query): Query<PreviewQuery>) -> Result<Raw, Error> {
    let scheme = query.scheme()?;
    let tenant = tenant(&call, query.tenant.as_deref()).await?;
    let html = match query.page {
        Content::SignIn => {
            let settings = query.settings(&tenant).await?;
            sign_in::preview(&call, tenant, &settings, query.lang.as_deref(), scheme).await?
        }
        Content::Mail => {
            let kind = query.kind.as_deref().unwrap_or(DEFAULT_MAIL);
            // Other links have their own lifetimes or none, and only their senders know them.
            let ttl = (kind == DEFAULT_MAIL).then_some(email_verification::TTL);
            in_scheme(tenant.sample_mail(&query.settings(&tenant).await?, kind, ttl)?, scheme)
        }
        Content::Outbox => {
            // A stored mail contains a link that signs in as its recipient.
            let administrator = call.administrator()?;
            if !administrator.roles().is_operator() {
                return Err(Error::operator_required());
            }
            if !administrator.has_recent_login {
                let message = "The outbox needs a recent login";
                return Err(Error::new(Code::ReauthenticationRequired, message));
            }
            let id = query.id.parse().map_err(|_| Error::not_found())?;
            let mail = call.app.runtime()?.stored_mail(&tenant, id).await?;
            in_scheme(mail.ok_or_else(Error::not_found)?.html, scheme)
        }
    };
    let mut response = Response::new(html.replacen("<html ", "<html inert ", 1).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
    Ok(Raw(response))
}

/// Returns the tenant that the request names, else the administrator's first one. One without a role does not exist.
async fn tenant(call: &Call, named: Option<&str>) -> Result<TenantRef, Error> {
    let roles = call.administrator()?.roles();
    let header = || call.headers.get("x-tenant-id")?.to_str().ok();
    let id = match (named.or_else(header), roles.tenants().next()) {
        (Some(id), _) => id.parse().map_err(|_| Error::not_found())?,
        (None, Some((id, _))) => id.clone(),
        (None, None) => TenantId::default_tenant(),
    };
    let found = call.app.runtime()?.tenant_by_id(&id).await?;
    found.filter(|tenant| roles.in_tenant(tenant.number()).is_some()).ok_or_else(Error::not_found)
}

/// Makes the dark styles of a mail apply always, or never.
fn in_scheme(mail: String, scheme: Option<&str>) -> String {
    match scheme {
        None => mail,
        Some("dark") => mail.replace(DARK_MODE, "@media all"),
        Some(_) => mail.replace(DARK_MODE, "@media not all"),
    }
}
