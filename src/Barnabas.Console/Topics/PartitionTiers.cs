using System.Collections.Concurrent;
using Barnabas.Operations.Surveys;

namespace Barnabas.WebConsole.Topics;

/// <summary>Where the records of a tiered partition are, as its leader reports it. Null means unknown.</summary>
/// <param name="Partition">The partition's index.</param>
/// <param name="LocalStart">The first offset on the leader's disk.</param>
/// <param name="UploadLag">How many offsets are not in the object store yet. It includes the active segment.</param>
internal sealed record PartitionTiers(int Partition, long? LocalStart, long? UploadLag)
{
    public static async Task<PartitionTiers[]> OfAsync(BrokerCalls brokers, PartitionFacts[] partitions)
    {
        ConcurrentDictionary<int, long?> localStarts = [];
        ConcurrentDictionary<int, long?> uploaded = [];
        PartitionFacts[] reached = Array.FindAll(partitions, static partition => partition.End is not null);
        await Task.WhenAll(
            brokers.ListOffsetsAsync(reached, BrokerCalls.EarliestLocal, (one, offset) => localStarts[one.Index] = offset),
            brokers.ListOffsetsAsync(reached, BrokerCalls.LatestTiered, (one, offset) => uploaded[one.Index] = offset));
        return [.. partitions.Select(one => Of(one, localStarts.GetValueOrDefault(one.Index), uploaded.GetValueOrDefault(one.Index)))];
    }

    private static PartitionTiers Of(PartitionFacts partition, long? localStart, long? lastUploaded)
    {
        // What is no longer local needs no upload, even if a new leader does not know its remote segments yet.
        long? lag = (partition.End, localStart, lastUploaded) is ({ } end, { } local, { } last)
            ? Math.Max(end - Math.Max(last + 1, local), 0)
            : null;
        return new PartitionTiers(partition.Index, localStart, lag);
    }
}
