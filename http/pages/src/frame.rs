//! Data that every page template receives: language, branding, parameters of the flow, form token
//! and errors.

use std::collections::BTreeSet;
use std::sync::Arc;

use janua_actors::settings::{AssignedBy, BotProtection, Settings, policy_origin};
use janua_base::timestamp::Timestamp;
use janua_state::identity::login_policy::{LoginMethod, Registration};
use janua_state::identity::pictures::PictureId;
use url::Url;

use super::account::navigation::Entry;
use super::arrival::without_organization;
use super::assets;
use super::form::refusal::Refusal;
use super::form_errors::FormErrors;
use super::hosted_flow::HostedFlow;
use super::icons::Icon;
use super::notice::Anchor;
use super::person::Person;
use super::texts::{Catalogue, Texts, fill};
use super::time::Time;

/// Branding of a tenant's pages.
#[derive(Debug, Default)]
pub struct PageBranding {
    /// Name of the product.
    pub brand: String,
    /// URL of the logo.
    pub logo: Option<String>,
    /// URL of the logo in dark mode, if it is another one.
    pub dark_logo: Option<String>,
    /// True if the logo needs a light surface in dark mode.
    pub lacks_dark_logo: bool,
    /// URL of the icon in the browser's tab.
    pub favicon: Option<String>,
    /// URL of the terms of service.
    pub terms: Option<String>,
    /// URL of the privacy policy.
    pub privacy: Option<String>,
    /// URL at which an organization gets more seats.
    pub upgrade: Option<String>,
    /// URL and name of the tenant's default application.
    pub application: Option<(String, String)>,
    /// Path of the style sheet with the tenant's colour.
    pub theme: Option<String>,
    /// URL of the product's own style sheet.
    pub stylesheet: Option<String>,
    /// Path of the common style sheet.
    pub style: &'static str,
    /// Path of the script.
    pub script: &'static str,
}

/// The login methods that pages offer, besides providers.
#[derive(Debug, Default)]
pub struct Offers {
    pub password: bool,
    pub password_reset: bool,
    pub magic_link: bool,
    pub email_code: bool,
    pub passkey: bool,
    /// True if no mail would arrive. A page then offers none, and announces none.
    pub lacks_delivery: bool,
}

impl Offers {
    /// Returns the methods of a tenant, without those that need a mail unless it can be delivered.
    pub(crate) fn of(settings: &Settings, can_deliver: bool) -> Self {
        let has = |method| settings.login.methods.contains(&method);
        Self {
            password: has(LoginMethod::Password),
            password_reset: has(LoginMethod::Password) && settings.passwords.reset && can_deliver,
            magic_link: has(LoginMethod::MagicLink) && can_deliver,
            email_code: has(LoginMethod::EmailCode) && can_deliver,
            passkey: has(LoginMethod::Passkey),
            lacks_delivery: !can_deliver,
        }
    }

    /// True if a mail can sign a user in.
    pub fn has_mail(&self) -> bool {
        self.magic_link || self.email_code
    }

    /// True if an account without a provider can sign in only with a passkey.
    pub(crate) fn needs_passkey(&self) -> bool {
        self.passkey && !self.password && !self.has_mail()
    }
}

/// Returns `applicationUrl` with its host, else the home page and the name of the only application with an SDK.
fn default_application(settings: &Settings) -> Option<(String, String)> {
    if let Ok(url) = Url::parse(&settings.application_url) {
        return Some((settings.application_url.clone(), url.host_str()?.to_owned()));
    }
    let mut enabled = settings.applications.enabled();
    let first = enabled.next()?;
    enabled.next().is_none().then(|| (first.home_url.clone(), first.name.clone()))
}

/// Data that every page template receives.
pub struct Frame {
    /// Texts of the page.
    pub t: Arc<Texts>,
    /// Languages of the tenant.
    pub catalogue: Catalogue,
    pub branding: PageBranding,
    /// Parameters of the flow that the page belongs to.
    pub flow: HostedFlow,
    /// Path of the page; `None` if no address opens it again.
    pub path: Option<&'static str>,
    /// The parameters that select its content, such as an organization, as a query.
    pub own_parameters: String,
    /// Token that binds the forms to the browser, the user and the values of the page.
    pub form_token: String,
    /// Errors of the refused form.
    pub form_errors: FormErrors,
    /// The refused form that the page follows.
    pub refusal: Option<Refusal>,
    pub min_password_length: usize,
    pub offers: Offers,
    /// True if forms that register or send mail may need a proof of work.
    pub has_bot_protection: bool,
    /// True if anyone may create an account.
    pub registration_is_open: bool,
    /// True if a new account needs an invitation.
    pub needs_invitation: bool,
    /// True if the pages must not reveal which addresses have an account.
    pub hides_accounts: bool,
    /// True if a new user may choose a username.
    pub asks_for_username: bool,
    /// True if accounts may lack an email address.
    pub is_email_optional: bool,
    /// Origins at which passkeys work, separated by spaces.
    pub passkey_origins: String,
    /// The user, on a page that requires a session.
    pub visitor: Option<Person>,
    /// Text of the banner, if the browser has an impersonated session.
    pub impersonation: Option<String>,
    /// Id of the page's organization, if the visitor owns it and has an unverified email address.
    pub unverified_owner_of: Option<String>,
    /// Side navigation of the account pages.
    pub navigation: Vec<Entry>,
    /// URLs of further images that the page may load.
    pub images: Vec<String>,
    /// Path below which the tenant has its uploaded pictures.
    pub tenant_path: String,
    /// `light` or `dark`, in place of the visitor's preference.
    pub scheme: Option<&'static str>,
    /// The style sheet of a preview, which loads no file and takes no focus.
    pub preview_style: Option<String>,
}

impl PageBranding {
    /// Creates the branding of pages without a tenant.
    pub fn plain(brand: String) -> Self {
        let style = assets::style();
        let script = assets::script();
        Self { brand, style, script, ..Self::default() }
    }

    /// Creates the branding from a tenant's settings.
    pub fn of(settings: &Settings) -> Self {
        let branding = &settings.branding;
        let given = |url: &String| Some(url.clone()).filter(|url| !url.is_empty());
        let logos = branding.logos();
        Self {
            logo: logos.map(|(light, _)| light.into()),
            dark_logo: logos.filter(|(light, dark)| light != dark).map(|(_, dark)| dark.into()),
            lacks_dark_logo: branding.lacks_dark_logo(),
            favicon: given(&branding.favicon_url),
            terms: given(&branding.terms_url),
            privacy: given(&branding.privacy_url),
            upgrade: branding.upgrade_url.as_ref().and_then(given),
            application: default_application(settings),
            theme: branding.colour().map(assets::theme),
            stylesheet: given(&branding.stylesheet_url),
            ..Self::plain(settings.brand().into())
        }
    }
}

impl Frame {
    /// Creates the data of a page without a tenant and without a form.
    pub fn plain(t: Arc<Texts>) -> Self {
        Self {
            t,
            catalogue: Catalogue::default(),
            branding: PageBranding::plain("Janua".into()),
            flow: HostedFlow::default(),
            path: None,
            form_token: String::new(),
            own_parameters: String::new(),
            form_errors: FormErrors::default(),
            refusal: None,
            min_password_length: 0,
            offers: Offers::default(),
            has_bot_protection: false,
            registration_is_open: false,
            needs_invitation: false,
            hides_accounts: false,
            asks_for_username: false,
            is_email_optional: false,
            passkey_origins: String::new(),
            visitor: None,
            tenant_path: String::new(),
            unverified_owner_of: None,
            impersonation: None,
            navigation: Vec::new(),
            images: Vec::new(),
            scheme: None,
            preview_style: None,
        }
    }

    /// Creates the data of a tenant's page without a form.
    pub fn of(settings: &Settings, t: Arc<Texts>) -> Self {
        let origins = settings.webauthn.origins.iter().filter_map(|origin| policy_origin(origin));
        Self {
            branding: PageBranding::of(settings),
            min_password_length: settings.passwords.min_length(),
            has_bot_protection: settings.bot_protection != BotProtection::Off,
            registration_is_open: settings.registration.is_open(),
            needs_invitation: matches!(settings.registration, Registration::Invite),
            hides_accounts: settings.hide_existing_accounts,
            asks_for_username: settings.usernames.assigned_by == AssignedBy::Users,
            is_email_optional: settings.usernames.email_optional,
            passkey_origins: origins.collect::<Vec<_>>().join(" "),
            catalogue: settings.texts.clone(),
            ..Self::plain(t)
        }
    }

    /// Returns a text about a verification mail, or else the advice for a visitor whom no mail would reach.
    pub fn about_verification<'a>(&'a self, text: &'a str) -> &'a str {
        if self.offers.lacks_delivery { &self.t.verify_no_mail } else { text }
    }

    /// Returns title and text of the page for a user who has to verify the email address before a login.
    pub(crate) fn verification_notice(&self) -> (&String, &String) {
        if self.offers.lacks_delivery {
            (&self.t.verify_title, &self.t.verify_no_mail)
        } else {
            (&self.t.check_mail_title, &self.t.check_mail_lead)
        }
    }

    /// Returns an icon.
    pub fn icon(&self, name: &str) -> Icon {
        Icon::named(name)
    }

    /// Returns the element for a time.
    pub fn time(&self, time: &Timestamp) -> Time {
        Time(*time)
    }

    /// Returns the media query for which the dark logo applies.
    pub fn dark_media(&self) -> &'static str {
        match self.scheme {
            None => "(prefers-color-scheme:dark)",
            Some("dark") => "all",
            Some(_) => "not all",
        }
    }

    /// Returns the address for a stored `avatar` or `logo`, if it is an upload.
    ///
    /// Decision: no other URL is loaded. A user chooses it, and could log the IP addresses of visitors there.
    pub fn picture(&self, field: Option<&str>) -> Option<String> {
        let id = PictureId::of_field(field?)?;
        Some(format!("{}{}", self.tenant_path, id.path()))
    }

    /// Returns the origins of the page's images, without the uploaded pictures.
    pub fn image_origins(&self) -> BTreeSet<String> {
        let PageBranding { logo, dark_logo, favicon, stylesheet, .. } = &self.branding;
        let images = [logo, dark_logo, favicon, stylesheet].into_iter().flatten();
        images.chain(&self.images).filter_map(|url| policy_origin(url)).collect()
    }

    /// Returns the origin of the product's style sheet, from which the page may load styles, fonts and images.
    pub(crate) fn style_origin(&self) -> Option<String> {
        policy_origin(self.branding.stylesheet.as_ref()?)
    }

    /// Returns the page and the name of the application from which the visitor came, else of the tenant's.
    pub(crate) fn way_back(&self) -> Option<(Url, String)> {
        let named = self.flow.application();
        // The path belongs to the origin of the callback, which `homeUrl` need not have.
        let callback = self.flow.application.as_ref().filter(|_| named.is_some());
        let (home, name) = named.or_else(|| self.branding.application.clone())?;
        let base = Url::parse(callback.map_or(home.as_str(), |url| url.as_str())).ok()?;
        let page = self.flow.application_path.as_ref().and_then(|path| base.join(path).ok());
        let page =
            page.filter(|url| url.origin() == base.origin() && !url.path().starts_with("//"));
        Some((page.map(without_organization).or_else(|| Url::parse(&home).ok())?, name))
    }

    /// Returns the name of the application for which the steps of organizations apply.
    pub(crate) fn receiver(&self) -> Option<String> {
        let own = || self.flow.selects_organization().then(|| self.branding.brand.clone());
        self.flow.receiver().or_else(own)
    }

    /// Returns the link back to the application. `label` may have the placeholder `{host}`.
    pub fn application(&self, label: &str) -> Option<Anchor> {
        let (url, name) = self.way_back()?;
        Some(Anchor { address: url.into(), label: fill(label, "host", &name) })
    }

    /// Returns the link "Back to app" of the account pages. A pending request is the way back to its own client.
    pub fn account_exit(&self) -> Option<Anchor> {
        let label = &self.t.application_back;
        if self.flow.pending.is_some() && self.flow.return_to.is_some() {
            return Some(Anchor { address: self.flow.next_page(), label: label.clone() });
        }
        self.application(label)
    }

    /// True if a text of the page names the application with an SDK. The layout then omits that name.
    pub fn names_application(&self, text: &str) -> bool {
        self.flow.sdk_application().is_some_and(|application| text.contains(&application.name))
    }

    /// True if the page shows the errors of a refused form.
    pub fn has_errors(&self) -> bool {
        self.form_errors.summary.is_some()
    }

    /// Inserts the name of the product into a text.
    pub fn branded(&self, text: &str) -> String {
        fill(text, "brand", &self.branding.brand)
    }

    /// Returns the requirements for a password.
    pub fn password_hint(&self) -> String {
        fill(&self.t.password_hint, "number", &self.min_password_length.to_string())
    }
}
