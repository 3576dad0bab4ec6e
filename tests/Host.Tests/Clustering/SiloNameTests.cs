using Cloud.Silo.Clustering;

namespace Cloud.Host.Tests.Clustering;

public sealed class SiloNameTests
{
    private static readonly Address Bakery = Address.Parse(new string('a', 40));
    private static readonly Address Brewery = Address.Parse(new string('b', 40));

    [Fact]
    public void Two_processes_of_a_rollup_have_different_names() => Assert.NotEqual(SiloName.For(Bakery), SiloName.For(Bakery));

    [Fact]
    public void A_cluster_of_another_rollup_is_refused()
    {
        (string What, string Remedy)? fault = SiloName.FindFault([("one", SiloName.For(Brewery))], "one", Bakery);
        Assert.Contains($"runs another rollup in this database, {Brewery}", fault?.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_cluster_of_the_same_rollup_is_refused()
    {
        (string What, string Remedy)? fault = SiloName.FindFault([("one", SiloName.For(Bakery))], "two", Bakery);
        Assert.Contains("is run by the cluster one", fault?.What, StringComparison.Ordinal);
    }

    [Fact]
    public void Who_takes_the_name_of_another_rollups_cluster_hears_of_that_whichever_process_is_listed_first()
    {
        (string Cluster, string Silo)[] members = [("one", SiloName.For(Bakery)), ("two", SiloName.For(Brewery))];
        Assert.Contains("runs another rollup", SiloName.FindFault(members, "two", Bakery)?.What, StringComparison.Ordinal);
        Assert.Contains("runs another rollup", SiloName.FindFault(members.Reverse(), "two", Bakery)?.What, StringComparison.Ordinal);
    }

    [Fact]
    public void Others_of_the_cluster_other_rollups_in_theirs_and_names_of_other_versions_are_no_fault() =>
        Assert.Null(SiloName.FindFault([("one", SiloName.For(Bakery)), ("two", SiloName.For(Brewery)), ("two", "Silo_bc71d"), ("one", "Silo_5da39")], "one", Bakery));
}
