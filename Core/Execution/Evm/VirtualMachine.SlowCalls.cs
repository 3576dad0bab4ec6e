using Cloud.Execution.Evm.Journal;

namespace Cloud.Execution.Evm;

/// <content>Stops a call that takes long, records it elsewhere, and repeats it from the record.</content>
public sealed partial class VirtualMachine
{
    // The gas of the running frame below which the call stops. It is negative while the frame has less than the call
    // may still spend. Each block of code checks against the second, which is never negative.
    private long _floor;
    private long _leastGas;
    private long _mostSlowGas = long.MaxValue;
    private bool _isStopped;

    /// <summary>As <see cref="Execute"/>, but stops soon after an amount of gas or of slow gas.</summary>
    /// <remarks>Divisions and modular arithmetic count only by their gas, which keeps the interpreter fast.</remarks>
    /// <param name="message">The call.</param>
    /// <param name="allowance">That amount. What the call has spent is taken off.</param>
    /// <returns>Null if it was stopped. The transaction must be abandoned then.</returns>
    internal ExecutionResult? TryExecute(in Message message, ref long allowance)
    {
        try
        {
            (_mostSlowGas, _floor) = (allowance, 0);
            MoveFloor(message.Gas - allowance);
            ExecutionResult result = Execute(in message);
            allowance -= WorkOf(in message, result);
            return _isStopped ? null : result;
        }
        finally
        {
            (_floor, _leastGas, _mostSlowGas, _isStopped) = (0, 0, long.MaxValue, false);
        }
    }

    /// <summary>Runs a call from outside and undoes it.</summary>
    internal RecordedCall Record(Message message)
    {
        ExecutionResult result = null!;
        CallEffects effects = _state.RecordEffects(() => result = Execute(in message));
        return new RecordedCall(result, effects, SlowGas, ProverGas, WorkOf(in message, result));
    }

    /// <summary>Does what <see cref="Execute"/> would do, for the same transaction in the same block.</summary>
    /// <returns>False if a value that the call has read is another one here. Nothing has changed then.</returns>
    internal bool TryRepeat(RecordedCall call)
    {
        if (!_state.HasReadsOf(call.Effects))
        {
            return false;
        }

        (SlowGas, ProverGas) = (call.SlowGas, call.ProverGas);
        foreach ((Address address, CompiledCode code) in call.Effects.Compiled)
        {
            // Code counts only where a block first runs it.
            if (_state.GetAccount(in address).Compiled is not null)
            {
                SlowGas -= SlowGasWeights.OfCode(code.Length);
                ProverGas -= ProverGasWeights.OfCode(code.Length);
            }
        }

        _state.Apply(call.Effects);
        return true;
    }

    private long WorkOf(in Message message, ExecutionResult result) => Math.Max(message.Gas - result.GasLeft, SlowGas);

    private void MoveFloor(long gas)
    {
        _floor += gas;
        _leastGas = Math.Max(0, _floor);
    }

    /// <summary>Counts an operation before it runs, since one alone can take all of a transaction's gas.</summary>
    /// <returns>False if the call is stopped.</returns>
    private bool TrySpendSlowGas(long gas)
    {
        SlowGas += gas;
        if (SlowGas > _mostSlowGas)
        {
            Stop();
        }

        return !_isStopped;
    }

    /// <summary>Has every frame halt at its next block of code, so that all end in the usual way.</summary>
    private void Stop() => (_isStopped, _stackLimit) = (true, -1);
}
