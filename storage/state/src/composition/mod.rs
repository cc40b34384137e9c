//! The top floor: the list of capabilities, and the state machine that runs their commands.

pub mod state_machine;
