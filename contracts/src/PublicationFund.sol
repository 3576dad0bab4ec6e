// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {Checkpoint} from "./Checkpoint.sol";
import {IRollup} from "./IRollup.sol";

/// Pays who posts checkpoints, with what anybody has sent it for that: all of the reward to a proposer that posted its slot in time, a share to who posted it later with its lock.
/// It pays for proven checkpoints alone, so that nobody earns by blobs that cannot be read. The rollup knows nothing of it: whoever wants to pay for publication puts one up.
contract PublicationFund {
    error BadReward(uint256 reward, uint256 lateShare);
    error NotProven(uint256 number);
    error AlreadyRewarded(uint256 number);
    error FundEmpty(uint256 balance, uint256 reward);
    error RewardRefused(address to);

    event Rewarded(uint256 indexed number, address indexed publisher, address indexed to, uint256 amount);

    uint256 private constant BASIS_POINTS = 10_000;

    IRollup public immutable rollup;
    /// Wei for a checkpoint.
    uint256 public immutable reward;
    /// Part of it for late publication, in basis points.
    uint256 public immutable lateShare;

    /// By the hash in the ring, because a revocation gives numbers to other checkpoints.
    mapping(bytes32 => bool) private _rewarded;

    constructor(IRollup rollup_, uint256 reward_, uint256 lateShare_) payable {
        if (reward_ == 0 || lateShare_ > BASIS_POINTS) revert BadReward(reward_, lateShare_);
        rollup = rollup_;
        reward = reward_;
        lateShare = lateShare_;
    }

    // solhint-disable-next-line no-empty-blocks
    receive() external payable {}

    /// Pays for a checkpoint, once; anybody may ask for it while the ring has the checkpoint. A validator's reward goes to its withdrawer.
    /// @param seed Of the committee of the checkpoint's epoch.
    /// @param committee Its members in the order drawn; not looked at for a checkpoint that was posted with its lock.
    function claim(uint256 number, Checkpoint calldata checkpoint, bytes32 seed, address[] calldata committee) external {
        bytes32 kept = keccak256(abi.encode(checkpoint));
        // The rollup keeps a hash for number zero too, which nobody has posted.
        if (number == 0 || rollup.provenHash(number) != kept) revert NotProven(number);
        if (_rewarded[kept]) revert AlreadyRewarded(number);
        _rewarded[kept] = true;
        uint256 amount = reward;
        address publisher = rollup.latePublishers(kept);
        if (publisher == address(0)) publisher = rollup.proposerOf(checkpoint.slot, seed, committee);
        else amount = amount * lateShare / BASIS_POINTS;
        if (address(this).balance < amount) revert FundEmpty(address(this).balance, amount);
        (address to,,,,) = rollup.validators(publisher);
        if (to == address(0)) to = publisher;
        emit Rewarded(number, publisher, to, amount);
        (bool sent,) = to.call{value: amount}("");
        if (!sent) revert RewardRefused(to);
    }
}
