//! Data that every page template receives: language, branding, parameters of the flow, form token
//! and errors.

use janua_actors::settings::Settings;
use janua_http::language::Language;

use super::assets;
use super::form_errors::FormErrors;
use super::hosted_flow::HostedFlow;
use super::texts::{Texts, fill};
use super::theme::Colour;

/// Branding of a tenant's pages.
#[derive(Debug)]
pub struct PageBranding {
    /// Name of the product.
    pub brand: String,
    /// URL of the logo.
    pub logo: Option<String>,
    /// Path of the style sheet with the tenant's colour.
    pub theme: Option<String>,
    /// Path of the common style sheet.
    pub style: &'static str,
    /// Path of the script.
    pub script: &'static str,
}

/// An entry of the language menu.
#[derive(Debug)]
pub struct Choice {
    /// BCP 47 tag of the language.
    pub tag: &'static str,
    /// Name of the language in the language itself.
    pub name: &'static str,
    /// Address of the page in this language.
    pub address: String,
    /// True for the language of the current page.
    pub is_chosen: bool,
}

/// Returns the name of the product.
fn brand(settings: &Settings) -> String {
    let named = [&settings.mail.brand, &settings.webauthn.rp_name];
    named.into_iter().find(|name| !name.is_empty()).cloned().unwrap_or_else(|| "Janua".into())
}

/// Data that every page template receives.
pub struct Frame {
    /// Texts of the page.
    pub t: &'static Texts,
    /// Language of the texts.
    pub language: Language,
    pub branding: PageBranding,
    /// Parameters of the flow that the page belongs to.
    pub flow: HostedFlow,
    /// Path of the page for links to other languages; `None` if its address contains a secret.
    pub path: Option<&'static str>,
    /// CSRF token that binds the forms to the browser.
    pub form_token: String,
    /// Errors of the submitted form.
    pub form_errors: FormErrors,
    pub min_password_length: usize,
    /// True if anyone may create an account.
    pub registration_is_open: bool,
    /// True if the pages must not reveal which addresses have an account.
    pub hides_accounts: bool,
}

impl PageBranding {
    /// Creates the branding of pages without a tenant.
    pub fn plain(brand: String) -> Self {
        let (style, script) = (assets::style(), assets::script());
        Self { brand, logo: None, theme: None, style, script }
    }

    /// Creates the branding from a tenant's settings.
    pub fn of(settings: &Settings) -> Self {
        let branding = &settings.branding;
        let colour = branding.primary_color.strip_prefix('#').and_then(Colour::of_digits);
        Self {
            logo: Some(branding.logo_url.clone()).filter(|logo| !logo.is_empty()),
            theme: colour.map(assets::theme),
            ..Self::plain(brand(settings))
        }
    }
}

impl Frame {
    /// Creates the data of a page without a tenant and without a form.
    pub fn plain(language: Language) -> Self {
        Self {
            t: Texts::of(language),
            language,
            branding: PageBranding::plain("Janua".into()),
            flow: HostedFlow::default(),
            path: None,
            form_token: String::new(),
            form_errors: FormErrors::default(),
            min_password_length: 0,
            registration_is_open: false,
            hides_accounts: false,
        }
    }

    /// Returns the entries of the language menu.
    pub fn languages(&self) -> Vec<Choice> {
        let choice = |language: Language| Choice {
            tag: language.tag(),
            name: language.name(),
            address: self.flow.in_language(self.path.unwrap_or_default(), language),
            is_chosen: language == self.language,
        };
        Language::ALL.map(choice).into()
    }

    /// Returns the address of the login page that explains the need for a recent login, and returns to this page.
    pub fn sign_in_again(&self) -> String {
        let return_page = self.path.map(str::to_owned);
        HostedFlow { return_page, ..self.flow.clone() }.to("/ui/sign-in")
    }

    /// True if the submitted form has errors.
    pub fn has_errors(&self) -> bool {
        self.form_errors.summary.is_some()
    }

    /// Inserts the name of the product into a text.
    pub fn branded(&self, text: &str) -> String {
        fill(text, "brand", &self.branding.brand)
    }

    /// Returns the requirements for a password.
    pub fn password_hint(&self) -> String {
        fill(self.t.password_hint, "number", &self.min_password_length.to_string())
    }
}
