//! Hosted page of the profile: names, picture, phone number and email address.

use askama::Template;
use http::StatusCode;
use janua_base::text::ascii_digit;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{self, Email, FieldValue, Image, Locale, Name, OneTimeCode, Phone};
use janua_identity::email_verification::EmailVerification;
use janua_identity::phones::Phones;
use janua_identity::pictures::Pictures;
use janua_identity::users::{NewEmail, Users};
use janua_state::identity::users::{AccountField, Changes, Profile};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::form::optional;
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::page::Page;
use crate::texts::fill;

/// Path of the page.
pub(super) const PATH: &str = "/ui/profile";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![get(PATH, Access::Session, Limit::Api, show), post(PATH, Access::Session, Limit::Api, act)]
}

#[derive(Template)]
#[template(path = "profile.html")]
struct ProfilePage<'a> {
    page: &'a Frame,
    done: Option<String>,
    /// Text about the mail for an address that is not verified.
    unverified: Option<String>,
    /// True if the current address is not verified.
    is_verified: bool,
    verifies_email: bool,
    /// Current address.
    email: Option<&'a str>,
    username: Option<&'a str>,
    /// True if the user has a phone number, or may enter one.
    shows_phone: bool,
    /// True if the phone number can be verified.
    verifies_phone: bool,
    // The fields in `account.editable`.
    edits_email: bool,
    edits_name: bool,
    edits_phone: bool,
    edits_avatar: bool,
    fields: &'a ProfileForm,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ProfileForm {
    form_token: String,
    /// Action: `save`, `upload`, `remove-picture`, `change-email`, `verify-email`, `send-code` or `verify-phone`.
    action: String,
    first_name: Name,
    last_name: Name,
    phone_number: String,
    /// The picture that the script has shrunk.
    image: Image,
    /// Language of mails; empty for the default.
    locale: String,
    email: Email,
    /// Code that was sent to the phone.
    code: String,
}

async fn act(call: Call, Form(form): Form<ProfileForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    if form.action == "save" {
        bind(&mut page, &call.session()?.active.user.profile)?;
    }
    let done = change(&call, &form).await?;
    let new = form.email.checked("email").ok().filter(|_| !page.frame.hides_accounts);
    let mailed = match done {
        "email" => new.as_ref().map(|address| address.as_str()),
        "verification" => call.session()?.active.user.profile.email(),
        _ => None,
    };
    page.after_verification_mail(&call, mailed, PATH, &format!("done={done}"), "").await.map(Raw)
}

/// Binds the form to the values that it saves together.
fn bind(page: &mut Page, profile: &Profile) -> Result<(), Error> {
    page.bind(&[&profile.first_name, &profile.last_name, &profile.phone_number, &profile.locale])
}

/// Applies the form. Returns the name of the message for the visitor.
async fn change(call: &Call, form: &ProfileForm) -> Result<&'static str, Error> {
    let caller = call.session()?;
    let context = call.context();
    match form.action.as_str() {
        "save" => {
            let email = None;
            Users::of(&caller.tenant).update_own(&context, caller, form.changes()?, email).await?;
            Ok("saved")
        }
        action @ ("upload" | "remove-picture") => {
            let image = (action == "upload").then(|| form.image.checked("image")).transpose()?;
            Pictures::of(&caller.tenant).set_avatar(&context, None, image).await?;
            Ok("picture")
        }
        "change-email" => {
            let address = form.email.checked("email")?;
            if caller.active.user.profile.has_email(address.as_str()) {
                return Ok("unchanged");
            }
            let email = Some(NewEmail { address, password: None });
            Users::of(&caller.tenant)
                .update_own(&context, caller, Changes::default(), email)
                .await?;
            Ok("email")
        }
        "verify-email" => {
            EmailVerification::of(&caller.tenant)
                .send(&context, caller, &Default::default())
                .await?;
            Ok("verification")
        }
        "send-code" => {
            Phones::of(&caller.tenant).send_code(&context, caller).await?;
            Ok("phone")
        }
        "verify-phone" => {
            let code = String::from_iter(form.code.chars().filter_map(ascii_digit));
            let code = OneTimeCode::new(code).checked("code")?;
            let phones = Phones::of(&caller.tenant);
            match phones.confirm(&context, caller, code.expose()).await.map_err(Error::from) {
                // The text of these codes is about links.
                Err(error) if matches!(error.code(), Code::InvalidToken | Code::TokenUsed) => {
                    Err(Code::InvalidMfaCode.into())
                }
                confirmed => confirmed.map(|()| "phone-verified"),
            }
        }
        _ => Err(Error::not_found()),
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of(&call, PATH).await?;
    let profile = &call.session()?.active.user.profile;
    bind(&mut page, profile)?;
    let form: ProfileForm = page.frame.refused_form().unwrap_or_default();
    let t = &page.frame.t;
    let done = parameter(&call.query, "done");
    let pending = profile.pending_email(call.app.services.clock.now());
    let done = done.and_then(|done| match done.as_str() {
        "saved" => Some(t.profile_saved.clone()),
        "email" => pending.map(|email| fill(&t.email_sent, "email", email)),
        "verification" => profile.email().map(|email| fill(&t.email_sent, "email", email)),
        "picture" => Some(t.picture_saved.clone()),
        "unchanged" => Some(t.email_unchanged.clone()),
        "phone" => Some(t.phone_sent.clone()),
        "phone-verified" => Some(t.phone_verified.clone()),
        _ => None,
    });
    let settings = page.owner.settings().await?;
    let editable = &settings.account.editable;
    let has_sms = !settings.sms.relay_url.is_empty();
    let edits_phone = editable.contains(&AccountField::PhoneNumber);
    let has_mail = !page.frame.offers.lacks_delivery;
    let template = ProfilePage {
        page: &page.frame,
        done,
        unverified: page
            .verification_note(profile)
            .await?
            .filter(|_| !page.frame.form_errors.is_pending),
        email: profile.email(),
        username: profile.username.as_deref(),
        is_verified: profile.email_verified,
        verifies_email: has_mail && profile.email.is_some() && !profile.email_verified,
        shows_phone: edits_phone || profile.phone_number.is_some(),
        verifies_phone: has_sms && profile.phone_number.is_some() && !profile.phone_verified,
        edits_email: has_mail && editable.contains(&AccountField::Email),
        edits_name: editable.contains(&AccountField::Name),
        edits_phone,
        edits_avatar: editable.contains(&AccountField::Avatar),
        fields: &form.completed(profile),
    };
    page.show(StatusCode::OK, &template)
}

impl ProfileForm {
    /// Returns the new values of the profile. An empty field clears its value.
    fn changes(&self) -> Result<Changes, Error> {
        // Copied numbers have various dashes, spaces and invisible marks. The other characters
        // begin an extension.
        let is_separator =
            |character: char| !character.is_alphanumeric() && !"+,;#*".contains(character);
        let number = optional(&self.phone_number.replace(is_separator, "")).map(Phone::new);
        fields::check([
            self.first_name.detail("firstName"),
            self.last_name.detail("lastName"),
            number.detail("phoneNumber"),
        ])?;
        Ok(Changes {
            first_name: Some(optional(&self.first_name.value()?)),
            last_name: Some(optional(&self.last_name.value()?)),
            phone_number: Some(number.value()?.map(String::from)),
            locale: Some(optional(&self.locale).map(Locale::new).checked("locale")?),
            ..Changes::default()
        })
    }

    /// True if the tenant's languages lack the user's, such as `es-MX`. The form then keeps it.
    fn has_other_locale(&self, frame: &Frame) -> bool {
        let mut languages = frame.catalogue.languages().iter();
        !self.locale.is_empty() && languages.all(|texts| texts.tag != self.locale)
    }

    /// Fills the fields of the other forms with the present values.
    fn completed(self, profile: &Profile) -> Self {
        let present = |value: &Option<String>| value.clone().unwrap_or_default();
        let mut form = self;
        if form.action != "save" {
            form.first_name = Name::new(present(&profile.first_name));
            form.last_name = Name::new(present(&profile.last_name));
            form.phone_number = present(&profile.phone_number);
            form.locale = present(&profile.locale);
        }
        form
    }
}
