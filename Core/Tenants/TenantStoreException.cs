namespace Cloud.Tenants;

/// <summary>The tenants' state could not be reached or stored.</summary>
internal sealed class TenantStoreException(string message, Exception? cause = null) : IOException(message, cause);
