//! Tests of the records and commands.
