using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Keeping;

/// <summary>Answers reports against this installation's validators, and has absent strangers removed.</summary>
/// <param name="sender">Sends the steps.</param>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="attendance">Who takes part.</param>
public sealed class RollCall(RollCallSender sender, IL1Client client, Address rollup, AttendanceStreaks attendance)
{
    /// <summary>Does what is due. The contract refuses a step that is early or done, which costs nothing.</summary>
    /// <param name="keys">The validators' keys in this process.</param>
    /// <param name="own">This installation's validators, with or without a key here.</param>
    /// <param name="reports">Whether absent validators of others are reported and removed.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The steps that were sent or failed.</returns>
    public async Task<IReadOnlyList<(string Step, Address Validator, ContractCallOutcome Outcome)>> StepAsync(
        IReadOnlyList<IL1Signer> keys, IReadOnlySet<Address> own, bool reports, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(own);
        List<(string Step, Address Validator, ContractCallOutcome Outcome)> steps = [];
        IL1Signer[] present = [.. keys.Where(key => !attendance.IsFailing(key.Address))];
        try
        {
            foreach (IL1Signer key in present)
            {
                if (await IsReportedAsync(key.Address, cancellationToken))
                {
                    steps.Add(("answer", key.Address, await sender.SignAsync(key.Address, key, cancellationToken)));
                }
            }

            Address[] strangers = reports ? [.. attendance.Absent.Where(member => !own.Contains(member))] : [];
            if (strangers.Length > 0)
            {
                await CallAsync(strangers);
            }
        }
        catch (IOException exception)
        {
            steps.Add(("reading", rollup, new ContractCallOutcome.Delayed(exception.Message)));
        }

        steps.RemoveAll(static step => step.Outcome is ContractCallOutcome.Refused);
        return steps;

        async Task CallAsync(Address[] strangers)
        {
            List<RegisteredValidator> ours = [];
            foreach (Address validator in own)
            {
                ours.Add(await RegisteredValidator.ReadAsync(client, rollup, validator, cancellationToken));
            }

            IL1Signer[] witnesses = Array.FindAll(
                present,
                key => ours.Exists(our => our.Address == key.Address && our.Status == RegistrationStatus.Active));
            foreach (Address stranger in strangers)
            {
                RegisteredValidator found =
                    await RegisteredValidator.ReadAsync(client, rollup, stranger, cancellationToken);

                // With one of our withdrawers it is ours too: its key has not reached this silo, or was lost here.
                if (found.Status != RegistrationStatus.Active || ours.Exists(our => our.Withdrawer == found.Withdrawer))
                {
                    attendance.Forget(stranger);
                }
                else if (await IsReportedAsync(stranger, cancellationToken))
                {
                    attendance.RecordReport(stranger);
                    steps.Add(("removal", stranger, await sender.RemoveAsync(stranger, cancellationToken)));
                }
                else if (attendance.WasReported(stranger))
                {
                    // It has answered. Only duties that it misses from now on justify the gas of another report.
                    attendance.Forget(stranger);
                }
                else if (witnesses.Length > 0)
                {
                    steps.Add(("report", stranger, await sender.ReportAsync(stranger, witnesses, cancellationToken)));
                    if (await IsReportedAsync(stranger, cancellationToken))
                    {
                        attendance.RecordReport(stranger);
                    }
                }
            }
        }
    }

    private async Task<bool> IsReportedAsync(Address validator, CancellationToken cancellationToken) =>
        (await AbsenceRecord.ReadAsync(client, rollup, validator, cancellationToken)).IsReported;
}
