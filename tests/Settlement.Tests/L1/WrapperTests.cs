using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.L1;

public sealed class WrapperTests
{
    /// <summary>The defaults are right for one plain server, and keep users' implementations compiling.</summary>
    [Theory]
    [InlineData(typeof(L1Client), typeof(IL1Client))]
    [InlineData(typeof(SharedL1Client), typeof(IL1Client))]
    [InlineData(typeof(StoredL1Client), typeof(IL1Client))]
    [InlineData(typeof(FailoverJsonRpc), typeof(IJsonRpc))]
    public void A_client_that_stands_for_others_takes_no_default_answer(Type client, Type contract) => Assert.Empty(
        client.GetInterfaceMap(contract).TargetMethods
            .Where(method => method.DeclaringType == contract).Select(static method => method.Name));

    [Fact]
    public async Task A_probe_that_throws_is_the_fault_of_its_endpoint()
    {
        RpcServer broken = new(new Throwing());
        ServerRanking ranking = new([broken], TimeSpan.FromHours(1), TimeSpan.FromHours(1), TimeProvider.System);
        using ServerSurvey survey = new([broken], ranking, TimeSpan.FromSeconds(1), TimeProvider.System);

        await survey.BeginAsync();

        Assert.Empty(ranking.Awake(except: null));
    }

    private sealed class Throwing : IJsonRpc
    {
        public string Endpoint => "throwing";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            throw new InvalidOperationException("planted");
    }
}
