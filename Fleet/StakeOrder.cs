using Cloud.Deployment.Folders;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Fleet;

/// <summary>A validator that the host has agreed to pay for. The file exists until that is final.</summary>
/// <remarks>It is in no backup, so that no other host pays a second time.</remarks>
/// <param name="Withdrawer">The customer's account.</param>
/// <param name="Stake">Wei.</param>
/// <param name="Budget">What else may be paid.</param>
/// <param name="Failure">Why nothing more is sent; null while it goes on.</param>
internal sealed record StakeOrder(Address Withdrawer, UInt256 Stake, CreationBudget Budget, string? Failure = null)
{
    internal const string FileName = "stake-order.json";
    internal const string JournalFile = "stake-order.journal";

    // A fixed limit, because the contract is a stranger's. It is twice what a registration needs under Amsterdam.
    private const ulong RegistrationGas = 1_100_000;
    private const ulong FundingGas = CreationBudget.Keys * 205_000;

    /// <summary>Whether L1's newest block had the registration at the last poll.</summary>
    public bool IsMined { get; init; }

    /// <summary>The empty transfer that the host has sent in place of its newest step; null for none.</summary>
    public Hash256? Replacement { get; init; }

    /// <summary>Its cost without the ETH for the keys.</summary>
    internal static DeploymentQuote.Line CostOf(UInt256 stake) => new("joining", RegistrationGas + FundingGas, stake);

    /// <exception cref="Storage.StorageException">The file is damaged.</exception>
    internal static StakeOrder? Load(string folder) => FleetFile.Load<StakeOrder>(folder, FileName);

    internal void Save(string folder) => FleetFile.Save(folder, FileName, this);

    /// <summary>The wei that it still needs once the payer's transactions below a nonce are mined.</summary>
    /// <exception cref="Storage.StorageException">The journal is damaged.</exception>
    internal UInt256 FindOwed(string folder, Address payer, ulong nonce) =>
        Failure is null && !IsMined
        && (ulong)SendJournal.CountBelow(Path.Combine(folder, JournalFile), payer, nonce)
            is <= CreationBudget.Keys and var paid
            ? Budget.Needed - (Budget.KeyFunds * paid)
            : default;

    /// <summary>Its transactions. The registration is last, so that no seat is without gas.</summary>
    internal async Task<L1Request[]> StepsAsync(RollupDeployment deployment, RollupKeys keys, CancellationToken token)
    {
        Address rollup = deployment.Genesis.Rollup;
        SigningOutcome.Signed consent = (SigningOutcome.Signed)await keys.Signers[0]
            .SignAsync(RollupDigests.Registration(deployment.Genesis.Chain.ChainId, rollup, Withdrawer), token)
            .ConfigureAwait(false);
        return
        [
            new(keys.Publisher.Address, default, Budget.KeyFunds) { Name = "funding the publisher" },
            new(keys.Keeper.Address, default, Budget.KeyFunds) { Name = "funding the keeper" },
            new(keys.Prover.Address, default, Budget.KeyFunds) { Name = "funding the prover" },
            new(rollup, RollupCalls.Register(Withdrawer, CompactSignature.From(consent.Signature)), Stake)
            {
                Name = "registering the validator",
                GasLimit = RegistrationGas,
            },
        ];
    }

    /// <summary>Simulates the registration and the stake's return; null if both work.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal async Task<FleetChange.Refused?> CheckAsync(
        IL1Client l1, L1Request registration, Address payer, CancellationToken token)
    {
        if (await l1.ViewAsync(registration.To!.Value, RollupAbi.Ended, token)
            .ConfigureAwait(false) is { IsEnded: true })
        {
            return new("The rollup has ended on L1.", "It needs no validator.");
        }

        if (await CallAsync(registration.ToCall(payer)).ConfigureAwait(false) is CallOutcome.Reverted reverted)
        {
            ContractError? error = ContractArtifact.Rollup.Explain(reverted.Data);
            return error?.Name == "NotAdmitted"
                ? new(
                    $"The rollup is closed to the host's payer {payer}.",
                    $"Its owner admits it with: cloud govern schedule seats {payer} 1")
                : new($"The contract rejects the registration: {error?.Name ?? "no reason"}.", "Ask its operator.");
        }

        return await CallAsync(new(Withdrawer, default, payer, Stake)).ConfigureAwait(false) is CallOutcome.Reverted
            ? new($"The withdrawer {Withdrawer} accepts no ETH, so the stake would be lost.", "Name another one.")
            : null;

        async Task<CallOutcome> CallAsync(L1Call call) =>
            await l1.CallAsync(call, BlockTag.Latest, token).ConfigureAwait(false);
    }
}
