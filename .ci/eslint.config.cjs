// Settings of ESLint for .ci/lint. This file is CommonJS, because only "require" finds packages in NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

// The web console, and the site of the documentation.
const BROWSER_FILES = ["admin/src/main/resources/**", "docs/site/theme/**"];

module.exports = [
  // The second pattern matches scripts without a suffix.
  { files: ["**/*.{js,mjs,cjs}", "**/!(*.*)"], ...js.configs.recommended },
  { files: BROWSER_FILES, languageOptions: { globals: globals.browser } },
  { ignores: BROWSER_FILES, languageOptions: { globals: globals.node } },
];
