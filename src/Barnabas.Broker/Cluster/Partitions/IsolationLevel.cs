namespace Barnabas.Broker.Partitions;

/// <summary>Whether a reader sees records of open transactions (KIP-98).</summary>
internal enum IsolationLevel : sbyte
{
    ReadUncommitted = 0,
    ReadCommitted = 1,
}
