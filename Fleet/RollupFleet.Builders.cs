using System.Net;
using System.Net.Sockets;
using System.Text;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Inputs;
using Cloud.Gateway.Webhooks;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>Customers' builders, and the URLs that a customer may name.</summary>
internal sealed partial class RollupFleet
{
    private const string PrivateSetting = "Silo:Peers:AllowPrivateAddresses";

    private bool AllowsPrivateAddresses => ReadSettings().GetValue(PrivateSetting, false);

    /// <summary>Stores a rollup's builder, or none for an empty request, and restarts its node.</summary>
    internal async Task<FleetChange> SetBuilderAsync(string name, BuilderRequest request, CancellationToken token)
    {
        RequestFields fields = new();
        Uri? url = request is (null, null)
            ? null
            : await ReadUrlAsync(fields, "url", request.Url, token).ConfigureAwait(false);
        string secret = request.Secret is ['0', 'x', .. var digits] ? digits : request.Secret ?? "";
        fields.Rule(
            url is null || (secret.Length == 64 && secret.All(char.IsAsciiHexDigit)),
            "secret",
            "secret is the Engine API's JWT secret: 64 hex digits.");
        return fields.Fault ?? await ChangeAsync(StoreAsync, token).ConfigureAwait(false);

        async Task<FleetChange> StoreAsync()
        {
            if (Find(name) is not { } rollup)
            {
                return Missing(name);
            }

            if (url is not null && (rollup.Guest is { Signs: false }
                || RollupDeployment.Load(rollup.Folder)?.Genesis.Batches is not null))
            {
                return new FleetChange.Refused(
                    $"{name} is a follower, or certified batches order its transactions.", "It cannot use a builder.");
            }

            if (url is not null)
            {
                string file = Path.Combine(rollup.Folder, HostedTerms.SecretFile);
                DurableFile.Write(file, Encoding.ASCII.GetBytes(secret), isPrivate: true);
            }

            (HostedTerms.Load(rollup.Folder) with { Builder = url }).Save(rollup.Folder);
            await rollup.DisposeAsync().ConfigureAwait(false);
            Host(name, rollup.Folder);
            return new FleetChange.Done(name);
        }
    }

    /// <summary>This gives a refusal its cause. Each connection is checked again, since a name can change.</summary>
    private async Task<Uri?> ReadUrlAsync(RequestFields fields, string field, string? text, CancellationToken token)
    {
        Uri? url = TypedUrl.Http(text);
        fields.Rule(url is not null, field, $"{field} needs an http or https address.");
        if (url is null || AllowsPrivateAddresses)
        {
            return url;
        }

        try
        {
            IPAddress[] addresses = await Dns.GetHostAddressesAsync(url.IdnHost, token).ConfigureAwait(false);
            fields.Rule(
                addresses.Any(PublicAddresses.Contains),
                field,
                $"{url.Host} is a private, loopback or link-local address. A host allows those with {PrivateSetting}.");
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException or UriFormatException)
        {
            fields.Rule(false, field, $"{url.Host} has no address: {exception.Message}");
        }

        return url;
    }
}
