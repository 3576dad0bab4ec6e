using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Gateway.Operators;
using Cloud.Settlement.BlobStores;
using Cloud.Silo.Operating;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Silo.Archiving;

/// <summary>Keeps one encrypted backup in the archive, so that no disk has the only copy of a key.</summary>
/// <remarks>The file never loses a key, and a folder that is behind it takes from it what it lacks.</remarks>
/// <param name="store">The archive.</param>
/// <param name="folder">The data folder.</param>
/// <param name="deployment">Its rollup.</param>
/// <param name="password">Encrypts the whole backup, because provers and claimants get copies of the archive.</param>
internal sealed class ArchivedBackup(ArchiveStore store, string folder, RollupDeployment deployment, string password)
    : IDutyService
{
    internal const string Folder = "backups";

    private const string Remedy = "Restore the node from that file. If it has no key that you need, delete it.";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly PasswordSeal _seal = new(password);
    private string? _name;
    private DateTime _copied;

    /// <summary>Whether <see cref="RecallAsync"/> has added a validator to the folder's keys.</summary>
    internal bool HasRecalledKeys { get; private set; }

    public IEnumerable<DutyLoop> Loops() =>
    [
        DutyLoop.Every("archive-backup", Interval, TimeProvider.System, CopyAsync)
            with { Alarm = ArchiveAccess.NotArchived },
    ];

    /// <summary>Adds to the folder what the backup has and the folder lacks. Repeating it changes nothing.</summary>
    /// <returns>The API keys that wait for a rotation because of it.</returns>
    /// <exception cref="StorageException">The archive does not answer, or the folder cannot be written.</exception>
    internal async Task<string[]> RecallAsync(CancellationToken token)
    {
        byte[]? stored = await store.WithinAsync(Patience, TimeProvider.System, ReadAsync, token).ConfigureAwait(false);

        // A file that does not open must not keep the node from starting. The copying raises the alarm for it.
        if (stored is null || TryOpen(stored) is not { } backup)
        {
            return [];
        }

        // A host's rollups share their password, so only the prover's key shows whose backup it is.
        string keyFile = PathOf(RollupKeys.FileName);
        RollupKeys keys = RollupKeys.Parse(_name!, backup.Keys, password);
        if (keys.Prover.Address != RollupKeys.Peek(keyFile, password)!.Prover.Address)
        {
            return [];
        }

        HasRecalledKeys |= RollupKeys.AddValidators(keyFile, keys.Validators, password);
        new PaymentBook(PathOf(RollupBackup.PaymentsFile)).ReplaceIfLater(backup.Payments);
        return backup.Tenants is { } tenants ? TenantBackup.TakeNewer(PathOf(RollupBackup.TenantsFile), tenants) : [];
    }

    /// <exception cref="StorageException">The archive fails, or replacing its file could lose a key.</exception>
    internal async Task CopyAsync(CancellationToken token)
    {
        DateTime changed = RollupBackup.ChangedAt(folder);
        if (changed == _copied)
        {
            return;
        }

        byte[] content = RollupBackup.Read(folder);
        byte[]? stored = await store.WithinAsync(Patience, TimeProvider.System, ReadAsync, token).ConfigureAwait(false);
        if (stored is not null && FindLoss(Open(content), TryOpen(stored)) is { } loss)
        {
            throw new StorageException(
                StorageFault.AccessDenied, store.Address, $"{_name} is not replaced, because {loss}.", Remedy);
        }

        byte[] file = BackupArchive.Seal(content, _seal);
        await store.WithinAsync(Patience, TimeProvider.System, ended => store.WriteAsync(_name!, file, ended), token)
            .ConfigureAwait(false);
        _copied = changed;
    }

    private string PathOf(string name) => Path.Combine(folder, name);

    /// <remarks>The name begins with that of the first data folder, by which a host's operator knows it.</remarks>
    private async Task<byte[]?> ReadAsync(CancellationToken token)
    {
        if (_name is null)
        {
            string end = $"-{deployment.Genesis.Rollup}-{deployment.Prover}.backup";
            List<string> names = await store.ListAsync(Folder, token).ConfigureAwait(false);
            string name = names.Where(one => one.EndsWith(end, StringComparison.Ordinal)).Min(StringComparer.Ordinal)
                ?? Uri.EscapeDataString(new DirectoryInfo(folder).Name) + end;
            _name = $"{Folder}/{name}";
        }

        return await store.ReadAsync(_name, BackupArchive.MaxLength, token).ConfigureAwait(false);
    }

    private string? FindLoss(Content newer, Content? older) =>
        older is null ? "it is damaged, or has another password"
        : RollupKeys.Includes(newer.Keys, older.Keys, password) && (older.Sponsor ?? newer.Sponsor) == newer.Sponsor
            ? null
        : "it has keys that the data folder lacks";

    /// <exception cref="StorageException">The password does not open it, or one of its files is damaged.</exception>
    private Content Open(byte[] backup)
    {
        string[] optional = [RollupBackup.PaymentsFile, RollupBackup.TenantsFile];
        Dictionary<string, byte[]> files =
            BackupArchive.Read(_name!, () => new MemoryStream(backup), _seal, [RollupKeys.FileName], optional);
        try
        {
            return new(
                Encoding.UTF8.GetString(files[RollupKeys.FileName]),
                files.TryGetValue(RollupBackup.PaymentsFile, out byte[]? payments) ? PaymentBook.Decode(payments) : [],
                files.TryGetValue(RollupBackup.TenantsFile, out byte[]? tenants)
                    ? TenantArchive.Parse(Encoding.UTF8.GetString(tenants))
                    : null);
        }
        catch (Exception damage) when (damage is JsonException or FormatException)
        {
            string what = $"{string.Join(" or ", optional)} is damaged.";
            throw new StorageException(StorageFault.CorruptFile, folder, what, "Take it from a backup.", damage);
        }
    }

    private Content? TryOpen(byte[] backup)
    {
        try
        {
            // Anybody who can write to the archive could put keys of their own into a file without the password.
            return BackupArchive.IsSealed(backup) ? Open(backup) : null;
        }
        catch (StorageException)
        {
            return null;
        }
    }

    /// <summary>The parts of a backup that change. <c>Keys</c> is the text of the key file.</summary>
    private sealed record Content(string Keys, ImmutableArray<ValidatorPayment> Payments, TenantArchive? Tenants)
    {
        internal string? Sponsor => Tenants?.Sponsor.State.Secret;
    }
}
