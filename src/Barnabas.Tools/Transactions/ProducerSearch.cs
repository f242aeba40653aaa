using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary>Finds the producers in the producer state of partitions, and those among them with a hanging transaction. Owned by one run.</summary>
internal sealed class ProducerSearch(IAdminClient admin, CancellationToken cancellation)
{
    private const int PartitionsAtOnce = 500;

    /// <summary>The producers of a partition, of a topic or of all topics, according to the given broker's replicas or, by default, the leaders.</summary>
    /// <exception cref="ToolException">There is no such replica.</exception>
    public async Task<List<(TopicPartition Partition, ActiveProducer Producer)>> FindAsync(string? topic, int? index, int? broker)
    {
        IEnumerable<string> names = topic is not null
            ? [topic]
            : (await admin.ListTopicsAsync(new() { ListInternal = true }, cancellation).ConfigureAwait(false)).Select(static listed => listed.Name);
        var topics = (await admin.DescribeTopicsAsync(names, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        TopicPartition[] partitions =
        [
            .. from described in topics.Values
               from partition in described.Partitions
               where (index is null || partition.Partition == index) && (broker is null || partition.Replicas.Any(replica => replica.Id == broker))
               select new TopicPartition(described.Name, partition.Partition),
        ];
        if (index is not null && partitions.Length == 0)
        {
            throw new ToolException($"There is no partition {topic}-{index}{(broker is null ? "" : $" on broker {broker}")}; kafka-topics.sh --describe shows the partitions and their replicas.");
        }

        List<(TopicPartition, ActiveProducer)> found = [];
        foreach (var some in partitions.Chunk(PartitionsAtOnce))
        {
            var described = (await admin.DescribeProducersAsync(some, new() { BrokerId = broker }, cancellation).ConfigureAwait(false)).EnsureSuccess();
            found.AddRange(from pair in described from producer in pair.Value select (pair.Key, producer));
        }

        return found;
    }

    /// <summary>The partitions to which coordinators will write a marker for these producers, with the producers' epochs there.</summary>
    public async Task<ILookup<(TopicPartition Partition, long ProducerId), int>> AwaitingMarkersAsync(IEnumerable<long> producers)
    {
        var listed = await admin.ListTransactionsAsync(new() { ProducerIds = [.. producers] }, cancellation).ConfigureAwait(false);
        var described = await admin.DescribeTransactionsAsync(listed.Select(static one => one.TransactionalId), null, cancellation).ConfigureAwait(false);
        var awaited = from one in listed
                      let outcome = described[one.TransactionalId]
                      where outcome.Error?.Code != ErrorCode.TransactionalIdNotFound
                      from partition in outcome.Value.Partitions
                      select (Key: (partition, one.ProducerId), Epoch: (int)outcome.Value.ProducerEpoch);
        return awaited.ToLookup(static one => one.Key, static one => one.Epoch);
    }
}
