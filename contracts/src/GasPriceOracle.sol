// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

// The names are those that tools for the OP stack call.
/* solhint-disable const-name-snakecase */

/// Lives on the L2 at 0x420000000000000000000000000000000000000F, where wallets ask an OP stack chain what a
/// transaction pays besides gas. This chain charges for data inside the base fee, so every such fee is zero.
contract GasPriceOracle {
    uint256 public constant DECIMALS = 6;
    uint256 public constant decimals = DECIMALS;

    // Clients choose their formula by these flags. The newest one calls the functions below.
    bool public constant isEcotone = true;
    bool public constant isFjord = true;
    bool public constant isIsthmus = true;
    bool public constant isJovian = true;

    // The inputs of the formulas. A client that computes the L1 fee itself gets zero too.
    uint256 public constant l1BaseFee = 0;
    uint256 public constant blobBaseFee = 0;
    uint32 public constant baseFeeScalar = 0;
    uint32 public constant blobBaseFeeScalar = 0;
    uint256 public constant overhead = 0;
    uint256 public constant scalar = 0;

    function baseFee() external view returns (uint256) {
        return block.basefee;
    }

    function gasPrice() external view returns (uint256) {
        return block.basefee;
    }

    function getL1Fee(bytes calldata) external pure returns (uint256) {
        return 0;
    }

    function getL1FeeUpperBound(uint256) external pure returns (uint256) {
        return 0;
    }

    function getL1GasUsed(bytes calldata) external pure returns (uint256) {
        return 0;
    }

    function getOperatorFee(uint256) external pure returns (uint256) {
        return 0;
    }
}
