// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {InboxModule} from "../src/InboxModule.sol";
import {Portal} from "../src/Portal.sol";
import {VM} from "./IVm.sol";
import {Tries} from "./Tries.sol";
import {ValidatorActions} from "./ValidatorActions.sol";

/// An L2 with four users, who deposit, transfer and withdraw. It gives the state roots and their proofs.
abstract contract L2Model is ValidatorActions {
    struct State {
        uint128[4] balances;
        /// Bitmap of the withdrawals that the message passer has recorded.
        uint16 withdrawals;
        /// Deposits consumed.
        uint32 deposits;
        /// Whether it has ether that nobody deposited, or descends from a state that has.
        bool isFalse;
    }

    struct Deposit {
        uint8 user;
        bool isRefunded;
        uint64 queuedAt;
        /// As the inbox has it: the low half is the wei that were paid.
        uint256 value;
    }

    /// Forks of the chain share withdrawals. The index of each is the first nibble of its key.
    struct Withdrawal {
        uint8 user;
        uint64 nonce;
        uint128 value;
        bytes32 key;
    }

    uint256 internal constant USERS = 4;
    uint256 internal constant WITHDRAWALS = 16;
    /// The withdrawal that has no ether, and asks the rollup to mint some. It must never be delivered.
    uint256 internal constant MINTING = 14;
    /// The withdrawal that only a recovery makes, so that it is new in every state.
    uint256 internal constant FRESH = 15;
    /// The account after the users.
    uint256 internal constant PASSER = USERS;
    uint64 internal constant DEPOSIT_GAS = 100_000;

    /// The users on L1. The first is the payee, which is a contract and has an alias on the L2.
    address[USERS] internal _users;
    address[USERS + 1] internal _l2Accounts;
    Deposit[] internal _deposits;
    Withdrawal[WITHDRAWALS] internal _withdrawals;
    /// Wei.
    uint256 internal _deposited;
    mapping(uint256 => bytes32) private _storageRoots;
    /// Hashes of account leaves, by the account and its balance or withdrawals.
    mapping(uint256 => bytes32) private _leafHashes;
    /// The first nibble of each account's key.
    uint256[USERS + 1] private _nibbles;

    constructor() {
        _l2Accounts[PASSER] = 0x4200000000000000000000000000000000000016;
        _users[0] = address(_payee);
        _l2Accounts[0] = address(uint160(uint256(uint160(_users[0])) + uint160(0x1111 << 144) + 0x1111));
        uint256 used = _bitOf(_l2Accounts[PASSER]) | _bitOf(_l2Accounts[0]);
        _check(_popCount(used) == 2, "the payee needs another address: its key begins like the message passer's");
        address next = address(0xb000);
        for (uint256 user = 1; user < USERS; ++user) {
            while (used & _bitOf(next) != 0) next = address(uint160(next) + 1);
            used |= _bitOf(next);
            _users[user] = _l2Accounts[user] = next;
        }

        for (uint256 user; user < USERS; ++user) VM.deal(_users[user], 1e6 ether);
        for (uint256 i; i <= PASSER; ++i) _nibbles[i] = Tries.nibbleOf(Tries.accountKey(_l2Accounts[i]));
    }

    /// Deposits to the sender's own account, by one of the functions that take deposits.
    function deposit(bytes32 seed) external action(seed) {
        uint256 user = _roll(USERS);
        uint256 amount = _oneIn(10) ? 0 : _roll(10 ether);
        uint256 value = amount;
        bytes memory data = abi.encodeCall(InboxModule.deposit, (_l2Accounts[user], DEPOSIT_GAS, ""));
        address to = _rollup;
        if (_oneIn(2)) {
            uint256 sent = _roll(20 ether);
            value |= (sent + 1) << 128;
            data = abi.encodeCall(InboxModule.depositTransaction, (_l2Accounts[user], sent, DEPOSIT_GAS, false, ""));
            if (_oneIn(2)) {
                to = _portal;
                data = abi.encodeCall(Portal.depositTransaction, (_l2Accounts[user], sent, DEPOSIT_GAS, false, ""));
            }
        }

        if (_tryAs(_users[user], to, amount, data)) _addDeposit(user, value);
    }

    function _deposit(uint256 user, uint256 amount) internal returns (bool done) {
        bytes memory data = abi.encodeCall(InboxModule.deposit, (_l2Accounts[user], DEPOSIT_GAS, ""));
        done = _tryAs(_users[user], _rollup, amount, data);
        if (done) _addDeposit(user, amount);
    }

    /// Changes a state by the deposits and transactions of one slot.
    function _execute(State memory state) internal returns (bool hasChanged) {
        uint256 deposits = _deposits.length;
        if (deposits > state.deposits && _oneIn(4)) --deposits;
        hasChanged = deposits > state.deposits;
        _consume(state, deposits);
        if (!_oneIn(3)) return hasChanged;
        uint256 user = _roll(USERS);
        uint128 amount = uint128(_roll(state.balances[user]));
        if (_oneIn(4)) {
            state.balances[user] -= amount;
            state.balances[_roll(USERS)] += amount;
        } else if (amount != 0) {
            uint256 index = _roll(FRESH);
            Withdrawal storage withdrawal = _withdrawalAt(index, user, amount);
            if (_has(state.withdrawals, index) || withdrawal.value > state.balances[withdrawal.user])
                return hasChanged;
            state.balances[withdrawal.user] -= withdrawal.value;
            state.withdrawals |= uint16(1 << index);
        }

        return true;
    }

    /// Credits the deposits up to a count.
    function _consume(State memory state, uint256 deposits) internal view {
        for (; state.deposits < deposits; ++state.deposits) {
            Deposit storage queued = _deposits[state.deposits];
            state.balances[queued.user] += uint128(queued.value);
        }
    }

    /// The slot in which a deposit was queued.
    function _slotOfDeposit(uint256 index) internal view returns (uint256) {
        return (_deposits[index].queuedAt - GENESIS) / SLOT;
    }

    /// Adds a balance and a withdrawal that nothing backs.
    function _falsify(State memory state) internal {
        uint256 index = _roll(MINTING);
        _withdrawalAt(index, _roll(USERS), 1 ether);
        state.withdrawals |= uint16(1 << index);
        state.balances[_roll(USERS)] += 1 ether;
        state.isFalse = true;
    }

    /// The branch node at the root of the state trie.
    function _stateNode(State memory state) internal returns (bytes memory) {
        bytes32[16] memory children;
        for (uint256 i; i <= PASSER; ++i) {
            uint256 content = (i << 128) | (i == PASSER ? state.withdrawals : state.balances[i]);
            bytes32 leaf = _leafHashes[content];
            if (leaf == 0) leaf = _leafHashes[content] = keccak256(_accountLeaf(state, i));
            children[_nibbles[i]] = leaf;
        }

        return Tries.branch(children);
    }

    function _accountProof(State memory state, uint256 account) internal returns (bytes[] memory) {
        return Tries.proof(_stateNode(state), _accountLeaf(state, account));
    }

    function _storageRoot(uint256 withdrawals) internal returns (bytes32) {
        if (_storageRoots[withdrawals] == 0) _storageRoots[withdrawals] = keccak256(_storageNode(withdrawals));
        return _storageRoots[withdrawals];
    }

    /// The branch node at the root of the message passer's storage.
    function _storageNode(uint256 withdrawals) internal view returns (bytes memory) {
        bytes32[16] memory children;
        for (uint256 i; withdrawals >> i != 0; ++i) {
            if (_has(withdrawals, i)) children[i] = keccak256(Tries.flagLeaf(_withdrawals[i].key));
        }

        return Tries.branch(children);
    }

    function _transactionOf(uint256 index) internal view returns (Portal.WithdrawalTransaction memory t) {
        Withdrawal storage w = _withdrawals[index];
        t = Portal.WithdrawalTransaction(w.nonce, _l2Accounts[w.user], address(_payee), w.value, 1_000_000, "");
        if (index == MINTING) (t.target, t.data) = (_rollup, _mintCall());
    }

    /// What only the portal may ask of the rollup: ether on the L2 that the call does not bring.
    function _mintCall() internal pure returns (bytes memory) {
        return abi.encodeCall(InboxModule.depositFrom, (STRANGER, 1 ether, STRANGER, 0, DEPOSIT_GAS, false, ""));
    }

    /// The withdrawal of an index. Where it has none yet, it gets this one with a nonce that fits the index.
    function _withdrawalAt(
        uint256 index,
        uint256 user,
        uint128 value
    ) internal returns (Withdrawal storage withdrawal) {
        withdrawal = _withdrawals[index];
        if (withdrawal.key != 0) return withdrawal;
        (withdrawal.user, withdrawal.value) = (uint8(user), index == MINTING ? 0 : value);
        Portal.WithdrawalTransaction memory t = _transactionOf(index);
        bytes memory fields = abi.encode(0, t.sender, t.target, t.value, t.gasLimit, t.data);
        for (uint64 nonce = 1; ; ++nonce) {
            assembly ("memory-safe") {
                mstore(add(fields, 32), nonce)
            }

            bytes32 key = Tries.withdrawalKey(keccak256(fields));
            if (Tries.nibbleOf(key) != index) continue;
            (withdrawal.nonce, withdrawal.key) = (nonce, key);
            return withdrawal;
        }
    }

    function _addDeposit(uint256 user, uint256 value) private {
        _check(!_isClosed, "a deposit was accepted after the end of the chain");
        _deposits.push(Deposit(uint8(user), false, uint64(block.timestamp), value));
        _deposited += uint128(value);
        _count("deposits");
    }

    function _accountLeaf(State memory state, uint256 account) private returns (bytes memory) {
        if (account == PASSER) return Tries.accountLeaf(_l2Accounts[account], 0, _storageRoot(state.withdrawals));
        return Tries.accountLeaf(_l2Accounts[account], state.balances[account], keccak256(hex"80"));
    }

    function _bitOf(address account) private pure returns (uint256) {
        return 1 << Tries.nibbleOf(Tries.accountKey(account));
    }
}
