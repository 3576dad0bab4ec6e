namespace Cloud.Deployment.Plans;

/// <summary>Ethereum's public networks, by their chain ids. All of them have a block each 12 s.</summary>
internal enum L1Network
{
    Mainnet = 1,
    Hoodi = 560_048,
    Sepolia = 11_155_111,
}
