#!/usr/bin/env node
// Lets forge use the compiler of package.json, so that it downloads none.
import { readFileSync } from 'node:fs';
import solc from 'solc';

if (process.argv.includes('--version')) console.log(`Version: ${solc.version()}`);
else console.log(solc.compile(readFileSync(0, 'utf8')));
