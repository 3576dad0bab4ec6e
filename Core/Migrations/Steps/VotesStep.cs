using Cloud.Storage.Lmdb;

namespace Cloud.Migrations.Steps;

/// <summary>Releases of formats 2 to 4 would drop a key's votes from its record. A new name keeps them out.</summary>
internal sealed class VotesStep : StoreStep
{
    public override string Name => "closing the grain states to older releases";

    protected override bool IsDue(string format, bool hasChecksums) => format == "grains 2";

    protected override long BytesFor(LmdbEnvironment store, LmdbTransaction reading) => 0;

    protected override (string Format, bool HasChecksums) Change(OpenStore store) => ("grains 3", store.HasChecksums);
}
