// For Hardhat: `--network taonet`, with the variables of the tutorial.
const { subtask } = require('hardhat/config');
const { TASK_COMPILE_SOLIDITY_GET_SOLC_BUILD } = require('hardhat/builtin-tasks/task-names');

// Hardhat uses the compiler of package.json, so that it downloads none.
const { version } = require('solc/package.json');
subtask(TASK_COMPILE_SOLIDITY_GET_SOLC_BUILD, async () =>
  ({ version, longVersion: version, isSolcJs: true, compilerPath: require.resolve('solc/soljson.js') }));

const { ETH_RPC_URL: url = '', KEY: key } = process.env;

module.exports = {
  solidity: { version, settings: { evmVersion: 'cancun', optimizer: { enabled: true } } },
  paths: { sources: 'src' },
  networks: {
    taonet: { url, accounts: key ? [key] : [] },
    hardhat: { hardfork: 'cancun' },
  },
};
