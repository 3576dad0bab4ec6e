using Cloud.Protocol.Proofs;

namespace Cloud.Cli.Commands;

/// <summary>Reads the proof that a command is given.</summary>
internal static class ProofFile
{
    /// <returns>Null where the file holds none, and that was said.</returns>
    public static async Task<TransactionProof?> ReadAsync(
        Terminal terminal, FileInfo file, CancellationToken cancellationToken)
    {
        if (!file.Exists)
        {
            terminal.Fail(
                $"there is no file {file.FullName}",
                "download the proof from a transaction's page, or with: cloud tx HASH --proof FILE");
            return null;
        }

        byte[] text = await File.ReadAllBytesAsync(file.FullName, cancellationToken).ConfigureAwait(false);
        ProofReading reading = TransactionProofJson.Read(text);
        if (reading is ProofReading.Refused refused)
        {
            terminal.Fail($"{file.Name} is no proof: {refused.Reason}", "download it again");
        }

        return (reading as ProofReading.Ok)?.Proof;
    }
}
