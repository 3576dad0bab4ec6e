namespace Cloud.Silo.Clustering;

/// <summary>Names of silos: they say which rollup is run, so that a process finds out whom it would meet in a database that it shares by mistake.</summary>
internal static class SiloName
{
    private const int UniqueLength = 8;

    /// <summary>A new name, which no other process has.</summary>
    /// <param name="rollup">The rollup.</param>
    public static string For(in Address rollup) => $"{rollup}-{Guid.NewGuid().ToString("N")[..UniqueLength]}";

    /// <summary>What is wrong with starting a rollup's process in a cluster.</summary>
    /// <param name="members">The processes that live, of all clusters, by their names.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="rollup">The rollup.</param>
    /// <returns>What, and what to do; null where nothing is.</returns>
    public static (string What, string Remedy)? FindFault(IEnumerable<(string Cluster, string Silo)> members, string cluster, in Address rollup)
    {
        (string What, string Remedy)? elsewhere = null;
        foreach ((string other, string silo) in members)
        {
            if (silo.Length != rollup.ToString().Length + 1 + UniqueLength || !Address.TryParse(silo[..^(1 + UniqueLength)], null, out Address its))
            {
                // Of a version that names them otherwise.
                continue;
            }

            if (other == cluster && its != rollup)
            {
                return ($"The cluster {cluster} runs another rollup in this database, {its}.", "Set Silo:ClusterId and Silo:ServiceId to names of this rollup's own.");
            }

            if (other != cluster && its == rollup)
            {
                elsewhere = (
                    $"The rollup {rollup} is run by the cluster {other} in this database: two clusters would sign against each other.",
                    "Set Silo:ClusterId and Silo:ServiceId to those of that cluster, or end its processes and start this one two minutes later.");
            }
        }

        // Whoever takes a wrong cluster's name hears of that first, whichever process is listed first.
        return elsewhere;
    }
}
