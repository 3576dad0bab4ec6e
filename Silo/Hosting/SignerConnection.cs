using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cloud.Silo.Hosting;

/// <summary>The HTTP client of a remote signer, with the TLS certificates that the settings name.</summary>
internal static class SignerConnection
{
    /// <summary>Makes the client; nothing is asked yet.</summary>
    /// <param name="settings">Name the certificates.</param>
    /// <param name="password">Opens the client's certificate where it is encrypted.</param>
    /// <exception cref="RollupStartException">A certificate cannot be used.</exception>
    public static HttpClient Open(KeySettings settings, string? password)
    {
        SslClientAuthenticationOptions tls = new();
        if (settings.SignerCertificate.Length > 0)
        {
            X509Certificate2Collection own = Read(
                nameof(KeySettings.SignerCertificate),
                settings.SignerCertificate,
                file => ReadIdentity(file, password),
                "Name a PKCS #12 file, or a PEM file with certificate and key. It opens with the keystores' password.");
            tls.ClientCertificateContext =
                SslStreamCertificateContext.Create(
                    own.First(certificate => certificate.HasPrivateKey), own, offline: true);
        }

        if (settings.SignerAuthority.Length > 0)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(Read(
                nameof(KeySettings.SignerAuthority),
                settings.SignerAuthority,
                ReadPem,
                "Name a PEM file with the signer's certificate, or with that of its issuer."));
        }

        return new HttpClient(new SocketsHttpHandler { SslOptions = tls });
    }

    private static X509Certificate2Collection Read(
        string setting, string file, Func<string, X509Certificate2Collection> read, string remedy)
    {
        try
        {
            return read(file);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new RollupStartException(
                $"{KeySettings.Section}:{setting} names {file}, which cannot be used: {e.Message}", remedy, e);
        }
    }

    private static X509Certificate2Collection ReadPem(string file)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(File.ReadAllText(file));
        return certificates.Count > 0 ? certificates : throw new CryptographicException("It has no PEM certificate.");
    }

    private static X509Certificate2Collection ReadIdentity(string file, string? password)
    {
        string text = File.ReadAllText(file);
        if (text.Contains("-----BEGIN", StringComparison.Ordinal))
        {
            X509Certificate2Collection chain = ReadPem(file);
            chain[0] = text.Contains("BEGIN ENCRYPTED", StringComparison.Ordinal)
                ? X509Certificate2.CreateFromEncryptedPem(text, text, password)
                : X509Certificate2.CreateFromPem(text, text);
            return chain;
        }

        X509Certificate2Collection bundle = X509CertificateLoader.LoadPkcs12CollectionFromFile(file, password);
        return bundle.Any(certificate => certificate.HasPrivateKey)
            ? bundle
            : throw new CryptographicException("It has no private key.");
    }
}
