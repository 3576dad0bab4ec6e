// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BridgedToken} from "../src/BridgedToken.sol";
import {Checkpoint} from "../src/Checkpoint.sol";
import {FeeVault} from "../src/FeeVault.sol";
import {IRollup} from "../src/IRollup.sol";
import {L1StandardBridge} from "../src/L1StandardBridge.sol";
import {BridgeModel} from "./BridgeModel.sol";
import {IVm, VM} from "./IVm.sol";
import {Tries} from "./Tries.sol";

/// Value leaves the L2 without a user's withdrawal: tokens by a claim after the end, and fees through their vault.
abstract contract ExitActions is BridgeModel {
    address private constant TREASURY = address(0x7ea5);

    address private _vault;
    /// Seconds since 1970 of the vault's last withdrawal.
    uint256 private _feesSentAt;
    mapping(address => bool) private _hasClaimed;

    constructor() {
        _vault = _deploy("FeeVault", "");
        VM.store(_vault, 0, bytes32(uint256(uint160(TREASURY))));
    }

    /// Somebody claims a user's tokens, under a state that L1 has proven or not.
    function _claimTokens(bool isClosed) internal {
        address holder = _users[1 + _roll(2)];
        uint256 amount = BridgedToken(_l2Tokens[0]).balanceOf(holder);
        if (amount == 0) return;
        address sender = _oneIn(4) ? _users[_roll(_users.length)] : holder;
        bool isProven = !_oneIn(4);
        bytes memory data = _claimOf(holder, isProven);
        uint256 before = BridgedToken(_l1Token).balanceOf(STRANGER);
        bool done = _tryAs(sender, _l1Bridge, 0, data);
        _check(!_tryAs(sender, _l1Bridge, 0, data), "tokens were claimed twice");
        VM.clearMockedCalls();

        bool isValid = isClosed && isProven && sender == holder;
        _check(done == (isValid && !_hasClaimed[holder]), "a claim of tokens was judged wrongly");
        if (!done) return;
        _check(BridgedToken(_l1Token).balanceOf(STRANGER) == before + amount, "a claim paid a wrong amount");
        _hasClaimed[holder] = true;
        _count("tokens claimed");
        // The model's L2 goes on after the end, so it must not spend these again.
        _tryAs(_l2Bridge, _l2Tokens[0], 0, abi.encodeCall(BridgedToken.burn, (holder, amount)));
    }

    function _withdrawFees() internal {
        VM.deal(_vault, _vault.balance + _roll(0.015 ether));
        (uint256 fees, uint256 passed) = (_vault.balance, PASSER.balance);
        VM.recordLogs();
        bool done = _tryAs(STRANGER, _vault, 0, abi.encodeCall(FeeVault.withdraw, ()));
        IVm.Log[] memory logs = VM.getRecordedLogs();
        _check(done == (fees >= 0.01 ether && block.timestamp >= _feesSentAt + 1 hours), "the vault broke its limits");
        if (!done) return;
        address target = address(uint160(uint256(logs[logs.length - 1].topics[3])));
        _check(target == TREASURY && PASSER.balance == passed + fees, "fees went astray");
        _feesSentAt = block.timestamp;
        _count("fees withdrawn");
    }

    /// A claim under a state that has the token's own storage for one holder.
    function _claimOf(address holder, bool isProven) private returns (bytes memory) {
        address token = _l2Tokens[0];
        bytes32 slot = keccak256(abi.encode(holder, keccak256(abi.encode(_l1Token, 0))));
        bytes32 key = keccak256(abi.encode(slot));
        bytes[] memory balance = Tries.single(key, Tries.valueLeaf(key, uint256(VM.load(token, slot))));
        bytes[] memory account = Tries.single(
            Tries.accountKey(token),
            Tries.accountLeaf(token, 0, keccak256(balance[0]))
        );
        // Slot, parent, first block, chunks, their hash and the block's hash come before the state root.
        bytes memory header = Tries.list(abi.encodePacked(hex"010101010101a0", keccak256(account[0])));
        Checkpoint memory last = Checkpoint(keccak256(header), 0, 1, 0);
        bytes memory proven = abi.encode(keccak256(abi.encode(last)));
        if (isProven) VM.mockCall(_rollup, abi.encodePacked(IRollup.provenHash.selector), proven);
        return
            abi.encodeCall(L1StandardBridge.claimTokens, (_l1Token, token, STRANGER, last, header, account, balance));
    }
}
