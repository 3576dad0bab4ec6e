namespace Cloud.Client;

/// <summary>Why the client has no result.</summary>
public abstract class PreconfException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The gateway does not answer, or refuses.</summary>
public sealed class GatewayException(string message, Exception? cause = null) : PreconfException(message, cause);

/// <summary>L1 does not answer, or has no rollup at the address.</summary>
public sealed class L1ReadException(string message, Exception? cause = null) : PreconfException(message, cause);

/// <summary>The gateway has said something that L1 or the committee's signatures do not show.</summary>
public sealed class VerificationException(string message) : PreconfException(message);

/// <summary>The gateway reports that the transaction was dropped.</summary>
/// <remarks>No signature shows that, and the transaction can still run. Pay again only with the same nonce.</remarks>
public sealed class DroppedException(string message) : PreconfException(message);

/// <summary>The transaction has the status, but has reverted. It has paid nothing besides its fee.</summary>
public sealed class RevertedException(string message) : PreconfException(message);

/// <summary>The transaction has the status, but a prover vetoes or disputes it. A rollback can follow.</summary>
public sealed class VetoException(string message) : PreconfException(message);

/// <summary>The wait has timed out.</summary>
/// <remarks>The transaction may still reach the status, so do not pay again under another nonce.</remarks>
public sealed class StatusTimeoutException(string message, Exception? cause = null) : PreconfException(message, cause);
