// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.30;

/// A token for the tests. A real shop names a stablecoin.
contract Token {
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    function mint(address to, uint256 amount) external {
        balanceOf[to] += amount;
    }

    function approve(address spender, uint256 amount) external returns (bool) {
        allowance[msg.sender][spender] = amount;
        return true;
    }

    function transfer(address to, uint256 amount) external returns (bool) {
        balanceOf[msg.sender] -= amount;
        balanceOf[to] += amount;
        return true;
    }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        allowance[from][msg.sender] -= amount;
        balanceOf[from] -= amount;
        balanceOf[to] += amount;
        return true;
    }
}

/// Holds an order's payment until the shop collects it. After 30 days the customer can take it back.
contract Checkout {
    struct Payment {
        address customer;
        uint256 amount;
        uint256 paidAt;
    }

    Token public immutable token;
    address public immutable shop = msg.sender;
    mapping(uint256 order => Payment) public payments;

    event Paid(uint256 indexed order, address customer, uint256 amount);

    constructor(Token paidIn) {
        token = paidIn;
    }

    function pay(uint256 order, uint256 amount) external {
        require(payments[order].paidAt == 0, "paid already");
        payments[order] = Payment(msg.sender, amount, block.timestamp);
        require(token.transferFrom(msg.sender, address(this), amount));
        emit Paid(order, msg.sender, amount);
    }

    function collect(uint256 order) external {
        require(msg.sender == shop, "only the shop");
        release(order, shop);
    }

    function refund(uint256 order) external {
        require(block.timestamp > payments[order].paidAt + 30 days, "too early");
        release(order, payments[order].customer);
    }

    function release(uint256 order, address to) private {
        uint256 amount = payments[order].amount;
        require(amount > 0, "nothing is held");
        payments[order].amount = 0;
        require(token.transfer(to, amount));
    }
}
