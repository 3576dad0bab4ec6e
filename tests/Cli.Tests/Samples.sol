// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// An ERC-20 token without name, symbol and decimals. Its creator has all of it.
contract Nameless {
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    mapping(address => bool) private _blocked;
    uint256 private _fee;

    constructor() {
        balanceOf[msg.sender] = 1e30;
    }

    function charge(uint256 fee) external {
        _fee = fee;
    }

    function ban(address account) external {
        _blocked[account] = true;
    }

    function approve(address spender, uint256 value) external returns (bool) {
        allowance[msg.sender][spender] = value;
        return true;
    }

    function transfer(address to, uint256 value) external returns (bool) {
        return _move(msg.sender, to, value);
    }

    function transferFrom(address from, address to, uint256 value) external returns (bool) {
        allowance[from][msg.sender] -= value;
        return _move(from, to, value);
    }

    function _move(address from, address to, uint256 value) private returns (bool) {
        require(!_blocked[from] && !_blocked[to], "banned\x1b[2J");
        balanceOf[from] -= value;
        balanceOf[to] += value - _fee;
        return true;
    }
}

contract Named is Nameless {
    string public name = "First";
    string public symbol = "ONE\x1b[31m";
    uint8 public constant decimals = 24;

    function rename() external {
        (name, symbol) = ("Second", "TWO");
    }
}

/// What tells a token that rebases.
contract Shares is Nameless {
    function sharesOf(address holder) external view returns (uint256) {
        return balanceOf[holder];
    }
}

/// What an ERC-721 contract has in common with a token.
contract Collection {
    function balanceOf(address) external pure returns (uint256) {
        return 5;
    }
}

/// Takes ether at a cost of more than 200,000 gas.
contract Costly {
    uint256[] private _payments;

    receive() external payable {
        for (uint256 i; i < 9; ++i) _payments.push(msg.value);
    }
}

contract Closed {
    receive() external payable {
        revert("closed\x1b[2J");
    }
}
