// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// An ERC-20 of L1 on the L2, which the bridge mints and burns. Functions are those of the OP stack's OptimismMintableERC20.
contract BridgedToken {
    error OnlyBridge(address caller);
    error BalanceTooLow(address account, uint256 balance, uint256 amount);
    error AllowanceTooLow(address owner, address spender, uint256 allowed, uint256 amount);

    event Transfer(address indexed from, address indexed to, uint256 value);
    event Approval(address indexed owner, address indexed spender, uint256 value);

    /// Slot 0: what L1 pays by after the end of the chain. The first key is always the token on L1, so that the proof
    /// of a balance shows which token it stands for.
    mapping(address => mapping(address => uint256)) private _balances;
    uint256 public totalSupply;
    mapping(address => mapping(address => uint256)) public allowance;
    string public name;
    string public symbol;
    uint8 public immutable decimals;
    address public immutable bridge;
    /// The token on L1.
    address public immutable remoteToken;

    constructor(address remoteToken_, string memory name_, string memory symbol_, uint8 decimals_) {
        bridge = msg.sender;
        remoteToken = remoteToken_;
        name = name_;
        symbol = symbol_;
        decimals = decimals_;
    }

    function transfer(address to, uint256 value) external returns (bool) {
        _move(msg.sender, to, value);
        return true;
    }

    function transferFrom(address from, address to, uint256 value) external returns (bool) {
        uint256 allowed = allowance[from][msg.sender];
        if (allowed != type(uint256).max) {
            if (allowed < value) revert AllowanceTooLow(from, msg.sender, allowed, value);
            allowance[from][msg.sender] = allowed - value;
        }

        _move(from, to, value);
        return true;
    }

    function approve(address spender, uint256 value) external returns (bool) {
        allowance[msg.sender][spender] = value;
        emit Approval(msg.sender, spender, value);
        return true;
    }

    function mint(address to, uint256 amount) external {
        if (msg.sender != bridge) revert OnlyBridge(msg.sender);
        totalSupply += amount;
        _balances[remoteToken][to] += amount;
        emit Transfer(address(0), to, amount);
    }

    function burn(address from, uint256 amount) external {
        if (msg.sender != bridge) revert OnlyBridge(msg.sender);
        _take(from, amount);
        totalSupply -= amount;
        emit Transfer(from, address(0), amount);
    }

    function balanceOf(address account) external view returns (uint256) {
        return _balances[remoteToken][account];
    }

    function _move(address from, address to, uint256 value) private {
        _take(from, value);
        _balances[remoteToken][to] += value;
        emit Transfer(from, to, value);
    }

    function _take(address from, uint256 value) private {
        uint256 balance = _balances[remoteToken][from];
        if (balance < value) revert BalanceTooLow(from, balance, value);
        _balances[remoteToken][from] = balance - value;
    }
}
