using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// Writes records with acks=all into a topic with three replicas, and reads them at the end. Each has to be where it was acknowledged, unless the topic is compacted and has
/// a later record with the same key.
/// </summary>
internal sealed class RecordWriter
{
    public const string Topic = "records";
    public const int Partitions = 2;

    /// <summary>Every other record has one of so many keys, and the rest have keys of their own.</summary>
    private const int SharedKeys = 5;

    /// <summary>The last version of Produce and of Fetch that names topics.</summary>
    private const short LastVersionWithNames = 12;

    private readonly World _world;
    private readonly Client _client;
    private readonly bool _isCompacted;
    private readonly SortedDictionary<long, int>[] _acknowledged = [.. Enumerable.Range(0, Partitions).Select(static _ => new SortedDictionary<long, int>())];
    private int[] _leaders = [-1, -1];
    private int _records;

    public RecordWriter(World world, Client client, bool isCompacted)
    {
        _world = world;
        _client = client;
        _isCompacted = isCompacted;
        client.Start(RunAsync);
    }

    public int Acknowledged => _acknowledged.Sum(static partition => partition.Count);

    public int AcknowledgedIn(int partition) => _acknowledged[partition].Count;

    /// <summary>Set it to end the writing and to begin the reading.</summary>
    public bool MustRead { get; set; }

    /// <summary>Whether all records were read.</summary>
    public bool HasRead { get; private set; }

    private async Task RunAsync()
    {
        var creation = new CreateTopicsRequest
        {
            Topics =
            [
                new()
                {
                    Name = Topic,
                    NumPartitions = Partitions,
                    ReplicationFactor = 3,
                    Configs =
                    [
                        new() { Name = "min.insync.replicas", Value = "2" },
                        new() { Name = "retention.ms", Value = "-1" },
                        new() { Name = "cleanup.policy", Value = _isCompacted ? "compact" : "delete" },
                    ],
                },
            ],
            TimeoutMs = (int)Client.Patience.TotalMilliseconds,
        };
        while (await _client.AskAsync(AnyNode(), ApiKey.CreateTopics, creation) is not { Topics: [{ ErrorCode: ErrorCode.None or ErrorCode.TopicAlreadyExists }] })
        {
            await _client.PauseAsync(TimeSpan.FromSeconds(1));
        }

        while (!MustRead)
        {
            await _client.PauseAsync(TimeSpan.FromMilliseconds(300));
            await WriteAsync(_client.Random.Next(Partitions));
        }

        for (int partition = 0; partition < Partitions; partition++)
        {
            await ReadAsync(partition);
        }

        HasRead = true;
    }

    private static int KeyOf(int value) => value % 2 == 0 ? value % (2 * SharedKeys) : value;

    private int AnyNode() => _client.Random.Next(_client.Nodes);

    private async Task FindLeadersAsync()
    {
        var response = await _client.AskAsync(AnyNode(), ApiKey.Metadata, new MetadataRequest { Topics = [new() { Name = Topic }], AllowAutoTopicCreation = false }, LastVersionWithNames);
        if (response is { Topics: [{ ErrorCode: ErrorCode.None } topic] })
        {
            _leaders = [.. topic.Partitions.OrderBy(static partition => partition.PartitionIndex).Select(static partition => partition.LeaderId)];
        }
    }

    private async Task WriteAsync(int partition)
    {
        int value = _records++;
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(_client.NowMs, BitConverter.GetBytes(KeyOf(value)), BitConverter.GetBytes(value));
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)Client.Patience.TotalMilliseconds,
            TopicData = [new() { Name = Topic, PartitionData = [new() { Index = partition, Records = new RecordData(batch.ToArray()) }] }],
        };
        if (_leaders[partition] > 0
            && await _client.AskAsync(_leaders[partition] - 1, ApiKey.Produce, request, LastVersionWithNames)
                is { Responses: [{ PartitionResponses: [{ ErrorCode: ErrorCode.None } written] }] })
        {
            if (!_acknowledged[partition].TryAdd(written.BaseOffset, value))
            {
                _world.Fail($"Two records were acknowledged at offset {written.BaseOffset} of partition {partition}.");
            }
        }
        else
        {
            await FindLeadersAsync();
        }
    }

    private async Task ReadAsync(int partition)
    {
        long next = 0;
        var unread = new SortedDictionary<long, int>(_acknowledged[partition]);
        while (unread.Count > 0)
        {
            var request = new FetchRequest
            {
                MaxBytes = 1 << 20,
                Topics = [new() { Topic = Topic, Partitions = [new() { Partition = partition, FetchOffset = next, PartitionMaxBytes = 1 << 20 }] }],
            };
            var response = _leaders[partition] > 0 ? await _client.AskAsync(_leaders[partition] - 1, ApiKey.Fetch, request, LastVersionWithNames) : null;
            var read = response?.Responses.FirstOrDefault()?.Partitions[0];
            if (read is not { ErrorCode: ErrorCode.None, Records.IsNull: false } || read.Records.Memory.IsEmpty)
            {
                _world.Trace.Line(
                    _world.Now,
                    _client.Name,
                    $"reads nothing at {next} of partition {partition} from node {_leaders[partition]}: {read?.ErrorCode}, high watermark {read?.HighWatermark}, {unread.Count} left");
                await _client.PauseAsync(TimeSpan.FromSeconds(1));
                await FindLeadersAsync();
                continue;
            }

            for (var rest = read.Records.Memory; !rest.IsEmpty;)
            {
                var header = new RecordBatchHeader(rest.Span);
                using var batch = BatchRecords.Open(rest, 1 << 24);
                foreach (var record in batch)
                {
                    (long offset, int value) = (record.Offset, BitConverter.ToInt32(record.ValueSpan));
                    if (unread.Remove(offset, out int expected) && value != expected)
                    {
                        _world.Fail($"Record {expected} was acknowledged at offset {offset} of partition {partition}, but {value} is there.");
                    }

                    foreach (var replaced in unread.TakeWhile(older => _isCompacted && older.Key < offset).Where(older => KeyOf(older.Value) == KeyOf(value)).ToArray())
                    {
                        unread.Remove(replaced.Key);
                    }
                }

                next = header.NextOffset;
                rest = rest[header.SizeInBytes..];
            }
        }
    }
}
