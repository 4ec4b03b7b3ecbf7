// Ethereum's own tools, unchanged, against a running network; scripts/test/contracts.sh installs them.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const crypto = require('node:crypto');
const fs = require('node:fs');
const { after, before, describe, it } = require('node:test');
const ethers = require('ethers');

const root = `${__dirname}/../../..`;
const folder = fs.mkdtempSync(`${require('node:os').tmpdir()}/taonet-contracts-`);
const project = `${folder}/examples/contracts`;
const [TAO, RAO] = [10n ** 18n, 10n ** 9n];
const existential = { value: 500n * RAO };
let url, sdkUrl, page, provider, alice, bob, hotkey;

const run = (program, words, env) => new Promise((resolve, reject) =>
  execFile(program, words, { env: { ...process.env, ...env } }, (error, out, talk) =>
    error ? reject(new Error(`${program} failed:\n${out}${talk}`)) : resolve(out)));
const taonet = async (...words) => JSON.parse(await run('taonet', ['--json', ...words]));
const artifact = name => JSON.parse(fs.readFileSync(`${project}/out/${name}.sol/${name}.json`));
const mined = async sent => (await sent).wait();
const post = (body, headers) =>
  fetch(url, { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } });
const request = (method, ...params) => JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });

async function deploy(name, ...values) {
  const { abi, bytecode } = artifact(name);
  return (await new ethers.ContractFactory(abi, bytecode, alice).deploy(...values)).waitForDeployment();
}

function precompile(number, signature, ...values) {
  const contract = new ethers.Contract(ethers.toBeHex(number, 20), [`function ${signature}`], bob);
  return contract[signature.split('(')[0]](...values);
}

const read = (number, signature, type, ...values) =>
  precompile(number, `${signature} view returns (${type})`, ...values);
const accountOf = who => read(0x80c, 'addressMapping(address)', 'bytes32', who);
const approve = (token, spender) => mined(token.approve(spender, ethers.MaxUint256));

async function wrapped() {
  const wtao = await deploy('WrappedTao', existential);
  await mined(wtao.deposit({ value: 1000n * TAO + RAO - 1n }));
  return wtao;
}

async function staked(validator, amount = 100n * TAO) {
  const wtao = await wrapped();
  const vault = await deploy('StakedTao', wtao, validator, existential);
  await approve(wtao, vault);
  await mined(vault.deposit(amount, alice));
  return [wtao, vault];
}

/** Starts a network, and points all helpers at it. */
async function start(...options) {
  provider?.destroy();
  const { ethereum, ...started } = await taonet('up', '-d', '--bare', '--sdk-port', '0', ...options);
  [url, page] = [ethereum.url, started.page];
  sdkUrl = started.network.nodes[0].substrate.replace('ws', 'http');
  provider = new ethers.JsonRpcProvider(url, ethereum.chain_id, { cacheTimeout: -1, pollingInterval: 100 });
  [alice, bob] = ethereum.accounts.map(account => new ethers.Wallet(account.key, provider));
  Object.assign(process.env, { ETH_RPC_URL: url, KEY: alice.privateKey });
  hotkey = await read(0x802, 'getHotkey(uint16,uint16)', 'bytes32', 1, 0);
}

const warp = epochs => run('taonet', ['dev', 'warp', '--epochs', `${epochs}`]);

/** Returns a function that mines until the next block is `offset` blocks after the next epoch's. */
async function epochClock() {
  await warp(1);
  const last = await provider.getBlockNumber();
  await warp(1);
  const tempo = await provider.getBlockNumber() - last;
  return async offset => {
    const now = await provider.getBlockNumber();
    const blocks = tempo - (now - last) % tempo + offset - 1;
    if (blocks !== 0) await run('taonet', ['dev', 'mine', `${blocks < 0 ? blocks + tempo : blocks}`]);
  };
}

/** Redeems all shares of `who`, and returns what they paid. */
async function leave(vault, who) {
  const { logs } = await mined(vault.connect(who).redeem(await vault.balanceOf(who), who, who));
  return logs.find(log => log.eventName === 'Withdraw').args.assets;
}

async function bankOf(wtao, vault, rate) {
  const bank = await deploy('Bank', vault, rate);
  for (const token of [wtao, vault, wtao.connect(bob)]) await approve(token, bank);
  await mined(bank.deposit(200n * TAO, alice));
  return bank;
}

describe('contracts', () => {
  before(async () => {
    const filter = path => !/\/contracts\/(node_modules|out|cache|artifacts)$/.test(path);
    fs.cpSync(`${root}/examples/contracts`, project, { recursive: true, filter });
    fs.symlinkSync(process.env.NODE_PATH, `${project}/node_modules`);
    process.chdir(project);
    Object.assign(process.env, { HOME: folder, TAONET_HOME: `${folder}/home`, NO_COLOR: '1' });
    await run('node_modules/.bin/forge', ['build']);
    await start('--nodes', '2');
  });

  after(async () => {
    provider?.destroy();
    const stop = home => run('taonet', ['down'], { TAONET_HOME: `${folder}/${home}` });
    await Promise.allSettled(['home', 'own'].map(stop));
    fs.rmSync(folder, { recursive: true });
  });

  it('the tutorial works as it is printed, with forge and cast', async () => {
    const page = fs.readFileSync(`${root}/docs/book/tutorial-contracts.md`, 'utf8');
    const blocks = kind => [...page.matchAll(new RegExp(`\`{3}${kind}\n([^\`]*)`, 'g'))].map(one => one[1]).join('');
    const script = `exec 2>&1; cd ../..\n${blocks('sh').replace(/^npm ci.*/m, '')}`;
    const output = await run('sh', ['-ec', script], { TAONET_HOME: `${folder}/own`, ETH_RPC_URL: undefined });
    let position = 0;
    for (const part of blocks('text').split(/[…\n]/)) {
      position = output.indexOf(part, position);
      assert(position >= 0, `no "${part}" in:\n${output}`);
    }
    assert.equal(output.match(/^error/gim).length, 1, output);
  });

  it('forge script deploys with a salt', async () => {
    fs.mkdirSync('script');
    fs.writeFileSync('script/Salted.sol', `pragma solidity ^0.8;
      interface Vm { function broadcast() external; }
      contract Answer { uint public value = 42; }
      contract Salted { function run() external returns (address) {
        Vm(address(uint160(uint(keccak256("hevm cheat code"))))).broadcast();
        return address(new Answer{salt: "salt"}());
      } }`);
    const words = ['script', 'script/Salted.sol:Salted', '--broadcast', '--rpc-url', url];
    const output = await run('node_modules/.bin/forge', [...words, '--private-key', alice.privateKey]);
    assert.equal(BigInt(await provider.getStorage(output.match(/address (0x\w+)/)[1], 0)), 42n);
  });

  it('wrapped TAO is backed to the RAO', async () => {
    const wtao = await wrapped();
    await mined(wtao.withdraw(1000n * TAO - 1n));
    assert.deepEqual([await wtao.totalSupply(), await provider.getBalance(wtao)], [RAO, 501n * RAO]);
  });

  it('stTAO earns root dividends without a keeper, and the live page shows its stake', async () => {
    const [wtao, vault] = await staked(hotkey);
    await assert.rejects(vault.deposit(RAO, alice), { reason: /^AmountTooLow: / });
    await run('taonet', ['dev', 'warp', '--epochs', '4']);
    await mined(vault.redeem(100n * TAO, alice, alice));
    assert(await wtao.balanceOf(alice) > 1000n * TAO);
    const { blockNumber } = await mined(vault.deposit(20n * TAO, alice));
    const blocks = new URL(`/api/blocks?netuid=1&from=${blockNumber}&to=${blockNumber}`, page);
    const headers = { authorization: `Bearer ${page.split('#')[1]}` };
    const { marks } = await (await fetch(blocks, { headers })).json();
    assert.equal(marks.at(-1).text, `${vault.target.toLowerCase().slice(0, 10)}… buys root stake for 20.0000 τ`);
  });

  it('the bank lends against stTAO, and lets others close a loan that is not covered', async () => {
    const [wtao, vault] = await staked(hotkey);
    const bank = await bankOf(wtao, vault, 1_000_000);
    await mined(bank.borrow(10n * TAO, 100n * TAO));
    await assert.rejects(bank.liquidate(alice), { reason: 'the loan is covered' });
    await mined(bank.repay());
    await mined(bank.borrow(7499n * TAO / 100n, 100n * TAO));
    await mined(wtao.transfer(bob, 200n * TAO));
    await run('taonet', ['dev', 'mine', '40']);
    await mined(bank.connect(bob).liquidate(alice));
    const [taken, left] = [await vault.balanceOf(bob), await vault.balanceOf(alice)];
    assert(taken > 78n * TAO && taken + left === 100n * TAO && await bank.totalAssets() > 200n * TAO);
  });

  it('the bank offers only what is not lent', async () => {
    const bank = await bankOf(...await staked(hotkey), 0);
    await mined(bank.borrow(70n * TAO, 100n * TAO));
    assert.deepEqual([await bank.maxWithdraw(alice), await bank.maxRedeem(alice)], [130n * TAO, 130n * TAO]);
    await mined(bank.withdraw(130n * TAO, alice, alice));
    await mined(bank.repay());
    assert.equal(await leave(bank, alice), 70n * TAO);
  });

  it('a gift to an empty or nearly empty vault takes no later deposit', async () => {
    const wtao = await wrapped();
    const vault = await deploy('StakedTao', wtao, hotkey, existential);
    const bank = await deploy('Bank', vault, 5);
    for (const target of [vault, bank]) {
      await approve(wtao, target);
      await mined(wtao.transfer(target, 20n * TAO));
    }
    await mined(vault.deposit(9n * TAO, alice));
    await mined(vault.redeem(9n * TAO - 1n, alice, alice));
    await mined(wtao.transfer(vault, 20n * TAO));
    for (const target of [vault, bank]) {
      await assert.rejects(target.deposit(9n * TAO, alice), { reason: 'the deposit buys too few shares' });
    }
  });

  it('a long receipt has all its logs', async () => {
    assert.equal((await mined(alice.sendTransaction({ data: `0x${'5f5fa0'.repeat(600)}` }))).logs.length, 600);
  });

  it('a pair trades a token within a limit, and its logs can be filtered', async () => {
    const tokens = [await wrapped(), await deploy('Token', 'MEME', 1000n * TAO)];
    const pair = await deploy('Pair', ...tokens);
    for (const token of tokens) await approve(token, pair);
    await mined(pair.provide([100n * TAO, 400n * TAO], 0));
    const expected = 400n * TAO * 997n / 10_997n;
    const failed = await mined(pair.sell(0, 10n * TAO, expected + 1n, { gasLimit: 1e6 })).catch(one => one.receipt);
    assert(failed.status === 0 && failed.gasUsed < 100_000n);
    assert.match(await run('taonet', ['explain', 'transaction', failed.hash]), /beyond\s+the\s+limit/);
    await mined(pair.sell(0, 10n * TAO, expected));
    const swaps = async who => (await pair.queryFilter(pair.filters.Swap(who.address))).map(log => log.args.received);
    assert.deepEqual([await swaps(alice), await swaps(bob)], [[expected], []]);
    await mined(pair.redeem(await pair.balanceOf(alice)));
    assert(await pair.reserve(0) < 1000n);
  });

  it('a validator slashes the collateral of a miner that registered by a precompile', async () => {
    const [miner, uid] = [await accountOf(bob), await read(0x802, 'getUidCount(uint16)', 'uint16', 1)];
    await mined(precompile(0x804, 'burnedRegister(uint16,bytes32)', 1, miner));
    const axon = [7n, 0x08080808n, 8091n, 4n, 1n];
    await mined(precompile(0x804, 'serveAxon(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8)', 1, ...axon, 0, 0));
    assert.deepEqual([...await read(0x802, 'getAxon(uint16,uint16)', 'uint256[6]', 1, uid)].slice(1), axon);
    const collateral = await deploy('Collateral', 1, 1, existential);
    const own = collateral.connect(bob);
    await assert.rejects(collateral.deposit.staticCall(uid), /NotOwner/);
    await mined(own.deposit(uid, { value: 10n * TAO }));
    await assert.rejects(own.reclaim.staticCall(miner), /NoticeNotOver/);
    await assert.rejects(own.slash.staticCall(miner, TAO, ''), /NotValidator/);
    await mined(own.giveNotice(miner));
    await mined(collateral.slash(miner, 3n * TAO, 'wrong answers'));
    const { blockNumber } = await mined(collateral.reclaim(miner));
    assert.equal(await provider.getBalance(bob) - await provider.getBalance(bob, blockNumber - 1), 7n * TAO);
  });

  it('precompiles check signatures, transfer, and read what the ledger has', async () => {
    const { publicKey, privateKey } = crypto.generateKeyPairSync('ed25519');
    const [key, hash] = [Buffer.from(publicKey.export({ format: 'jwk' }).x, 'base64url'), ethers.id('text')];
    const halves = [0, 32].map(at => crypto.sign(null, ethers.getBytes(hash), privateKey).subarray(at, at + 32));
    const verify = signed => read(0x402, 'verify(bytes32,bytes32,bytes32,bytes32)', 'bool', signed, key, ...halves);
    assert.deepEqual([await verify(hash), await verify(hotkey)], [true, false]);
    const { v, r, s } = bob.signingKey.sign(hash);
    const data = ethers.concat([hash, ethers.toBeHex(v, 32), r, s]);
    assert.equal(BigInt(await provider.call({ to: ethers.toBeHex(1, 20), data })), BigInt(bob.address));
    const receiver = ethers.Wallet.createRandom().address;
    await mined(precompile(0x800, 'transfer(bytes32) payable', await accountOf(receiver), { value: TAO }));
    await run('taonet', ['dev', 'fund', receiver, '2']);
    assert.equal(await provider.getBalance(receiver), 3n * TAO);
    assert.equal(await read(0x803, 'getImmunityPeriod(uint16)', 'uint16', 1), 100n);
    assert.equal(await read(0x808, 'getAlphaPrice(uint16)', 'uint256', 0), TAO);
  });

  it('all three types of transactions come back as they were signed', async () => {
    for (const type of [0, 1, 2]) {
      const accessList = type ? [[bob.address, [hotkey]], [alice.address, []]] : null;
      const { hash } = await mined(alice.sendTransaction({ type, to: bob, value: TAO, accessList }));
      assert.equal(ethers.Transaction.from(await provider.getTransaction(hash)).hash, hash);
    }
    await assert.rejects(alice.sendTransaction({ to: bob, nonce: 0 }), { code: 'NONCE_EXPIRED' });
    const poor = ethers.Wallet.createRandom(provider);
    await assert.rejects(poor.sendTransaction({ to: bob }), { code: 'INSUFFICIENT_FUNDS' });
  });

  it('forge script deploys the longest code with gas limits of its own', async () => {
    fs.writeFileSync('Long.s.sol', `pragma solidity ^0.8.0;
      interface Vm { function broadcast() external; }
      contract Long { constructor() { assembly { return(0, 24576) } } }
      contract Deploy {
        function run() external { Vm(address(uint160(uint256(keccak256("hevm cheat code"))))).broadcast(); new Long(); }
      }`);
    const address = ethers.getCreateAddress({ from: alice.address, nonce: await alice.getNonce() });
    await run('node_modules/.bin/forge',
      ['script', 'Long.s.sol:Deploy', '--broadcast', '--rpc-url', url, '--private-key', alice.privateKey]);
    assert.equal(ethers.dataLength(await provider.getCode(address)), 24_576);
  });

  it('viem deploys, calls and reads events', async () => {
    const viem = require('viem');
    const account = require('viem/accounts').privateKeyToAccount(alice.privateKey);
    const client = viem.createWalletClient({ account, transport: viem.http(url), pollingInterval: 100 })
      .extend(viem.publicActions);
    const { abi, bytecode } = artifact('Token');
    const hash = await client.deployContract({ abi, bytecode: bytecode.object, args: ['V', 5n] });
    const token = { abi, address: (await client.waitForTransactionReceipt({ hash })).contractAddress };
    assert.equal((await client.getContractEvents({ ...token, fromBlock: 0n }))[0].args.value, 5n);
    const { blockNumber, blockTimestamp } = await provider.send('eth_getTransactionByHash', [hash]);
    assert.equal(BigInt(blockTimestamp), (await client.getBlock({ blockNumber: BigInt(blockNumber) })).timestamp);
    const tooMuch = client.writeContract({ ...token, functionName: 'transfer', args: [bob.address, 6n] });
    await assert.rejects(tooMuch, /ERC20InsufficientBalance/);
  });

  it('viem reads 256 values in one batch on both ports, and learns that a batch is too large', async () => {
    const viem = require('viem');
    const abi = viem.parseAbi(['function getEmission(uint16, uint16) view returns (uint64)']);
    const call = { abi, address: ethers.toBeHex(0x802, 20), functionName: 'getEmission', account: alice.address };
    for (const port of [url, sdkUrl]) {
      const client = viem.createPublicClient({ transport: viem.http(port, { batch: { batchSize: 5000 } }) });
      const batch = (length, one) => Promise.all(Array.from({ length }, (_, index) => one(index)));
      const emission = uid => client.readContract({ ...call, args: [1, uid] });
      const listening = () => client.request({ method: 'net_listening' });
      const isTooLarge = error => /too large.*smaller batches/.test(error.message)
        && error.walk().code === -32600;

      assert.equal((await batch(256, emission)).length, 256);
      await assert.rejects(batch(1000, emission), isTooLarge);
      await assert.rejects(batch(1025, listening), isTooLarge);
    }
  });

  it('web3.py deploys, calls and reads events', async () => {
    const script = `
import json, os, web3
w3, token = web3.Web3(web3.HTTPProvider(os.environ["ETH_RPC_URL"])), json.load(open("out/Token.sol/Token.json"))
w3.middleware_onion.inject(web3.middleware.SignAndSendRawMiddlewareBuilder.build(os.environ["KEY"]), layer=0)
factory = w3.eth.contract(abi=token["abi"], bytecode=token["bytecode"]["object"])
sent = factory.constructor("P", 7).transact({"from": "${alice.address}"})
token = factory(w3.eth.wait_for_transaction_receipt(sent).contractAddress)
print(w3.is_connected(), token.functions.symbol().call(), token.events.Transfer.get_logs(from_block=0)[0].args.value)`;
    assert.equal(await run('python', ['-c', script]), 'True P 7\n');
  });

  it('Hardhat compiles, signs and deploys', async () => {
    const hardhat = 'node_modules/.bin/hardhat';
    assert.match(await run(hardhat, ['compile'], { ETH_RPC_URL: undefined, KEY: undefined }), /Compiled \d+ Solidity/);
    fs.writeFileSync('deploy.js', `
      import { BrowserProvider, ContractFactory } from 'ethers';
      import { artifacts, network } from 'hardhat';
      const { abi, bytecode } = await artifacts.readArtifact('Token');
      const signer = await new BrowserProvider((await network.create()).provider).getSigner();
      const token = await new ContractFactory(abi, bytecode, signer).deploy('H', 9);
      console.log((await token.waitForDeployment()).target);`);
    const address = (await run(hardhat, ['run', '--network', 'taonet', 'deploy.js'])).trim();
    assert.equal(await new ethers.Contract(address, artifact('Token').abi, provider).balanceOf(alice), 9n);
  });

  it("MetaMask's controllers pay, call a contract, and warn of a revert", async () => {
    const [wtao, receiver] = [await deploy('WrappedTao', existential), ethers.Wallet.createRandom().address];
    const [before, value] = [await provider.getBalance(bob), ethers.toQuantity(TAO)];
    const requests = [
      { to: receiver, value },
      { ...await wtao.deposit.populateTransaction(), value },
      { to: ethers.toBeHex(0x805, 20), data: '0x12345678' },
    ].map(request => ({ from: bob.address, ...request }));
    const words = [`${__dirname}/metamask/wallet.js`, url, bob.privateKey, JSON.stringify(requests)];
    const NODE_PATH = `${process.env.NODE_PATH}/../metamask/node_modules`;
    const { network, transactions, reason } = JSON.parse(await run('node', words, { NODE_PATH }));
    assert.deepEqual(network, { status: 'available', EIPS: { 1559: true } });
    assert.deepEqual(transactions.map(one => `${one.type} ${one.status}`),
      ['simpleSend confirmed', 'contractInteraction confirmed', 'contractInteraction failed']);
    const [payment] = transactions;
    const shown = [payment.txParams.gas, payment.txParams.maxFeePerGas, payment.baseFeePerGas];
    assert.deepEqual(shown.map(BigInt), [21_000n, 10n * RAO, 10n * RAO]);
    assert.deepEqual(transactions.map(one => Boolean(one.simulationFails)), [false, false, true]);
    assert.match(reason, /^execution reverted: PrecompileNotModelled/);
    const receipts = await Promise.all(transactions.map(one => provider.getTransactionReceipt(one.hash)));
    assert.equal(before - await provider.getBalance(bob), receipts.reduce((sum, one) => sum + one.fee, 2n * TAO));
    assert.deepEqual([await provider.getBalance(receiver), await wtao.balanceOf(bob)], [TAO, TAO]);
  });

  it("random programs end as they do in Hardhat's engine", async () => {
    const { network } = await import(require.resolve('hardhat'));
    const { provider: other } = await network.create();
    const opcodes = ('0102030405060708090a0b101112131415161718191a1b1c1d2035363738393d5152535455585959'
      + '5c5d5e8391a1').match(/../g);
    let returned = 0;
    for (let seed = 0; seed < 200; seed++) {
      let draws = 0;
      const word = () => ethers.id(`${seed} ${draws++}`).slice(2);
      const pick = list => list[parseInt(word().slice(0, 6), 16) % list.length];
      const small = () => pick(['5f', '6001', '6002', '601f', '6020', '60ff', '610100']);
      const any = () => pick([small(), '5f19', '600160ff1b', `7f${word()}`, `6f${word().slice(32)}`]);
      // A new contract, in a delegated call, writes both kinds of storage and then stops, reverts or fails.
      const child = () => `74 6c600760015d60076001555f5f${pick(['00', 'fd', 'fe'])}5f52600d6013f3 5f52`
        + ' 5f5f5f5f 6015600b5ff0 61ffff f4';
      const step = opcode => [1, 2, 3, 4].map(opcode < '20' ? any : small).join('') + opcode;
      const call = () => `${small()}${small()}${small()}${small()} 600${pick([2, 3, 4])} 5a fa`;
      const steps = Array.from({ length: 12 }, (_, index) =>
        `${pick([child, call, ...Array(8).fill(() => step(pick(opcodes)))])()} 608${index.toString(16)} 5d`);
      const results = steps.map((_, index) => `608${index.toString(16)} 5c 59 52`);
      const data = `0x${steps.join('')}${results.join('')} 60015c5952 6001545952 5f5f53 595ff3`.replaceAll(' ', '');
      const ask = engine => engine.send('eth_call', [{ data, gas: '0xb71b00' }, 'latest']).catch(() => 'failed');
      const expected = await ask(other);
      assert.equal(await ask(provider), expected, `seed ${seed}: ${data}`);
      returned += expected !== 'failed';
    }
    assert(returned > 150, `${returned}`);
  });

  it('a wallet in the browser gets its answers, and a page gets none', async () => {
    const { hash, blockHash, contractAddress } = await mined((await deploy('Token', 'W', 77)).deploymentTransaction());
    const ask = async (...call) =>
      (await (await post(request(...call), { origin: 'chrome-extension://wallet' })).json()).result;
    assert.deepEqual([await ask('eth_chainId'), await ask('net_version')], ['0x539', '1337']);
    assert.equal(BigInt(await ask('eth_getBalance', bob.address, '0x1')), 10_000n * TAO);
    assert.equal((await ask('eth_getBlockByHash', blockHash, true)).transactions[0].hash, hash);
    assert.equal((await ask('eth_getBlockByNumber', 'earliest', true)).number, '0x0');
    // The third word of a token is its supply.
    assert.equal(BigInt(await ask('eth_getStorageAt', contractAddress, '0x2', { blockHash })), 77n);
    const { baseFeePerGas } = await ask('eth_feeHistory', '0x2', 'latest', [10, 20, 30]);
    assert.deepEqual(baseFeePerGas.map(BigInt), Array(3).fill(10n * RAO));
    assert.equal((await post(request('eth_chainId'), { 'content-type': 'text/plain' })).status, 404);
    const preflight = await fetch(url, { method: 'OPTIONS', headers: { origin: 'http://evil.example' } });
    assert.equal(preflight.headers.get('access-control-allow-origin'), null);
  });

  it('hostile requests get errors', async () => {
    const huge = '0xffffffffffffffff';
    for (const [body, error] of [
      ['{', /Parse error/], [request('eth_getProof'), /does not exist/], [request('eth_getBalance', 7), /hex digits/],
      [request('eth_sendRawTransaction', '0x03c0'), /types 0, 1 and 2/],
      [request('eth_call', { data: '0x5b5a545f56', gas: '0xfffff' }), /OutOfGas/],
      [request('eth_estimateGas', { data: '0x5b5a54505f56' }), /more than 3125000 .* --blocks 1s/],
      [request('eth_call', {}, huge), /header not found/], [request('eth_feeHistory', 1, 1, [101]), /at most/],
      [request('eth_call', { data: '00'.repeat(65_536) }), /exceeds/],
    ]) assert.match((await (await post(body)).json()).error.message, error);
    const long = request('eth_call', { data: '0x620800005ffd' });
    assert.match((await (await post(`[${long},${long}]`)).json())[1].error.message, /too long/);
  });

  // These replace the network, so they come last. Each transaction makes one block.
  for (const runtime of ['608', '425']) describe(`dividends under runtime ${runtime}`, () => {
    let nearEpoch;

    before(async () => {
      await run('taonet', ['down']);
      await start('--nodes', '1', '--blocks', 'instant', '--runtime', runtime);
      for (const who of [alice, bob]) await run('taonet', ['dev', 'fund', who.address, '100000']);
      // Automatic claims are drawn at random. Without them, a view sees the least.
      if (runtime === '425') await run('taonet', ['dev', 'set-param', 'network', 'num_root_claims', '0']);
      await warp(10);
      nearEpoch = await epochClock();
    });

    /** A vault in which Alice has just staked `amount`, and Bob can deposit 4,000 TAO. */
    async function visitable(amount) {
      await nearEpoch(3);
      const [wtao, vault] = await staked(hotkey, amount);
      await mined(wtao.connect(bob).deposit({ value: 4000n * TAO }));
      await approve(wtao.connect(bob), vault);
      return [wtao, vault];
    }

    // What 10 TAO earn in an epoch is below the threshold of a claim.
    for (const [tao, offset] of [[100n, -1], [100n, 0], [100n, 1], [10n, 5]]) {
      it(`a holder of ${tao} TAO loses nothing to a deposit ${offset} blocks after an epoch`, async () => {
        const [, vault] = await visitable(tao * TAO);
        const [, undisturbed] = await staked(hotkey);
        await nearEpoch(offset);
        await mined(vault.connect(bob).deposit(4000n * TAO, bob));
        // Bob's own dividends lift the small ones over the threshold.
        if (tao === 10n) await nearEpoch(5);
        const paid = await leave(vault, bob);
        if (tao === 100n && offset >= 0) assert(paid <= 4000n * TAO, `Bob got ${paid}`);

        const earned = await leave(vault, alice) - tao * TAO;
        const due = (await leave(undisturbed, alice) - 100n * TAO) * tao / 100n;
        assert(due > 0n && earned > due * 99n / 100n, `Alice earned ${earned} of ${due}`);
      });
    }

    it('a later depositor who stays earns', async () => {
      const [, vault] = await visitable(100n * TAO);
      await warp(1);
      await mined(vault.connect(bob).deposit(100n * TAO, bob));
      await warp(3);
      assert(await leave(vault, bob) > 100n * TAO);
    });

    if (runtime === '425') it('a deposit that would get the dividends of several epochs is refused', async () => {
      const [, vault] = await visitable(100n * TAO);
      await warp(3);
      await assert.rejects(vault.connect(bob).deposit(TAO, bob), { reason: 'dividends are waiting; call claim first' });
      await mined(vault.claim());
      await mined(vault.connect(bob).deposit(TAO, bob));
    });

    it('the last holder can leave dividends that are too small to claim, and the vault goes on', async () => {
      const [, vault] = await visitable(10n * TAO);
      await nearEpoch(5);
      assert(await leave(vault, alice) >= 10n * TAO - RAO);
      await mined(vault.connect(bob).deposit(TAO, bob));
      assert(await leave(vault, bob) >= TAO - RAO);
    });

    it('previews are exact for a deposit, and close but never too good for a withdrawal', async () => {
      const [, vault] = await visitable(100n * TAO);
      const amount = 100n * TAO;
      // A simulated call sees the state of the last block.
      for (const offset of [8, 2, 1, 0]) {
        await nearEpoch(10);
        await mined(vault.claim());
        await nearEpoch(offset);
        assert.equal(await vault.previewDeposit(amount), await vault.deposit.staticCall(amount, alice));
        assert.equal(await vault.previewMint(amount), await vault.mint.staticCall(amount, alice));
        const gaps = [
          await vault.redeem.staticCall(amount, alice, alice) - await vault.previewRedeem(amount),
          await vault.previewWithdraw(amount) - await vault.withdraw.staticCall(amount, alice, alice),
        ];
        // A withdrawal also gets the dividends that no view shows yet.
        const areAllVisible = runtime === '608' && offset === 8;
        assert(gaps.every(gap => gap >= 0n && (!areAllVisible || gap < 2000n * RAO)), `${offset}: ${gaps}`);
      }
      await mined(vault.withdraw(await vault.maxWithdraw(alice), alice, alice));
    });

    it('the bank counts dividends that are not claimed', async () => {
      const [wtao, vault] = await visitable(100n * TAO);
      const bank = await bankOf(wtao, vault, 0);
      // Only the dividends of the epoch in its own block cover this loan. An estimate of gas does not see them.
      await nearEpoch(0);
      await mined(bank.borrow(75n * TAO + 100_000n * RAO, 100n * TAO, { gasLimit: 2e6 }));
      await mined(bank.repay());

      await warp(3);
      await nearEpoch(8);
      const most = await vault.redeem.staticCall(100n * TAO, alice, alice) * 3n / 4n;
      await assert.rejects(bank.borrow(most + 1000n * RAO, 100n * TAO), { reason: 'the collateral is too small' });
      await mined(bank.borrow(most, 100n * TAO));
      assert(await bank.isCovered(alice));
    });

    it('the bank liquidates no loan that dividends cover', async () => {
      const [wtao, vault] = await visitable(100n * TAO);
      // The interest is less than the dividends.
      const bank = await bankOf(wtao, vault, 5);
      await mined(bank.borrow(75n * TAO, 100n * TAO));
      for (const offset of [1, 2, 8]) {
        await nearEpoch(offset);
        assert(await bank.debtOf(alice) > 75n * TAO);
        await assert.rejects(bank.connect(bob).liquidate.staticCall(alice), { reason: 'the loan is covered' });
      }
    });
  });
});
