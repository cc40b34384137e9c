//! Rules for every declared endpoint, and for the layout of the repository.

mod access;
mod admission;
mod asvs;
mod bodies;
mod ci;
mod command_line;
mod configuration_examples;
mod confirmations;
mod crates;
mod documents;
mod errors;
mod events;
mod generated_pages;
mod layers;
mod layout;
mod links;
mod long_runs;
mod members;
mod openapi;
mod readme;
mod records;
mod reference;
mod release;
mod settings;
mod tenants;
mod urls;
