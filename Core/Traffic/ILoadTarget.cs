namespace Cloud.Traffic;

/// <summary>Where load goes.</summary>
public interface ILoadTarget
{
    /// <summary>Hands a transaction in.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <returns>What became of it.</returns>
    Task<Submission> SubmitAsync(Transaction transaction);

    /// <summary>The nonce of an account's next transaction, those in the pool counted.</summary>
    /// <param name="account">The account.</param>
    /// <returns>Null where there is no answer.</returns>
    Task<ulong?> NextNonceAsync(Address account);
}
