namespace Cloud.Silo.Hosting;

/// <summary>An L1 that a process runs for its rollup alone, and whose time stands still while the process does not run.</summary>
public interface IOwnL1 : IAsyncDisposable
{
    /// <summary>Where it listens, once it is open: JSON-RPC, and the beacon node's endpoints for blobs.</summary>
    Uri Address { get; }

    /// <summary>Its time, which is the rollup's too.</summary>
    TimeProvider Clock { get; }

    /// <summary>Time from its newest block to a genesis by which a deployment is done.</summary>
    TimeSpan DeploymentTime { get; }

    /// <summary>Whether the node posts to it as to a public L1, once it is open: in batches that save money.</summary>
    bool IsRealistic => false;

    /// <summary>Whether it takes blobs without checking their proofs, so that the node need not compute them.</summary>
    bool TrustsBlobs => false;

    /// <summary>Starts it. Its time stands still, unless it begins a new chain.</summary>
    /// <param name="dataFolder">The rollup's data folder, in which it keeps its chain.</param>
    /// <param name="isNew">Whether there is no rollup yet.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="RollupStartException">It does not start.</exception>
    Task OpenAsync(string dataFolder, bool isNew, CancellationToken cancellationToken = default);

    /// <summary>Moves its time forward.</summary>
    /// <param name="time">What time it is then, unless it is later already.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task ReachAsync(DateTimeOffset time, CancellationToken cancellationToken = default);

    /// <summary>Lets its time run, and makes a block at each interval.</summary>
    /// <param name="interval">The interval.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task RunAsync(TimeSpan interval, CancellationToken cancellationToken = default);

    /// <summary>Lets its time stand still, at once.</summary>
    void Stop();
}
