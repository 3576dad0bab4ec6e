using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>How far a prover agrees with the final blocks (docs/internals/derivation.md, Reports).</summary>
/// <param name="Prover">Who has signed it.</param>
/// <param name="Rollup">The rollup.</param>
/// <param name="Implementation">The prover's program and version.</param>
/// <param name="L1Block">The newest L1 block that the prover knew.</param>
/// <param name="Sequence">It rises with each report of a prover.</param>
/// <param name="Verified">The newest block up to which the prover agrees.</param>
/// <param name="VerifiedHash">Its hash.</param>
/// <param name="Disagreement">Null for none.</param>
internal sealed record SignedReport(
    Address Prover,
    Address Rollup,
    string Implementation,
    ulong L1Block,
    ulong Sequence,
    ulong Verified,
    Hash256 VerifiedHash,
    Disagreement? Disagreement)
{
    private const int MaxBytes = 2_048;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>When this installation got it.</summary>
    internal DateTimeOffset ReceivedAt { get; init; }

    /// <summary>What it was read from, so that it can be passed on.</summary>
    internal (string Text, Bytes Signature) Source { get; init; }

    /// <summary>The report of a prover that agrees up to its block, as its key signs it.</summary>
    internal string AgreementText() => JsonSerializer.Serialize(
        new Body($"{Rollup}", Implementation, L1Block, Sequence, Verified, $"{VerifiedHash}", null), Json);

    /// <summary>What is signed for a text, by EIP-191.</summary>
    internal static byte[] MessageOf(string text) =>
        Encoding.UTF8.GetBytes($"\u0019Ethereum Signed Message:\n{Encoding.UTF8.GetByteCount(text)}{text}");

    /// <summary>Reads a report, and recovers its signer by EIP-191.</summary>
    internal static bool TryRead(
        string text,
        ReadOnlySpan<byte> signature,
        [NotNullWhen(true)] out SignedReport? report,
        [NotNullWhen(false)] out string? fault)
    {
        (report, fault) = (null, null);
        int length = Encoding.UTF8.GetByteCount(text);
        if (length > MaxBytes)
        {
            fault = $"the report has {length} bytes, and the limit is {MaxBytes}";
            return false;
        }

        Hash256 digest = Keccak256.Hash(MessageOf(text));
        if (Signature.Decode(signature, out Signature decoded) != SignatureFault.None
            || !Secp256k1.TryRecover(digest, decoded, out Address signer))
        {
            fault = "the signature is malformed";
            return false;
        }

        try
        {
            Body body = JsonSerializer.Deserialize<Body>(text, Json) ?? throw new JsonException("It is null.");
            report = Of(signer, body) with { Source = (text, signature.ToArray()) };
            return true;
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException)
        {
            fault = $"the report is malformed: {malformed.Message}";
            return false;
        }
    }

    private static SignedReport Of(Address signer, Body body) => new(
        signer,
        Address.Parse(body.Rollup, null),
        Printable(body.Implementation),
        body.L1Block,
        body.Sequence,
        body.Verified,
        Hash256.Parse(body.VerifiedHash, null),
        body.Disagreement is not { } found ? null : new Disagreement(
            found.Block,
            Hash256.Parse(found.Hash, null),
            found.Transaction is { } transaction ? Hash256.Parse(transaction, null) : null,
            Printable(found.Field),
            Printable(found.Chain),
            Printable(found.Prover)));

    /// <summary>The text goes into logs and terminals.</summary>
    private static string Printable(string text) =>
        string.Concat(text.Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));

    private sealed record Body(
        string Rollup,
        string Implementation,
        ulong L1Block,
        ulong Sequence,
        ulong Verified,
        string VerifiedHash,
        Finding? Disagreement);

    private sealed record Finding(
        ulong Block, string Hash, string? Transaction, string Field, string Chain, string Prover);
}
