using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.Silo;
using Cloud.Silo.Keys;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cloud.Host.Tests;

/// <summary>A signer that admits one client certificate, as Web3Signer does with its file of known clients.</summary>
public sealed class SignerConnectionTests : IDisposable
{
    private const string Password = "a long sentence";

    private readonly string _folder = Directory.CreateTempSubdirectory("signer-tls-").FullName;
    private readonly X509Certificate2 _server = SignerServer.SelfSigned("signer");
    private readonly X509Certificate2 _client = SignerServer.SelfSigned("node");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _server.Dispose();
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("pkcs12", true)]
    [InlineData("pem", true)]
    [InlineData("none", false)]
    public async Task It_signs_for_the_client_with_the_certificate_and_another_is_told_which_setting_lacks(
        string form, bool signs)
    {
        byte[] key = RollupKeys.CreateKey();
        Assert.True(Secp256k1.TryGetAddress(key, out Address address));
        await using SignerServer server = await SignerServer.StartAsync(
            https =>
            {
                https.ServerCertificate = _server;
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.ClientCertificateValidation = (shown, _, _) => shown.Thumbprint == _client.Thumbprint;
            },
            key);
        using ECDsa secret = _client.GetECDsaPrivateKey()!;
        KeySettings settings = new()
        {
            SignerAuthority = Write("authority", System.Text.Encoding.ASCII.GetBytes(_server.ExportCertificatePem())),
            SignerCertificate = form switch
            {
                "pkcs12" => Write(form, _client.Export(X509ContentType.Pkcs12, Password)),
                "pem" => Write(
                    form,
                    System.Text.Encoding.ASCII.GetBytes(
                        $"{_client.ExportCertificatePem()}\r\n{secret.ExportPkcs8PrivateKeyPem()}")),
                _ => "",
            },
        };
        using HttpClient http = SignerConnection.Open(
            "Silo:Keys:Signer", settings.SignerCertificate, settings.SignerAuthority, Password);
        Web3Signer signer =
            new(http, new Uri(server.Address), "Silo:Keys:Signer", TimeSpan.FromMinutes(1), TimeProvider.System);

        SigningOutcome outcome = await signer.KeyOf(address).SignAsync(new byte[] { 1 }, Cancel);

        Assert.Equal(signs, outcome is SigningOutcome.Signed);
        Assert.True(
            signs || ((SigningOutcome.Failed)outcome).Message.Contains(
                "Silo:Keys:SignerCertificate", StringComparison.Ordinal),
            outcome.ToString());
    }

    [Fact]
    public void A_certificate_that_does_not_open_is_refused_with_its_setting()
    {
        KeySettings settings =
            new() { SignerCertificate = Write("p12", _client.Export(X509ContentType.Pkcs12, Password)) };
        RollupStartException refused =
            Assert.Throws<RollupStartException>(() => new HostKeys(settings, "another", TimeProvider.System));
        Assert.StartsWith("Silo:Keys:SignerCertificate names", refused.What, StringComparison.Ordinal);
    }

    private string Write(string name, byte[] content)
    {
        string file = Path.Combine(_folder, name);
        File.WriteAllBytes(file, content);
        return file;
    }
}
