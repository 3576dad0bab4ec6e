using System.Security.Cryptography.X509Certificates;
using Cloud.Deployment.Folders;
using Cloud.Harness;
using Cloud.L1.Keys;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Cloud.Cli.Tests;

/// <summary><c>cloud validator register</c> with a signer that admits one TLS client certificate.</summary>
public sealed class SignerOptionsTests : IDisposable
{
    private const string Password = "a long sentence";

    private static readonly Dictionary<string, string?> NoPassword = new() { ["PRECONF_KEY_PASSWORD"] = null };

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-signer-").FullName;
    private readonly X509Certificate2 _server = SignerServer.SelfSigned("signer");
    private readonly X509Certificate2 _client = SignerServer.SelfSigned("operator");
    private readonly byte[] _key = RollupKeys.CreateKey();

    public SignerOptionsTests()
    {
        File.WriteAllText(In("authority.pem"), _server.ExportCertificatePem());
        File.WriteAllBytes(In("client.p12"), _client.Export(X509ContentType.Pkcs12, Password));
        File.WriteAllText(In("password"), Password);
    }

    private string[] Authority => ["--signer-authority", In("authority.pem")];

    private string[] Certificate => ["--signer-certificate", In("client.p12")];

    public void Dispose()
    {
        _server.Dispose();
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Register_reaches_the_signer_only_with_the_client_certificate()
    {
        await using SignerServer signer = await SignerServer.StartAsync(
            https =>
            {
                https.ServerCertificate = _server;
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.ClientCertificateValidation = (shown, _, _) => shown.Thumbprint == _client.Thumbprint;
            },
            _key);
        string[] register = [.. Register(signer.Address), .. Authority];

        await CloudProcess.RefusedAsync(
            "Check --signer-certificate and --signer-authority", "nothing was sent", NoPassword, register);

        // The command reads the data folder only after the signer has listed the key.
        await CloudProcess.RefusedAsync(
            "holds no rollup", "--data", NoPassword, [.. register, .. Certificate, "--password-file", In("password")]);
    }

    [Fact]
    public Task An_encrypted_certificate_without_its_password_is_rejected() => CloudProcess.RefusedAsync(
        "--signer-certificate names", "password", NoPassword, [.. Register("https://127.0.0.1:1"), .. Certificate]);

    [Fact]
    public Task Tls_options_are_rejected_for_a_signer_without_tls() => CloudProcess.RefusedAsync(
        "only to a signer with TLS", "https", NoPassword, [.. Register("http://127.0.0.1:1"), .. Authority]);

    private string[] Register(string signer) =>
    [
        "validator", "register", "--data", _folder, "--signer", signer,
        "--address", ((KeyResult.Loaded)LocalSigner.Create(_key)).Signer.Address.ToString(),
    ];

    private string In(string name) => Path.Combine(_folder, name);
}
