using System.Collections.Immutable;
using System.Data.Common;
using Azure;
using Cloud.Gateway.Operators;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Keys;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cloud.Silo.Operating;

/// <summary>Hosted validators in a cluster's grain storage. Each process copies them into its data folder.</summary>
/// <remarks>A silo's backup therefore has them, and a restored folder brings its payments along.</remarks>
/// <param name="local">The data folder.</param>
/// <param name="storage">The cluster's storage.</param>
/// <param name="node">Signs with the keys.</param>
/// <param name="cipher">Null in a gateway, which gets no keys.</param>
/// <param name="lifetime">Ends the attempts to write.</param>
/// <param name="logger">The log.</param>
internal sealed partial class SharedValidatorStore(
    FolderValidatorStore local,
    IGrainStorage storage,
    RollupNode node,
    ValidatorKeyCipher? cipher,
    IHostApplicationLifetime lifetime,
    ILogger<SharedValidatorStore> logger) : IValidatorStore, IDisposable
{
    private const string State = "hosted-validators";
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly GrainId _id = GrainId.Create(State, node.Replica.Genesis.Rollup.ToString());
    private readonly SemaphoreSlim _copying = new(1, 1);

    public PaymentBook Book => local.Book;

    /// <summary>The validators whose keys are in the shared storage.</summary>
    internal ImmutableArray<Address> Validators { get; private set; } = [];

    public async Task RefreshAsync()
    {
        await _copying.WaitAsync().ConfigureAwait(false);
        try
        {
            SharedValidatorState state = (await ReadAsync().ConfigureAwait(false)).State!;
            foreach (Address validator in cipher is null ? [] : state.GetValidators().Except(node.Validators))
            {
                byte[] secret = await cipher!.DecryptAsync(state.Keys[validator.ToString()]).ConfigureAwait(false);
                await local.KeepAsync(secret).ConfigureAwait(false);
                node.Add(SignerOf(secret));
            }

            if (state.Payments.Length > 0)
            {
                Book.Replace(state.Payments);
            }

            Validators = [.. state.GetValidators()];
        }
        finally
        {
            _copying.Release();
        }
    }

    public async Task KeepAsync(byte[] secret)
    {
        byte[] box = await cipher!.EncryptAsync(secret).ConfigureAwait(false);
        await UpdateAsync(state => state.Keys[SignerOf(secret).Address.ToString()] = box).ConfigureAwait(false);
        await RefreshAsync().ConfigureAwait(false);
    }

    /// <summary>The ETH has left, so this waits for a database that is down.</summary>
    public async Task AddAsync(ValidatorPayment payment)
    {
        while (true)
        {
            try
            {
                await UpdateAsync(Append).ConfigureAwait(false);
                return;
            }
            catch (Exception exception) when (exception is DbException or RequestFailedException or TimeoutException
                or AggregateException or IOException)
            {
                LogNotBooked(payment.Transaction, exception.Message);
                await Task.Delay(RetryDelay, lifetime.ApplicationStopping).ConfigureAwait(false);
            }
        }

        void Append(SharedValidatorState state)
        {
            // A write whose answer was lost may have succeeded.
            ImmutableArray<ValidatorPayment> all =
                state.Payments.Length > 0 ? PaymentBook.Decode(state.Payments) : Book.All;
            bool isBooked = all.Any(other => other.At == payment.At && other.Validator == payment.Validator);
            state.Payments = PaymentBook.Encode(isBooked ? all : all.Add(payment));
        }
    }

    public void Dispose() => _copying.Dispose();

    private static IL1Signer SignerOf(byte[] secret) => ((KeyResult.Loaded)LocalSigner.Create(secret)).Signer;

    private async Task UpdateAsync(Action<SharedValidatorState> change)
    {
        while (true)
        {
            GrainState<SharedValidatorState> found = await ReadAsync().ConfigureAwait(false);
            change(found.State!);
            try
            {
                await storage.WriteStateAsync(State, _id, found).ConfigureAwait(false);
                return;
            }
            catch (InconsistentStateException)
            {
                // Another silo wrote in between: the change is applied to what it wrote.
                await Task.Delay(RetryDelay, lifetime.ApplicationStopping).ConfigureAwait(false);
            }
        }
    }

    private async Task<GrainState<SharedValidatorState>> ReadAsync()
    {
        GrainState<SharedValidatorState> found = new(new SharedValidatorState());
        await storage.ReadStateAsync(State, _id, found).ConfigureAwait(false);
        found.State ??= new SharedValidatorState();
        return found;
    }

    [LoggerMessage(1, LogLevel.Warning, "Recording the payment {Transaction} failed; retrying: {Reason}")]
    private partial void LogNotBooked(Hash256 transaction, string reason);
}
