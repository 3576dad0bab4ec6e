namespace Cloud.Silo.Archiving;

/// <summary>Keeps the <see cref="LeaseMark"/> where an installation keeps what its keys have signed.</summary>
internal interface ILeaseMarks
{
    /// <summary>Whether the processes of a cluster hold the lease together.</summary>
    bool IsShared { get; }

    /// <summary>Names the holder. Without <see cref="IsShared"/>, no two running processes have one place.</summary>
    string Place { get; }

    /// <summary>Tells the store from a copy of its files, also after the machine has restarted.</summary>
    string Store { get; }

    Task<LeaseMark> ReadAsync();

    /// <summary>Stores a new term that replaces a lease.</summary>
    /// <param name="lease">The archive's lease, whose holder has stopped.</param>
    /// <param name="read">The mark as it was when that lease was read.</param>
    /// <param name="isBehind">Whether the store lacks signatures, so that the keys must sit out first.</param>
    Task<LeaseMark> BeginAsync(Lease lease, LeaseMark read, bool isBehind);

    /// <summary>Records that the archive has the term.</summary>
    Task ConfirmAsync();

    /// <summary>The mark for a renewal. No copy of the store from before the last one has its count.</summary>
    /// <remarks>A store that takes no write gives its old mark, since nothing is signed meanwhile.</remarks>
    LeaseMark Advance();
}
