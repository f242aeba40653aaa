namespace Barnabas.Client.Sharing.Sessions;

/// <summary>The acknowledgements of one partition in one request, which succeed or fail together.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Locks">The records that wait for the result.</param>
/// <param name="Ranges">Their offsets and those without a record, in order.</param>
internal sealed record PartitionAcknowledgements(SessionPartition Partition, List<RecordLock> Locks, List<AcknowledgedRange> Ranges);
