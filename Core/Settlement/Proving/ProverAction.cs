namespace Cloud.Settlement.Proving;

/// <summary>What a prover sends to L1 besides proofs.</summary>
public enum ProverAction
{
    /// <summary>It endorses a statement.</summary>
    Approval,

    /// <summary>It shortens the challenge period of a proof that all provers have endorsed.</summary>
    Confirmation,

    /// <summary>It stops the payouts under a proof.</summary>
    Veto,

    /// <summary>It says that it cannot prove a checkpoint, so that the lock of a rival can remove that.</summary>
    Objection,

    /// <summary>It takes back a veto that it has cast for lack of data, since it has now checked all proofs.</summary>
    Lift,

    /// <summary>As a standby prover, it says whether a proof that a veto holds is true.</summary>
    Verdict,

    /// <summary>It gives the rollup the verdict of the standby's provers.</summary>
    Judgement,
}
