using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Orleans.Runtime.Placement;

namespace Cloud.Silo.Transports;

/// <summary>Brings validators to this silo, one at a time, until no other has two more than it. Else all stay in the silo that started first, and its end takes the whole committee away.</summary>
/// <remarks>The silo that gets them asks for them, since it alone knows that it has their keys and has caught up.</remarks>
internal sealed class ValidatorSpread(
    Residents residents,
    IValidatorKeys keys,
    ILocalSiloDetails silo,
    RollupSettings rollup,
    PipelineOptions options,
    RollupGrains grains,
    TimeProvider time,
    Random? random = null)
{
    private readonly ConcurrentDictionary<Address, string> _hosts = new();

    /// <summary>A validator has answered from a silo. Safe for several threads.</summary>
    internal void Note(Address validator, string host) => _hosts[validator] = host;

    internal async Task RunAsync(Func<bool> hasCaughtUp, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(options.Heartbeat * 2, time, cancellationToken);
            if (hasCaughtUp() && Choose() is { } validator)
            {
                await FetchAsync(validator, cancellationToken);
            }
        }
    }

    /// <summary>One of the fullest silo, at random: silos that start together would all ask for the same.</summary>
    private Address? Choose()
    {
        Address[]? fullest = _hosts
            .Where(
                hosted =>
                    hosted.Value != silo.Name && !residents.Validators.ContainsKey(hosted.Key)
                        && keys.Find(hosted.Key) is not null)

            // In an order of their own: a simulation chooses the same one each time.
            .OrderBy(static hosted => hosted.Key)
            .GroupBy(static hosted => hosted.Value, static hosted => hosted.Key, static (_, validators) => validators.ToArray(), StringComparer.Ordinal)
            .MaxBy(static validators => validators.Length);
        return fullest is not null && Residents.IsUneven(fullest.Length, residents.Validators.Count)
            ? fullest[(random ?? Random.Shared).Next(fullest.Length)]
            : null;
    }

    private async Task FetchAsync(Address validator, CancellationToken cancellationToken)
    {
        IValidatorGrain grain = grains.Validator(validator);
        RequestContext.Set(IPlacementDirector.PlacementHintKey, silo.SiloAddress);
        try
        {
            // One that leaves is not called from here: this silo remembers where it was, and would wake it there.
            if (!await grain.Leave(residents.Validators.Count).Within(options.CallTimeout, time, cancellationToken))
            {
                Note(validator,
                    (await grain.Wake(rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) ?? 0)
                        .Within(options.CallTimeout, time, cancellationToken)).Silo);
            }
        }
        catch (Exception exception) when (exception is TimeoutException or OrleansException)
        {
            // Its silo is slow or gone; the heartbeat finds out where it is.
            _hosts.TryRemove(validator, out _);
        }
    }
}
