using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.L1;

public sealed class SendOutcomeTests
{
    [Theory]
    [InlineData("already known", typeof(SendOutcome.AlreadyKnown))]
    [InlineData("INTERNAL_ERROR: existing tx with same hash", typeof(SendOutcome.AlreadyKnown))]
    [InlineData("Known transaction", typeof(SendOutcome.AlreadyKnown))]
    [InlineData("nonce too low: next nonce 7, tx nonce 6", typeof(SendOutcome.NonceTooLow))]
    [InlineData("replacement transaction underpriced", typeof(SendOutcome.ReplacementUnderpriced))]
    [InlineData("INTERNAL_ERROR: could not replace existing tx", typeof(SendOutcome.ReplacementUnderpriced))]
    [InlineData("ReplacementNotAllowed, FeeTooLow", typeof(SendOutcome.ReplacementUnderpriced))]
    [InlineData("transaction underpriced: gas tip cap 1, minimum needed 1000000", typeof(SendOutcome.Underpriced))]
    [InlineData("transaction gas price below minimum: gas tip cap 1, minimum needed 1000000", typeof(SendOutcome.Underpriced))]
    [InlineData("Gas price below configured minimum gas price", typeof(SendOutcome.Underpriced))]
    [InlineData("max fee per gas less than block base fee", typeof(SendOutcome.Underpriced))]
    [InlineData("address already reserved", typeof(SendOutcome.WrongKind))]
    [InlineData("pending sub-pool is full", typeof(SendOutcome.PoolFull))]
    [InlineData("Upfront cost exceeds account balance", typeof(SendOutcome.InsufficientFunds))]
    [InlineData("intrinsic gas too low: gas 21000, minimum needed 204600", typeof(SendOutcome.Refused))]
    [InlineData("insufficient gas for floor data gas cost: gas 30000, minimum needed 47000", typeof(SendOutcome.Refused))]
    [InlineData("0x12: this transaction is already in the TxPool", typeof(SendOutcome.AlreadyKnown))]
    [InlineData("replacement gas too low, got tip 1, min: 2", typeof(SendOutcome.ReplacementUnderpriced))]
    [InlineData("replacement blob gas too low, got: 1, min: 2", typeof(SendOutcome.ReplacementUnderpriced))]
    [InlineData("Tx cannot pay basefee of 9, have 1", typeof(SendOutcome.Underpriced))]
    [InlineData("0x12 does not have enough balance to cover transaction costs", typeof(SendOutcome.InsufficientFunds))]
    [InlineData("already have max amount of txs for this account", typeof(SendOutcome.PoolFull))]
    [InlineData("pending transaction type conflict", typeof(SendOutcome.WrongKind))]
    [InlineData("nonce too far in future", typeof(SendOutcome.NonceGap))]
    [InlineData("NonceTooFarInFuture", typeof(SendOutcome.NonceGap))]
    [InlineData("exceeds block gas limit", typeof(SendOutcome.Refused))]
    public void What_a_pool_did_is_told_from_every_clients_words(string message, Type outcome) => Assert.IsType(outcome, SendOutcome.Classify(message));
}
