using Cloud.Deployment.Validators;

namespace Cloud.Fleet;

/// <summary>Warnings that are read from L1.</summary>
internal sealed partial class RollupFleet
{
    /// <summary>They fail together, whoever their withdrawers are.</summary>
    private IEnumerable<Address> ValidatorsIn(Address contract) =>
        All.Where(node => node.Contract == contract).SelectMany(static node => node.Validators);

    /// <summary>For a node that joins. It counts the host's validators there, also those still to register.</summary>
    internal Task<string[]> WarnOfSeatsAsync(string name, CancellationToken token)
    {
        if (Find(name) is not { Contract: { } contract, Folder: var folder }
            || !File.Exists(Path.Combine(folder, StakeOrder.FileName)))
        {
            return Task.FromResult<string[]>([]);
        }

        List<Address> own = [];
        List<Address> joining = [];
        try
        {
            foreach (HostedRollup node in All.Where(node => node.Contract == contract))
            {
                if (StakeOrder.Load(node.Folder) is { Failure: null, IsMined: false } order)
                {
                    joining.Add(order.Withdrawer);
                }
                else
                {
                    own.AddRange(node.Validators);
                }
            }
        }
        catch (IOException failure)
        {
            return Task.FromResult<string[]>([$"The host's seats cannot be counted: {failure.Message}"]);
        }

        return SeatShare.WarnAsync(FreshL1, contract, [.. own], [.. joining], token);
    }
}
