//! The hosted pages, in a real browser and as a browser without scripts.

mod accessibility;
mod account;
mod appearance;
mod console;
mod developers;
mod failures;
mod forms;
mod invitations;
mod journeys;
mod mail;
mod member_limit;
mod one_login;
mod openid_clients;
mod organizations;
mod other_browser;
mod ownership;
mod passkeys;
mod policy;
mod providers;
mod saml;
mod second_factor;
mod setup;
mod tabs;
mod verified_email;
