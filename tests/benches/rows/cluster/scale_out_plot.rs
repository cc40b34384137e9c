//! The plot of the row `scale-out`, as SVG.

use super::scale_out::SIZES;

/// Size of the area of the curves in one panel, and the distance between two panels.
const WIDTH: f64 = 140.0;
const HEIGHT: f64 = 200.0;
const GAP: f64 = 55.0;
const COLORS: [&str; 2] = ["#0072b2", "#d55e00"];

/// One measurement at all sizes.
pub struct Curve {
    /// Title of its panel.
    pub title: &'static str,
    /// Its name in the legend.
    pub setting: String,
    /// Capacity at each size, relative to the smallest.
    pub ratios: [f64; 3],
}

/// Draws a panel for each title, and in it a curve for each setting. The curves are grouped by their setting.
pub fn render(curves: &[Curve]) -> String {
    let top = curves.iter().flat_map(|curve| curve.ratios).fold(3.0, f64::max).ceil();
    let x = |panel: usize, size: usize| (WIDTH + GAP) * panel as f64 + WIDTH * size as f64 / 2.0;
    let y = |ratio: f64| HEIGHT * (1.0 - ratio / top);
    let mut svg = vec![
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="-45 -60 810 295" font-family="sans-serif" font-size="12">"#.to_owned(),
        r#"<rect x="-45" y="-60" width="810" height="295" fill="white"/>"#.to_owned(),
        r#"<text y="-40">Capacity, relative to three nodes</text>"#.to_owned(),
    ];
    let settings = Vec::from_iter(curves.chunk_by(|one, next| one.setting == next.setting));
    for ratio in 0..=top as u32 {
        let y = y(ratio.into());
        let lines = (0..settings[0].len()).map(|panel| format!("M{} {y:.0}h{WIDTH}", x(panel, 0)));
        svg.push(format!(r#"<path d="{}" stroke="gainsboro"/>"#, String::from_iter(lines)));
        svg.push(format!(r#"<text x="-10" y="{y:.0}" dy="4" text-anchor="end">{ratio}×</text>"#));
    }
    for (panel, Curve { title, .. }) in settings[0].iter().enumerate() {
        svg.push(format!(
            r#"<text x="{}" y="-12" text-anchor="middle">{title}</text>"#,
            x(panel, 1)
        ));
        for (size, nodes) in SIZES.iter().enumerate() {
            let x = x(panel, size);
            svg.push(format!(
                r#"<text x="{x}" y="{HEIGHT}" dy="20" text-anchor="middle">{nodes} nodes</text>"#
            ));
        }
    }
    for (index, (curves, color)) in settings.into_iter().zip(COLORS).enumerate() {
        let left = x(2 + index, 0);
        let setting = &curves[0].setting;
        svg.push(format!(r#"<text x="{left}" y="-40" fill="{color}">■ {setting}</text>"#));
        for (panel, curve) in curves.iter().enumerate() {
            let point = |size| format!("{},{:.1}", x(panel, size), y(curve.ratios[size]));
            let points = [0, 1, 2].map(point).join(" ");
            svg.push(format!(
                r#"<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2"/>"#
            ));
        }
    }
    svg.join("\n") + "\n</svg>\n"
}
