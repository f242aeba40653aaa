using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Benchmarks.Scenarios;

/// <summary>
/// One fetch of the consumer without the network: planned, its request encoded, an answer with one batch read, its records given by polls of 500. What it
/// allocates is the request's and the answer's, and the records that the application keeps, which say where they are from and hold here a number each.
/// The consumer's <paramref name="quiet"/> partitions have no new records, and must cost nothing.
/// </summary>
internal sealed class ConsumerRound(string name, int records, int quiet = 0) : IScenario
{
    private const string Topic = "topic";
    private const short Version = 12;
    private static readonly TopicPartition s_partition = new(Topic, 0);

    private readonly Assignment _assignment = new();
    private readonly ConsumerOptions _options = new() { BootstrapServers = "localhost:9092" };
    private FetchMachine _machine = null!;
    private PositionMachine _positions = null!;
    private RecordReader<int, int> _reader = null!;
    private ClusterView _view = ClusterView.Empty;
    private byte[] _answer = [];

    public string Name => name;

    public void SetUp()
    {
        int[] indexes = [.. Enumerable.Range(0, 1 + quiet)];
        _view = new(
            "cluster",
            1,
            ImmutableDictionary<int, BrokerNode>.Empty.Add(1, new(1, "localhost", 9092)),
            ImmutableDictionary<string, TopicView>.Empty.Add(Topic, new(Topic, Guid.Empty, false, [.. indexes.Select(static i => new PartitionView(i, 1, 0, [1], [1], [], ErrorCode.None))])),
            ImmutableDictionary<Guid, string>.Empty);
        _machine = new(_assignment, _options);
        _reader = new(_assignment, _machine, _options, new Sizes(), new Sizes(), static () => { });
        _positions = new(_assignment, _options);
        _assignment.Replace([.. indexes.Select(static i => new TopicPartition(Topic, i))]);
        foreach (PartitionState state in _assignment.All)
        {
            state.Seek(new(0));
            state.Fetched(new(0), highWatermark: 0, lastStableOffset: 0, logStartOffset: 0);
        }

        using var writer = new MessageWriter();
        new FetchResponse
        {
            SessionId = 1,
            Responses = [new() { Topic = Topic, Partitions = [new() { HighWatermark = records, Records = new RecordData(Batches.Make(records, recordSize: 100)) }] }],
        }.Encode(writer, Version);
        _answer = writer.WrittenSpan.ToArray();
    }

    public void Run()
    {
        _assignment.Get(s_partition).Seek(new(0));
        _positions.ToReset(_view, 0);
        _positions.ToValidate(_view, 0);
        PlannedFetch planned = _machine.Plan(_view, 0)[0];
        using (var writer = new MessageWriter())
        {
            planned.Request(_options, Version).Encode(writer, Version);
        }

        _machine.OnResponse(planned, new(FetchResponse.Decode(_answer, Version), Version, Frame.Instance), _view, 0);
        int read = 0;
        while (_reader.Read() is { } some)
        {
            read += some.Count;
        }

        if (read != records)
        {
            throw new InvalidOperationException($"{read} of {records} records were read.");
        }
    }

    public override string ToString() => Name;

    /// <summary>Makes nothing of what it reads.</summary>
    private sealed class Sizes : IDeserializer<int>
    {
        public int Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) => bytes.Length;
    }

    private sealed class Frame : IDisposable
    {
        public static readonly Frame Instance = new();

        public void Dispose()
        {
        }
    }
}
