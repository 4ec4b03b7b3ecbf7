// The playground's figures. Like those of plots.js, each returns the function that shows new data.
//
// `canvasPlot` of plots.js calls the given function with a pen to draw each new set of data. The function returns a
// grid of targets for the pointer, the arrow keys and screen readers: `find` gives the `[column, row]` at a point,
// `box` its rectangle, and `describe` its text. A colour is the name of a CSS variable.

/* global canvasPlot, element, number, paintAxes, paintLabels, percent, setChildren, setText, smallest */
/* exported curves, medians, stacks */

/** Shows rows of `{name, note, text, parts: [{share, colour, text}]}`. A part without a colour is striped. */
function stacks(parent) {
  const create = () => element('div', { className: 'stack' }, element('b'), element('small'),
    element('span', { className: 'value' }), element('span', { className: 'bar' }));
  return rows => setChildren(parent, rows, create, (stack, row) => {
    [row.name, row.note, row.text].forEach((text, index) => setText(stack.children[index], text ?? ''));
    setChildren(stack.lastChild, row.parts, () => element('i'), (part, { share, colour, text = '' }) => {
      Object.assign(part, { className: colour ? '' : 'lost', textContent: text });
      part.style.width = `${Math.max(0, share) * 100}%`;
      if (colour) part.style.setProperty('--colour', `var(--${colour})`);
    });
  });
}

/**
 * Shows `{series: [{name, colour, points, dash}], range, top, annotate(pen, area)}`. No line has more points than
 * the first. The vertical axis goes from 0 to at least `top`.
 */
function curves(parent, title, unit) {
  return canvasPlot(parent, title, (pen, { series, range, top = 0, annotate }) => {
    // The extra point only stretches the axis to `top`. The flags start the axis at zero, and leave no room for marks.
    const area = paintAxes(pen, [...series, { name: '', points: [[0, top]] }], ...range, true, false, unit);
    const place = ([across, up]) => [area.x(across), area.y(up)];
    series.forEach(line => pen.line(line.points.map(place), line.colour, pen.em / 6, line.dash));

    const last = line => line.points.at(-1)[1];
    paintLabels(pen, series.filter(line => line.name).sort((a, b) => last(b) - last(a)), area);
    annotate?.(pen, area);

    // A row is a line, and a column is one of its points. Past the end of a line, its last point counts.
    const point = (column, row) => series[row].points[column] ?? series[row].points.at(-1);
    const describe = (column, row) => {
      const [across, up] = point(column, row).map(number);
      return `${series[row].name || title}: ${up} at ${unit === 'α' ? `${across} α` : `${unit} ${across}`}`;
    };

    return {
      columns: series[0].points.length,
      rows: series.length,
      summary: series.map((_, row) => describe(Infinity, row)).join(', '),
      find(left, down) {
        const cells = series.flatMap((line, row) => line.points.map((_, column) => [column, row]));
        const distances = cells.map(cell => place(point(...cell))).map(([x, y]) => Math.hypot(x - left, y - down));
        return cells[distances.indexOf(smallest(distances))];
      },
      box: (column, row) => [...place(point(column, row)).map(at => at - 4), 8, 8],
      describe,
      click() {},
    };
  });
}

/**
 * Shows `{kappa, miners: [{name, consensus, votes: [{name, colour, stake, weight, kept}]}]}`. The votes stand in order
 * of their weights, so the line of kappa meets the one that is the median.
 */
function medians(parent, title) {
  return canvasPlot(parent, title, (pen, { kappa, miners }) => {
    const { em } = pen;
    const [top, bottom, gap] = [em * 3.6, pen.height - em * 3, pen.width / 28];
    const width = (pen.width + gap) / miners.length - gap;
    const y = weight => bottom - weight * (bottom - top);

    const columns = miners.flatMap(({ name, consensus, votes }, index) => {
      const left = index * (width + gap);
      pen.use('well').fillRect(left, top, width, bottom - top);
      pen.text(`miner ${name}`, left + width / 2, em * .9, 'center', 'text');
      pen.text(`median ${percent(consensus).replace('.00', '')}`, left + width / 2, em * 2.3, 'center');

      // Each vote is a bar as wide as the validator's share of the stake, and as high as its weight. The part that
      // consensus clips is striped.
      let right = left;
      const painted = votes.toSorted((a, b) => b.weight - a.weight).map(vote => {
        const [x, wide] = [right + 1, Math.max(0, vote.stake * width - 2)];
        right += vote.stake * width;
        pen.use(vote.colour).fillRect(x, y(vote.kept), wide, bottom - y(vote.kept) + 4);
        pen.context.fillStyle = pen.stripes();
        pen.context.fillRect(x, y(vote.weight), wide, y(vote.kept) - y(vote.weight));
        if (pen.measure([vote.name]) < wide + 4) pen.text(vote.name, x + wide / 2, bottom + em, 'center', 'text');
        const text = `${vote.name} gives ${name} ${percent(vote.weight)}, and ${percent(vote.kept)} counts`;
        return { box: [x, top, wide, bottom - top], right, text };
      });

      const middle = left + kappa * width;
      pen.line([[middle, top], [middle, bottom]], 'text', 1, [2, 4]);
      pen.line([[left, y(consensus)], [left + width, y(consensus)]], 'text', 1.5);
      pen.dot(middle, y(consensus), 'text');
      return painted;
    });

    const legend = `Stripes: clipped weight. Dots: ${number(kappa * 100)} % of stake.`;
    pen.text(legend, 0, pen.height - em * .6, 'left');
    return {
      columns: columns.length,
      rows: 1,
      summary: miners.map(miner => `${miner.name}: ${percent(miner.consensus)}`).join(', '),
      find: x => [columns.filter(column => column.right < x).length, 0],
      box: column => columns[column].box,
      describe: column => columns[column].text,
      click() {},
    };
  });
}
