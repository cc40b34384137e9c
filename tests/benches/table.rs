//! The printed table in Markdown.

use std::fmt::Display;

/// Lines in the order of measurement.
#[derive(Debug, Default)]
pub struct Table {
    /// Name of the current row on the command line.
    row: String,
    lines: Vec<String>,
}

impl Table {
    /// Sets the name of the row to which the next lines belong.
    pub fn begin(&mut self, row: &str) {
        self.row = row.into();
    }

    /// Adds a line: description, result, reference, ratio, target.
    pub fn add(
        &mut self,
        work: &str,
        ours: String,
        reference: String,
        ratio: String,
        target: &str,
    ) {
        let row = format!("`{}`", self.row);
        let line = [row.as_str(), work, &ours, &reference, &ratio, target];
        let line = format!("| {} |", line.map(separate_thousands).join(" | "));
        // The whole table follows at the end, unless a later row fails.
        eprintln!("{line}");
        self.lines.push(line);
    }

    /// Adds a line for work that the measured program does not offer.
    pub fn add_absent(&mut self, work: &str) {
        self.add(work, "absent".into(), "–".into(), "–".into(), "–");
    }

    /// Adds a line that compares the CPU time of a request at two sizes. Each round consists of the microseconds at the
    /// large size and at the small one.
    pub fn add_costs(
        &mut self,
        work: &str,
        rounds: impl Iterator<Item = (f64, f64)>,
        small_size: impl Display,
        target: &str,
    ) {
        let (large, small): (Vec<f64>, Vec<f64>) = rounds.unzip();
        let ratios: Vec<f64> =
            large.iter().zip(&small).map(|(large, small)| large / small).collect();
        let ours = format!("{:.0} µs CPU each", median(large));
        let theirs = format!("{:.0} µs CPU each at {small_size}", median(small));
        self.add(work, ours, theirs, spread(&ratios), target);
    }

    /// Prints the table to standard output.
    pub fn print(&self) {
        println!("| row | work | Janua | reference in the same run | ratio | target |");
        println!("|---|---|---|---|---|---|");
        for line in &self.lines {
            println!("{line}");
        }
    }
}

/// Separates the thousands of numbers with five or more digits.
fn separate_thousands(text: &str) -> String {
    let mut separated = String::new();
    let mut before = 0;
    for (index, character) in text.char_indices() {
        let after = text[index..].bytes().take_while(u8::is_ascii_digit).count();
        if before > 0 && after > 0 && after.is_multiple_of(3) && before + after > 4 {
            separated.push(',');
        }
        separated.push(character);
        before = if after > 0 { before + 1 } else { 0 };
    }
    separated
}

/// Returns the median.
pub fn median(mut figures: Vec<f64>) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures.get(figures.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Formats the median with the lowest and the highest round, which show the noise.
pub fn spread(figures: &[f64]) -> String {
    let min = figures.iter().copied().fold(f64::INFINITY, f64::min);
    let max = figures.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    format!("{:.2} ({min:.2}–{max:.2})", median(figures.to_vec()))
}
