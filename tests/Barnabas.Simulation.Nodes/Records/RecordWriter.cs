using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>Writes records into a topic, deletes old records or the whole topic if its plan says so, and at the end reads what was acknowledged.</summary>
internal sealed class RecordWriter(World world, Client client, TopicPlan topic, Ledger ledger)
{
    /// <summary>Every other record has one of so many keys, and the rest have keys of their own.</summary>
    private const int SharedKeys = 5;

    private readonly TopicRoute _route = new(client, topic);
    private readonly SortedDictionary<long, int>[] _acknowledged = [.. Enumerable.Range(0, topic.Partitions).Select(static _ => new SortedDictionary<long, int>())];

    /// <summary>The values that an idempotent writer has sent to each partition without an acknowledgement.</summary>
    private readonly int[]?[] _pending = new int[topic.Partitions][];
    private long _producerId = -1;
    private int _records;

    /// <summary>False once that was refused, as it is while the topic itself is set to LogAppendTime.</summary>
    private bool _mayClaimAppendTime = true;

    /// <summary>Whether a DeleteRecords got no response. It names its topic, so it could rightly hit a successor.</summary>
    private bool _mayBeTrimmedLate;

    public TopicPlan Topic => topic;

    public int Acknowledged => _acknowledged.Sum(static partition => partition.Count);

    /// <summary>Set it to end the deletion of the topic.</summary>
    public bool MustKeepTopic { get; set; }

    /// <summary>Set it to end the writing and to begin the reading.</summary>
    public bool MustRead { get; set; }

    /// <summary>Whether all records were read.</summary>
    public bool HasRead { get; private set; }

    public static int KeyOf(int value) => HasOwnKey(value) ? value : value % (2 * SharedKeys);

    public static bool HasOwnKey(int value) => value % 2 != 0;

    /// <summary>Returns the values of the acknowledged records by their offsets, in order.</summary>
    public IEnumerable<KeyValuePair<long, int>> AcknowledgedRecords(int partition) => _acknowledged[partition];

    public int AcknowledgedIn(int partition) => _acknowledged[partition].Count;

    public void Start() => client.Start(RunAsync);

    private async Task RunAsync()
    {
        await _route.CreateAsync();
        while (topic.IsIdempotent && _producerId < 0)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(300));
            var started = await client.AskAsync(client.AnyNode(), ApiKey.InitProducerId, new InitProducerIdRequest { TransactionalId = null });
            _producerId = started?.ErrorCode == ErrorCode.None ? started.ProducerId : -1;
        }

        while (!MustRead)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(300));
            int partition = client.Random.Next(topic.Partitions);
            await WriteAsync(partition);
            if (topic.IsTrimmed && client.Chance(4))
            {
                await TrimAsync(partition);
            }

            if (topic.IsRecreated && !MustKeepTopic && !_mayBeTrimmedLate && client.Chance(4))
            {
                await _route.DeleteAsync();
                Array.ForEach(_acknowledged, static records => records.Clear());
                await _route.CreateAsync();
            }
        }

        for (int partition = 0; partition < topic.Partitions; partition++)
        {
            await new RecordReader(world, client, topic, _route, partition).CheckAsync(_acknowledged[partition]);
        }

        HasRead = true;
    }

    private byte[] BatchOf(int partition, int[] values)
    {
        // Snappy needs no library of the system, so a seed gives the same bytes everywhere.
        var options = new RecordBatchOptions { Codec = values[0] % 7 == 3 ? CompressionCodec.Snappy : CompressionCodec.None };
        using var batch = new RecordBatchBuilder(
            topic.IsIdempotent ? options with { ProducerId = _producerId, ProducerEpoch = 0, BaseSequence = AcknowledgedIn(partition) } : options);
        foreach (int value in values)
        {
            byte[] bytes = [.. BitConverter.GetBytes(value), .. topic.IsRecreated ? _route.Id.ToByteArray() : []];
            bool deletes = topic.IsTombstone(value);
            batch.Append(client.NowMs, BitConverter.GetBytes(deletes ? value - TopicPlan.TombstoneDistance : KeyOf(value)), deletes ? null : bytes);
        }

        byte[] built = batch.ToArray();
        if (values[0] % 11 == 3 && _mayClaimAppendTime)
        {
            // The leader corrects this claim on another thread.
            RecordBatchStamp.SetLogAppendTime(built, client.NowMs);
        }

        return built;
    }

    private async Task WriteAsync(int partition)
    {
        int[] values = _pending[partition] ?? [.. Enumerable.Range(_records, client.Random.Next(1, topic.MostRecordsPerBatch + 1))];
        _records += values.Length;
        _pending[partition] = topic.IsIdempotent ? values : null;
        var request = new ProduceRequest
        {
            Acks = (short)(topic.IsUnclean ? 1 : -1),
            TimeoutMs = Client.TimeoutMs,
            TopicData = [new() { Name = topic.Name, TopicId = _route.Id, PartitionData = [new() { Index = partition, Records = new RecordData(BatchOf(partition, values)) }] }],
        };

        // A late request that names the topic could rightly land in its successor.
        short version = topic.IsRecreated || client.Chance(50) ? short.MaxValue : TopicRoute.LastVersionWithNames;
        var response = _route.LeaderOf(partition) is > 0 and var leader ? await client.AskAsync(leader - 1, ApiKey.Produce, request, version) : null;
        var written = response?.Responses[0].PartitionResponses[0];
        if (written?.ErrorCode is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.InvalidProducerEpoch)
        {
            world.Fail($"The next batch of {topic.Name}-{partition} is refused with {written.ErrorCode}: {written.ErrorMessage}");
        }

        if (written?.ErrorCode != ErrorCode.None)
        {
            _mayClaimAppendTime &= written?.ErrorCode != ErrorCode.InvalidTimestamp;
            await _route.RefreshAsync();
            return;
        }

        // A response may be lost, too.
        if (topic.IsIdempotent && client.Chance(10))
        {
            return;
        }

        _pending[partition] = null;
        foreach (var (index, value) in values.Index())
        {
            if (!_acknowledged[partition].TryAdd(written.BaseOffset + index, value) && !topic.IsUnclean)
            {
                world.Fail($"Two records were acknowledged at offset {written.BaseOffset + index} of {topic.Name}-{partition}.");
            }
        }
    }

    /// <summary>Deletes records up to one of the latest, which is often in the middle of a batch.</summary>
    private async Task TrimAsync(int partition)
    {
        long offset = _acknowledged[partition].Keys.LastOrDefault(-1) + 1 - client.Random.Next(20);
        if (offset > 0 && _route.LeaderOf(partition) is > 0 and var leader)
        {
            ledger.HistoryOf(topic, partition, _route.Id).OnDeletionRequested(offset);
            var request = new DeleteRecordsRequest { TimeoutMs = 500, Topics = [new() { Name = topic.Name, Partitions = [new() { PartitionIndex = partition, Offset = offset }] }] };
            var response = await client.AskAsync(leader - 1, ApiKey.DeleteRecords, request);
            _mayBeTrimmedLate |= response is null;
            client.Log($"deletes {topic.Name}-{partition} up to {offset}: {response?.Topics[0].Partitions[0].ErrorCode}");
        }
    }
}
