//! Texts of the hosted pages. Each language is one value of [`Texts`], so the compiler finds
//! missing texts.

mod en;
mod es;

use janua_http::language::Language;

/// Declares the table of texts. All texts are plain, and the templates escape them.
macro_rules! texts {
    ($($name:ident)*) => {
        /// The texts of one language, with placeholders such as `{brand}` and `{email}`.
        pub struct Texts {
            $(pub $name: &'static str,)*
        }

        impl Texts {
            /// Returns the texts in a language.
            pub const fn of(language: Language) -> &'static Self {
                match language {
                    Language::English => &en::TEXTS,
                    Language::Spanish => &es::TEXTS,
                }
            }

            #[cfg(test)]
            fn all(&self) -> Vec<(&'static str, &'static str)> {
                vec![$((stringify!($name), self.$name),)*]
            }
        }
    };
}

texts! {
    language error_prefix back continue_ cancel skip or and edit remove copy copied actions
    verified unverified terms privacy agreement agreement_terms agreement_privacy email password
    new_password current_password first_name last_name phone optional show_password sign_in
    sign_in_title sign_in_lead sign_in_continue sign_in_again no_account forgot_password other_ways
    sign_in_receiver passkey_sign_in passkey_failed passkey_cancelled passkey_unlisted provider_sign_in sign_up
    sign_up_title have_account password_hint closed_title closed_lead magic_link_ask
    magic_link_title magic_link_lead magic_link_send magic_link_confirm_title
    magic_link_confirm_lead magic_link_confirm_target
    magic_link_confirm mail_sent_title mail_sent_lead mail_sent_hint
    forgot_title forgot_lead forgot_send reset_title reset_lead reset_submit reset_done_title
    reset_done_lead password_title password_lead password_removed password_later
    password_change_title password_change_lead password_wrong password_summary password_changed
    verify_title verify_lead verify_password_lead verify_browser_lead verify_not_you verify_submit
    verified_title verified_lead change_title change_lead change_sign_in change_other_account
    change_not_you change_submit changed_title changed_lead undo_title undo_lead undo_submit
    undone_title undone_lead check_mail_title check_mail_lead mfa_title mfa_totp_lead mfa_totp
    mfa_backup_lead mfa_backup mfa_passkey_lead mfa_passkey mfa_use_totp mfa_use_backup
    mfa_use_passkey mfa_submit mfa_disown_title mfa_disown_lead mfa_disown mfa_expired_title
    mfa_expired_lead passkeys_title passkeys_lead passkeys_summary passkey_count passkey_renamed
    passkey_removed passkey_add passkey_added passkey_unsupported passkey_list passkey_none
    passkey_created passkey_used app_summary app_heading app_title app_lead app_enroll app_scan
    app_qr app_secret app_open app_on app_code app_renew app_remove app_removed backup_codes_title
    backup_codes_lead link_title link_lead link_required_title link_required_lead link_done
    provider_denied provider_failed provider_taken identities_title identities_lead identities_none
    identity_count identity_linked identity_unlinked identity_unlink departing_title departing_lead
    account_overview account_security application_back state_set state_on state_off
    restricted_title restricted_lead restricted_open account_title account_lead account_application
    profile_title profile_lead profile_details profile_details_lead profile_edit profile_saved
    email_lead email_new email_change email_unchanged email_pending email_sent email_send
    phone_hint avatar avatar_invalid phone_verify_lead phone_verified phone_invalid phone_verify
    phone_send phone_sent data_title data_summary data_export data_lead data_download delete_title
    delete_lead delete_confirm delete_unconfirmed deleted_title account_sessions session_direct
    session_created this_device unknown_device application_session last_active end_session
    end_others session_ended sessions_ended sign_out signed_out_title signed_out_lead leaving_title
    leaving_lead token_missing_title token_missing_lead invitation_sender invitation_sent
    invitation_revoked invitation_title invitation_lead invitation_accept invitation_register
    invitation_register_lead invitation_has_account invitation_other_account invitation_sso
    invitation_done invitation_ended_title invitation_ended_lead role_owner role_admin role_member
    role_viewer organizations_title organizations_lead organizations_none organization_members
    organization_current organization_select organization_selected organization_open
    organization_leave organization_leave_lead organization_leave_now organization_left
    organization_new organization_new_lead organization_created organization_delete
    organization_delete_lead organization_deleted danger_zone organization_settings members_title
    members_search members_no_match members_hidden members_find members_you members_remove
    member_remove_lead member_removed member_joined member_suspended member_saved
    member_role_assigned member_role_unassigned member_permissions member_roles member_transfer
    member_transferred member_transfer_lead role_add role_assigned next_page invitations_title
    invitation_expires invitation_resend organization invitation_revoke invite_title invite_lead
    invite_message invite roles_hidden role roles_title role_new role_edit role_description
    role_permissions role_permission_count role_permissions_hint role_permissions_invalid
    permission_resources permission_actions role_delete role_system role_everything role_created
    role_saved role_deleted name save settings_lead settings_saved settings_locked settings_domains
    settings_owner_only settings_directory
    settings_domains_hint settings_ranges settings_ranges_hint settings_range_invalid
    settings_timeout settings_timeout_hint settings_timeout_invalid settings_mfa settings_sso
    settings_connect settings_connect_lead settings_connect_submit settings_connect_link
    connection_on connection_off connection_unavailable connection_expiring connection_expired
    connection_failure setup_metadata_invalid
    settings_connect_open settings_connect_once setup_groups_claim_invalid setup_done_title
    setup_done_lead setup_saved_title setup_saved_lead setup_directory_lead
    setup_required setup_domain_invalid setup_issuer_invalid address_rejected problem_title
    stale_form not_found not_found_title unavailable broken unlisted_title unlisted_lead
    unlisted_hint bad_request fault_summary email_invalid email_missing password_missing
    password_short password_long password_guessable name_invalid credentials_hidden code_missing
    codes_locked not_allowed start_again
}

/// Inserts a number into a text of the form `singular|plural`.
pub fn count(text: &str, number: usize) -> String {
    let (singular, plural) = text.split_once('|').unwrap_or((text, text));
    fill(if number == 1 { singular } else { plural }, "number", &number.to_string())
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
