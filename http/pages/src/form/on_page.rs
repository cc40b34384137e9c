//! The parts of a page that keep the visitor where she is: the targets of its forms, the links that return to it, and the
//! input of a refused form.

use std::collections::BTreeMap;

use http::HeaderMap;
use janua_http::app::App;
use serde::de::DeserializeOwned;

use super::VALUES;
use super::address::{CONFIRMED, REFUSED, target, with_query};
use super::refusal::Refusal;
use crate::form_errors::FormErrors;
use crate::frame::Frame;
use crate::hosted_flow::{HostedFlow, parameter};
use crate::texts::Texts;
use crate::{sign_in, step_up};

/// An entry of the language menu.
#[derive(Debug)]
pub struct Language<'a> {
    /// BCP 47 tag of the language.
    pub tag: &'a str,
    /// Name of the language in the language itself.
    pub name: &'a str,
    /// Address of the page in this language.
    pub address: String,
    /// True for the language of the current page.
    pub is_chosen: bool,
}

impl Frame {
    /// Returns the address of the page. One that has none stands for the login page.
    pub fn address(&self) -> String {
        self.address_with("")
    }

    /// Returns the address of the page with further parameters.
    pub fn address_with(&self, parameters: &str) -> String {
        let address = self.flow.with(self.path.unwrap_or(sign_in::PATH), &self.own_parameters);
        with_query(&address, parameters)
    }

    /// Returns the target of a form that is sent to a path.
    pub fn action(&self, path: &str) -> String {
        self.action_in(&self.flow, path)
    }

    /// Returns the target of a form that continues another flow.
    pub fn action_in(&self, flow: &HostedFlow, path: &str) -> String {
        let action = target(&flow.to(path), &self.address());
        match &self.form_errors.question {
            Some(question) => with_query(&action, &format!("{CONFIRMED}={}", question.mark)),
            None => action,
        }
    }

    /// Returns the entries of the language menu.
    pub fn languages(&self) -> Vec<Language<'_>> {
        let refusal = self.refusal.as_ref().map(Refusal::parameter).unwrap_or_default();
        let page = with_query(&self.own_address().unwrap_or_default(), &refusal);
        let languages = self.catalogue.languages().iter().map(|texts| Language {
            tag: &texts.tag,
            name: &texts.language_name,
            address: self.flow.in_language(&page, &texts.tag),
            is_chosen: texts.tag == self.t.tag,
        });
        languages.collect()
    }

    /// Returns the address of the login page that explains the need for a recent login, and returns to this page.
    pub fn sign_in_again(&self) -> String {
        HostedFlow { return_page: self.own_address(), ..self.flow.clone() }.to(sign_in::PATH)
    }

    /// Returns the address of the page that asks for a factor, and returns to this page. It leads a user without a
    /// factor to [`Self::sign_in_again`].
    pub fn step_up(&self) -> String {
        HostedFlow { return_page: self.own_address(), ..self.flow.clone() }.to(step_up::PATH)
    }

    /// Returns the address of the page without the parameters of its flow.
    fn own_address(&self) -> Option<String> {
        self.path.map(|path| with_query(path, &self.own_parameters))
    }

    /// Adds the refusal that the query of a request names. `has_cookie` is true if the browser has sent that of forms.
    pub fn add_refusal(&mut self, app: &App, headers: &HeaderMap, query: &str, has_cookie: bool) {
        self.refusal = Refusal::of(app, headers, query);
        match &self.refusal {
            Some(refusal) => {
                self.form_errors = refusal.errors.clone().translated(self);
                let is_own = refusal.form_token.split(VALUES).next() == Some(&self.form_token);
                // A question names keys and members, which the next user of the browser must not read.
                self.form_errors.question.take_if(|_| !is_own);
                if let Some(summary) = &mut self.form_errors.summary
                    && refusal.input.is_none()
                    && is_own
                {
                    summary.extend([" ", &self.t.form_input_lost]);
                }
            }
            // A browser that blocks cookies would otherwise see the same page again, without a word.
            None if !has_cookie && parameter(query, REFUSED).is_some() => {
                self.form_errors = FormErrors::general(&self.t.form_expired);
            }
            None => {}
        }
    }

    /// Returns the texts for values to which a form is bound. They do not depend on the visitor's language.
    pub fn neutral_texts(&self) -> &Texts {
        self.catalogue.languages().first().unwrap_or(&self.t)
    }

    /// Returns the action of the refused form; empty if there is none.
    pub fn refused_action(&self) -> &str {
        self.refusal.as_ref().map_or("", |refusal| &refusal.action)
    }

    /// Returns the refused form, if the page still shows the same user and values as at that time.
    pub fn refused_form<F: DeserializeOwned>(&self) -> Option<F> {
        serde_json::to_value(self.input()?).and_then(serde_json::from_value).ok()
    }

    /// Returns a field of that form.
    pub fn refused_value(&self, name: &str) -> Option<&str> {
        self.input()?.get(name).map(String::as_str)
    }

    /// True if a form with this action, and with this value in a field, waits to be sent again.
    pub fn is_pending(&self, action: &str, subject: impl ToString) -> bool {
        let subject = subject.to_string();
        let has_subject = self.input().is_some_and(|input| input.values().any(|it| *it == subject));
        self.form_errors.is_pending && self.refused_action() == action && has_subject
    }

    /// Returns the target and the fields with which the visitor confirms the question of a refusal.
    pub fn repeated_form(&self) -> Option<(String, &BTreeMap<String, String>)> {
        Some((self.action(&self.refusal.as_ref()?.target), self.input()?))
    }

    fn input(&self) -> Option<&BTreeMap<String, String>> {
        self.refusal.as_ref().filter(|it| it.form_token == self.form_token)?.input.as_ref()
    }
}
