// For Hardhat: `--network taonet`, with the variables of the tutorial.
module.exports = {
  solidity: { version: '0.8.28', settings: { evmVersion: 'cancun', optimizer: { enabled: true } } },
  paths: { sources: 'src' },
  networks: {
    taonet: { url: process.env.ETH_RPC_URL, accounts: [process.env.KEY] },
    hardhat: { hardfork: 'cancun' },
  },
};
