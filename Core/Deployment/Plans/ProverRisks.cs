namespace Cloud.Deployment.Plans;

/// <summary>The risks of a plan that are open items of the checklist too.</summary>
internal static class ProverRisks
{
    internal const string NoSpare = "every prover is needed for a proof, so none can veto a false one, and one lost "
        + "key can end the chain; name more provers than the threshold";

    internal const string OneImplementation = "all provers run one implementation, so one bug in its EVM can take "
        + "all funds; name provers that run preconf-prover with --second-prover";

    internal const string NoSpareSecond = "every second prover is needed for a proof, so one key can stop the chain; "
        + "name more second provers than their threshold";
}
