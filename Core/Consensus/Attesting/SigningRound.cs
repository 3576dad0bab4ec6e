using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Attesting;

/// <summary>What the validators that are here have signed of one payload. Each is asked until it has signed, or says that it never will.</summary>
/// <typeparam name="T">What they give.</typeparam>
internal sealed partial class SigningRound<T>(Residents residents, ulong slot, ILogger logger)
    where T : class
{
    private readonly Dictionary<Address, T> _given = [];
    private readonly HashSet<Address> _silent = [];

    /// <summary>What they gave, as one message for all of them.</summary>
    internal ImmutableArray<T> Given => [.. _given.Values];

    /// <summary>Asks those who are still to answer.</summary>
    /// <param name="ask">Asks one; null where no answer came in time.</param>
    internal Task AskAsync(Func<IValidator, Task<MemberAnswer<T>?>> ask) =>
        Task.WhenAll(residents.Validators.Where(validator => !_given.ContainsKey(validator.Key) && !_silent.Contains(validator.Key)).Select(async validator =>
        {
            MemberAnswer<T>? reply = await ask(validator.Value);
            if (reply?.Attestation is { } attestation)
            {
                _given[validator.Key] = attestation;
            }
            else if (reply is not null)
            {
                LogNone(logger, validator.Key, slot, reply.Reason);
                if (!reply.MayRetry)
                {
                    _silent.Add(validator.Key);
                }
            }
        }));

    [LoggerMessage(4, LogLevel.Debug, "{Validator} does not attest in slot {Slot}: {Reason}")]
    private static partial void LogNone(ILogger logger, Address validator, ulong slot, string reason);
}
