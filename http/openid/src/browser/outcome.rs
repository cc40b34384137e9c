//! The last page of a request that does not return to a client. After a form it has an address of its own, so that a
//! reload repeats nothing.

use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_pages::hosted_flow::HostedFlow;
use janua_pages::notice::{Anchor, Notice};
use janua_pages::page::{Page, see_other};

use super::views;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![get("/ui/outcome/{name}", Access::Public, Limit::Free, show)]
}

janua_base::named_enum! {
    /// The end of a request.
    Outcome {
        /// The request is no longer pending.
        Expired = "expired",
        DeviceApproved = "device-approved",
        DeviceDenied = "device-denied",
        /// The user has refused the redirect to a client.
        Stayed = "stayed",
        /// The user has refused a logout.
        SignedIn = "signed-in",
        SignedOut = "signed-out",
        /// A logout whose return address was rejected.
        RejectedAddress = "rejected-address",
        /// A logout whose hint was rejected.
        RejectedHint = "rejected-hint",
        /// A logout with a return address, but without a parameter that names its client.
        MissingHint = "missing-hint",
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let outcome = call.parameters.get("name").and_then(Outcome::parse);
    outcome.ok_or_else(Error::not_found)?.show(&Page::of_flow(&call, &call.query).await?)
}

impl Outcome {
    /// Shows the page, or redirects to it after a form.
    pub(super) fn show(self, page: &Page) -> Result<Raw, Error> {
        let frame = &page.frame;
        let tenant = frame.flow.tenant.clone();
        let flow =
            HostedFlow { tenant, language: frame.flow.language.clone(), ..Default::default() };
        if page.is_posted() {
            return see_other(&flow.to(&format!("/ui/outcome/{}", self.name()))).map(Raw);
        }
        let t = &frame.t.openid;
        let plain = |icon, title, lead| Notice::new(frame, title, [lead]).with_icon(icon);
        let sign_in = Anchor { address: flow.to("/ui/sign-in"), label: frame.t.sign_in.clone() };
        let signed_out = |lead| plain("check", &frame.t.signed_out_title, lead).with(sign_in);
        let notice = match self {
            Self::Expired => plain("clock", &t.expired_title, &t.expired_lead),
            Self::DeviceApproved => plain("check", &t.device_done_title, &t.device_done_lead),
            Self::DeviceDenied => plain("shield", &t.device_denied_title, &t.device_denied_lead),
            Self::Stayed => plain("shield", &t.leave_denied_title, &t.close_page),
            Self::SignedIn => plain("user", &t.logout_kept_title, &t.close_page),
            Self::SignedOut => signed_out(&frame.t.signed_out_lead),
            Self::RejectedAddress => signed_out(&t.logout_address_rejected),
            Self::RejectedHint => signed_out(&t.logout_hint_rejected),
            Self::MissingHint => signed_out(&t.logout_hint_missing),
        };
        let status = if self == Self::Expired { StatusCode::BAD_REQUEST } else { StatusCode::OK };
        views::show(page, status, &notice)
    }
}
