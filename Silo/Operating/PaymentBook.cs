using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Storage;

namespace Cloud.Silo.Operating;

/// <summary>What validators have cost, in a file of the data folder. For one writer at a time.</summary>
internal sealed class PaymentBook
{
    private readonly string _file;
    private ImmutableArray<ValidatorPayment> _payments;
    private byte[] _written = [];

    /// <summary>Opens the book.</summary>
    /// <param name="file">The file, which may not exist yet.</param>
    /// <exception cref="StorageException">It cannot be read.</exception>
    internal PaymentBook(string file)
    {
        _file = file;
        try
        {
            _payments = File.Exists(file) ? Decode(Encoding.UTF8.GetBytes(DurableFile.Read(file))) : [];
        }
        catch (Exception exception) when (exception is JsonException or FormatException)
        {
            throw new StorageException(StorageFault.CorruptFile, file, "The record of validator payments is damaged.", "Restore the original file, or delete it to reset the record.", exception);
        }
    }

    /// <summary>All payments, oldest first.</summary>
    internal ImmutableArray<ValidatorPayment> All => _payments;

    /// <summary>What the validators of a key, and of the keys that it has made, cost at present, in wei.</summary>
    internal static UInt256 CostOf(ImmutableArray<ValidatorPayment> payments, string key)
    {
        HashSet<Address> staked = [];
        UInt256 cost = default;
        foreach (ValidatorPayment payment in payments)
        {
            bool counts = payment.Owner == key || payment.Sponsors.Contains(key);
            if (payment.Action == "register")
            {
                _ = counts ? staked.Add(payment.Validator) : staked.Remove(payment.Validator);
            }

            if (staked.Contains(payment.Validator))
            {
                cost += payment.PaidWei;
                cost -= payment.ReturnedWei < cost ? payment.ReturnedWei : cost;
            }
            else if (counts)
            {
                // A stake that comes back is no credit for a key that was never charged for it.
                cost += payment.PaidWei;
            }
        }

        return cost;
    }

    /// <summary>Whether both are versions of one entry.</summary>
    internal static bool IsSame(ValidatorPayment one, ValidatorPayment other) =>
        (one.At, one.Validator, one.Action) == (other.At, other.Validator, other.Action);

    /// <summary>Adds a payment, unless it is there: a write whose answer was lost may have succeeded.</summary>
    internal static ImmutableArray<ValidatorPayment> With(
        ImmutableArray<ValidatorPayment> payments, ValidatorPayment payment) =>
        payments.Any(other => IsSame(other, payment)) ? payments : payments.Add(payment);

    /// <summary>Replaces all payments by those that <see cref="Encode"/> has given.</summary>
    internal void Replace(byte[] encoded)
    {
        if (!encoded.AsSpan().SequenceEqual(_written))
        {
            DurableFile.Write(_file, encoded, isPrivate: true);
            (_payments, _written) = (Decode(encoded), encoded);
        }
    }

    /// <summary>Takes another copy of the book, if that has a later payment.</summary>
    internal void ReplaceIfLater(ImmutableArray<ValidatorPayment> copy)
    {
        DateTimeOffset last = _payments.Select(static own => own.At).DefaultIfEmpty().Max();
        if (copy.Any(other => other.At > last))
        {
            Replace(Encode(copy));
        }
    }

    internal static byte[] Encode(ImmutableArray<ValidatorPayment> payments) =>
        JsonSerializer.SerializeToUtf8Bytes(payments.Select(Line.Of).ToArray());

    internal static ImmutableArray<ValidatorPayment> Decode(byte[] encoded) =>
        [.. (JsonSerializer.Deserialize<Line[]>(encoded) ?? []).Select(static line => line.Read())];

    private sealed record Line(DateTimeOffset At, string Owner, string Validator, string Action, string Transaction, string PaidWei, string ReturnedWei)
    {
        public ImmutableArray<string> Sponsors { get; init; } = [];

        public bool IsPending { get; init; }

        internal static Line Of(ValidatorPayment payment) =>
            new(payment.At, payment.Owner, payment.Validator.ToString(), payment.Action, payment.Transaction.ToString(), payment.PaidWei.ToString(), payment.ReturnedWei.ToString())
            {
                Sponsors = payment.Sponsors,
                IsPending = payment.IsPending,
            };

        internal ValidatorPayment Read() => new(At, Owner, Address.Parse(Validator), Action, Hash256.Parse(Transaction), UInt256.Parse(PaidWei), UInt256.Parse(ReturnedWei))
        {
            Sponsors = Sponsors,
            IsPending = IsPending,
        };
    }
}
