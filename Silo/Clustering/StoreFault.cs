using Cloud.Duties;
using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>What is wrong with the cluster's store.</summary>
/// <param name="State">Continues "the cluster's database".</param>
/// <param name="Reason">The details, without a full stop.</param>
/// <param name="Remedy">What to do, a sentence.</param>
internal sealed record StoreFault(string State, string Reason, string Remedy)
{
    internal const string LosesWrites = "can lose acknowledged writes";
    private const string InLog = "the log has the details";

    /// <summary>Whether validators sign all the same.</summary>
    internal bool IsBearable { get; init; }

    /// <summary>The reason for health, which needs no key. A database's own text names hosts and users.</summary>
    internal string PublicReason { get; private init; } = Reason;

    /// <summary>Whether no answer has come, or none that says more.</summary>
    internal bool IsSilent { get; private init; }

    internal static StoreFault Silent(string reason) =>
        new("does not answer", reason.TrimEnd('.'), ClusterStore.Remedy) { IsSilent = true };

    /// <summary>A store that does not answer, with a reason that only the log may have.</summary>
    internal static StoreFault Quoting(string reason) => Silent(reason) with { PublicReason = InLog };

    internal static bool IsFull(Exception exception) =>
        exception is PostgresException { SqlState: PostgresErrorCodes.DiskFull };

    /// <summary>The fault that a failed call shows.</summary>
    internal static StoreFault Of(Exception exception)
    {
        // Azure's client reports all of its attempts.
        exception = exception is AggregateException { InnerExceptions: [.., var last] } ? last : exception;
        string reason = exception.Message.ReplaceLineEndings(" ").TrimEnd('.', ' ');
        return exception switch
        {
            ClusterFormatException format => new("has another format", reason, format.Remedy),
            LossyDatabaseException lossy => new(LosesWrites, lossy.Risk, ClusterStore.DurabilityRemedy),
            PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction } => new(
                "is read-only", reason, "Promote it, make it writable, or add the primary to Silo:StorageConnection.")
            {
                PublicReason = InLog,
            },
            _ when IsFull(exception) => new("is full", reason, "Give it more disk space.") { PublicReason = InLog },
            NpgsqlException { InnerException: TimeoutException } => Silent(
                "it has timed out; a write also waits for the synchronous standby"),
            _ => Silent(reason) with { PublicReason = PublicCause.Of(exception) },
        };
    }
}
