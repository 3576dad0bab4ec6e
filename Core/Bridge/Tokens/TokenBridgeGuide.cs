using System.Collections.Immutable;
using System.Text;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Tokens;

/// <summary>Finds out what lacks before tokens can cross, from both chains' JSON-RPC alone.</summary>
public sealed class TokenBridgeGuide
{
    private const ulong BlocksPerQuestion = 10_000;
    private const ulong TransferGas = 21_000;
    private const ulong BridgeGas = 4_000_000;
    private const ulong TokenGas = 2_000_000;

    private readonly IL1Client _l1;
    private readonly IL1Client _l2;

    /// <summary>Makes a guide for a rollup of the newest contract version.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="l2">The L2, which speaks the same.</param>
    /// <param name="rollup">The rollup contract.</param>
    public TokenBridgeGuide(IL1Client l1, IL1Client l2, in Address rollup)
        : this(l1, l2, new TokenBridge(rollup))
    {
    }

    /// <summary>Makes a guide.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="l2">The L2, which speaks the same.</param>
    /// <param name="bridge">The rollup's bridge.</param>
    public TokenBridgeGuide(IL1Client l1, IL1Client l2, TokenBridge bridge)
    {
        ArgumentNullException.ThrowIfNull(bridge);
        ArgumentNullException.ThrowIfNull(l1);
        ArgumentNullException.ThrowIfNull(l2);
        _l1 = l1;
        _l2 = l2;
        Bridge = bridge;
    }

    /// <summary>The rollup's bridge.</summary>
    public TokenBridge Bridge { get; }

    /// <summary>Reads a token by its address on either chain.</summary>
    /// <param name="token">The address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The token; null where neither chain has one there that crosses.</returns>
    public async Task<BridgedPair?> FindAsync(Address token, CancellationToken cancellationToken = default)
    {
        return await FindOnL2Async(token, cancellationToken).ConfigureAwait(false)
            ?? await DescribeAsync(_l1, Bridge, token, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a token of the L2, with the name that it was created with.</summary>
    /// <param name="token">The address on the L2.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The token; null where the address is none that this bridge has created.</returns>
    public async Task<BridgedPair?> FindOnL2Async(
        Address token, CancellationToken cancellationToken = default)
    {
        if (await ReadAsync(_l2, token, BridgedTokenAbi.RemoteToken, cancellationToken).ConfigureAwait(false)
            is not { } onL1)
        {
            return null;
        }

        // Any contract can name a token of L1. Only the bridge's own has the address that follows from its values.
        BridgedPair? pair = await ReadPairAsync(_l2, token, Bridge, onL1, cancellationToken).ConfigureAwait(false);
        return pair?.OnL2 == token ? pair : null;
    }

    /// <summary>Reads a token of L1.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="bridge">The rollup's bridge.</param>
    /// <param name="token">The token's address on L1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The token; null where there is none.</returns>
    public static async Task<BridgedPair?> DescribeAsync(
        IL1Client l1, TokenBridge bridge, Address token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(l1);
        ArgumentNullException.ThrowIfNull(bridge);

        // ERC-20 requires these two. An ERC-721 contract has the first only, and the bridge could never pay it out.
        UInt256? balance =
            await ReadAsync(l1, token, BridgedTokenAbi.BalanceOf(bridge.OnL1), cancellationToken).ConfigureAwait(false);
        UInt256? allowed = await ReadAsync(l1, token, BridgedTokenAbi.Allowance(bridge.OnL1, bridge.OnL1), cancellationToken).ConfigureAwait(false);
        return balance is null || allowed is null
            ? null
            : await ReadPairAsync(l1, token, bridge, token, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>What lacks before a token can cross.</summary>
    /// <param name="pair">The token.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The next step.</returns>
    public async Task<TokenBridgeStep> FindNextAsync(BridgedPair pair, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(pair);
        foreach ((bool isOnL1, Address side, Bytes creation) in ((bool, Address, Bytes)[])[(true, Bridge.OnL1, Bridge.CreationOnL1), (false, Bridge.OnL2, Bridge.CreationOnL2)])
        {
            if (await FindCreationAsync(isOnL1, side, creation, cancellationToken).ConfigureAwait(false) is { } step)
            {
                return step;
            }
        }

        bool? isOpen =
            await ReadAsync(_l1, Bridge.OnL1, L1StandardBridgeAbi.IsOpen, cancellationToken).ConfigureAwait(false);
        Bytes code = await _l2.GetCodeAsync(pair.OnL2, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        return isOpen != true ? await FindOpeningAsync(cancellationToken).ConfigureAwait(false)
            : code.IsEmpty
                ? new TokenBridgeStep.Send(false, Bridge.OnL2, TokenBridge.CreateToken(pair.OnL1, pair.Name, pair.Symbol, pair.Decimals), default, TokenGas, $"creates the token {pair.OnL2} on the L2")
                : new TokenBridgeStep.Ready();
    }

    /// <summary>Decodes the three getters that ERC-20 leaves optional: missing ones are empty and 0.</summary>
    internal static BridgedPair PairOf(
        TokenBridge bridge, Address onL1, Bytes nameAnswer, Bytes symbolAnswer, Bytes decimalsAnswer)
    {
        (string name, string symbol) = (ReadText(nameAnswer), ReadText(symbolAnswer));
        byte decimals =
            BridgedTokenAbi.Decimals.Read(decimalsAnswer) is <= byte.MaxValue and var read ? (byte)read : (byte)0;
        return new BridgedPair(onL1, bridge.TokenOnL2(onL1, name, symbol, decimals), name, symbol, decimals);
    }

    private static async Task<BridgedPair?> ReadPairAsync(
        IL1Client chain, Address contract, TokenBridge bridge, Address onL1, CancellationToken cancellationToken)
    {
        Bytes nameAnswer =
            await AskAsync(chain, contract, BridgedTokenAbi.Name.Data, cancellationToken).ConfigureAwait(false);
        Bytes symbolAnswer =
            await AskAsync(chain, contract, BridgedTokenAbi.Symbol.Data, cancellationToken).ConfigureAwait(false);
        Bytes decimalsAnswer =
            await AskAsync(chain, contract, BridgedTokenAbi.Decimals.Data, cancellationToken).ConfigureAwait(false);
        return PairOf(bridge, onL1, nameAnswer, symbolAnswer, decimalsAnswer);
    }

    /// <summary>ABI strings; some old tokens answer with 32 bytes instead.</summary>
    private static string ReadText(Bytes answer) =>
        Encoding.UTF8.GetString(BridgedTokenAbi.Name.Read(answer) is { } text ? text.Span : answer.Span.TrimEnd((byte)0));

    private async Task<TokenBridgeStep?> FindCreationAsync(bool isOnL1, Address side, Bytes creation, CancellationToken cancellationToken)
    {
        IL1Client chain = isOnL1 ? _l1 : _l2;
        string name = isOnL1 ? "L1" : "the L2";
        Bytes code = await chain.GetCodeAsync(side, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        Bytes deployer =
            await chain.GetCodeAsync(TokenBridge.Deployer, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        UInt256 funds =
            await chain.GetBalanceAsync(TokenBridge.DeployerSigner, BlockTag.Latest, cancellationToken)
                .ConfigureAwait(false);
        if (isOnL1 && code.IsEmpty && deployer.IsEmpty)
        {
            L1Block newest = await chain.GetHeadAsync(cancellationToken).ConfigureAwait(false);

            // The deployer's transaction is signed with 100,000 gas, less than a new account costs under Amsterdam.
            if (newest.Fork > L1Fork.Osaka)
            {
                throw new L1Exception(new L1Failure.Unavailable(
                    $"L1 lacks the CREATE2 deployer {TokenBridge.Deployer}, which cannot be created under Amsterdam's "
                    + "gas rules. Use an L1 that has it, or put its code into the genesis of this one."));
            }
        }

        return !code.IsEmpty ? null
            : !deployer.IsEmpty ? new TokenBridgeStep.Send(isOnL1, TokenBridge.Deployer, creation, default, BridgeGas, $"deploys the bridge's side on {name}")
            : funds < TokenBridge.DeployerPrice
                ? new TokenBridgeStep.Send(isOnL1, TokenBridge.DeployerSigner, default, TokenBridge.DeployerPrice - funds, TransferGas, $"pays for the deployer of contracts on {name}")
            : new TokenBridgeStep.Publish(isOnL1);
    }

    private async Task<TokenBridgeStep> FindOpeningAsync(CancellationToken cancellationToken)
    {
        L1Block head = await _l2.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        for (ulong from = 0; from <= head.Number; from += BlocksPerQuestion)
        {
            LogFilter filter = new(Withdrawal.MessagePasser, from, Math.Min(head.Number, from + BlocksPerQuestion - 1));
            ImmutableArray<L1Log> logs = await _l2.GetLogsAsync(filter, cancellationToken).ConfigureAwait(false);

            foreach (L1Log log in logs)
            {
                // Its first message is the word to L1; users' tokens follow it.
                if (Withdrawal.Read(log) is { } withdrawal && withdrawal.Sender == Bridge.OnL2)
                {
                    return new TokenBridgeStep.Open(log.TransactionHash);
                }
            }
        }

        return new TokenBridgeStep.Wait();
    }

    /// <summary>What a function without arguments answers; nothing where it refuses, or nobody is there.</summary>
    private static async Task<T?> ReadAsync<T>(
        IL1Client chain, Address contract, ContractView<T> view, CancellationToken token)
        where T : struct => view.Read(await AskAsync(chain, contract, view.Data, token).ConfigureAwait(false));

    private static async Task<Bytes> AskAsync(
        IL1Client chain, Address contract, Bytes call, CancellationToken cancellationToken)
    {
        try
        {
            CallOutcome outcome = await chain.CallAsync(new L1Call(contract, call), BlockTag.Latest, cancellationToken)
                .ConfigureAwait(false);
            return outcome is CallOutcome.Returned returned ? returned.Data : default;
        }
        catch (L1Exception exception) when (ExecutionFailures.In(exception.Failure) is not null)
        {
            // Contracts from before the REVERT opcode halt on a function that they do not have.
            return default;
        }
    }
}
