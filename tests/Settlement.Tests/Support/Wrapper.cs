using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A contract that inverts each bit of its calldata and passes it on: no argument can be seen in it.</summary>
internal static class Wrapper
{
    private static readonly Address Address = Address.Parse(new string('7', 40));

    /// <summary>Gives the receiver and the calldata of a transaction that makes a call through the contract.</summary>
    public static async Task<(Address To, Bytes Input)> WrapAsync(Anvil anvil, Address target, Bytes call)
    {
        const string Invert = "5f5b80351981526020018036116001" + "57";
        string forward = $"5f5f365f5f73{target.ToString()[2..]}5af1" + "6032575f5ffd5b00";
        await anvil.AskAsync("anvil_setCode", Address.ToString(), $"0x{Invert}{forward}");
        return (Address, call.ToArray().Select(static value => (byte)~value).ToArray());
    }
}
