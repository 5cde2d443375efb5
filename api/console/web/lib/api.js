// Calls the server. A path without a leading slash is below /api/v1.

import { ROOT, queryString } from './address.js';
import { signal, state } from './state.js';

export class ApiError extends Error {
  /** @param {string} message @param {Response} [response] */
  constructor(message, response) {
    super(message);
    // A 401 with Retry-After means that the store is away, not that the session has ended.
    const storeIsAway = response?.status === 401 && response.headers.has('Retry-After');
    this.status = storeIsAway ? 503 : (response?.status ?? 0);
    this.requestId = response?.headers.get('X-Request-Id');
  }
}

/** @param {unknown} error */
export const statusOf = (error) => (error instanceof ApiError ? error.status : 0);

/** @type {Record<string, string>} */
const OUTCOMES = {
  done: 'The change is in force all the same',
  unknown: 'Check whether the change was made before you try again',
};

/** @param {Response} response */
async function refusal(response) {
  /** @type {Record<string, string> & {errors?: {field: string, message: string}[]}} */
  const body = await response.json().catch(() => ({}));
  const summary = body.error ?? body.detail ?? `The server answered ${response.status}`;
  return new ApiError(
    [
      summary,
      ...(body.errors ?? [])
        .filter(({ field, message }) => !summary.includes(field) || !summary.includes(message))
        .map(({ field, message }) => `${field}: ${message}`),
      OUTCOMES[body.outcome],
    ]
      .filter(Boolean)
      .join('. '),
    response,
  );
}

/**
 * A write passes this as `seen` if no version could be out of date: it creates something, or it
 * can happen only once to what its id names.
 */
export const UNVERSIONED = false;

/**
 * Sends a request, and throws an ApiError unless it succeeds.
 * @param {string} method
 * @param {string} path
 * @param {Params} params They fill each `{name}` of the path, and `tenant` becomes a header.
 *   Every write needs `seen`: the entity tag of the version that the user saw, or `UNVERSIONED`.
 *   The server answers 412 if it has another version. The rest make the query.
 * @param {string} [body]
 * @param {Record<string, string>} headers
 */
export async function send(
  method,
  path,
  { tenant, seen, ...params } = {},
  body = undefined,
  { ...headers } = {},
) {
  const reads = method === 'GET';
  if (seen) headers['If-Match'] = String(seen);
  if (!reads && !params.dryRun && !headers['If-Match'] && seen !== UNVERSIONED) {
    throw new Error('Nothing was sent, because the page did not name the version that it shows');
  }
  if (tenant) headers['X-Halo-Tenant'] = String(tenant);
  headers['X-Halo-Mask'] = 'true';
  const filled = path.replace(/\{(\w+)\}/g, (_, name) => {
    const value = encodeURIComponent(String(params[name] ?? ''));
    delete params[name];
    return value;
  });
  const query = queryString(params).replace('?', path.includes('?') ? '&' : '?');
  const response = await fetch(ROOT + (path.startsWith('/') ? '' : '/api/v1/') + filled + query, {
    method,
    body,
    headers: body ? { ...headers, 'Content-Type': 'application/json' } : headers,
    // The server takes up to 30 seconds to read, and up to 150 to open a pull request.
    signal: AbortSignal.timeout(reads ? 35_000 : 160_000),
  }).catch(() => {
    throw new ApiError(`The server did not answer. ${reads ? '' : OUTCOMES.unknown}`.trim());
  });
  if (response.headers.has('X-Policy-Stale')) state.policyStale = true;
  if (response.ok) return response;
  const error = await refusal(response);
  if (error.status === 401 && !path.startsWith('/auth/')) signal('unauthorized');
  throw error;
}

/**
 * @template {Path} P
 * @param {P} path @param {Params} [params] @returns {Promise<Answer<P, 'get'>>}
 */
export const get = async (path, params) => (await send('GET', path, params)).json();

/**
 * @template {Path} P
 * @param {P} path @param {Params & {seen: string | typeof UNVERSIONED}} params
 * @param {object} body
 * @returns {Promise<Answer<P, 'post'>>}
 */
export async function post(path, params, body = {}) {
  const response = await send('POST', path, params, JSON.stringify(body));
  return JSON.parse((await response.text()) || 'null');
}

/** Reads a route that needs a policy, if there is one. @template {Path} P @param {P} path */
export const fromPolicy = (path) => (state.me.features.policy ? get(path) : undefined);
