//! Output and keyboard input of the demo: a terminal view, or JSON lines.

use std::future::pending;
use std::io::{self, IsTerminal};

use crossterm::event::{
    Event as TerminalEvent, EventStream, KeyCode, KeyEvent, KeyEventKind, KeyModifiers,
};
use futures::StreamExt;
use ratatui::DefaultTerminal;
use serde::Serialize;

use super::state::{Phase, State};
use super::view;
use crate::failure::{Failure, failed};
use crate::output::print;

/// An action that a key triggers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Select this node.
    Choose(usize),
    /// Select the previous node.
    ChoosePrevious,
    /// Select the next node.
    ChooseNext,
    /// Kill the selected node, or restart it.
    KillOrRestart,
    /// Suspend the selected node, or resume it.
    StopOrContinue,
    /// End the demo.
    Quit,
}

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

    /// Waits for the next key that triggers an action.
    pub async fn next_action(&mut self) -> Action {
        match self {
            Self::Screen(screen) => screen.next_action().await,
            Self::Lines => pending().await,
        }
    }
}

impl Screen {
    async fn next_action(&mut self) -> Action {
        loop {
            match self.keys.next().await {
                Some(Ok(TerminalEvent::Key(key))) if key.kind == KeyEventKind::Press => {
                    if let Some(action) = action_for(key) {
                        return action;
                    }
                }
                Some(Ok(_)) => {}
                // The terminal was closed.
                Some(Err(_)) | None => return Action::Quit,
            }
        }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

fn action_for(key: KeyEvent) -> Option<Action> {
    if key.modifiers.contains(KeyModifiers::CONTROL) {
        // In raw mode, Ctrl-C is a key event instead of a signal.
        return (key.code == KeyCode::Char('c')).then_some(Action::Quit);
    }
    match key.code {
        KeyCode::Char('q') | KeyCode::Esc => Some(Action::Quit),
        KeyCode::Char('k') => Some(Action::KillOrRestart),
        KeyCode::Char('s') => Some(Action::StopOrContinue),
        KeyCode::Up | KeyCode::Left => Some(Action::ChoosePrevious),
        KeyCode::Down | KeyCode::Right => Some(Action::ChooseNext),
        KeyCode::Char(digit) => {
            let number = digit.to_digit(10)?.checked_sub(1)?;
            usize::try_from(number).ok().map(Action::Choose)
        }
        _ => None,
    }
}

fn unusable(error: io::Error) -> Failure {
    failed(format!("the terminal cannot be used: {error} (--json needs none)"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_triggers_its_action() {
        let plain = |code| action_for(KeyEvent::new(code, KeyModifiers::NONE));
        assert_eq!(plain(KeyCode::Char('1')), Some(Action::Choose(0)));
        assert_eq!(plain(KeyCode::Char('k')), Some(Action::KillOrRestart));
        assert_eq!(plain(KeyCode::Char('s')), Some(Action::StopOrContinue));
        assert_eq!(plain(KeyCode::Char('q')), Some(Action::Quit));
        assert_eq!(plain(KeyCode::Char('0')), None);
        let control = |code| action_for(KeyEvent::new(code, KeyModifiers::CONTROL));
        assert_eq!(control(KeyCode::Char('c')), Some(Action::Quit));
        assert_eq!(control(KeyCode::Char('k')), None);
    }
}
