//! Tests of the public interface. The program `xmlsec1` signs and encrypts their documents.

mod application_requests;
mod attacks;
mod attributes;
mod conditions;
mod connection;
mod dialects;
mod encryption;
mod identity_provider;
mod metadata;
mod provider;
mod service_provider;
mod signatures;
mod structure;
