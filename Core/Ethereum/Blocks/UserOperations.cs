using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;

namespace Cloud.Ethereum.Blocks;

/// <summary>The operations of ERC-4337. Their transaction succeeds also if their own call reverts.</summary>
internal static class UserOperations
{
    /// <summary>Where the event's data has the last byte of <c>success</c>, which follows the nonce.</summary>
    private const int SuccessByte = 63;

    /// <summary>0.8 and 0.7, which encode an operation alike.</summary>
    internal static ImmutableArray<Address> EntryPoints { get; } =
    [
        Address.Parse("0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108"),
        Address.Parse("0x0000000071727De22E5E9d8BAf0edAc6f37da032"),
    ];

    /// <summary>Of the event with which an EntryPoint ends each operation.</summary>
    internal static Hash256 Topic { get; } =
        Keccak256.Hash("UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)"u8);

    /// <summary>Whether a transaction has succeeded, and is no bundle whose operations have all failed.</summary>
    /// <param name="receipt">Its receipt. The filter spares most of them the decoding of their logs.</param>
    /// <param name="transaction">Null if unknown. A payment's receiver can run an operation that fails.</param>
    internal static bool HaveSucceeded(Receipt receipt, Transaction? transaction)
    {
        bool mayBeBundle = (transaction is null || EntryPoints.Contains(transaction.To ?? default))
            && receipt.Bloom.MayContain(Topic.ToArray());
        Log[] endings = mayBeBundle ? [.. receipt.Logs.Where(IsEnding)] : [];
        return receipt.Succeeded && (endings is [] || endings.Any(static log => log.Data.Span[SuccessByte] != 0));
    }

    /// <summary>The hash of the operation that a log ends; null for another log.</summary>
    internal static Hash256? EndedBy(Log log) => IsEnding(log) && log.Topics is [_, var hash, ..] ? hash : null;

    private static bool IsEnding(Log log) =>
        EntryPoints.Contains(log.Address) && log.Topics is [var topic, ..] && topic == Topic
        && log.Data.Length > SuccessByte;
}
