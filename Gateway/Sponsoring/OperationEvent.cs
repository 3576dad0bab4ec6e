using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;

namespace Cloud.Gateway.Sponsoring;

/// <summary>What an EntryPoint has logged of one user operation.</summary>
/// <param name="Sender">The account.</param>
/// <param name="Nonce">Its nonce at the EntryPoint.</param>
/// <param name="Succeeded">Whether its call has.</param>
/// <param name="GasCost">Wei that the account or its paymaster has paid.</param>
/// <param name="GasUsed">Gas, as the EntryPoint counts it.</param>
internal sealed record OperationEvent(Address Sender, UInt256 Nonce, bool Succeeded, UInt256 GasCost, UInt256 GasUsed)
{
    private static readonly Hash256 Begin = Keccak256.Hash("BeforeExecution()"u8);

    private static readonly Hash256 RevertReason =
        Keccak256.Hash("UserOperationRevertReason(bytes32,address,uint256,bytes)"u8);

    /// <summary>The output of a call that has reverted.</summary>
    public Bytes Reason { get; private init; }

    /// <summary>Which logs of the transaction are of its call: from the first, up to but without the second.</summary>
    public (int From, int To) Logs { get; private init; }

    /// <summary>Finds the operation with a hash, or else the last one, in a transaction's logs.</summary>
    public static OperationEvent? Find(ImmutableArray<Log> logs, Address entryPoint, Hash256? hash)
    {
        OperationEvent? found = null;
        (int from, Bytes reason) = (0, default);
        foreach ((int index, Log log) in logs.Index().Where(one => one.Item.Address == entryPoint))
        {
            AbiReader data = new(log.Data.Span);
            if (log.Topics is [var topic, var named, var sender, _]
                && topic == UserOperations.Topic && named == (hash ?? named))
            {
                Address account = new AbiReader(sender.ToArray()).Address();
                found = new(account, data.UInt256(), data.Boolean(), data.UInt256(), data.UInt256())
                {
                    Reason = reason,
                    Logs = (from, index),
                };
            }

            if (log.Topics[0] == UserOperations.Topic || log.Topics[0] == Begin)
            {
                (from, reason) = (index + 1, default);
            }
            else if (log.Topics[0] == RevertReason)
            {
                reason = (data.UInt256(), Output: data.Bytes()).Output;
            }
        }

        return found;
    }
}
