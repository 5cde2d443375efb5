// A field of a dialog in which the user chooses an owner, or the targets of a reference.

import { h, inputOf } from '../lib/dom.js';
import { count, number, tenantText } from '../lib/format.js';
import { note, soft, status } from '../ui/parts.js';
import { explain } from '../ui/states.js';
import { IDS_AT_ONCE, loadOwners, pathOf } from './resource_owners.js';
import { literally } from './resource_search.js';
import { ROW_FIELDS, kindName, pluralName, read } from './resources.js';
import { covers } from './tenants.js';

const CHOICES_SHOWN = 20;

/**
 * @typedef {object} Wanted
 * @property {string} [type] The type of the reference. Without one, the user chooses an owner.
 * @property {Api['KindSummary']} kind
 * @property {Api['KindSummary']} [parent] The kind of its owners, if the user may read that.
 * @property {number} min
 * @property {number} max Zero means no limit.
 * @property {(resource: Resource) => boolean} [accepts]
 */

/** A name has no other characters, and they could end the pattern. @param {string} text */
const nameSearch = (text) => `name ilike '%${literally(text.replace(/[^\w-]/g, ''))}%'`;

/**
 * The text is a part of a name, or has the form `OWNER/NAME`.
 * @param {Wanted} wanted @param {string} text @param {string} tenant
 * @returns {Promise<Items<Resource>>}
 */
async function readChoices({ kind, parent }, text, tenant) {
  const [name, owner] = text.split('/').reverse();
  const terms = ['deleted_time is null', nameSearch(name)];
  const order = 'name asc';
  if (owner && parent) {
    const search = nameSearch(owner);
    /** @type {Items<Resource>} */
    const { items } = await read(parent.path, { search, order, fields: 'id', size: IDS_AT_ONCE });
    if (!items.length) return { items, total: 0 };
    terms.push(`owner_id in ${JSON.stringify(items.map(({ id }) => id))}`);
  }
  const search = terms.join(' and ');
  return read(kind.path, { tenant, search, order, fields: ROW_FIELDS, size: CHOICES_SHOWN });
}

/** @param {Wanted} wanted */
function howMany({ kind, min, max }) {
  /** @param {number} n */
  const some = (n) => count(n, kindName(kind.kind), pluralName(kind));
  if (!max) return min ? `at least ${some(min)}` : `any number of ${pluralName(kind)}`;
  if (min === max) return some(max);
  return min ? `${min} to ${some(max)}` : `at most ${some(max)}`;
}

/** @param {Wanted} wanted */
const titleOf = ({ type }) => (type ? `Reference: ${type}` : 'Owner');

let pickers = 0;

export class ResourcePicker {
  /** @type {Resource[]} */
  chosen = [];
  /** @type {{rows: Resource[], owners: Owners, hidden: number} | undefined} */
  #found;
  /** @type {unknown} */
  #error;
  /** @type {string | undefined} */
  #tenant;
  #text = '';
  #isLong = false;
  #latest = 0;
  #timer = 0;
  #group = `picker-${++pickers}`;

  /** @param {Wanted} wanted */
  constructor(wanted) {
    this.wanted = wanted;
  }

  /** Throws unless the number of chosen resources is allowed. */
  check() {
    const { min, max } = this.wanted;
    const { length } = this.chosen;
    if (length < min || (max && length > max))
      throw new Error(`Choose ${howMany(this.wanted)} under “${titleOf(this.wanted)}”`);
  }

  /** A later call overtakes an earlier one. @param {() => void} draw */
  async #load(draw) {
    const turn = ++this.#latest;
    try {
      const { items, total = 0 } = await readChoices(this.wanted, this.#text, this.#tenant ?? '');
      const owners = await loadOwners([...items, ...this.chosen]);
      if (turn !== this.#latest) return;
      const kept = this.chosen.filter(({ id }) => !items.some((one) => one.id === id));
      const offered = items
        .filter((one) => this.wanted.accepts?.(one) ?? true)
        .sort((a, b) => pathOf(a, owners).localeCompare(pathOf(b, owners)));
      this.#found = { rows: [...kept, ...offered], owners, hidden: total - items.length };
      this.#isLong ||= total > items.length;
      this.#error = undefined;
    } catch (error) {
      if (turn === this.#latest) this.#error = error;
    }
    draw();
  }

  /** @param {() => void} draw */
  #filter(draw) {
    const { kind, parent } = this.wanted;
    const label = `Find ${pluralName(kind)}`;
    return h('input', {
      type: 'search',
      'aria-label': label,
      placeholder: parent ? `${label} by name, or by owner/name` : `${label} by name`,
      maxlength: 200,
      oninput: (event) => {
        this.#text = inputOf(event).value;
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => this.#load(draw), 200);
      },
      // Enter would submit the dialog.
      onkeydown: (event) => void (event.key === 'Enter' && event.preventDefault()),
    });
  }

  /** @param {Resource | undefined} row Without one, it means no choice. @param {Child} label */
  #choice(row, label) {
    const isSingle = this.wanted.max === 1;
    const input = h('input', {
      type: isSingle ? 'radio' : 'checkbox',
      name: this.#group,
      checked: row ? this.chosen.some(({ id }) => id === row.id) : !this.chosen.length,
      onchange: (event) => {
        const others = isSingle ? [] : this.chosen.filter(({ id }) => id !== row?.id);
        this.chosen = row && inputOf(event).checked ? [...others, row] : others;
      },
    });
    return h('li', { key: row?.id }, h('label', input, h('span', label)));
  }

  #choices() {
    if (this.#error) return h('p', status('warn', explain(this.#error)));
    if (!this.#found) return h('p.soft', 'Loading…');
    const { kind, min, max } = this.wanted;
    const { rows, owners, hidden } = this.#found;
    /** @param {Resource} row */
    const label = (row) => {
      const tenant = tenantText(row.tenancy);
      return [pathOf(row, owners), tenant && tenant !== this.#tenant && soft(` ${tenant}`)];
    };
    return [
      rows.length
        ? h(
            'ul',
            !min && max === 1 && this.#choice(undefined, 'None'),
            rows.map((row) => this.#choice(row, label(row))),
          )
        : h('p.soft', `There is no ${kindName(kind.kind)} to choose.`),
      hidden > 0 && note(`Type a name to find the other ${number(hidden)}.`),
    ];
  }

  /**
   * Reads the choices again whenever the tenant differs from that of the last call.
   * @param {Api['Tenancy']} tenancy @param {() => void} draw
   */
  view(tenancy, draw) {
    if (this.#tenant !== tenantText(tenancy)) {
      this.#tenant = tenantText(tenancy);
      this.chosen = this.chosen.filter((one) => covers(tenancy, one.tenancy));
      this.#found = undefined;
      this.#load(draw);
    }
    return h(
      'fieldset.choices',
      h('legend.caption', titleOf(this.wanted), ' ', h('small', `Choose ${howMany(this.wanted)}`)),
      this.#isLong && h('div.filter', this.#filter(draw)),
      this.#choices(),
    );
  }
}
