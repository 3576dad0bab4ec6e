using System.Text.Json;

namespace Cloud.Silo.Archiving;

/// <summary>What a slashing-protection store knows of the <see cref="Lease"/>. It is always written first.</summary>
/// <remarks>So a store that has crashed knows the archive's lease, and an older copy of that store does not.</remarks>
internal sealed record LeaseMark
{
    internal static JsonSerializerOptions Json { get; } =
        new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true };

    /// <inheritdoc cref="Lease.Term"/>
    public string Term { get; init; } = "";

    /// <summary>It rises for each renewal.</summary>
    public ulong Count { get; init; }

    /// <summary>The <see cref="Lease.Token"/> that the term replaces; null once the archive has the term.</summary>
    public string? Replaces { get; init; }

    internal static LeaseMark After(Lease lease) => new() { Term = $"{Guid.NewGuid():N}", Replaces = lease.Token };

    internal bool HasTermOf(LeaseMark other) => (Term, Replaces) == (other.Term, other.Replaces);

    /// <summary>Whether the store has everything that was signed up to a lease's last renewal.</summary>
    internal bool Knows(Lease lease) => lease.Term == Term ? lease.Count <= Count : lease.Token == Replaces;
}
