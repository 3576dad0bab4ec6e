namespace Cloud.L1.Abi;

/// <summary>A struct of Solidity that is an argument of a call.</summary>
internal interface IAbiStruct
{
    /// <summary>Its values in their order.</summary>
    object[] Fields { get; }
}
