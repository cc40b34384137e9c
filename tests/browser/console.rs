//! The admin console. Each test runs a script of `tests/peers/console`, which starts its own nodes and Chromium.

use janua_tests::ldap::{PASSWORD, Slapd, user_dn};
use janua_tests::requirements::{Requirement, require};
use janua_tests::script;

fn pass(file: &str) {
    require(Requirement::Chromium);
    script::pass("console", file);
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn the_sources_are_formatted_translated_and_small() {
    pass("sources.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn a_newcomer_reaches_a_working_login() {
    pass("journey.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn the_documentation_is_searchable_and_accessible() {
    pass("documentation.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn the_interactive_reference_sends_requests_and_is_accessible() {
    pass("interactive-reference.test.mjs");
}

#[test]
#[ignore = "needs Node.js"]
fn the_search_of_the_documentation_answers_questions() {
    script::pass("console", "search.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn a_dev_server_opens_signed_in() {
    pass("dev-server.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn every_page_is_accessible_in_every_state() {
    pass("pages.test.mjs");
}

#[test]
#[ignore = "needs Chromium, curl and Node.js"]
fn forms_keep_their_input_and_take_effect_once() {
    require(Requirement::Curl);
    pass("forms.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn no_form_undoes_the_change_of_a_colleague() {
    pass("colleagues.test.mjs");
}

#[test]
#[ignore = "needs Chromium, Node.js and Python"]
fn the_console_reports_only_what_has_happened() {
    require(Requirement::Pip);
    pass("reports.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn an_old_login_is_confirmed_in_a_dialog() {
    pass("confirmation.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn every_page_performs_its_actions() {
    pass("actions.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn each_writable_field_has_a_form_or_a_reason() {
    pass("fields.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn an_administrator_sets_the_policy_by_clicking() {
    pass("policy.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn an_application_is_connected_restricted_and_impersonated_by_clicking() {
    pass("applications.test.mjs");
}

#[test]
#[ignore = "needs Chromium, curl and Node.js"]
fn a_saml_application_is_connected_by_clicking() {
    require(Requirement::Curl);
    pass("saml.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn managed_resources_and_settings_name_their_source() {
    pass("managed.test.mjs");
}

#[test]
#[ignore = "needs Chromium, Node.js and Python"]
fn mail_and_texts_are_set_up_by_clicking() {
    require(Requirement::Pip);
    pass("mail.test.mjs");
}

#[tokio::test]
#[ignore = "needs Chromium, Node.js and slapd"]
async fn ldap_is_connected_by_clicking_and_signs_a_user_in() {
    require(Requirement::Chromium);
    let slapd = Slapd::start().await;
    (0..12).for_each(|number| slapd.add_user(&format!("user{number}")));
    slapd.add_user("ada");
    slapd.add_group("engineers", &[user_dn("ada")]);
    script::pass_with("console", "ldap.test.mjs", &[&slapd.connection().to_string(), PASSWORD]);
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn the_console_reports_lost_nodes_and_recovers() {
    pass("cluster.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn each_hosted_flow_survives_a_reload_and_the_back_button() {
    pass("hosted-flows.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn a_stylesheet_restyles_the_hosted_pages_by_their_documented_names() {
    pass("looks.test.mjs");
}

#[test]
#[ignore = "needs Chromium and Node.js"]
fn a_photo_becomes_the_avatar_in_an_application() {
    pass("pictures.test.mjs");
}
