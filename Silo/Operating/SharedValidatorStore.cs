using System.Collections.Immutable;
using System.Data.Common;
using Azure;
using Cloud.Deployment.Validators;
using Cloud.Gateway.Operators;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Keys;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cloud.Silo.Operating;

/// <summary>Hosted validators in a cluster's grain storage. Each process copies them into its data folder.</summary>
/// <remarks>A silo's backup therefore has them, and a restored folder brings its validators along.</remarks>
/// <param name="local">The data folder.</param>
/// <param name="storage">The cluster's storage.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="validators">Signs with the keys.</param>
/// <param name="cipher">Null in a gateway, which gets no keys.</param>
/// <param name="lifetime">Ends the attempts to write.</param>
/// <param name="logger">The log.</param>
internal sealed partial class SharedValidatorStore(
    FolderValidatorStore local,
    IGrainStorage storage,
    Address rollup,
    SiloValidatorKeys validators,
    ValidatorKeyCipher? cipher,
    IHostApplicationLifetime lifetime,
    ILogger<SharedValidatorStore> logger) : IValidatorStore, IDisposable
{
    private const string State = "hosted-validators";
    // One of the silos that write at once succeeds in each round.
    private const int Attempts = 60;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly GrainId _id = GrainId.Create(State, rollup.ToString());
    private readonly SemaphoreSlim _copying = new(1, 1);
    private bool _hasJoined;

    public PaymentBook Book => local.Book;

    /// <summary>The validators whose keys are in the shared storage.</summary>
    internal ImmutableArray<Address> Validators { get; private set; } = [];

    public async Task RefreshAsync()
    {
        await _copying.WaitAsync().ConfigureAwait(false);
        try
        {
            if (cipher is not null && !_hasJoined)
            {
                await JoinAsync(cipher).ConfigureAwait(false);
                _hasJoined = true;
            }

            SharedValidatorState state = (await ReadAsync().ConfigureAwait(false)).State!;
            bool canDecrypt = cipher is not null && cipher.FindFault(state) is null;
            foreach (Address validator in canDecrypt ? state.GetValidators().Except(validators.Validators) : [])
            {
                byte[] secret = await cipher!.DecryptAsync(state.Keys[validator.ToString()]).ConfigureAwait(false);
                local.Keep(secret);
                validators.Add(SignerOf(secret));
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

    public async Task<HostedOutcome?> ReserveAsync(byte[] secret, StakeReservation reservation)
    {
        byte[] box = await cipher!.EncryptAsync(secret).ConfigureAwait(false);
        string? fault = null;
        await UpdateAsync(state =>
        {
            fault = cipher.FindFault(state);
            if (fault is not null || reservation.Reserve(state.GetPayments()) is not { } reserved)
            {
                return false;
            }

            state.Keys[SignerOf(secret).Address.ToString()] = box;
            state.Payments = PaymentBook.Encode(reserved);
            return true;
        }).ConfigureAwait(false);
        await RefreshAsync().ConfigureAwait(false);
        return fault is null
            ? reservation.Refusal
            : new HostedOutcome.Asked(new ValidatorOutcome.NotDone(new SenderOutcome.NotSent(fault)));
    }

    /// <summary>The ETH has left, so this waits for a database that is down.</summary>
    public async Task BookAsync(Func<ImmutableArray<ValidatorPayment>, ImmutableArray<ValidatorPayment>> change)
    {
        while (true)
        {
            try
            {
                await UpdateAsync(state =>
                {
                    state.Payments = PaymentBook.Encode(change(state.GetPayments()));
                    return true;
                }).ConfigureAwait(false);
                return;
            }
            catch (Exception exception) when (exception is DbException or RequestFailedException or TimeoutException
                or AggregateException or IOException or InconsistentStateException)
            {
                LogNotBooked(exception.Message);
                await Task.Delay(RetryDelay, lifetime.ApplicationStopping).ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _copying.Dispose();

    private static IL1Signer SignerOf(byte[] secret) => ((KeyResult.Loaded)LocalSigner.Create(secret)).Signer;

    /// <summary>Names the keeper, and uploads the hosted validators that only the data folder has.</summary>
    private async Task JoinAsync(ValidatorKeyCipher own)
    {
        HashSet<Address> hosted =
            [.. Book.All.Where(static paid => paid.Action == "register").Select(static paid => paid.Validator)];
        hosted.ExceptWith((await ReadAsync().ConfigureAwait(false)).State!.GetValidators());
        Dictionary<string, byte[]> boxes = [];
        foreach (byte[] secret in hosted.Count == 0 ? [] : local.ReadKeys())
        {
            if (SignerOf(secret).Address is var validator && hosted.Contains(validator))
            {
                boxes[validator.ToString()] = await own.EncryptAsync(secret).ConfigureAwait(false);
            }
        }

        string? fault = null;
        await UpdateAsync(state =>
        {
            (string? keeper, int keys) = (state.Keeper, state.Keys.Count);
            own.Claim(state);
            fault = own.FindFault(state);

            // Of a validator in the shared storage the folder has only an old copy, perhaps with a released charge.
            ImmutableArray<ValidatorPayment> shared = state.GetPayments();
            ImmutableArray<ValidatorPayment> all = Book.All
                .Where(paid => !state.Keys.ContainsKey(paid.Validator.ToString())).Aggregate(shared, PaymentBook.With);
            state.Payments = all.Length > shared.Length ? PaymentBook.Encode(all) : state.Payments;
            foreach ((string validator, byte[] box) in boxes.Where(_ => fault is null))
            {
                state.Keys.TryAdd(validator, box);
            }

            return state.Keeper != keeper || state.Keys.Count > keys || all.Length > shared.Length;
        }).ConfigureAwait(false);
        if (fault is not null)
        {
            LogWrongKeeper(fault);
        }
    }

    /// <summary>Writes the state if the change returns true.</summary>
    private async Task UpdateAsync(Func<SharedValidatorState, bool> change)
    {
        for (int attempt = 1; ; attempt++)
        {
            GrainState<SharedValidatorState> found = await ReadAsync().ConfigureAwait(false);
            if (!change(found.State!))
            {
                return;
            }

            try
            {
                await storage.WriteStateAsync(State, _id, found).ConfigureAwait(false);
                return;
            }
            catch (InconsistentStateException) when (attempt < Attempts)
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

    [LoggerMessage(1, LogLevel.Warning, "Recording a validator's payment failed; retrying: {Reason}")]
    private partial void LogNotBooked(string reason);

    [LoggerMessage(2, LogLevel.Error, "This silo cannot host validators: {Reason}")]
    private partial void LogWrongKeeper(string reason);
}
