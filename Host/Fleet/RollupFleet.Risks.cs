using Cloud.Deployment.Checklists;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Deployment;

namespace Cloud.Host.Fleet;

/// <summary>Warnings that are read from L1.</summary>
internal sealed partial class RollupFleet
{
    /// <summary>The host's list must answer while L1 does not.</summary>
    private static readonly TimeSpan ChecklistTimeout = TimeSpan.FromSeconds(2);

    /// <summary>What is open on a running node's checklist. In another operator's rollup only seats count.</summary>
    internal async Task<string[]> ReadRisksAsync(string name)
    {
        if (Find(name) is not { Address: not null, Checklist: { } checklist, Guest: null or { Signs: true } } rollup)
        {
            return [];
        }

        object answer;
        try
        {
            answer = await checklist.AnswerAsync(CancellationToken.None)
                .WaitAsync(ChecklistTimeout, TimeProvider.System).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            answer = Problems.NotReady("L1 has not answered yet.");
        }

        if (answer is not ChecklistCache.Document { Items: var items })
        {
            return [$"{name} is not checked for real money. {((ProblemDocument)answer).Detail}"];
        }

        ChecklistItem[] open = [.. items.Where(static item => item.IsMet == false)];
        string names = string.Join(", ", open.Select(static item => item.Name));
        return rollup.IsGuest ? [.. from item in open where item.Name == "seats" select $"In {name}, {item.Text}."]
            : open is [] ? []
            : [$"{name} has open items on its checklist for real money: {names}."];
    }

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
