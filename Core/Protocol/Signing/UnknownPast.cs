namespace Cloud.Protocol.Signing;

/// <summary>What a key may sign when its slashing-protection database lacks a part of its past.</summary>
public static class UnknownPast
{
    /// <summary>Raises the watermarks of a key that may have signed anything before a slot.</summary>
    /// <param name="watermarks">Its watermarks.</param>
    /// <param name="signFrom">The first slot that it cannot have signed; 0 if its past is known.</param>
    /// <param name="inclusionWindow">Slots in which a checkpoint may be posted, from 1.</param>
    /// <returns>Watermarks that also keep it from building while the windows of those slots are open.</returns>
    public static SigningWatermarks SitOut(SigningWatermarks watermarks, ulong signFrom, int inclusionWindow) =>
        signFrom == 0 ? watermarks : watermarks.RaisedTo(signFrom + (ulong)inclusionWindow - 1, signFrom);
}
