// The types that all modules share. `./dev lint` generates "halo-api" from
// api/openapi/control_plane, so a page cannot use a route or field that the document lacks.

type Api = import('halo-api').components['schemas'];
type Paths = import('halo-api').paths;
type Full<P> = P extends `/${string}` ? P : `/api/v1/${P & string}`;
type Short<P> = P extends `/api/v1/${infer Rest}` ? Rest : P;
type Path = Short<keyof Paths>;
type Json<Body> = { content: { 'application/json': Body } };
type Answer<P, Method extends string> =
  Paths[Full<P> & keyof Paths] extends Record<Method, { responses: infer Responses }>
    ? Responses extends { 200: Json<infer Body> }
      ? Body
      : Responses extends { 201: Json<infer Created> }
        ? Created
        : unknown
    : unknown;
type Params = Record<string, string | string[] | number | boolean | undefined>;

type Listeners = {
  [Name in keyof HTMLElementEventMap as `on${Name}`]?: (
    event: HTMLElementEventMap[Name],
  ) => unknown;
};
type Attributes = Listeners & Record<string, unknown>;
type Child = import('./lib/dom.js').Tag | string | number | false | null | undefined | Child[];
type View = () => Child;
/** Done, under way, look soon, failed, killed, off, unknown; `tick` is a light "done". */
type State = 'ok' | 'busy' | 'warn' | 'bad' | 'kill' | 'off' | 'none' | 'tick';
type Status = [State, Child];

/** `#/page/id?query` */
interface Route {
  page: string;
  id: string;
  query: Record<string, string | undefined>;
}
interface PageModule {
  /** The page loads again when one of these lists changes, and when the policy does. */
  lists: string[];
  /** A visible page also loads again after this pause, or a longer one if it loads slowly. */
  pollMs?: number;
  load(route: Route): Promise<View>;
}
/** The functions that import the pages' modules, by the page's path. */
type PageImports = Record<string, () => Promise<PageModule>>;
type Feature = keyof Api['ServerFeatures'];
interface Page {
  path: string;
  title: string;
  /** The letter after `g`. */
  key: string;
  needs?: 'browse' | 'read' | 'approve' | 'audit' | 'admin';
  needsPolicy?: boolean;
  /** The menu has the page only if the server uses this. Its address always works. */
  feature?: Feature;
  /** The path of the page that stands for this one in the menu. */
  tabOf?: string;
  detailPath?: string;
}
interface Column<Row> {
  title: string;
  cell(row: Row): Child;
  /** The classes of its cells in content.css, such as `num`, or `wide` to hide it on phones. */
  look?: string;
  sort?: string;
}
interface Batch<Row> {
  rows: Row[];
  next?: string;
  matched?: number;
}
/** All rows of a list that have been read, also those that wait. */
interface ReadRows<Row> extends Batch<Row> {
  /** The row after which `next` goes on. It may have changed or gone since. */
  edge?: Row;
  /** The rows have all changes up to this `changeMark`. */
  mark: number;
}
interface Paged<Row> extends Batch<Row> {
  read: ReadRows<Row>;
  /** Whether the user has asked for more rows, and not for fresh ones. */
  isContinued?: boolean;
  keyOf(row: Row): string;
  name: string;
  address: string;
  wanted: number;
  step: number;
  /** The number of new rows that wait while someone reads. */
  held: number;
}
interface Question {
  title: Child;
  effects?: (Status | false | undefined)[];
  /** A field that loads data calls `draw` when that has arrived. */
  fields?: (values: Record<string, string>, draw: () => void) => Child;
  /** Asks for a reason, with this note on who sees it. */
  reason?: string;
  /** The user must type this name. */
  typed?: string;
  cancel: string;
  confirm?: string;
  danger?: boolean;
  /** Says whether the dialog holds work that was not typed into it, such as an earlier step's. */
  isUnsaved?(): boolean;
  /** The words with which it then asks before it closes, if that work is not typed text. */
  leaving?: { question: string; discard: string; keep: string };
  /** Says what has changed after `run` got a 412. Without it, the server's words are shown. */
  changed?(): Promise<Child>;
  run?(values: Record<string, string>): Promise<unknown>;
}
interface KillTarget {
  kind: 'experiment' | 'toggle';
  name: string;
  people?: number;
}

// The resource API.
/** It says what to show in place of a value's secrets (schemas/mask.h). */
type Mask = null | string | { [key: string]: Mask };
interface Condition {
  type: string;
  status: string;
  reason?: string;
  message?: string;
  unmaskedMessage?: string;
  observed_generation?: number;
  last_transition_time: string;
}
interface Resource {
  id: string;
  kind: string;
  name: string;
  href: string;
  generation: number;
  tenancy?: Api['Tenancy'];
  spec?: object;
  labels?: Record<string, string>;
  secrets?: Mask;
  references?: Record<string, { id: string; kind: string }[]>;
  owner_references?: { id: string; kind: string };
  created_time: string;
  created_by: string;
  updated_time: string;
  updated_by: string;
  deleted_time?: string;
  deleted_by?: string;
  delete_after?: string;
  delete_requested_by?: string;
  delete_refusal?: string;
  status?: { conditions?: Condition[] };
}
/** The parts of a resource that users edit, or the definition of a kind. */
type Compared = Pick<Resource, 'spec' | 'labels' | 'references' | 'secrets'> & {
  definition?: object;
};
/** Reads the resource API, in the present or at one earlier point. */
type Reader = <Body>(path: string, params?: Params) => Promise<Body>;
/** The owners of some resources, and their owners in turn, by id. */
type Owners = Map<string, Resource>;
interface AdapterReport {
  adapter: string;
  observed_generation: number;
  last_report_time: string;
  conditions: Condition[];
  data?: object;
  secrets?: Mask;
}
interface Revision {
  position: number;
  etag: string;
  tx: number;
  time: string;
  actor: string;
  reason?: string;
  restored?: boolean;
  reverted_to?: number;
  deletion?: 'scheduled' | 'cancelled' | 'postponed';
  action: 'create' | 'patch' | 'delete' | 'remove';
  resource?: Resource;
  removal?: { cause: string; reason?: string };
}
/** A removed resource has only its history and its `last` state. */
interface ResourceDetail {
  id: string;
  name: string;
  resource: Resource | undefined;
  last: Resource | undefined;
  revisions: Paged<Revision & { older?: Resource }>;
  etag: string;
  waits: Api['AdapterWait'][];
  /** The adapters whose runners have yet to confirm the pause. */
  awaited?: string[];
}
/** The kind and the tenant that a list of resources shows, and the other choices. */
interface ResourceScope {
  kind: Api['KindSummary'];
  kinds: Api['KindSummary'][];
  tenant?: string;
  known: Api['TenantList'];
}
interface Items<Item> {
  items: Item[];
  total?: number;
  next?: string;
  next_cursor?: string;
}

type Interval = Api['GuardrailResult'];
type Experiment = Api['Experiment'];
type Rollout = Api['RolloutView'];
type Budget = {
  name: string;
  scope: string;
  groups?: string[];
  rings?: string[];
  window: string;
  period?: string;
  limitUSD?: number;
  limitTokens?: number;
  action?: string;
  alertAt?: number[];
};

interface JSON {
  rawJSON?(text: string): object;
  isRawJSON?(value: unknown): boolean;
}
