using Barnabas.Broker;
using Barnabas.Broker.Partitions;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Reads a partition that this node leads, on the caller's thread, so that the threads that serve producers are not involved. It does not check permissions:
/// use it only after the broker has authorized a fetch by the same user. Owned by one search.
/// </summary>
internal sealed class LocalLog(Partition partition, ReadBudget budget)
{
    private const int Consumer = -1;

    /// <summary>Returns null if another broker leads the partition, or if the cluster has quotas, which count only requests.</summary>
    public static LocalLog? Of(KafkaBroker? node, PartitionFacts facts, ReadBudget budget) =>
        node is { Image.ClientQuotas.Entities.IsEmpty: true } && node.Partitions.Find(facts.Topic, facts.Index, out var led) == ErrorCode.None ? new(led!, budget) : null;

    /// <summary>
    /// Passes borrowed committed records to <paramref name="use"/>, and returns its result. Returns null if there are none or they cannot be read; a fetch then
    /// reports why.
    /// </summary>
    public long? Read(long from, int maxBytes, Func<FetchResponse.PartitionData, long> use)
    {
        var asked = new FetchedPartition(FetchKey.ById(partition.TopicId, partition.Id.Partition)) { FetchOffset = from, MaxBytes = maxBytes };
        var result = partition.Read(asked, maxBytes, atLeastOneBatch: true, new(maxBytes, MinBytes: 0, IsolationLevel.ReadCommitted, AtLeastOneBatch: true, Consumer));
        using var region = result.Records.Source as FileRegionSource;
        if (region is not { Length: > 0 })
        {
            return null;
        }

        byte[] buffer = budget.Buffers.Rent(region.Length);
        try
        {
            var records = buffer.AsMemory(0, region.Length);
            return TryCopy(region, records.Span) ? use(new() { Records = new(records), AbortedTransactions = result.AbortedTransactions }) : null;
        }
        finally
        {
            budget.Buffers.Return(buffer);
        }
    }

    private static bool TryCopy(FileRegionSource region, Span<byte> destination)
    {
        try
        {
            return region.Read(0, destination) == destination.Length;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
