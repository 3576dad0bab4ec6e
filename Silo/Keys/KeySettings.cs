namespace Cloud.Silo.Keys;

/// <summary>Keys that are elsewhere than in the data folder. Bound from the section <c>Silo:Keys</c>.</summary>
public sealed class KeySettings
{
    /// <summary>The configuration section.</summary>
    public const string Section = $"{SiloOptions.Section}:Keys";

    /// <summary>Address of a Web3Signer that holds keys; empty for none.</summary>
    public string Signer { get; set; } = "";

    /// <summary>Longest time for a signature of it.</summary>
    public TimeSpan SignerTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>File with the TLS client certificate for it and its key, PKCS #12 or PEM; empty for none.</summary>
    public string SignerCertificate { get; set; } = "";

    /// <summary>PEM file with the certificates by which its own is trusted; empty for the system's.</summary>
    public string SignerAuthority { get; set; } = "";

    /// <summary>Validators beside those of the data folder, with commas between them: addresses of keys that the signer has, keystore files, folders of such.</summary>
    public string Validators { get; set; } = "";

    /// <summary>Who pays for checkpoints, in place of the data folder's publisher: the address of a key that the signer has, or a keystore file.</summary>
    public string Publisher { get; set; } = "";

    /// <summary>The prover in place of the data folder's: an address in the signer, or a keystore file.</summary>
    public string Prover { get; set; } = "";

    /// <summary>The key that makes a follower a watchtower: an address in the signer, or a keystore file.</summary>
    public string Watchtower { get; set; } = "";

    /// <summary>File with the password of the keystores; empty for that of the data folder's keys.</summary>
    public string PasswordFile { get; set; } = "";
}
