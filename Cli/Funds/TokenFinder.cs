using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Funds;

/// <summary>
/// Finds the L2 token that belongs to an address. The address of an L2 token follows from the name that its L1 token
/// had when it was created, so the present name of a renamed token does not lead to it.
/// </summary>
internal static class TokenFinder
{
    /// <summary>Finds a token by its address on either chain.</summary>
    /// <param name="session">The chains.</param>
    /// <param name="token">The address.</param>
    /// <param name="holder">For a withdrawal, the account whose balance picks among several L2 tokens.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Checked<BridgedPair>> FindAsync(
        BridgeSession session, Address token, Address? holder, CancellationToken cancellationToken)
    {
        (Chain l1, Chain l2) = (session.L1, session.L2);
        TokenBridgeGuide guide = new(l1.Client, l2.Client, session.Rollup.Bridge);
        if (await l2.AskAsync(guide.FindOnL2Async(token, cancellationToken)).ConfigureAwait(false) is { } named)
        {
            return named;
        }

        if (await TokenBridgeGuide.DescribeAsync(l1.Client, guide.Bridge, token, cancellationToken)
            .ConfigureAwait(false) is not { } present)
        {
            return new Refusal(
                $"{token} is no ERC-20 token on L1 and none that came over the bridge",
                "give the token's address on either chain with --token");
        }

        // Anybody can create an L2 token with any name and decimals. One with other decimals would change the amount.
        (BridgedPair Pair, (UInt256 Held, UInt256 Locked) Rank) best = (present, default);
        foreach (Address side in await ListAsync(session.Rollup, guide.Bridge, present, cancellationToken)
            .ConfigureAwait(false))
        {
            if (await l2.AskAsync(guide.FindOnL2Async(side, cancellationToken)).ConfigureAwait(false) is { } pair
                && pair.OnL1 == token && pair.Decimals == present.Decimals)
            {
                (UInt256, UInt256) rank = (
                    holder is { } account
                        ? await l2.ReadAsync(side, BridgedTokenAbi.BalanceOf(account), cancellationToken)
                            .ConfigureAwait(false)
                        : default,
                    await l1.ReadAsync(guide.Bridge.OnL1, L1StandardBridgeAbi.Deposits(token, side), cancellationToken)
                        .ConfigureAwait(false));
                best = rank.CompareTo(best.Rank) > 0 ? (pair, rank) : best;
            }
        }

        return best.Pair;
    }

    /// <summary>Reads a token of L1 without an L2 node, and checks a receiver for it.</summary>
    public static async Task<Checked<BridgedPair>> FindOnL1Async(
        BridgeSession session, Address token, Address to, CancellationToken cancellationToken)
    {
        TokenBridge bridge = session.Rollup.Bridge;
        BridgedPair? pair =
            await TokenBridgeGuide.DescribeAsync(session.L1.Client, bridge, token, cancellationToken)
                .ConfigureAwait(false);
        if (pair is null)
        {
            return new Refusal($"{token} is no ERC-20 token on L1", "give the token's address there with --token");
        }

        return Receivers.CheckTakesTokens(session.Rollup, pair, to) is { } refusal ? refusal : pair;
    }

    /// <summary>Lists the L2 tokens for which the bridge may hold an L1 token, from L1 alone.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="bridge">Its bridge.</param>
    /// <param name="present">The L1 token under its present name, whose L2 token comes first.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<IReadOnlyList<Address>> ListAsync(
        RollupOnL1 rollup, TokenBridge bridge, BridgedPair present, CancellationToken cancellationToken)
    {
        Chain l1 = rollup.L1;
        UInt256 held = await l1.ReadAsync(present.OnL1, BridgedTokenAbi.BalanceOf(bridge.OnL1), cancellationToken)
            .ConfigureAwait(false);
        UInt256 locked =
            await l1.ReadAsync(bridge.OnL1, L1StandardBridgeAbi.Deposits(present.OnL1, present.OnL2), cancellationToken)
                .ConfigureAwait(false);
        if (held == locked)
        {
            // The usual case needs no search of L1's logs: nothing is left for another L2 token.
            return [present.OnL2];
        }

        (ulong first, ulong last) = await FindBlocksSinceGenesisAsync(rollup, cancellationToken).ConfigureAwait(false);
        ImmutableArray<L1Log> logs =
            await l1.Client.GetLogsAsync(new LogFilter(bridge.OnL1, first, last), cancellationToken)
                .ConfigureAwait(false);
        Hash256 deposit = L1StandardBridgeAbi.ERC20BridgeInitiatedTopic;
        IEnumerable<Address> deposited = logs
            .Where(log => log.Topics.Length == 4 && log.Topics[0] == deposit
                && AddressIn(log.Topics[1]) == present.OnL1)
            .Select(log => AddressIn(log.Topics[2]));
        return [.. deposited.Prepend(present.OnL2).Distinct()];
    }

    private static Address AddressIn(Hash256 topic) => new(topic.ToArray().AsSpan(Hash256.Length - Address.Length));

    /// <summary>The L1 blocks that can have token deposits: the bridge opens after the L2's genesis.</summary>
    private static async Task<(ulong First, ulong Last)> FindBlocksSinceGenesisAsync(
        RollupOnL1 rollup, CancellationToken cancellationToken)
    {
        ulong last = (await GetAsync(BlockTag.Latest).ConfigureAwait(false))?.Number ?? 0;

        // Doubling steps back from the head never ask for blocks much older than the rollup, which nodes may lack.
        ulong span = 1;
        while (span < last
            && (await GetAsync(BlockTag.Of(last - span)).ConfigureAwait(false))?.Timestamp
                >= rollup.Deployed.Clock.GenesisTime)
        {
            span *= 2;
        }

        return (last - Math.Min(span, last), last);

        async Task<L1Block?> GetAsync(BlockTag block) =>
            await rollup.L1.Client.GetBlockAsync(block, cancellationToken).ConfigureAwait(false);
    }
}
