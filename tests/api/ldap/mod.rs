//! LDAP directories.

mod connections;
mod logins;
mod open_ldap;
mod products;
mod runs;
