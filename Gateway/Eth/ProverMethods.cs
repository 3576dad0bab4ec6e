using Cloud.Ethereum.Primitives;
using Cloud.Gateway.JsonRpc;
using Cloud.Settlement.Proving;

namespace Cloud.Gateway.Eth;

/// <summary>Takes the provers' reports, and refuses transactions that could not be proven.</summary>
/// <param name="reports">Null on a rollup without vetoes.</param>
internal sealed class ProverMethods(ReportBook? reports)
{
    public IEnumerable<RpcMethod> All() => [new("preconf_submitProverReport", 2, call => new(Submit(call)))];

    /// <summary>Lets a method that sends transactions refuse them while the provers disagree.</summary>
    public RpcMethod Guard(RpcMethod method) => reports is null || !method.Sends ? method : method with
    {
        Handler = call => reports.IsBlocked
            ? new(RpcError.Limit("the chain waits for its operator, because its provers disagree"))
            : method.Handler(call),
    };

    private RpcError? Submit(RpcCall call)
    {
        (string text, Bytes signature) = (call.Parameters.Text(0), call.Parameters.Bytes(1));
        if (call.Parameters.Error is { } error)
        {
            return error;
        }

        if (!SignedReport.TryRead(text, signature.Span, out SignedReport? report, out string? fault))
        {
            return RpcError.InvalidParams(fault);
        }

        if ((reports is null ? "this rollup's provers send no reports" : reports.Add(report)) is { } refusal)
        {
            return RpcError.Server(refusal);
        }

        call.Result.WriteBooleanValue(true);
        return null;
    }
}
