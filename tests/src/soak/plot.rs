//! The plot of a soak test, as SVG.

use super::{SERIES, Sample, max};

/// Size of the area of the curves.
const WIDTH: f64 = 700.0;
const HEIGHT: f64 = 280.0;
const COLORS: [&str; 4] = ["#d55e00", "#999999", "#0072b2", "#009e73"];

/// Draws one curve for each series.
pub fn render(samples: &[Sample]) -> String {
    let highest = SERIES.iter().map(|(_, of)| max(samples, *of)).fold(1.0, f64::max);
    let top = (highest / 50.0).ceil() * 50.0;
    let x = |day: usize| WIDTH * day as f64 / samples.len() as f64;
    let y = |size: f64| HEIGHT * (1.0 - size / top);
    let mut svg = vec![
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="-70 -45 800 360" font-family="sans-serif" font-size="13">"#.to_owned(),
        r#"<rect x="-70" y="-45" width="800" height="360" fill="white"/>"#.to_owned(),
    ];
    for size in (0..=5).map(|line| top * f64::from(line) / 5.0) {
        let y = y(size);
        svg.push(format!(r#"<path d="M0 {y:.0}H{WIDTH}" stroke="gainsboro"/>"#));
        svg.push(format!(r#"<text x="-8" y="{y:.0}" dy="4" text-anchor="end">{size} MB</text>"#));
    }
    for day in (0..=samples.len()).step_by(samples.len().div_ceil(300) * 30) {
        let x = x(day);
        svg.push(format!(
            r#"<text x="{x:.0}" y="{HEIGHT}" dy="22" text-anchor="middle">day {day}</text>"#
        ));
    }
    for (index, ((name, of), color)) in SERIES.iter().zip(COLORS).enumerate() {
        let points =
            (1..).zip(samples).map(|(day, sample)| format!("{:.1},{:.1}", x(day), y(of(sample))));
        let points = points.collect::<Vec<_>>().join(" ");
        svg.push(format!(
            r#"<polyline points="{points}" fill="none" stroke="{color}" stroke-width="1.5"/>"#
        ));
        svg.push(format!(r#"<text x="{}" y="-20" fill="{color}">■ {name}</text>"#, index * 175));
    }
    svg.join("\n") + "\n</svg>\n"
}
