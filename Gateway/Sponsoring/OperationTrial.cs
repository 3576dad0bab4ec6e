using System.Text;
using Cloud.Ethereum;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.L1.Abi;

namespace Cloud.Gateway.Sponsoring;

/// <summary>Runs one user operation on the newest state, and sends nothing.</summary>
internal sealed class OperationTrial(BlockExecution execution, Scene scene, UserOperation operation, Address sponsor)
    : Tracer
{
    /// <summary>An operation's transaction holds up the sponsor's later ones while it waits for room.</summary>
    private const ulong MaxGas = 5_000_000;

    /// <summary>The EntryPoint's own work, and what it wants to be left when it calls the account.</summary>
    private const ulong Overhead = 50_000;

    private const uint FailedOp = 0x220266b6;
    private const uint FailedOpWithRevert = 0x65c8fd4d;

    private readonly HashSet<Address> _called = [];
    private Address _factoryCaller;

    private static RpcError TooLarge => RpcError.InvalidArgument(0, $"an operation may have {MaxGas} gas");

    /// <summary>Notes what the account calls. What those contracts call in turn is their affair.</summary>
    public override void OnEnter(in CallInfo call)
    {
        if (call.From == operation.Sender && call.To != call.From
            && call.Kind is CallKind.Call or CallKind.Create or CallKind.Create2)
        {
            _called.Add(call.To);
        }

        if (_factoryCaller.IsZero && call.To == operation.Factory)
        {
            _factoryCaller = call.From;
        }
    }

    /// <summary>Gives the operation's hash, also if it could not run now.</summary>
    public RpcError? FindHash(out Hash256 hash)
    {
        hash = default;
        if (operation.Authorization is { } given
            && (!given.TryRecoverAuthority(out Address signer) || signer != operation.Sender))
        {
            return RpcError.InvalidArgument(0, "eip7702Auth is not signed by the sender: sign the authorization");
        }

        TransactionResult result = Run(scene.State, operation.AskHash() with { GasLimit = MaxGas }, sponsor);
        if (result is not TransactionResult.Included { Execution: ExecutionResult.Succeeded answer })
        {
            return Rejection(result);
        }

        hash = new AbiReader(answer.Output.Span).Hash();
        return null;
    }

    /// <summary>Gives its transaction, if the operation succeeds and calls only the given contracts.</summary>
    public RpcError? Check(IReadOnlyCollection<string> contracts, out TransactionFields fields)
    {
        fields = operation.Handle(sponsor);
        IntrinsicGas least = IntrinsicGas.Of(fields, Fork.Osaka);
        ulong own = Math.Min(operation.VerificationGas, MaxGas) + Math.Min(operation.CallGas, MaxGas);

        // Each nested call keeps back a 64th of the gas.
        fields = fields with { GasLimit = Math.Max(least.Standard, least.Floor) + own + (own / 16) + Overhead };
        if (fields.GasLimit > MaxGas)
        {
            return TooLarge;
        }

        TransactionResult result = Run(scene.State, fields, sponsor);
        if (result is not TransactionResult.Included { Receipt: { Succeeded: true } receipt })
        {
            return Rejection(result);
        }

        OperationEvent? ending = OperationEvent.Find(receipt.Logs, operation.EntryPoint, null);
        if (ending is not { Succeeded: true })
        {
            return Reverted(ending?.Reason ?? default);
        }

        string? stranger = _called.Concat(operation.Factory is { } factory ? [factory] : [])
            .Select(static address => $"{address}").FirstOrDefault(address => !contracts.Contains(address));
        return stranger is null && _called.Count > 0 ? null : new RpcError(
            BundlerErrorCode.NotSponsored,
            $"the operation calls {stranger ?? "no contract"}, and this API key pays only for its list of contracts");
    }

    /// <summary>Finds gas limits with a margin. The signatures may be stubs.</summary>
    public RpcError? Estimate(out ulong verification, out ulong call)
    {
        (verification, call) = (0, 0);
        IStateReader state = scene.State;
        if (operation.Authorization is { Address: var code })
        {
            StateOverride delegated = new() { Code = (Bytes)(byte[])[0xef, 0x01, 0x00, .. code.ToArray()] };
            state = new OverlaidState(state, StateOverrides.ToChanges(state, [new(operation.Sender, delegated)]));
        }

        UserOperation stub = operation with { Authorization = null, VerificationGas = MaxGas / 2, CallGas = 0 };
        TransactionResult result = Run(state, stub.Handle(sponsor) with { GasLimit = MaxGas }, sponsor);
        if (result is not TransactionResult.Included { GasUsed: var used } verified
            || (!verified.Receipt.Succeeded && Rejection(result).Code != BundlerErrorCode.BadSignature))
        {
            return Rejection(result);
        }

        // A wrong signature has undone the account's creation.
        if (operation.Factory is { } factory)
        {
            Bytes data = operation.InitCode.Span[Address.Length..].ToArray();
            Run(state, new() { To = factory, Data = data, GasLimit = MaxGas }, _factoryCaller, keep: true);
            state = new OverlaidState(state, execution.TakeChanges());
        }

        GasEstimate estimate = GasEstimator.Estimate(
            execution, state, scene.Rules, scene.Block, new() { To = operation.Sender, Data = operation.CallData },
            operation.EntryPoint, MaxGas);
        if (estimate is not GasEstimate.Found { Gas: var gas })
        {
            return estimate is GasEstimate.ExceedsAllowance
                ? TooLarge
                : Reverted((estimate as GasEstimate.Reverted)?.Output ?? default);
        }

        (verification, call) = (used + (used / 4), gas + (gas / 4));
        return null;
    }

    private static RpcError Reverted(Bytes output) =>
        CallErrors.Reverted(output) with { Code = BundlerErrorCode.Reverted };

    /// <summary>Clients match the EntryPoint's reason, such as "AA25 invalid account nonce".</summary>
    private static RpcError Rejection(TransactionResult result)
    {
        ExecutionResult? ending = (result as TransactionResult.Included)?.Execution;
        Bytes output = (ending as ExecutionResult.Reverted)?.Output ?? default;
        string reason = (AbiReader.ReadCall(output, FailedOp, ReasonOf)
            ?? AbiReader.ReadCall(output, FailedOpWithRevert, ReasonOf)) is { } text
                ? Encoding.UTF8.GetString(text.Span)
                : CallErrors.Of(ending)?.Message ?? (result as TransactionResult.Refused)?.Refusal.Message ?? "";
        bool isSignature = reason.StartsWith("AA24", StringComparison.Ordinal);
        return new(isSignature ? BundlerErrorCode.BadSignature : BundlerErrorCode.Rejected, reason, $"{output}");

        static Bytes ReasonOf(ref AbiReader reader) => (reader.UInt256(), Reason: reader.Bytes()).Reason;
    }

    private TransactionResult Run(IStateReader state, TransactionFields fields, Address from, bool keep = false)
    {
        execution.Open(state, scene.Rules, scene.Block);
        return execution.Simulate(fields, from, this, keep);
    }
}

/// <summary>The codes of ERC-7769.</summary>
internal static class BundlerErrorCode
{
    public const int Rejected = -32500;

    /// <summary>That of a paymaster's refusal, in whose place the API key stands.</summary>
    public const int NotSponsored = -32501;

    public const int BadSignature = -32507;
    public const int Reverted = -32521;
}
