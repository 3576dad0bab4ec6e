using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.L1.Contracts;

/// <summary>Answers of contracts that are one word.</summary>
internal static class ContractWord
{
    /// <summary>Asks a contract as of the newest block.</summary>
    /// <param name="client">L1.</param>
    /// <param name="contract">The contract.</param>
    /// <param name="call">Calldata.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The word; null where the call reverts, or the contract has no such function.</returns>
    internal static async Task<Hash256?> ReadAsync(IL1Client client, Address contract, Bytes call, CancellationToken cancellationToken)
    {
        CallOutcome result = await client.CallAsync(new L1Call(contract, call), BlockTag.Latest, cancellationToken)
            .ConfigureAwait(false);
        return result is CallOutcome.Returned { Data.Length: Hash256.Length } word ? new Hash256(word.Data.Span) : null;
    }

    /// <summary>The address in a word.</summary>
    internal static Address ToAddress(in Hash256 word) => new(Hash256.AsSpan(in word)[(Hash256.Length - Address.Length)..]);
}
