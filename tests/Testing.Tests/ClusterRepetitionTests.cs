using Cloud.Deployment.Folders;
using Cloud.Deployment.Validators;
using Cloud.Gateway.Operators;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ClusterRepetitionTests
{
    private const string Key = "the-key-of-the-host-with-32-characters";

    [Fact]
    public async Task A_repeated_registration_pays_one_stake_in_a_cluster()
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(8));
        PreconfCloudOptions options = new()
        {
            Silos = 1,
            KeyPassword = "a long sentence",
            Settings = new Dictionary<string, string?> { ["Gateway:Keys:OperatorKey"] = Key },
        };
        await using PreconfCloud cloud = await Realistic.StartAsync(options, limit.Token);
        IHostedValidators hosted = cloud.Services.GetRequiredService<IHostedValidators>();
        using HttpClient http = new() { BaseAddress = cloud.Address, Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        http.DefaultRequestHeaders.Add("Idempotency-Key", "stake");

        Assert.Equal(await RegisterAsync(), await RegisterAsync());
        Assert.Single(hosted.Payments);

        // An attempt after a crash has no stored answer, and relies on the silo's use of the same key.
        HostedRegistration again = new("acme", null, null, null, null) { NewKey = RollupKeys.CreateKey() };
        await hosted.RegisterAsync(again, limit.Token);
        HostedOutcome.Asked second = Assert.IsType<HostedOutcome.Asked>(await hosted.RegisterAsync(again, limit.Token));
        Assert.Equal(ValidatorRefusal.IsRegistered, Assert.IsType<ValidatorOutcome.Refused>(second.Outcome).Why);
        Assert.Equal(2, hosted.Payments.Length);

        async Task<string> RegisterAsync()
        {
            using HttpResponseMessage answer = await http.PostAsync("operator/v1/validators", null, limit.Token);
            string body = await answer.Content.ReadAsStringAsync(limit.Token);
            Assert.True(answer.IsSuccessStatusCode, body);
            return body;
        }
    }
}
