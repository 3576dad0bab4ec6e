using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Cloud.Silo.Clustering;
using Cloud.Silo.Publishing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Connections.Security;
using Orleans.Storage;

namespace Cloud.Silo.Providers;

/// <summary>Mutual TLS between a cluster's processes, with one key that its store holds.</summary>
/// <remarks>Every process can read the store already, so no operator has to hand out a secret.</remarks>
internal sealed class ClusterCertificate
{
    private const string State = "cluster-certificate";
    private const string Name = "preconf-cloud";

    private static readonly GrainId Id = GrainId.Create(State, "tls");

    // The ports open before the store does. Until then this is null, and every handshake fails.
    private volatile X509Certificate2? _shared;

    /// <summary>Protects the port for silos, the one for clients, and the connections to other silos.</summary>
    internal static void AddTo(ISiloBuilder silo)
    {
        ClusterCertificate own = new();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(all =>
            new Loader(own, all.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.ClusterStorage)));
        silo.UseTls(tls =>
        {
            tls.SslProtocols = SslProtocols.Tls13;
            tls.LocalServerCertificateSelector = (_, _) => own._shared!;
            tls.LocalClientCertificateSelector = (_, _, _, _, _) => own._shared!;
            tls.OnAuthenticateAsClient = static (_, client) => client.TargetHost = Name;
            tls.RemoteCertificateMode = RemoteCertificateMode.RequireCertificate;
            tls.RemoteCertificateValidation = (remote, _, _) =>
                own._shared is { } shared && remote.RawDataMemory.Span.SequenceEqual(shared.RawDataMemory.Span);

            // This is about the process's own certificate, which Orleans would otherwise want before the store opens.
            tls.ClientCertificateMode = RemoteCertificateMode.AllowCertificate;
        });
    }

    /// <summary>Reads the certificate with its key. The first process makes it, by a conditional write.</summary>
    internal static async Task<X509Certificate2> LoadAsync(IGrainStorage storage)
    {
        GrainState<StoredRecord> row = new(new StoredRecord());
        await storage.ReadStateAsync(State, Id, row).ConfigureAwait(false);
        if (row.State is not { Encoded.Length: > 0 })
        {
            row.State = new StoredRecord { Encoded = Encoding.ASCII.GetBytes(CreatePem()) };
            try
            {
                await storage.WriteStateAsync(State, Id, row).ConfigureAwait(false);
            }
            catch (InconsistentStateException)
            {
                row = new(new StoredRecord());
                await storage.ReadStateAsync(State, Id, row).ConfigureAwait(false);
            }
        }

        string pem = Encoding.ASCII.GetString(row.State!.Encoded);
        return X509Certificate2.CreateFromPem(pem, pem);
    }

    /// <summary>Processes compare the certificate's bytes, so its dates mean nothing.</summary>
    internal static string CreatePem()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}";
    }

    private sealed class Loader(ClusterCertificate own, IGrainStorage storage) : ILifecycleParticipant<ISiloLifecycle>
    {
        /// <summary>After the cluster's record has accepted the process, and before the silo joins.</summary>
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
            nameof(ClusterCertificate),
            ClusterPulse.StorageStage + 2,
            async _ => own._shared = await LoadAsync(storage).ConfigureAwait(false));
    }
}
