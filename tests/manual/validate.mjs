// Reads `{"schema": {...}, "texts": ["YAML", ...]}` from standard input, and prints a list with
// ajv's complaints about each text. It reads YAML 1.2, as editors do.

import { createRequire } from 'node:module';
import { json } from 'node:stream/consumers';

const packages = createRequire(`${process.env.PACKAGES}/`);
const Ajv = packages('ajv');
const { parseAllDocuments } = packages('yaml');

const { schema, texts } = await json(process.stdin);
// Without optimisation the schema compiles faster.
const ajv = new Ajv({ allowUnionTypes: true, code: { optimize: false } });
const validate = ajv.addKeyword('patternErrorMessage').compile(schema);

function complaints(document) {
  if (document.errors.length > 0) {
    return document.errors.map(String);
  }
  const value = document.toJSON();
  return value === null || validate(value)
    ? []
    : validate.errors.map(
        (error) => `${error.instancePath} ${error.message} ${JSON.stringify(error.params)}`,
      );
}

console.log(
  JSON.stringify(texts.map((text) => parseAllDocuments(text, { merge: true }).flatMap(complaints))),
);
