// For Hardhat: `--network taonet`, with the variables of the tutorial.
import { fileURLToPath } from 'node:url';
import { configVariable, defineConfig } from 'hardhat/config';
import solc from 'solc/package.json' with { type: 'json' };

// Hardhat uses the compiler of package.json, so that it downloads none.
const path = fileURLToPath(import.meta.resolve('solc/soljson.js'));

export default defineConfig({
  solidity: { version: solc.version, path, settings: { evmVersion: 'cancun', optimizer: { enabled: true } } },
  paths: { sources: 'src' },
  networks: {
    taonet: { type: 'http', url: configVariable('ETH_RPC_URL'), accounts: [configVariable('KEY')] },
    default: { type: 'edr-simulated', hardfork: 'cancun' },
  },
});
