// A table whose first column names the row. Its sorting lives in the address.

import { here } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { link } from './parts.js';

/** @template Row @param {Column<Row>} column @param {string} [sorted] */
function heading({ title, look = '', sort }, sorted) {
  const [order, arrow] =
    (sort && sorted === sort && ['ascending', ' ↑']) ||
    (sorted === `-${sort}` ? ['descending', ' ↓'] : []);
  return h(
    `th.${look}`,
    { scope: 'col', 'aria-sort': order },
    sort
      ? link(
          here({ sort: sorted === sort ? `-${sort}` : sort }),
          title,
          h('span', { 'aria-hidden': true }, arrow),
        )
      : title || h('span.hide', 'Actions'),
  );
}

/**
 * @template Row
 * @param {Row[]} rows
 * @param {(Column<Row> | false)[]} wanted
 * @param {object} options
 * @param {(row: Row) => string} [options.keyOf]
 * @param {string} [options.sorted] A column's `sort`, after a minus if it descends.
 * @param {(row: Row) => Attributes} [options.marks]
 * @param {(row: Row) => Child} [options.below] It unfolds below the row.
 * @param {Child} [options.otherwise] It replaces a table without rows.
 */
export function table(rows, wanted, { keyOf, sorted, marks, below, otherwise } = {}) {
  if (!rows.length) return otherwise;
  const columns = wanted.filter((column) => column !== false);
  return h(
    'table',
    h(
      'thead',
      h(
        'tr',
        columns.map((column) => heading(column, sorted)),
      ),
    ),
    h(
      'tbody',
      rows.map((row) => {
        const more = below?.(row);
        return [
          h(
            'tr',
            { key: keyOf?.(row), ...marks?.(row) },
            columns.map(({ look = '', cell }, i) =>
              h(`${i ? 'td' : 'th'}.${look}`, { scope: !i && 'row' }, cell(row)),
            ),
          ),
          more &&
            h(
              'tr',
              h('td', { colspan: columns.length - 1 }, more),
              h(`td.${columns.at(-1)?.look ?? ''}`),
            ),
        ];
      }),
    ),
  );
}
