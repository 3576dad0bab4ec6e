using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Protocol.Signing;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Operators;

/// <summary>Validators: operators manage all of them, a key with the scope validators those that it has brought.</summary>
internal sealed partial class OperatorEndpoints
{
    private readonly IHostedValidators? _hosted = services.GetService<IHostedValidators>();
    private readonly ValidatorReader? _reader = services.GetService<ValidatorReader>();
    private readonly PayerAccess _payerAccess = services.GetService<PayerAccess>() ?? PayerAccess.Usual;

    private void MapValidators(IEndpointRouteBuilder application)
    {
        ShowHosted();
        ApiScope pays = _payerAccess.Scopes;
        application.MapGet($"{Root}/validators", Guarded(ApiScope.OperatorRead | ApiScope.Validators, null, context => Task.FromResult<object>(Seen(KeyOf(context)))));
        application.MapPost($"{Root}/validators", Guarded(pays, "register-validator", RegisterAsync, pays: true));
        application.MapGet(
            $"{Root}/validators/price", Guarded(ApiScope.OperatorRead | ApiScope.Validators, null, ReadPriceAsync));
        application.MapGet($"{Root}/validators/payments", Guarded(ApiScope.OperatorRead | ApiScope.Validators, null, context => Task.FromResult<object>(Payments(KeyOf(context)))));
        application.MapGet($"{Root}/validators/{{address}}", Guarded(ApiScope.OperatorRead | ApiScope.Validators, null, FindAsync));
        application.MapPost($"{Root}/validators/{{address}}/exit", Guarded(pays, "exit-validator", context => ChangeAsync(context, static hosted => hosted.ExitAsync)));

        // It can stop the chain for good, which no customer's key may do.
        application.MapPost($"{Root}/validators/{{address}}/force-exit", Guarded(
            ApiScope.Host,
            "force-exit-validator",
            context => ChangeAsync(context, static hosted => hosted.ForceExitAsync)));
        application.MapPost($"{Root}/validators/{{address}}/withdraw", Guarded(
            pays,
            "withdraw-validator",
            context => ChangeAsync(
                context,
                hosted => KeyOf(context).Allows(ApiScope.Host) ? hosted.ForceWithdrawAsync : hosted.WithdrawAsync)));
        application.MapGet($"{Root}/validators/{{address}}/ledger", Guarded(ApiScope.Operator, "export-ledger", ExportAsync));
        application.MapPost($"{Root}/validators/{{address}}/ledger", Guarded(
            ApiScope.Operator, "import-ledger", ImportAsync, maxBody: SigningInterchange.MaxLength));
    }

    /// <summary>The status API tells whose keys are here.</summary>
    private void ShowHosted() => book.Hosted = [.. _validators?.Validators ?? []];

    private string? OwnerOf(Address validator) => _hosted?.Payments.LastOrDefault(payment => payment.Validator == validator && payment.Action == "register")?.Owner;

    private bool CanSee(ApiKey key, Address validator) =>
        (key.Scopes & (ApiScope.OperatorRead | ApiScope.Operator | ApiScope.Host)) != 0 || OwnerOf(validator) == key.Id;

    private ImmutableArray<Address> Seen(ApiKey key) => [.. (_validators?.Validators ?? []).Where(validator => CanSee(key, validator))];

    private ImmutableArray<object> Payments(ApiKey key)
    {
        bool seesAll = (key.Scopes & (ApiScope.OperatorRead | ApiScope.Operator)) != 0;
        Dictionary<string, decimal?> limits = keys.All.ToDictionary(known => known.Id, known => known.EtherLimit(), StringComparer.Ordinal);
        return
        [
            .. (_hosted?.Payments ?? []).Where(payment => seesAll || payment.Owner == key.Id).GroupBy(payment => payment.Owner, StringComparer.Ordinal).Select(owner => (object)new
            {
                Owner = owner.Key,
                MaxEther = limits.GetValueOrDefault(owner.Key),
                PaidWei = Sum(owner.Select(payment => payment.PaidWei)),
                ReturnedWei = Sum(owner.Select(payment => payment.ReturnedWei)),
                Payments = owner.ToImmutableArray(),
            }),
        ];

        static UInt256 Sum(IEnumerable<UInt256> amounts) => amounts.Aggregate(UInt256.Zero, static (sum, amount) => sum + amount);
    }

    private async Task<object> FindAsync(HttpContext context)
    {
        if (FindValidator(context, out Address validator) is { } refusal)
        {
            return refusal;
        }

        try
        {
            return _hosted is null
                ? NotHosted()
                : await DescribeAsync(context, await _hosted.FindAsync(validator, context.RequestAborted));
        }
        catch (L1Exception exception)
        {
            return Problems.NotReady(exception.Message);
        }
    }

    private async Task<object> ReadPriceAsync(HttpContext context) => _reader is null
        ? NotHosted()
        : await _reader.ReadPriceAsync(context.RequestAborted);

    private async Task<object> RegisterAsync(HttpContext context)
    {
        const string Expected = """Nothing, for a new key, or JSON such as {"keystore": {...}, "password": "..."}""";
        byte[]? body = await ReadAsync(context).ConfigureAwait(false);
        if (!TryParse(body is [] ? EmptyObject : body, Expected, out ValidatorRequest? request, out var refusal))
        {
            return refusal;
        }

        if (request.Keystore is not { ValueKind: JsonValueKind.Object } && request is not (null, null, _))
        {
            return Problems.Invalid("keystore", "A keystore as a JSON object is expected, or no password either.");
        }

        if (TypedAddress.HasWrongChecksum(request.Withdrawer))
        {
            return Problems.Invalid("withdrawer", $"This is {TypedAddress.WrongChecksum}.");
        }

        Address withdrawer = default;
        if (request.Withdrawer is { } named
            && (!Address.TryParse(named, null, out withdrawer) || withdrawer == default))
        {
            return Problems.Invalid("withdrawer", "An address is expected: 0x and 40 hex digits, not all zero.");
        }

        if (request.Withdrawer is null && _reader is { MayLeaveStakeToPayer: false })
        {
            return Problems.Invalid(
                "withdrawer",
                "On a public L1 you must name who gets the stake back. Name an account whose key is not on the node's "
                + "machine.");
        }

        ApiKey key = KeyOf(context);
        if (_hosted is null)
        {
            return NotHosted();
        }

        HostedRegistration registration = new(
            key.Id,
            key.EtherLimit() is { } most ? WeiOf(most) : null,
            request.Keystore?.GetRawText(),
            request.Password,
            request.Withdrawer is null ? null : withdrawer)
        {
            // Every attempt of a request then registers the same validator, which the contract accepts only once.
            NewKey = request.Keystore is null && IdempotentRequests.SeedOf(context) is { } seed
                ? seed.AsMemory()
                : default(ReadOnlyMemory<byte>?),
            Sponsors =
            [
                .. from maker in key.Makers ?? []
                where maker.MaxEther is not null
                select (maker.Id, WeiOf(maker.MaxEther.GetValueOrDefault())),
            ],
        };
        HostedOutcome outcome = await _hosted.RegisterAsync(registration, context.RequestAborted).ConfigureAwait(false);
        ShowHosted();
        object answer = await AnswerAsync(context, outcome);
        if (outcome is HostedOutcome.Asked { Outcome: not ValidatorOutcome.Done }
            && registration.NewKey is { } secret && Secp256k1.TryGetAddress(secret.Span, out Address own))
        {
            // An earlier attempt may have paid.
            try
            {
                RegisteredValidator found = await _hosted.FindAsync(own, context.RequestAborted);
                answer = found.Status == RegistrationStatus.None ? answer : await DescribeAsync(context, found);
            }
            catch (L1Exception exception)
            {
                return answer is ProblemDocument { Status: >= 500 } ? answer : Problems.NotReady(exception.Message);
            }
        }

        return answer is ValidatorDocument added && _reader is not null
            ? added with { Warnings = await _reader.WarnOfSeatsAsync(added.Validator, context.RequestAborted) }
            : answer;
    }

    private async Task<object> ChangeAsync(HttpContext context, Func<IHostedValidators, Func<Address, string, CancellationToken, Task<HostedOutcome>>> change) =>
        await RefuseBodyAsync(context).ConfigureAwait(false) is { } unwanted ? unwanted
        : FindValidator(context, out Address validator) is { } refusal ? refusal
        : _hosted is null ? NotHosted()
        : await AnswerAsync(context, await change(_hosted)(
            validator, OwnerOf(validator) ?? KeyOf(context).Id, context.RequestAborted).ConfigureAwait(false));

    /// <summary>A limit that is no amount of wei allows nothing.</summary>
    private static UInt256 WeiOf(decimal ether) =>
        EtherAmount.TryParse(ether.ToString(CultureInfo.InvariantCulture), out UInt256 wei) ? wei : default;

    private static ProblemDocument NotHosted() => Problems.NotFound("This process pays for no validators: use cloud validator where the keys are.");

    private async Task<object> AnswerAsync(HttpContext context, HostedOutcome outcome) => outcome switch
    {
        HostedOutcome.KeyRefused refused => Problems.Invalid("keystore", refused.Why),
        HostedOutcome.TooDear dear => Problems.Forbidden(
            $"The validators of this key cost {EtherAmount.Text(dear.Cost)}, and may cost {EtherAmount.Text(dear.Limit)} (maxEther); another one needs a stake of {EtherAmount.Text(dear.Stake)}."),
        HostedOutcome.Asked asked => asked.Outcome switch
        {
            ValidatorOutcome.Done done => await DescribeAsync(context, done.Validator),

            // An attempt of this request that a crash has ended made this exit or this withdrawal.
            ValidatorOutcome.Refused earlier when IdempotentRequests.IsRepeated(context) && earlier
                is { Why: ValidatorRefusal.CannotLeave, Validator.Status: RegistrationStatus.Exiting }
                or { Why: ValidatorRefusal.HasNotLeft, Validator.Status: RegistrationStatus.None } =>
                await DescribeAsync(context, earlier.Validator),
            ValidatorOutcome.Refused { Why: ValidatorRefusal.OthersWithdraw } refused => Problems.Invalid(
                "address", $"It is refused: {refused.Message}. The withdrawer sends the validator's exitCall on L1."),
            ValidatorOutcome.Refused { Why: ValidatorRefusal.WouldStopChain } refused => Problems.Invalid(
                "address",
                $"It is refused: {refused.Message}. Register another validator first, or have the host force-exit."),
            ValidatorOutcome.Refused { Why: ValidatorRefusal.PaysAnother } refused => Problems.Forbidden(
                $"It needs the scope host: {refused.Message}. Anybody can send this withdrawal at their own cost, "
                + "with cloud validator withdraw."),
            ValidatorOutcome.Refused { Why: ValidatorRefusal.IsNotAllowed } refused => Problems.Forbidden(
                $"It is refused: {refused.Message}. The rollup's owner admits one with cloud govern schedule seats, "
                + "or on a rollup without seats with cloud govern schedule allow."),
            ValidatorOutcome.Refused refused => Problems.Invalid("address", $"It is refused: {refused.Message}."),
            ValidatorOutcome.Unknown unknown => Problems.NotReady(unknown.Failure.Message),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.Reverted reverted } => Problems.Invalid("address", $"The contract refused transaction {reverted.Receipt.TransactionHash}."),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotMined slow } => Problems.NotReady($"Transaction {slow.Hash} was not mined within {slow.After.TotalSeconds:F0} s, and may still be."),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotSent unsent } => Problems.NotReady($"Nothing was sent: {unsent.Message}"),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        },
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    private async Task<object> DescribeAsync(HttpContext context, RegisteredValidator validator) => _reader is null
        ? ValidatorDocument.Of(validator)
        : await _reader.DescribeAsync(
            validator, MayPay(KeyOf(context)), KeyOf(context).Allows(ApiScope.Host), context.RequestAborted);

    private bool MayPay(ApiKey key) => _hosted is not null && (key.Scopes & _payerAccess.Scopes) != 0;

    private async Task<object> ExportAsync(HttpContext context) => FindValidator(context, out Address validator) is { } refusal
        ? refusal
        : await _validators!.ExportAsync(validator, context.RequestAborted).ConfigureAwait(false);

    private async Task<object> ImportAsync(HttpContext context)
    {
        if (FindValidator(context, out Address validator) is { } refusal)
        {
            return refusal;
        }

        // An import makes the validator sit out, so repeated ones would silence it.
        ApiKey key = KeyOf(context);
        if (!key.Allows(ApiScope.Host) && OwnerOf(validator) != key.Id)
        {
            return Problems.Forbidden($"The key {key.Id} did not register {validator}, so it needs the scope host.");
        }

        // The server's own limit is lower, and would end the connection without a word.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
        {
            bound.MaxRequestBodySize = null;
        }

        if (await ReadAsync(context, SigningInterchange.MaxLength).ConfigureAwait(false) is not { } body)
        {
            return Problems.Invalid("body", $"At most {SigningInterchange.MaxLength} bytes are allowed.") with { Limit = SigningInterchange.MaxLength };
        }

        if (SigningInterchange.Read(body) is InterchangeReading.Refused unreadable)
        {
            return Problems.Invalid("body", unreadable.Reason.Message);
        }

        string fault = await _validators!.ImportAsync(validator, body, context.RequestAborted).ConfigureAwait(false);
        return fault.Length > 0 ? Problems.Invalid("body", fault) : new { Validator = validator, Imported = true };
    }

    private ProblemDocument? FindValidator(HttpContext context, out Address validator) =>
        !Address.TryParse(context.Request.RouteValues["address"] as string ?? "", null, out validator) ? Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.")
        : _validators is null || !_validators.Validators.Contains(validator) || !CanSee(KeyOf(context), validator) ? Problems.NotFound($"This installation holds no key of {validator}.")
        : null;
}
