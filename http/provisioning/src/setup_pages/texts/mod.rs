//! Texts of the setup page.

mod en;
mod es;

use janua_http::language::Language;

/// Declares the table of texts. All texts are plain, and the templates escape them.
macro_rules! texts {
    ($($name:ident)*) => {
        /// The texts of one language. Instructions have one step on each line.
        pub struct SetupTexts {
            $(pub $name: &'static str,)*
        }

        impl SetupTexts {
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
    title lead progress complete step_domain step_provider step_directory step_test instructions
    other succeeded failed domain domain_lead domain_label domain_further domain_add domain_added
    domain_verified domain_removed txt_lead txt_name txt_value check provider provider_lead
    provider_entra provider_okta provider_google provider_other callback issuer client_id
    client_secret secret_kept groups_claim groups_claim_hint jit jit_on jit_off save
    connection_saved directory directory_lead directory_entra directory_okta directory_google
    scim_title scim_lead scim_finish directory_skip unavailable_title
    scim_once scim_url scim_token scim_issue scim_requests scim_no_request test test_lead
    test_unconnected test_without_domain test_start test_accepted test_address test_failed finish
    finish_lead finish_untested protocol_choice protocol_replaces choose_saml choose_oidc saml_lead
    saml_entra saml_okta saml_google saml_adfs saml_other sp_entity_id sp_acs sp_metadata
    metadata_url metadata_url_hint metadata_xml metadata_xml_hint test_attributes
    ended_title ended_lead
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
        let [english, spanish] = Language::ALL.map(|language| SetupTexts::of(language).all());
        for ((name, english), (_, spanish)) in english.into_iter().zip(spanish) {
            assert!(!english.is_empty() && !spanish.is_empty(), "{name}");
            assert_eq!(names(english), names(spanish), "{name}");
        }
    }
}
