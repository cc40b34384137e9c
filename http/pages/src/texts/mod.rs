//! Texts of the hosted pages. Each language is one value of [`Texts`], so the compiler finds
//! missing texts.

mod en;
mod es;

use janua_http::language::Language;

impl Texts {
    /// Returns the texts in a language.
    pub const fn of(language: Language) -> &'static Self {
        match language {
            Language::English => &en::TEXTS,
            Language::Spanish => &es::TEXTS,
        }
    }
}

/// Declares the texts of the pages. All are plain text, and the templates escape them.
macro_rules! texts {
    ($($name:ident)*) => {
        /// The texts of one language, with the placeholders `{brand}`, `{email}`, `{provider}` and
        /// `{number}`.
        pub struct Texts {
            $(pub $name: &'static str,)*
        }

        #[cfg(test)]
        impl Texts {
            fn all(&self) -> Vec<(&'static str, &'static str)> {
                vec![$((stringify!($name), self.$name),)*]
            }
        }
    };
}

texts! {
    language error_prefix back continue_ cancel
    email password new_password first_name last_name optional show_password
    sign_in sign_in_title sign_in_lead sign_in_continue no_account forgot_password other_ways
    passkey_sign_in passkey_failed passkey_cancelled provider_sign_in
    sign_up sign_up_title have_account password_hint closed_title closed_lead
    magic_link_ask magic_link_title magic_link_lead magic_link_send magic_link_confirm_title
    magic_link_confirm_lead magic_link_confirm
    mail_sent_title mail_sent_lead mail_sent_hint
    forgot_title forgot_lead forgot_send
    reset_title reset_lead reset_submit reset_done_title reset_done_lead
    password_title password_lead password_removed password_later
    verify_title verify_lead verify_submit verified_title verified_lead
    change_title change_lead change_submit changed_title changed_lead
    change_sign_in change_other_account change_not_you
    undo_title undo_lead undo_submit undone_title undone_lead
    check_mail_title check_mail_lead
    mfa_title mfa_totp_lead mfa_totp mfa_backup_lead mfa_backup mfa_passkey_lead mfa_passkey
    mfa_use_totp mfa_use_backup mfa_use_passkey mfa_submit mfa_expired_title mfa_expired_lead
    mfa_disown_title mfa_disown_lead mfa_disown
    passkeys_title passkeys_lead passkey_add passkey_added passkey_unsupported
    passkey_list passkey_none
    link_title link_lead link_required_title link_required_lead link_done provider_denied
    provider_failed provider_taken departing_title departing_lead
    restricted_title restricted_lead restricted_open
    account_title account_lead account_application account_sessions this_device unknown_device
    application_session
    last_active end_session end_others session_ended sign_out signed_out_title signed_out_lead
    leaving_title leaving_lead
    token_missing_title token_missing_lead
    invitation_title invitation_lead invitation_accept invitation_register invitation_register_lead
    invitation_has_account invitation_other_account invitation_sso invitation_done
    invitation_ended_title invitation_ended_lead role_owner role_admin role_member role_viewer
    organizations_title organizations_none organization_members organization_current
    organization_select organization_selected organization_leave organization_leave_lead
    organization_leave_now organization_left saved organization_settings members_title
    members_search members_find members_you members_change members_remove next_page
    invitations_title invitation_expires invitation_resend invitation_revoke invite_title
    invite_message invite role roles_title role_new role_edit role_description role_permissions
    role_permissions_hint role_permissions_invalid role_known role_delete name save settings_locked
    settings_domains settings_domains_hint settings_ranges settings_ranges_hint
    settings_range_invalid settings_timeout settings_timeout_hint settings_timeout_invalid
    settings_mfa settings_sso settings_connect settings_connect_lead settings_connect_submit
    settings_connect_once
    setup_title setup_lead setup_changed setup_domains setup_domains_lead setup_domain setup_domain_add
    setup_txt_name setup_txt_value setup_check setup_remove setup_verified
    setup_provider setup_provider_lead setup_callback setup_issuer setup_issuer_hint setup_client_id
    setup_client_secret setup_secret_kept setup_save
    setup_groups_claim setup_groups_claim_hint setup_groups_claim_invalid setup_jit setup_jit_on setup_jit_off
    setup_scim setup_scim_lead setup_scim_once setup_scim_url setup_scim_token setup_scim_issue
    setup_scim_requests setup_scim_no_request
    setup_test setup_test_lead setup_test_start setup_test_accepted setup_test_address setup_test_failed
    setup_finish setup_finish_lead setup_finish_untested
    setup_done_title setup_done_lead setup_saved_title setup_saved_lead setup_ended_title setup_ended_lead
    setup_required setup_domain_invalid setup_issuer_invalid address_rejected
    current_password phone sign_in_again password_change_title password_change_lead password_wrong
    passkey_used app_title app_lead app_enroll app_scan app_qr app_secret app_open app_on app_code
    app_renew app_remove backup_codes_title backup_codes_lead identities_title identities_lead
    identities_none identity_unlink profile_title email_change email_pending email_sent email_send phone_hint
    phone_invalid phone_verify phone_send phone_sent avatar avatar_invalid data_title data_lead data_download delete_title
    delete_lead delete_confirm delete_unconfirmed deleted_title organization_new organization_delete
    organization_delete_lead organization_deleted member_permissions member_roles member_transfer
    member_transfer_lead role_add
    problem_title stale_form not_found unavailable broken bad_request
    fault_summary email_invalid email_missing password_missing password_short password_long
    password_guessable name_invalid credentials_hidden code_missing codes_locked not_allowed
    start_again
}

/// Replaces a placeholder in a text.
pub fn fill(text: &str, name: &str, value: &str) -> String {
    text.replace(&format!("{{{name}}}"), value)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the names of the placeholders.
    fn names(text: &str) -> Vec<&str> {
        let mut names: Vec<_> =
            text.split('{').skip(1).filter_map(|rest| rest.split('}').next()).collect();
        names.sort_unstable();
        names
    }

    #[test]
    fn every_language_has_the_same_placeholders() {
        let [english, spanish] = Language::ALL.map(|language| Texts::of(language).all());
        for ((name, english), (_, spanish)) in english.into_iter().zip(spanish) {
            assert!(!english.is_empty() && !spanish.is_empty(), "{name}");
            assert_eq!(names(english), names(spanish), "{name}");
        }
    }
}
