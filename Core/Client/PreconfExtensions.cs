using Nethereum.Web3;

namespace Cloud.Client;

/// <summary>Adds the statuses and proofs of Preconf Cloud to Nethereum.</summary>
public static class PreconfExtensions
{
    /// <summary>The client for the rollup that a <see cref="Web3"/> is connected to.</summary>
    /// <param name="web3">The rollup's JSON-RPC.</param>
    /// <param name="options">Its gateway, and what the client trusts.</param>
    public static PreconfClient Preconf(this IWeb3 web3, PreconfOptions options)
    {
        ArgumentNullException.ThrowIfNull(web3);
        ArgumentNullException.ThrowIfNull(options);
        return new(web3, options);
    }
}

/// <summary>To verify, give <see cref="L1"/> and <see cref="Rollup"/>. Take neither from the gateway.</summary>
/// <param name="Gateway">The gateway's URL, or that of its JSON-RPC. Nethereum does not give it out.</param>
public sealed record PreconfOptions(Uri Gateway)
{
    /// <summary>L1's JSON-RPC.</summary>
    public IWeb3? L1 { get; init; }

    /// <summary>The address of the rollup's contract on L1.</summary>
    public string? Rollup { get; init; }

    /// <summary>How much older than L1's newest block the block of a verified read may be.</summary>
    /// <remarks>Null for three slots, and at least a minute.</remarks>
    public TimeSpan? MaxAge { get; init; }

    /// <summary>For the Status API; null for a shared one.</summary>
    public HttpClient? Http { get; init; }
}

/// <summary>How a wait ends.</summary>
public sealed record WaitOptions
{
    /// <summary>By default ten minutes, two hours for checkpointed, and seven days above it.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether the wait returns for a transaction that has reverted.</summary>
    public bool AllowRevert { get; init; }

    /// <summary>Whether the wait returns while a veto stands.</summary>
    public bool AllowVeto { get; init; }
}
