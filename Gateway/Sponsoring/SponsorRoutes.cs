using Cloud.Ethereum.Inputs;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Replica.Views;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Cloud.Gateway.Sponsoring;

/// <summary>The operator's routes for sponsored gas.</summary>
internal sealed class SponsorRoutes(ChainReader chain, Sponsor sponsor, ITenantStore store) : IGatewayModule
{
    private const int MaxContracts = 32;
    private const decimal MaxEther = 1e9m;
    private const decimal WeiPerEther = 1e18m;

    /// <inheritdoc/>
    public void Map(IEndpointRouteBuilder application, OperatorEndpoints operators)
    {
        application.MapGet("/operator/v1/sponsor", operators.Guarded(ApiScope.OperatorRead, null, ReadAsync));
        application.MapPut("/operator/v1/sponsor/{id}", operators.Guarded(ApiScope.Operator, "set-budget", SetAsync));
    }

    private async Task<object> ReadAsync(HttpContext context)
    {
        SponsorBook book = await sponsor.SettleAsync(context.RequestAborted);
        ReplicaView view = chain.View;
        var paid = Sponsor.PaidFor(book.Claims, view);
        return new
        {
            book.Account,
            BalanceWei = Sponsor.AccountOf(book, view.FindState(BlockTag.Pending)).Balance,
            Keys =
                from key in book.Keys
                let mined = book.Claims.Where(claim => claim.Key == key.Key).DistinctBy(claim => claim.Transaction)
                    .Sum(claim => paid.GetValueOrDefault(claim.Transaction))
                select new
                {
                    Id = key.Key,
                    BudgetWei = Sponsor.WeiOf(key.BudgetWei),
                    SpentWei = Sponsor.WeiOf(key.SpentWei + mined),
                    ReservedWei = Sponsor.WeiOf(SponsorBook.MostOf(book.Claims, key.Key) - mined),
                    key.Contracts,
                },
        };
    }

    private async Task<object> SetAsync(HttpContext context)
    {
        const string Expected = """JSON such as {"budgetEther": 0.5, "contracts": ["0x..."]}""";
        byte[]? body = await OperatorEndpoints.ReadAsync(context);
        if (!OperatorEndpoints.TryParse(body, Expected, out BudgetRequest? request, out ProblemDocument? refusal))
        {
            return refusal;
        }

        if (request.BudgetEther is not ({ } ether and >= 0 and <= MaxEther))
        {
            return Problems.Invalid("budgetEther", "budgetEther is an amount of ETH from 0 to 1e9.");
        }

        if (request.Contracts is not { Length: <= MaxContracts } contracts
            || contracts.Any(static one => !Address.TryParse(one, null, out _) || TypedAddress.HasWrongChecksum(one)))
        {
            return Problems.Invalid(
                "contracts", $"contracts is a list of up to {MaxContracts} addresses, with right checksums or none.");
        }

        // The configured key is not among these. It must never stand in an application.
        string id = context.Request.RouteValues["id"] as string ?? "";
        TenantRecord config = await store.ReadAsync(TenantConfig.Part, context.RequestAborted);
        if (!config.As<TenantConfig>().Keys.Any(key => key.Id == id))
        {
            return Problems.NotFound($"There is no key {id} that can have a budget.");
        }

        Sponsorship wanted = new(
            id, decimal.Floor(ether * WeiPerEther), [.. contracts.Select(static one => $"{Address.Parse(one)}")], 0);
        return await sponsor.SetAsync(wanted, context.RequestAborted) is { } why
            ? Problems.Invalid("id", why)
            : await ReadAsync(context);
    }

    private sealed record BudgetRequest(decimal? BudgetEther, string[]? Contracts);
}
