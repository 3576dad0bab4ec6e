using System.Collections.Concurrent;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Eth;

/// <summary>Lets only so many calls run at once, and lends each a runner: reading must not starve building.</summary>
/// <remarks>A client's calls wait in a line of its own first, so another client waits only for calls that run.</remarks>
/// <param name="options">Bounds.</param>
internal sealed class CallGate(RpcOptions options) : IDisposable
{
    private readonly SemaphoreSlim _room = new(options.MaxConcurrentCalls);
    private readonly ConcurrentBag<BlockExecution> _idle = [];

    // The clients with calls that run or wait, and how many they have.
    private readonly Dictionary<string, (SemaphoreSlim Room, int Calls)> _lines = [];

    /// <summary>Runs work when there is room. The request's deadline ends the wait, and also a running EVM.</summary>
    /// <param name="work">What to run; it computes, and does not wait.</param>
    /// <param name="call">The request.</param>
    /// <returns>What the work gave, or that too many wait.</returns>
    public async ValueTask<RpcError?> RunAsync(Func<BlockExecution, RpcError?> work, RpcCall call)
    {
        string client = call.Session.Client.Partition;
        (SemaphoreSlim line, int calls) = Count(client, 1);
        try
        {
            if (calls - options.MaxConcurrentCalls > options.MaxWaitingCalls)
            {
                return RpcError.Limit($"server busy: {options.MaxWaitingCalls} calls of this client wait already");
            }

            await line.WaitAsync(call.Cancellation).ConfigureAwait(false);
            try
            {
                await _room.WaitAsync(call.Cancellation).ConfigureAwait(false);
                return RunInRoom(work, call.Cancellation);
            }
            finally
            {
                line.Release();
            }
        }
        finally
        {
            Count(client, -1);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        while (_idle.TryTake(out BlockExecution? runner))
        {
            runner.Dispose();
        }

        _room.Dispose();
    }

    private (SemaphoreSlim Room, int Calls) Count(string client, int change)
    {
        lock (_lines)
        {
            if (!_lines.Remove(client, out (SemaphoreSlim Room, int Calls) line))
            {
                line.Room = new SemaphoreSlim(options.MaxConcurrentCalls);
            }

            line.Calls += change;
            if (line.Calls > 0)
            {
                _lines.Add(client, line);
            }

            return line;
        }
    }

    private RpcError? RunInRoom(Func<BlockExecution, RpcError?> work, CancellationToken cancellationToken)
    {
        BlockExecution? runner = null;
        try
        {
            runner = _idle.TryTake(out BlockExecution? idle) ? idle : new BlockExecution();
            runner.Cancellation = cancellationToken;
            RpcError? error = work(runner);
            _idle.Add(runner);
            runner = null;
            return error;
        }
        catch (AncestorUnavailableException missing)
        {
            return PrunedErrors.OfHash(missing.BlockNumber);
        }
        finally
        {
            // After an exception it may be in the middle of something.
            runner?.Dispose();
            _room.Release();
        }
    }
}
