namespace Barnabas.Client;

/// <summary><c>metadata.recovery.strategy</c>: what a client does if no known broker responds (KIP-899).</summary>
public enum MetadataRecoveryStrategy
{
    None,
    Rebootstrap,
}
