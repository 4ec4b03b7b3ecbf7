// MetaMask without its windows: its own controllers for networks, fees and transactions, and a user who approves all.
// Arguments: the URL, a secret key, and transactions as a page passes them. It prints what the wallet knows of each,
// and the reason that a page gets if the last one reverts.

const { GasFeeController } = require('@metamask/gas-fee-controller');
const { Messenger, MOCK_ANY_NAMESPACE } = require('@metamask/messenger');
const { NetworkController } = require('@metamask/network-controller');
const { TransactionController } = require('@metamask/transaction-controller');

const [url, key, requests] = process.argv.slice(2);
const [chainId, networkClientId] = ['0x539', 'taonet'];

// MetaMask's own servers know no local network, and are not asked.
const { fetch } = globalThis;
globalThis.fetch = () => Promise.reject(new Error('only the node is asked'));

const messenger = new Messenger({ namespace: MOCK_ANY_NAMESPACE });
for (const [action, answer] of Object.entries({
  'AccountsController:getSelectedAccount': {},
  'AccountsController:getState': { internalAccounts: { accounts: {} } },
  'ApprovalController:addRequest': Promise.resolve({}),
  'AnalyticsController:getState': {},
  'ConfigRegistryController:getNetworkConfigByCaip2ChainId': undefined,
  'ConfigRegistryController:getState': { configs: { networks: {} } },
  'ConnectivityController:getState': { connectivityStatus: 'online' },
  'KeyringController:getState': { keyrings: [] },
  'RemoteFeatureFlagController:getState': { remoteFeatureFlags: {} },
})) messenger.registerActionHandler(action, () => answer);
messenger.registerActionHandler('KeyringController:signTransaction',
  async transaction => transaction.sign(Buffer.from(key.slice(2), 'hex')));

async function main() {
  const rpcEndpoints = [{ type: 'custom', url, networkClientId }];
  const added = { chainId, nativeCurrency: 'TAO', rpcEndpoints, defaultRpcEndpointIndex: 0, blockExplorerUrls: [] };
  const network = new NetworkController({
    messenger,
    infuraProjectId: 'unused',
    state: { selectedNetworkClientId: networkClientId, networkConfigurationsByChainId: { [chainId]: added } },
    getRpcServiceOptions: () => ({ fetch, btoa }),
    getBlockTrackerOptions: () => ({ pollingInterval: 100 }),
  });
  network.init();
  await network.lookupNetwork();
  const { provider } = network.getSelectedNetworkClient();
  new GasFeeController({
    messenger,
    getProvider: () => provider,
    getCurrentNetworkEIP1559Compatibility: () => network.getEIP1559Compatibility(),
    getCurrentNetworkLegacyGasAPICompatibility: () => false,
    EIP1559APIEndpoint: '',
  });
  const wallet = new TransactionController({
    messenger,
    isFirstTimeInteractionEnabled: () => false,
    isSimulationEnabled: () => false,
  });
  for (const request of JSON.parse(requests)) await (await wallet.addTransaction(request, { networkClientId })).result;
  while (wallet.state.transactions.some(one => one.status === 'submitted')) {
    await new Promise(resolve => messenger.subscribe('TransactionController:stateChange', resolve));
  }
  const { transactions } = wallet.state;
  const call = { method: 'eth_call', params: [transactions.at(-1).txParams, 'latest'] };
  const reason = await provider.request(call).catch(error => error.data.message);
  return { network: network.state.networksMetadata[networkClientId], transactions, reason };
}

main().then(state => process.stdout.write(JSON.stringify(state), () => process.exit()));
