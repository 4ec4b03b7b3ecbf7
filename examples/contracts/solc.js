#!/usr/bin/env node
// Lets forge use the compiler of package.json, so that it downloads none.
const solc = require('solc');

if (process.argv.includes('--version')) console.log(`Version: ${solc.version()}`);
else console.log(solc.compile(require('node:fs').readFileSync(0, 'utf8')));
