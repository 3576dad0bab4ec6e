namespace Cloud.Traffic;

/// <summary>Is told of each transaction of a load, by several threads.</summary>
public interface ILoadWatch
{
    /// <summary>It is about to be sent.</summary>
    /// <param name="transaction">The transaction.</param>
    void Sending(in Hash256 transaction);

    /// <summary>It was sent.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="submission">What became of it.</param>
    void Answered(in Hash256 transaction, Submission submission);
}
