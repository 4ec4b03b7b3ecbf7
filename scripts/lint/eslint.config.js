// ESLint's recommended rules. The files in testnet/page run in a browser, all others in Node.js.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  { files: ["testnet/page/**"], languageOptions: { globals: globals.browser, sourceType: "script" } },
  { ignores: ["testnet/page/**"], languageOptions: { globals: globals.node } },
];
