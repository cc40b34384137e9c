//! Messages, metadata and signatures of SAML 2.0, without state or I/O.
