using Cloud.Execution.Building;
using Cloud.Execution.Pool;

namespace Cloud.Execution.Ordering;

/// <summary>Orders one chunk with an external builder. Dispose of it when the chunk ends.</summary>
public sealed class BuilderOrdering : IChunkOrdering, IDisposable
{
    private readonly ExternalBuilder _builder;
    private readonly (ulong Slot, uint Index) _place;
    private BuilderSession? _session;
    private BuilderSource? _source;

    internal BuilderOrdering(ExternalBuilder builder, ulong slot, uint index) =>
        (_builder, _place) = (builder, (slot, index));

    /// <inheritdoc/>
    public ITransactionSource Open(ChunkPlan plan, TransactionPool pool)
    {
        // An attempt can be shorter than the builder's interval, so the next one keeps the session.
        if (_session?.Plan.Context is not { } asked || asked.ToBase() != plan.Context.ToBase()
            || asked.Deposits.Length != plan.Context.Deposits.Length)
        {
            _session?.Dismiss();
            _session = _builder.Ask(plan);
        }

        _source = _session is { Leads: true } ? new BuilderSource(_session, pool) : null;
        return _source ?? PoolOrdering.Instance.Open(plan, pool);
    }

    /// <summary>Reports who built the chunk, which is sealed.</summary>
    public void Sealed()
    {
        // First the builder's standing, which the report is read with.
        Dispose();
        _builder.Built?.Invoke(_place.Slot, _place.Index, _source?.BuiltBy ?? BuiltBy.Local);
    }

    /// <inheritdoc/>
    public void Dispose() => _session?.Dispose();
}
