using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;

namespace Cloud.Deployment.Governance;

/// <summary>
/// A contract whose address follows from its code alone. Anybody can create it, nobody pays for it twice, and no other
/// code can be at that address.
/// </summary>
/// <param name="Name">Names it in a sentence, such as <c>the new verifier</c>.</param>
/// <param name="Code">Creation code and arguments.</param>
internal sealed record FixedCreation(string Name, Bytes Code)
{
    /// <summary>The transaction that creates it.</summary>
    internal L1Call Call => new(TokenBridge.Deployer, (byte[])[.. new byte[Hash256.Length], .. Code.Span]);

    internal Address Address
    {
        get
        {
            byte[] saltAndCode = new AbiTuple().Add(Hash256.Zero).Add(Keccak256.Hash(Code.Span)).Encode();
            byte[] hash = Keccak256.Hash([0xff, .. TokenBridge.Deployer.ToArray(), .. saltAndCode]).ToArray();
            return new Address(hash.AsSpan(Hash256.Length - Address.Length));
        }
    }
}
