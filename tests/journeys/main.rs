//! Journeys. Each follows one user through a whole job, by the steps of a document.

mod api_reference;
mod b2b_application;
mod colleague;
mod deployment;
mod embedded_product;
mod employee;
mod enterprise_customer;
mod moving_in;
mod production;
mod stolen_disk;
