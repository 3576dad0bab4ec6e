using Cloud.Ethereum.Primitives;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;

namespace Cloud.Execution.Building;

/// <content>The state between two transactions, for conditions and slow calls.</content>
internal sealed partial class ChunkExecution
{
    // The runner's mark when the newest part was closed.
    private int _layeredAt;

    /// <summary>The state that the next transaction would run on.</summary>
    public IStateReader State => field ??= new OpenState(this);

    /// <summary>The same as it is now, for another thread.</summary>
    public IStateReader CopyState() => new OverlaidState(_layer, _runner.CopyChanges());

    private sealed class OpenState(ChunkExecution chunk) : IStateReader
    {
        private IStateReader Inner => chunk._runner.State;

        public bool TryGetAccount(in Address address, out Account account) =>
            Inner.TryGetAccount(in address, out account);

        public UInt256 GetStorage(in Address address, in UInt256 key) => Inner.GetStorage(in address, in key);

        public bool HasStorage(in Address address) => Inner.HasStorage(in address);

        public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash) => Inner.GetCode(in codeHash);

        // Roots are computed only when a part is closed.
        public Hash256? FindStorageRoot(in Address address) =>
            chunk._runner.IsStoredSince(in address, chunk._layeredAt) ? null : chunk._layer.FindStorageRoot(in address);
    }
}
