using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cloud.L1.Keys;

/// <summary>The HTTP client of a remote signer, with the TLS certificates that the settings name.</summary>
public static class SignerConnection
{
    /// <summary>Makes the client; nothing is asked yet.</summary>
    /// <param name="setting">The setting or option that names the signer, for messages.</param>
    /// <param name="certificate">File with the client's certificate and private key; empty for none.</param>
    /// <param name="authority">File with the certificates to trust; empty for those of the system.</param>
    /// <param name="password">Opens the client's certificate where it is encrypted.</param>
    /// <returns>The client, which the caller disposes.</returns>
    /// <exception cref="SignerConnectionException">A certificate cannot be used.</exception>
    public static HttpClient Open(string setting, string certificate, string authority, string? password)
    {
        ArgumentNullException.ThrowIfNull(setting);
        ArgumentNullException.ThrowIfNull(certificate);
        ArgumentNullException.ThrowIfNull(authority);
        SslClientAuthenticationOptions tls = new();
        if (certificate.Length > 0)
        {
            X509Certificate2Collection own = Read(
                CertificateSetting(setting),
                certificate,
                file => ReadIdentity(file, password),
                "Name a PKCS #12 file, or a PEM file with certificate and key. It opens with the keystores' password.");
            tls.ClientCertificateContext =
                SslStreamCertificateContext.Create(
                    own.First(one => one.HasPrivateKey), own, offline: true);
        }

        if (authority.Length > 0)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(Read(
                AuthoritySetting(setting),
                authority,
                ReadPem,
                "Name a PEM file with the signer's certificate, or with that of its issuer."));
        }

        return new HttpClient(new SocketsHttpHandler { SslOptions = tls });
    }

    /// <summary>The name of the client certificate's setting, spelled like the signer's.</summary>
    internal static string CertificateSetting(string signer) =>
        signer + (signer.StartsWith('-') ? "-certificate" : "Certificate");

    /// <summary>The name of the trusted certificates' setting, spelled like the signer's.</summary>
    internal static string AuthoritySetting(string signer) =>
        signer + (signer.StartsWith('-') ? "-authority" : "Authority");

    private static X509Certificate2Collection Read(
        string setting, string file, Func<string, X509Certificate2Collection> read, string remedy)
    {
        try
        {
            return read(file);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new SignerConnectionException(
                $"{setting} names {file}, which cannot be used: {e.Message}", remedy, e);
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
