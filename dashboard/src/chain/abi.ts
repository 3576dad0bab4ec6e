import { erc20Abi, parseAbi } from 'viem';

/** Of contracts/src/MessagePasser.sol, at this address on every L2. */
export const messagePasser = '0x4200000000000000000000000000000000000016';

export const messagePasserAbi = parseAbi([
  'function initiateWithdrawal(address target, uint256 gasLimit, bytes data) payable',
  `event MessagePassed(uint256 indexed nonce, address indexed sender, address indexed target, ${
    'uint256 value, uint256 gasLimit, bytes data, bytes32 withdrawalHash'})`,
]);

/** Of contracts/src/InboxModule.sol and ProofModule.sol. */
export const rollupAbi = parseAbi([
  'function deposit(address to, uint64 gasLimit, bytes data) payable returns (uint256)',
  'function portal() view returns (address)',
  'function ended() view returns (bool isEnded, uint256 number)',
  'function unbackedEther() view returns (uint256)',
  'function payoutOf(uint256 number) view returns (uint256, uint256, uint256, uint256, bool isVetoed)',
  'function council() view returns (address account, bool mayAct)',
  'function genesisTime() view returns (uint256)',
  `event DepositQueued(uint256 indexed index, address indexed sender, address indexed to, ${
    'uint256 value, uint64 gasLimit, bytes data, bytes32 inHash'})`,
]);

/** Of contracts/src/Portal.sol. */
export const portalAbi = parseAbi([
  'struct Withdrawal { uint256 nonce; address sender; address target; uint256 value; uint256 gasLimit; bytes data; }',
  'struct Roots { bytes32 version; bytes32 stateRoot; bytes32 messagePasserStorageRoot; bytes32 latestBlockhash; }',
  'struct Output { bytes32 outputRoot; uint128 timestamp; uint128 l2BlockNumber; }',
  'function proveWithdrawalTransaction(Withdrawal withdrawal, uint256 output, Roots roots, bytes[] proof)',
  'function finalizeWithdrawalTransaction(Withdrawal withdrawal)',
  'function FINALIZATION_PERIOD_SECONDS() view returns (uint256)',
  'function getL2OutputIndexAfter(uint256 block) view returns (uint256)',
  'function nextOutputIndex() view returns (uint256)',
  'function getL2Output(uint256 index) view returns (Output)',
]);

/** Of contracts/src/L1StandardBridge.sol, L2StandardBridge.sol and BridgedToken.sol. */
export const tokenBridgeAbi = parseAbi([
  'function announce()',
  'function bridgeERC20To(address local, address remote, address to, uint256 amount, uint32 extraGas, bytes data)',
  'function deposits(address local, address remote) view returns (uint256)',
  'function isOpen() view returns (bool)',
  'function remoteToken() view returns (address)',
  `event ERC20BridgeInitiated(address indexed local, address indexed remote, address indexed from, ${
    'address to, uint256 amount, bytes data'})`,
  'event DepositReturned(address indexed local, address indexed remote, address indexed from, uint256 amount)',
]);

/** What tokens answer whose balances are shares of a sum that changes: those of Lido, Aave and Origin. */
export const rebasingAbi = parseAbi([
  'function sharesOf(address holder) view returns (uint256)',
  'function scaledBalanceOf(address holder) view returns (uint256)',
  'function creditsBalanceOf(address holder) view returns (uint256)',
]);

/** Solidity's own errors are always known. The others are the bridge's and OpenZeppelin's (ERC-6093). */
export const knownErrors = parseAbi([
  'error AlreadyPaid(bytes32 id)',
  'error AlreadyProven(bytes32 withdrawalHash)',
  'error CallFailed(address target, bytes reason)',
  'error ChainClosed(uint256 number)',
  'error InChallengePeriod(uint256 number, uint256 payableAt)',
  'error InboxFull(uint256 boughtGas, uint256 maximum)',
  'error NotReady(bytes32 withdrawalHash, uint256 readyAt)',
  'error NotWhole(uint256 received, uint256 amount)',
  'error OutputMismatch(uint256 index)',
  'error PayoutsPaused(uint256 until)',
  'error RootVetoed(uint256 number)',
  'error TokenCallFailed(address token)',
  'error WithdrawalNotProven(bytes32 withdrawalHash)',
  'error WrongTarget(address target)',
  'error ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)',
  'error ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)',
  'error OwnableUnauthorizedAccount(address account)',
]);

const route = 'address[] path, address to, uint256 deadline';

/** What the explorer decodes without a contract's source: ERC-20, WETH, Uniswap V2 and withdrawals. */
export const knownAbi = [...erc20Abi, ...messagePasserAbi, ...parseAbi([
  'function deposit()',
  'function withdraw(uint256 amount)',
  'event Deposit(address indexed to, uint256 value)',
  'event Withdrawal(address indexed from, uint256 value)',
  'function getReserves()',
  'function swap(uint256 amount0Out, uint256 amount1Out, address to, bytes data)',
  `function swapExactTokensForTokens(uint256 amountIn, uint256 amountOutMin, ${route})`,
  `function swapTokensForExactTokens(uint256 amountOut, uint256 amountInMax, ${route})`,
  `function swapExactETHForTokens(uint256 amountOutMin, ${route})`,
  `function swapExactTokensForETH(uint256 amountIn, uint256 amountOutMin, ${route})`,
  'event Sync(uint112 reserve0, uint112 reserve1)',
  `event Swap(address indexed sender, uint256 amount0In, uint256 amount1In, ${
    'uint256 amount0Out, uint256 amount1Out, address indexed to'})`,
])];
