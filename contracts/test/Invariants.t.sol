// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {BridgeHandler} from "./BridgeHandler.sol";
import {Handler} from "./Handler.sol";
import {VM} from "./IVm.sol";

/// The campaign. Forge calls the handler's actions in random order, and starts each run from the same deployment.
contract Invariants {
    struct FuzzSelector {
        address addr;
        bytes4[] selectors;
    }

    Handler private _handler;
    BridgeHandler private _bridges;
    /// An action stands here as often as its weight says.
    bytes4[] private _actions;

    function setUp() external {
        Handler h = new Handler();
        _handler = h;
        _bridges = new BridgeHandler();
        h.setBridges(_bridges);
        _add(h.propose.selector, 25);
        _add(h.submitProof.selector, 11);
        _add(h.useBridges.selector, 6);
        _add(h.finalizeWithdrawal.selector, 5);
        _add(h.deposit.selector, 4);
        _add(h.proveWithdrawal.selector, 4);
        _add(h.execute.selector, 4);
        _add(h.callForCheckpoint.selector, 4);
        _add(h.passTime.selector, 3);
        _add(h.postLate.selector, 3);
        _add(h.proposeOutput.selector, 3);
        _add(h.slashEquivocation.selector, 3);
        _add(h.liftVeto.selector, 3);
        _add(h.withdrawStake.selector, 3);
        _add(h.invalidate.selector, 2);
        _add(h.outage.selector, 2);
        _add(h.schedule.selector, 3);
        _add(h.claimBalance.selector, 3);
        _add(h.refundDeposit.selector, 2);
        _add(h.close.selector, 2);
        _add(h.veto.selector, 3);
        _add(h.judgeProof.selector, 2);
        _add(h.vetoBelowPayment.selector, 2);
        _add(h.slashWithholding.selector, 2);
        _add(h.proposeBatch.selector, 2);
        _add(h.drop.selector, 2);
        _add(h.rollBack.selector, 1);
        _add(h.mendByCouncil.selector, 2);
        _add(h.redirectWithdrawal.selector, 1);
        _add(h.releasePayouts.selector, 1);
        _add(h.confirmProof.selector, 1);
        _add(h.approve.selector, 1);
        _add(h.pause.selector, 2);
        _add(h.prune.selector, 1);
        _add(h.repost.selector, 1);
        _add(h.voteLate.selector, 1);
        _add(h.register.selector, 2);
        _add(h.requestExit.selector, 1);
        _add(h.outlastNotice.selector, 1);
        _add(h.rollCall.selector, 1);
        _add(h.limitSeats.selector, 1);
        _add(h.setUpEpoch.selector, 1);
        _add(h.cancel.selector, 1);
        _add(h.bypassGovernor.selector, 1);
        _add(h.intrude.selector, 1);
        _add(h.mend.selector, 1);
        _add(h.slashSkippedCommit.selector, 1);
        _add(h.proverOutage.selector, 1);
        _add(h.haltL1.selector, 1);
        _add(h.revokeProofs.selector, 1);
        _add(h.outlastVeto.selector, 1);
        _add(h.warmRing.selector, 1);
        _add(h.donate.selector, 1);
        _add(h.distribute.selector, 1);
        _add(h.claimReward.selector, 1);
        _add(h.tryRecovery.selector, 1);
        _add(h.tryOneKey.selector, 1);
    }

    /// Forge calls this after each run. It forgets the state of a run, so the counts go to a file that run.mjs adds up.
    function afterInvariant() external {
        VM.writeLine(VM.envString("INVARIANTS_COUNTS"), string(bytes.concat(_handler.counts(), _bridges.counts())));
        _handler.withdrawEverything();
        _handler.checkAll();
    }

    function invariantContractsMatchTheModel() external view {
        _handler.checkAll();
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(_handler);
    }

    function targetSelectors() external view returns (FuzzSelector[] memory targets) {
        targets = new FuzzSelector[](1);
        targets[0] = FuzzSelector(address(_handler), _actions);
    }

    /// The handler chooses the senders of its own calls.
    function targetSenders() external pure returns (address[] memory senders) {
        senders = new address[](1);
        senders[0] = address(0xa000);
    }

    function _add(bytes4 selector, uint256 weight) private {
        for (uint256 i; i < weight; ++i) _actions.push(selector);
    }
}
