//! Output and keyboard input of the demo: a terminal view, or JSON lines.

use std::future::pending;
use std::io::{self, IsTerminal};

use crossterm::event::{Event as TerminalEvent, EventStream, KeyCode, KeyEventKind, KeyModifiers};
use futures::StreamExt;
use ratatui::DefaultTerminal;
use serde::Serialize;

use super::state::{Phase, State};
use super::view;
use crate::failure::{Failure, failed};
use crate::output::print;

/// The output of the demo.
pub enum Display {
    /// The terminal view; boxed because it contains two screen buffers.
    Screen(Box<Screen>),
    /// One JSON object per second.
    Lines,
}

/// A terminal that is restored on drop, also after a panic.
pub struct Screen {
    terminal: DefaultTerminal,
    keys: EventStream,
}

#[derive(Serialize)]
struct Event<'a> {
    event: &'static str,
    #[serde(flatten)]
    state: &'a State,
}

impl Display {
    /// Opens the terminal view, or JSON lines if requested or without a terminal.
    pub fn open(lines: bool) -> Result<Self, Failure> {
        if lines || !io::stdin().is_terminal() || !io::stdout().is_terminal() {
            return Ok(Self::Lines);
        }
        // From here on, a panic restores the terminal before it prints its message.
        let terminal = ratatui::try_init().map_err(unusable)?;
        Ok(Self::Screen(Box::new(Screen { terminal, keys: EventStream::new() })))
    }

    /// Draws the state in the terminal view.
    pub fn draw(&mut self, state: &State) -> Result<(), Failure> {
        match self {
            Self::Screen(screen) => {
                let drawn = screen.terminal.draw(|frame| view::draw(frame, state));
                drawn.map(drop).map_err(unusable)
            }
            Self::Lines => Ok(()),
        }
    }

    /// Prints the state as a JSON line.
    pub fn print_line(&self, state: &State) -> Result<(), Failure> {
        match self {
            Self::Screen(_) => Ok(()),
            Self::Lines => {
                let event = if state.phase == Phase::Ended { "ended" } else { "second" };
                let line = serde_json::to_string(&Event { event, state }).map_err(failed)?;
                print(&format!("{line}\n"))
            }
        }
    }

    /// Restores the terminal and prints the result.
    pub fn close(self, state: &State) -> Result<(), Failure> {
        match self {
            Self::Lines => self.print_line(state),
            Self::Screen(screen) => {
                drop(screen);
                print(&format!("{}\n", state.summary()))
            }
        }
    }

    /// Waits for the next key. Ctrl-C and a closed terminal count as Escape.
    pub async fn next_key(&mut self) -> KeyCode {
        let Self::Screen(screen) = self else { return pending().await };
        while let Some(Ok(event)) = screen.keys.next().await {
            if let TerminalEvent::Key(key) = event
                && key.kind == KeyEventKind::Press
            {
                if !key.modifiers.contains(KeyModifiers::CONTROL) {
                    return key.code;
                } else if key.code == KeyCode::Char('c') {
                    // In raw mode, Ctrl-C is a key event instead of a signal.
                    break;
                }
            }
        }
        KeyCode::Esc
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

fn unusable(error: io::Error) -> Failure {
    failed(format!("the terminal cannot be used: {error} (--json needs none)"))
}
