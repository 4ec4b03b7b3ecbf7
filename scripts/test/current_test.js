// Tells scripts/test/limit.py which test begins. Node.js loads this file with --require.
require('node:test').beforeEach(test => require('node:fs').writeFileSync(process.env.CURRENT_TEST_FILE, test.name));
