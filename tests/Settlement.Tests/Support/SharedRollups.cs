namespace Cloud.Settlement.Tests.Support;

/// <summary>Deploys each kind of rollup once on an anvil, and gives it to every test as it was then.</summary>
/// <remarks>
/// One snapshot of anvil holds all kinds, before their genesis. Going back to it also drops what the last test has
/// added to the state, which anvil would hash again for each block.
/// </remarks>
internal sealed class SharedRollups(Anvil anvil)
{
    private readonly List<TestRollup> _deployed = [];
    private string? _snapshot;

    /// <summary>Gives a rollup of a kind. Only a test's first use of the chain can get a shared one.</summary>
    /// <param name="fits">Whether a rollup is of that kind.</param>
    /// <param name="deploy">Deploys one.</param>
    public async Task<TestRollup> TakeAsync(Predicate<TestRollup> fits, Func<Task<TestRollup>> deploy)
    {
        if (!anvil.IsUnused)
        {
            return await deploy();
        }

        if (_snapshot is not null)
        {
            Assert.True((await anvil.AskAsync("evm_revert", _snapshot)).GetBoolean());
            anvil.ForgetNonce();

            // Anvil forgets a snapshot that it has gone back to, and a deployment may fail.
            await KeepAsync();
        }

        if (_deployed.Find(fits) is not { } rollup)
        {
            _deployed.Add(rollup = await deploy());
            await KeepAsync();
        }

        return rollup.Copy();
    }

    private async Task KeepAsync() => _snapshot = (await anvil.AskAsync("evm_snapshot")).GetString();
}
