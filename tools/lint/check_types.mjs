#!/usr/bin/env node
// Runs `tsc --strict` on browser modules. It first generates the module "halo-api" from the
// control plane's OpenAPI fragments, so a page that drifts from the API fails.
//
// usage, in the root of the tree: check_types.mjs FILE...

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { load } from 'js-yaml';
import openapiTS, { astToString } from 'openapi-typescript';

const FRAGMENTS = 'api/openapi/control_plane';
const beside = (name) => fileURLToPath(new URL(name, import.meta.url));

function merge(into, from) {
  for (const [key, value] of Object.entries(from)) {
    into[key] = typeof into[key] === 'object' ? merge(into[key], value) : value;
  }
  return into;
}

const document = (existsSync(FRAGMENTS) ? readdirSync(FRAGMENTS) : [])
  .map((filename) => load(readFileSync(resolve(FRAGMENTS, filename), 'utf8'), { filename }))
  .reduce(merge, { openapi: '3.0.3' });
writeFileSync(
  beside('api.d.ts'),
  astToString(await openapiTS(document, { emptyObjectsUnknown: true })),
);
writeFileSync(
  beside('tsconfig.json'),
  JSON.stringify({
    compilerOptions: {
      strict: true,
      checkJs: true,
      noEmit: true,
      target: 'es2023',
      module: 'preserve',
      types: [],
      skipDefaultLibCheck: true,
      paths: { 'halo-api': ['./api.d.ts'] },
    },
    files: process.argv.slice(2).map((file) => resolve(file)),
    include: [resolve('api/**/*.d.ts')],
  }),
);
const tsc = spawnSync(beside('node_modules/.bin/tsc'), ['-p', beside('.')], { stdio: 'inherit' });
process.exitCode = tsc.status ?? 1;
