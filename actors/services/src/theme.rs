//! Accessible variants of a tenant's colour, for text and links in light and dark mode. WCAG 2.2
//! §1.4.3 requires a contrast of 4.5 to 1.

use std::fmt;

/// Minimum contrast of text.
const ENOUGH: f64 = 4.5;

/// The backgrounds in `pages.css` on which links are hardest to read: one for light mode, one for dark mode.
const PAPER: Colour = Colour(0xee, 0xf0, 0xf3);
const NIGHT: Colour = Colour(0x26, 0x2a, 0x33);

/// Text colours of buttons.
const WHITE: Colour = Colour(0xff, 0xff, 0xff);
const INK: Colour = Colour(0, 0, 0);

/// An sRGB colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Colour(u8, u8, u8);

impl Colour {
    /// Default colour of a tenant. `pages.css` has the same value.
    pub const DEFAULT: Self = Self(0x2f, 0x5b, 0xd8);

    /// Parses a colour from six hexadecimal digits.
    pub fn of_digits(digits: &str) -> Option<Self> {
        let formed = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        let number = u32::from_str_radix(digits, 16).ok().filter(|_| formed)?;
        let [_, red, green, blue] = number.to_be_bytes();
        Some(Self(red, green, blue))
    }

    /// Returns the relative luminance (WCAG 2.2, "relative luminance").
    fn luminance(self) -> f64 {
        let linear = |channel: u8| {
            let value = f64::from(channel) / 255.0;
            if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        };
        0.2126 * linear(self.0) + 0.7152 * linear(self.1) + 0.0722 * linear(self.2)
    }

    /// Returns the contrast ratio of two colours, from 1 to 21.
    fn contrast(self, other: Self) -> f64 {
        let one = self.luminance();
        let two = other.luminance();
        (one.max(two) + 0.05) / (one.min(two) + 0.05)
    }

    fn mixed(self, other: Self, share: f64) -> Self {
        let mix = |from: u8, to: u8| {
            (f64::from(from) + (f64::from(to) - f64::from(from)) * share).round() as u8
        };
        Self(mix(self.0, other.0), mix(self.1, other.1), mix(self.2, other.2))
    }

    /// Returns the colour if it is readable on `ground`. Otherwise mixes in just enough of
    /// `towards` to make it readable.
    fn readable_on(self, ground: Self, towards: Self) -> Self {
        let shades = (0..=50).map(|step| self.mixed(towards, f64::from(step) / 50.0));
        shades.into_iter().find(|shade| shade.contrast(ground) >= ENOUGH).unwrap_or(towards)
    }

    /// Returns a readable text colour for this background.
    pub fn ink(self) -> Self {
        if self.contrast(WHITE) >= ENOUGH { WHITE } else { INK }
    }

    /// Returns the CSS value for links, which is readable in light and in dark mode.
    pub fn link(self) -> String {
        format!("light-dark({},{})", self.readable_on(PAPER, INK), self.readable_on(NIGHT, WHITE))
    }

    /// Returns the style sheet that applies the colour to the pages. The properties of the product's own stylesheet
    /// take precedence.
    pub fn style_sheet(self) -> String {
        format!(
            ":root{{--accent:var(--janua-accent,{self});--on-accent:var(--janua-on-accent,{});\
             --link:var(--janua-link,var(--janua-accent,{}))}}\n",
            self.ink(),
            self.link()
        )
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{:02x}{:02x}{:02x}", self.0, self.1, self.2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_readable_on_every_colour() {
        for digits in
            ["000000", "ffffff", "ffff00", "ff0000", "808080", "2f5bd8", "777777", "00ff00"]
        {
            let colour = Colour::of_digits(digits).unwrap();
            assert!(colour.contrast(colour.ink()) >= ENOUGH, "{digits}");
            assert!(colour.readable_on(PAPER, INK).contrast(PAPER) >= ENOUGH, "{digits}");
            assert!(colour.readable_on(NIGHT, WHITE).contrast(NIGHT) >= ENOUGH, "{digits}");
        }
    }

    #[test]
    fn black_on_white_is_twenty_one_to_one() {
        assert!((Colour(0, 0, 0).contrast(WHITE) - 21.0).abs() < 1e-9);
    }

    #[test]
    fn a_readable_colour_remains_unchanged() {
        let blue = Colour::of_digits("2f5bd8").unwrap();
        assert_eq!(blue.ink(), WHITE);
        assert!(blue.link().starts_with("light-dark(#2f5bd8,"));
        assert!(blue.style_sheet().starts_with(":root{--accent:var(--janua-accent,#2f5bd8);"));
        assert_eq!(Colour::of_digits("2f5bd"), None);
        assert_eq!(Colour::of_digits("+f5bd8"), None);
    }
}
