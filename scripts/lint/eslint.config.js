// ESLint's recommended rules. The files in the two folders `page` run in a browser, all others in Node.js.
const js = require("@eslint/js");
const globals = require("globals");

const pages = ["testnet/page/**", "testnet/simulator/page/**"];

module.exports = [
  js.configs.recommended,
  { files: pages, languageOptions: { globals: globals.browser, sourceType: "script" } },
  { ignores: pages, languageOptions: { globals: globals.node } },
];
