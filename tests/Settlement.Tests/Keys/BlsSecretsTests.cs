using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Keys;

public sealed class BlsSecretsTests
{
    private static readonly SigningContext Context = new(7, Anvil.Rich);
    private static readonly BlsSecrets Secrets = new(Context, Key("keeper"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deterministic_signer_gives_the_secret_that_earlier_releases_derived_on_any_machine()
    {
        byte[] key = TestRollup.Key("validator");
        Bytes earlier = new BlsSecret(Secp256k1.Sign(key, BlsSecret.SeedMessage(Context).Digest)).PublicKey;

        Assert.Equal(earlier, (await Secrets.CreateAsync(Key("validator"), Cancel)).PublicKey);
        BlsSecrets elsewhere = new(Context, Key("another keeper"));
        Assert.Equal(earlier, (await elsewhere.FindAsync(Key("validator"), earlier, Cancel)).PublicKey);
    }

    [Fact]
    public async Task A_signer_with_random_nonces_has_the_same_secret_at_each_start_and_another_for_each_validator()
    {
        Bytes created = (await Secrets.CreateAsync(new VaultSigner("one"), Cancel)).PublicKey;

        Assert.Equal(created, (await Secrets.FindAsync(new VaultSigner("one"), created, Cancel)).PublicKey);
        Assert.NotEqual(created, (await Secrets.CreateAsync(new VaultSigner("two"), Cancel)).PublicKey);
        IOException lost = await Assert.ThrowsAsync<IOException>(
            () => new BlsSecrets(Context, Key("another keeper")).FindAsync(new VaultSigner("one"), created, Cancel));
        Assert.Contains("keys.json", lost.Message, StringComparison.Ordinal);
    }

    private static IL1Signer Key(string name) =>
        Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(TestRollup.Key(name))).Signer;

    /// <summary>Gives other bytes each time, which is all that a seed depends on.</summary>
    private sealed class VaultSigner(string name) : IL1Signer
    {
        public Address Address => Key(name).Address;

        public Task<SigningOutcome> SignAsync(
            ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default) =>
            Key(name).SignAsync(Guid.NewGuid().ToByteArray(), cancellationToken);
    }
}
