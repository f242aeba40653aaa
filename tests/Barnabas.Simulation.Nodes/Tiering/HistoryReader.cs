using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Storage;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>
/// Reads a topic at any offset, from any replica and at both isolation levels, and searches it by time. Every answer is compared with what was committed.
/// At the end it reads all of each replica. It looks into the nodes only to choose offsets, and to judge an OFFSET_OUT_OF_RANGE.
/// </summary>
internal sealed class HistoryReader(World world, Client client, Machines machines, Ledger ledger, TopicPlan topic)
{
    private const int MostBytes = 1500;

    private bool _isStopped;

    /// <summary>The responses with records that the replica had only in the store.</summary>
    public int RemoteReads { get; private set; }

    /// <summary>What the last reading is waiting for; null once it has ended.</summary>
    public string? Awaited { get; private set; } = "its turn";

    public void Start() => client.Start(async () =>
    {
        while (!_isStopped)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(600));
            (int node, int partition) = (client.AnyNode() + 1, client.Random.Next(topic.Partitions));

            // An old connection may end at a replaced process, which has another log.
            if (!machines[node].HasReplacedProcess && machines[node].LogOf(topic.Name, partition) is { } log && log.HighWatermark > log.LogStartOffset)
            {
                long offset = client.Random.NextInt64(log.LogStartOffset, log.HighWatermark);
                await (client.Chance(15) ? SearchAsync(node, log, offset) : FetchAsync(node, log, offset, client.Chance(50), client.Random.Next(1, MostBytes)));
            }
        }

        foreach (var (node, partition) in Enumerable.Range(1, client.Nodes).SelectMany(node => Enumerable.Range(0, topic.Partitions).Select(index => (node, index))))
        {
            await ReadAllAsync(node, partition);
        }

        Awaited = null;
    });

    /// <summary>Begins the last reading.</summary>
    public void Finish() => _isStopped = true;

    private async Task ReadAllAsync(int node, int partition)
    {
        bool isCommitted = client.Chance(70);
        long end = machines[node].LogOf(topic.Name, partition)?.LastStableOffset ?? 0;
        for (long next = 0; machines[node].LogOf(topic.Name, partition) is { } log && (next = Math.Max(next, log.LogStartOffset)) < Math.Min(end, log.LogEndOffset);)
        {
            Awaited = $"offset {next} of {log.TopicPartition} on {Node.NameOf(node)}, whose local log starts at {log.LocalLogStartOffset}";
            long before = next;
            next = await FetchAsync(node, log, next, isCommitted, maxBytes: 1 << 20);
            await client.PauseAsync(TimeSpan.FromMilliseconds(next == before ? 500 : 0));
        }
    }

    /// <summary>Returns the offset to read next.</summary>
    private async Task<long> FetchAsync(int node, PartitionLog log, long offset, bool isCommitted, int maxBytes)
    {
        int index = log.TopicPartition.Partition;
        var request = new FetchRequest
        {
            IsolationLevel = (sbyte)(isCommitted ? 1 : 0),
            MinBytes = 1,
            MaxWaitMs = 200,
            MaxBytes = 1 << 20,
            Topics = [new() { TopicId = log.TopicId, Partitions = [new() { Partition = index, FetchOffset = offset, PartitionMaxBytes = maxBytes }] }],
        };
        (int truncations, bool isRemote) = (log.Truncations, offset < log.LocalLogStartOffset);
        var read = (await client.AskAsync(node - 1, ApiKey.Fetch, request))?.Responses.FirstOrDefault()?.Partitions[0];
        string what = $"A fetch at offset {offset} of {log.TopicPartition} from {Node.NameOf(node)}";
        bool isInRange = machines[node].LogOf(topic.Name, index) == log && log.Truncations == truncations && offset >= log.LogStartOffset;
        if (read?.ErrorCode == ErrorCode.OffsetMovedToTieredStorage || (read?.ErrorCode == ErrorCode.OffsetOutOfRange && isInRange))
        {
            world.Fail($"{what} gets {read.ErrorCode}, although the log starts at {log.LogStartOffset}.");
        }

        if (read is not { ErrorCode: ErrorCode.None, Records.IsNull: false })
        {
            client.Log($"{what} gets {read?.ErrorCode}");
            return offset;
        }

        long next = offset;
        ReadOnlyMemory<byte> rest = read.Records.Memory;
        for (; RecordBatchValidator.Check(rest.Span, out int size) == RecordBatchFault.None; rest = rest[size..])
        {
            var batch = Batch.Of(rest[..size], topic);
            string? broken = batch.BaseOffset > next || batch.LastOffset < next ? $"{batch} in place of offset {next}"
                : batch.LastOffset >= (isCommitted ? read.LastStableOffset : read.HighWatermark) ? $"{batch}, which it may not show yet"
                : topic.IsUnclean ? null
                : Compare(batch, ledger.HistoryOf(topic, index, log.TopicId), isCommitted ? read.AbortedTransactions ?? [] : null);
            if (broken is not null)
            {
                world.Fail($"{what} returns {broken}.");
            }

            next = batch.LastOffset + 1;
        }

        RemoteReads += isRemote && next > offset ? 1 : 0;
        return next;
    }

    /// <summary>Uses the aborted transactions up as a consumer does.</summary>
    private static string? Compare(Batch batch, PartitionHistory history, List<FetchResponse.AbortedTransaction>? aborted)
    {
        if (history.OnCommitted(batch) is { } differs)
        {
            return $"a wrong batch: it {differs}";
        }

        if (aborted is null || !batch.Attributes.IsTransactional)
        {
            return null;
        }

        bool HasBegun(FetchResponse.AbortedTransaction transaction) => transaction.ProducerId == batch.ProducerId && transaction.FirstOffset <= batch.BaseOffset;
        if (batch.Attributes.IsControl)
        {
            aborted.RemoveAll(transaction => batch.IsAbort && HasBegun(transaction));
            return null;
        }

        // A loaded log counts a transaction as stable before its marker is committed.
        Batch marker = history.Committed.FirstOrDefault(later => later.BaseOffset > batch.BaseOffset && later.ProducerId == batch.ProducerId && later.Attributes.IsControl);
        return marker == default || marker.IsAbort == aborted.Exists(HasBegun) ? null
            : $"{batch} as {(marker.IsAbort ? "committed" : "aborted")}, but its marker is {marker}";
    }

    /// <summary>Asks for the time of the batch at an offset. The answer is in the first batch that reaches that time.</summary>
    private async Task SearchAsync(int node, PartitionLog log, long offset)
    {
        const int AnyReplica = -2;
        int index = log.TopicPartition.Partition;
        PartitionHistory history = ledger.HistoryOf(topic, index, log.TopicId);
        if (topic.IsUnclean || topic.IsRecreated || history.Committed.FirstOrDefault(batch => batch.LastOffset >= offset) is not { Size: > 0 } wanted)
        {
            return;
        }

        var request = new ListOffsetsRequest
        {
            ReplicaId = AnyReplica,
            TimeoutMs = 2000,
            Topics = [new() { Name = topic.Name, Partitions = [new() { PartitionIndex = index, Timestamp = wanted.MaxTimestamp }] }],
        };
        int truncations = log.Truncations;
        var found = (await client.AskAsync(node - 1, ApiKey.ListOffsets, request))?.Topics[0].Partitions[0];
        Batch first = history.Committed.FirstOrDefault(batch => batch.BaseOffset >= history.MayStartAt && batch.MaxTimestamp >= wanted.MaxTimestamp);
        bool isThere = machines[node].LogOf(topic.Name, index) == log && log.Truncations == truncations && wanted.BaseOffset >= history.MayStartAt;
        if (found is { ErrorCode: ErrorCode.None } && isThere && (found.Offset < 0 || found.Offset > first.LastOffset || found.Timestamp < wanted.MaxTimestamp))
        {
            world.Fail($"{Node.NameOf(node)} finds offset {found.Offset} for time {wanted.MaxTimestamp} in {log.TopicPartition}, which has {first}.");
        }
    }
}
