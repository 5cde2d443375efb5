// The rules for JavaScript: *.js runs in a browser, and *.mjs under Node.js.

import js from '@eslint/js';
import globals from 'globals';

const markup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'srcdoc'];

export default [
  js.configs.recommended,
  {
    rules: {
      eqeqeq: 'error',
      'max-len': ['error', 100],
      'max-lines': ['error', 600],
      'max-lines-per-function': ['error', 70],
      'no-eval': 'error',
      'no-nested-ternary': 'error',
      'no-restricted-properties': [
        'error',
        ...markup.map((property) => ({ property, message: 'Text must stay text.' })),
      ],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  {
    files: ['**/*.js', 'tests/console/*.mjs', 'tests/outside/enforcing/*.mjs'],
    languageOptions: { globals: globals.browser },
  },
  { files: ['**/*.js'], rules: { 'no-console': 'error' } },
  { files: ['**/*.mjs'], languageOptions: { globals: globals.node } },
];
