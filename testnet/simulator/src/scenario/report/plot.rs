//! Plots as SVG: lines over time, and heat maps.
//!
//! Lines differ in color and in dashes, so that they can be distinguished in print and where they overlap. Each has its
//! name beside its end. The cells of a heat map have their value as a tooltip; higher values are darker.

use super::escaped;
use std::fmt::Write;

/// A line of a plot, with its name.
pub(super) struct Line {
    pub(super) name: String,
    pub(super) points: Vec<(f64, f64)>,
}

const WIDTH: f64 = 760.0;
const HEIGHT: f64 = 240.0;
/// Margins: left for numbers, right for names, top, bottom.
const ROOM: (f64, f64, f64, f64) = (70.0, 150.0, 12.0, 34.0);

/// Dark enough on white, and distinguishable for color-blind people.
const COLORS: [&str; 8] =
    ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#8a6d00", "#56b4e9", "#000000", "#7a3db8"];
const DASHES: [&str; 3] = ["", "6 3", "2 3"];

/// Lines over a common horizontal axis; empty without any point.
pub(super) fn lines(lines: &[Line], horizontal: &str) -> String {
    let all = || lines.iter().flat_map(|line| line.points.iter());
    let Some(&(first, _)) = all().next() else { return String::new() };
    let span = |values: &mut dyn Iterator<Item = f64>, start: (f64, f64)| {
        values.fold(start, |(low, high), value| (low.min(value), high.max(value)))
    };
    let x = span(&mut all().map(|point| point.0), (first, first));
    let (low, high) = span(&mut all().map(|point| point.1), (0.0, 0.0));
    let y = (low, if high > low { high } else { low + 1.0 });
    let frame = Frame { x: (x.0, if x.1 > x.0 { x.1 } else { x.0 + 1.0 }), y };
    let mut svg = frame.open(horizontal);
    let mut names_at = Vec::new();
    for (index, line) in lines.iter().enumerate().filter(|(_, line)| !line.points.is_empty()) {
        let colour = COLORS[index % COLORS.len()];
        let dash = DASHES[index % DASHES.len()];
        let points: Vec<String> = line.points.iter().map(|&point| frame.place(point)).collect();
        let _ = writeln!(
            svg,
            "<polyline fill=\"none\" stroke=\"{colour}\" stroke-width=\"1.8\" stroke-dasharray=\"{dash}\" \
             points=\"{}\"/>",
            points.join(" ")
        );
        let end = line.points.last().map_or(0.0, |last| frame.down(last.1));
        names_at.push((end, colour, line.name.as_str()));
    }
    names(&mut svg, names_at);
    svg.push_str("</svg>\n");
    svg
}

/// Writes the names of lines beside their ends. Names that are too close are moved apart: down first, then up if they
/// would leave the picture.
fn names(svg: &mut String, mut names_at: Vec<(f64, &str, &str)>) {
    const TOP: f64 = 8.0;
    const BOTTOM: f64 = HEIGHT - 8.0;
    names_at.sort_by(|a, b| a.0.total_cmp(&b.0));
    let apart = 12.0_f64.min((BOTTOM - TOP) / names_at.len().max(1) as f64);
    let mut free = TOP;
    for (y, ..) in &mut names_at {
        *y = y.max(free);
        free = *y + apart;
    }
    let mut free = BOTTOM;
    for (y, ..) in names_at.iter_mut().rev() {
        *y = y.min(free);
        free = *y - apart;
    }
    for (y, colour, name) in names_at {
        let _ = writeln!(
            svg,
            "<text x=\"{}\" y=\"{:.1}\" fill=\"{colour}\" font-size=\"11\">{}</text>",
            WIDTH - ROOM.1 + 6.0,
            y + 4.0,
            escaped(name)
        );
    }
}

/// The rectangle in which lines are drawn.
struct Frame {
    x: (f64, f64),
    y: (f64, f64),
}

impl Frame {
    fn right(&self, x: f64) -> f64 {
        ROOM.0 + (x - self.x.0) / (self.x.1 - self.x.0) * (WIDTH - ROOM.0 - ROOM.1)
    }

    fn down(&self, y: f64) -> f64 {
        HEIGHT - ROOM.3 - (y - self.y.0) / (self.y.1 - self.y.0) * (HEIGHT - ROOM.2 - ROOM.3)
    }

    fn place(&self, (x, y): (f64, f64)) -> String {
        format!("{:.1},{:.1}", self.right(x), self.down(y))
    }

    /// The head of the picture, with the axes.
    fn open(&self, horizontal: &str) -> String {
        let (left, right, bottom) = (ROOM.0, WIDTH - ROOM.1, HEIGHT - ROOM.3 + 16.0);
        let mut svg = format!(
            "<svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\" font-family=\"sans-serif\" font-size=\"11\">\n"
        );
        for step in 0..=4 {
            let value = self.y.0 + (self.y.1 - self.y.0) * f64::from(step) / 4.0;
            let (y, value) = (self.down(value), number(value));
            let (x, text_y) = (left - 6.0, y + 4.0);
            let _ = writeln!(
                svg,
                "<line x1=\"{left}\" x2=\"{right}\" y1=\"{y:.1}\" y2=\"{y:.1}\" stroke=\"#ddd\"/>\
                 <text x=\"{x}\" y=\"{text_y:.1}\" text-anchor=\"end\" fill=\"#555\">{value}</text>"
            );
        }
        let (middle, lowest) = ((left + right) / 2.0, HEIGHT - 4.0);
        for (x, y, anchor, text) in [
            (self.right(self.x.0), bottom, "start", number(self.x.0)),
            (self.right(self.x.1), bottom, "end", number(self.x.1)),
            (middle, lowest, "middle", escaped(horizontal)),
        ] {
            let _ = writeln!(
                svg,
                "<text x=\"{x:.1}\" y=\"{y}\" text-anchor=\"{anchor}\" fill=\"#555\">{text}</text>"
            );
        }
        svg
    }
}

/// A number with as many digits as an axis needs.
fn number(value: f64) -> String {
    let digits = match value.abs() {
        whole if whole.fract() < 1e-12 => 0,
        small if small < 0.01 => 6,
        small if small < 1.0 => 3,
        small if small < 100.0 => 2,
        _ => 0,
    };
    format!("{value:.digits$}")
}

/// A heat map of a matrix with values from 0 to 1; rows and columns have names.
pub(super) fn heat_map(rows: &[(String, Vec<f64>)], columns: &[String]) -> String {
    const CELL: f64 = 26.0;
    const LEFT: f64 = 130.0;
    const TOP: f64 = 92.0;
    const SIDE: f64 = CELL - 1.0;
    let (width, height) = (LEFT + CELL * columns.len() as f64 + 8.0, TOP + CELL * rows.len() as f64 + 8.0);
    let mut svg = format!(
        "<svg viewBox=\"0 0 {width} {height}\" style=\"max-width:{width}px\" role=\"img\" \
         font-family=\"sans-serif\" font-size=\"11\">\n"
    );
    let columns: Vec<String> = columns.iter().map(|column| escaped(column)).collect();
    for (index, column) in columns.iter().enumerate() {
        let (x, y) = (LEFT + CELL * index as f64 + CELL / 2.0 + 4.0, TOP - 8.0);
        let _ = writeln!(svg, "<text transform=\"translate({x},{y}) rotate(-60)\">{column}</text>");
    }
    for (line, (name, values)) in rows.iter().enumerate() {
        let (name, y) = (escaped(name), TOP + CELL * line as f64);
        let (text_x, text_y) = (LEFT - 6.0, y + 17.0);
        let _ = writeln!(svg, "<text x=\"{text_x}\" y=\"{text_y}\" text-anchor=\"end\">{name}</text>");
        for (index, (value, column)) in values.iter().zip(&columns).enumerate() {
            let (x, colour) = (LEFT + CELL * index as f64, shade(value.clamp(0.0, 1.0)));
            let _ = writeln!(
                svg,
                "<rect x=\"{x}\" y=\"{y}\" width=\"{SIDE}\" height=\"{SIDE}\" fill=\"{colour}\">\
                 <title>{name} → {column}: {value:.3}</title></rect>"
            );
        }
    }
    svg.push_str("</svg>\n");
    svg
}

/// From almost white to dark blue.
fn shade(strength: f64) -> String {
    let mix = |light: f64, dark: f64| (light + (dark - light) * strength).round();
    format!("rgb({},{},{})", mix(243.0, 8.0), mix(246.0, 48.0), mix(250.0, 107.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_in_the_picture_and_apart() {
        for count in [1, 2, 8, 30] {
            let end = |index| Line { name: format!("line {index}"), points: vec![(0.0, 0.0), (1.0, 0.0)] };
            let svg = lines(&(0..count).map(end).collect::<Vec<_>>(), "block");
            let named = svg.lines().filter(|line| line.contains(">line "));
            let place = |line: &str| line.split(" y=\"").nth(1)?.split('"').next()?.parse::<f64>().ok();
            let places: Vec<f64> = named.filter_map(place).collect();
            assert_eq!(places.len(), count);
            assert!(places.iter().all(|y| (0.0..=HEIGHT).contains(y)), "{places:?}");
            assert!(places.windows(2).all(|pair| pair[1] - pair[0] > 5.0), "{places:?}");
        }
    }

    #[test]
    fn an_axis_has_as_many_digits_as_it_needs() {
        let table = [
            (0.0, "0"),
            (20.0, "20"),
            (15.75, "15.75"),
            (0.335, "0.335"),
            (0.0004, "0.000400"),
            (180.4, "180"),
        ];
        assert_eq!(table.map(|(value, _)| number(value)), table.map(|(_, text)| text.to_owned()));
    }
}
