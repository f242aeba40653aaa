using System.Text;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Serialization;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Consuming;

/// <summary>The fetch machine between a model of brokers and an application that polls, seeks and pauses, with answers lost, late and out of order.</summary>
internal sealed class FetchSimulation
{
    private const short Version = 12;

    private static readonly string[] Topics = ["a", "b"];

    private readonly Random _random;
    private readonly int _brokers;
    private readonly ConsumerOptions _options;
    private readonly Assignment _assignment = new();
    private readonly FetchMachine _machine;
    private readonly RecordReader<string?, string?> _reader;
    private readonly Dictionary<TopicPartition, PartitionModel> _partitions = [];
    private readonly List<(PlannedFetch Planned, BrokerAnswer<FetchResponse>? Answer)> _underWay = [];
    private readonly Dictionary<int, (int Id, int Epoch, OrderedDictionary<TopicPartition, FetchRequest.FetchPartition> Asked)> _sessions = [];

    /// <summary>Where the application expects to go on, by partition.</summary>
    private readonly Dictionary<TopicPartition, long> _next = [];

    private readonly Dictionary<TopicPartition, long> _lastAsked = [];

    private bool _keepsSessions;
    private int _open;
    private long _openBytes;
    private int _nextSession = 100;
    private long _now = 1000;
    private ClusterView? _view;

    public FetchSimulation(int seed, int brokers = 2, int partitionsPerTopic = 3, int budgetBytes = 1_000_000)
    {
        _random = new(seed);
        _brokers = brokers;
        _options = new()
        {
            MaxPollRecords = 7,
            MaxPartitionFetchBytes = 300,
            FetchMaxBytes = budgetBytes,
            MinBufferBytes = 0,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        _machine = new(_assignment, _options) { OpenBatch = OpenBatch };
        _reader = new(_assignment, _machine, _options, new Text(), new Text(), static () => { });
        foreach (string topic in Topics)
        {
            for (int i = 0; i < partitionsPerTopic; i++)
            {
                TopicPartition partition = new(topic, i);
                _partitions[partition] = new(partition, _random) { Leader = 1 + _random.Next(brokers) };
                _next[partition] = 0;
            }
        }

        _assignment.Replace([.. _partitions.Keys]);
        foreach (PartitionState state in _assignment.All)
        {
            state.Seek(new(0));
        }
    }

    public bool FailsToOpen { get; init; }

    public bool ReadsOneByOne { get; init; }

    /// <summary>Whether the brokers refuse fetch sessions, so that only the order of a request decides whose turn it is.</summary>
    public bool HasNoSessions { get; init; }

    /// <summary>A broker whose responses never arrive.</summary>
    public int? DeadBroker { get; set; }

    public int FailedPolls { get; private set; }

    /// <summary>How often a request has gone back to before the previous one for the same partition.</summary>
    public int Refetches { get; private set; }

    public IReadOnlyCollection<PartitionModel> Partitions => _partitions.Values;

    public PartitionLag[] Lags => PartitionLag.Of(_assignment, _options with { Time = ClockAt(_now) });

    private ClusterView View
    {
        get
        {
            if (_view is not null)
            {
                return _view;
            }

            var tracker = new MetadataTracker(1, new Backoff(1, 1, new Random(1)), allowAutoCreation: false);
            tracker.OnResponse(
                new()
                {
                    Brokers = [.. Enumerable.Range(1, _brokers).Select(static id => new MetadataResponse.MetadataResponseBroker { NodeId = id, Host = "host", Port = id })],
                    Topics = [.. Topics.Select(topic => new MetadataResponse.MetadataResponseTopic
                    {
                        Name = topic,
                        Partitions = [.. _partitions.Values.Where(p => p.Partition.Topic == topic)
                            .Select(static p => new MetadataResponse.MetadataResponsePartition { PartitionIndex = p.Partition.Partition, LeaderId = p.Leader, LeaderEpoch = p.LeaderEpoch })],
                    })],
                },
                0);
            return _view = tracker.View;
        }
    }

    public void Step()
    {
        _now += _random.Next(50);
        switch (_random.Next(12))
        {
            case 0 or 1:
                Any().Append(1 + _random.Next(5));
                break;
            case 2 or 3 or 4:
                Send();
                break;
            case 5 or 6 or 7:
                Deliver(isLost: _random.Next(10) == 0);
                break;
            case 8 or 9:
                Poll();
                break;
            case 10 when _random.Next(5) == 0:
                Seek();
                break;
            case 10 when _random.Next(3) == 0:
                Reassign();
                break;
            case 10:
                Pause(_random.Next(2) == 0);
                break;
            case 11 when _random.Next(10) == 0:
                PartitionModel moved = Any();
                moved.Leader = moved.Leader % _brokers + 1;
                moved.LeaderEpoch++;
                _view = null;
                break;
        }
    }

    public void Settle()
    {
        _keepsSessions = true;
        DeadBroker = null;
        foreach (PartitionState state in _assignment.All)
        {
            state.IsPaused = false;
        }

        for (int i = 0; i < 400 || (i < 20_000 && !Partitions.All(IsRead)); i++)
        {
            FetchAll();
            Poll();
        }

        FetchAll();
        Poll();
    }

    /// <summary>Gives every partition this many more batches.</summary>
    public void AddBacklog(int batches)
    {
        foreach (PartitionModel partition in Partitions)
        {
            for (int i = 0; i < batches; i++)
            {
                partition.Append(5);
            }
        }
    }

    /// <summary>One round trip to every broker that is alive.</summary>
    public void FetchAll(long afterMs = 2000)
    {
        _now += afterMs;
        Send();
        while (_underWay.Exists(fetch => fetch.Planned.Node != DeadBroker))
        {
            Deliver(isLost: false);
        }
    }

    public long NextOffsetOf(PartitionModel partition) => _next[partition.Partition];

    public bool IsRead(PartitionModel partition) => partition.Offsets.LastOrDefault(-1) < NextOffsetOf(partition);

    public void SetPaused(PartitionModel partition, bool isPaused) => _assignment.Get(partition.Partition).IsPaused = isPaused;

    /// <summary>Names the partitions whose pauses end by themselves, as a hosted service does.</summary>
    public void Keep(IEnumerable<PartitionModel> partitions) => _machine.Kept = partitions.Select(static model => model.Partition).ToHashSet();

    public void CheckAllRead()
    {
        Assert.All(_partitions.Values, partition => Assert.DoesNotContain(partition.Offsets, offset => offset >= _next[partition.Partition]));
        _machine.Clear();
        Assert.Equal(0, _open);
    }

    /// <summary>The partitions that the next round of the consumer's loop would visit, after all have been read and asked for again.</summary>
    public int ActiveWhenQuiet()
    {
        Send();
        int active = _assignment.Active.Count;
        while (_underWay.Count > 0)
        {
            Deliver(isLost: false);
        }

        return active;
    }

    /// <summary>One partition gets records, and has as many answers waiting as it may; all others are read to their end. All have one leader.</summary>
    public void ReadAllOf(string topic, int index, int ahead)
    {
        TopicPartition busy = new(topic, index);
        foreach (PartitionModel partition in _partitions.Values)
        {
            partition.Leader = 1;
        }

        for (int answer = 0; answer < ahead; answer++)
        {
            _partitions[busy].Append(5);
            Send();
            Deliver(isLost: false);
        }

        Assert.Equal(ahead, _assignment.Get(busy).BufferedFetches);
    }

    /// <summary>What would be asked for now.</summary>
    public List<TopicPartition> Asked()
    {
        Send();
        return [.. _underWay.SelectMany(fetch => _sessions[fetch.Planned.Node].Asked.Keys)];
    }

    public void PauseOnly(string topic, int index) => _assignment.Get(new(topic, index)).IsPaused = true;

    private static ManualTime ClockAt(long ms)
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromMilliseconds(ms));
        return time;
    }

    private PartitionModel Any() => _partitions.Values.ElementAt(_random.Next(_partitions.Count));

    private void Send()
    {
        // In place of the position machine. No log is ever truncated here.
        _assignment.See(View);
        foreach (PartitionState state in _assignment.Active)
        {
            state.Validated(_partitions[state.Partition].LeaderEpoch);
        }

        foreach (PlannedFetch planned in _machine.Plan(View, _now))
        {
            _underWay.Add((planned, Answer(planned)));
            foreach (RequestedPartition asked in planned.Named)
            {
                Refetches += asked.Offset < _lastAsked.GetValueOrDefault(asked.Partition) ? 1 : 0;
                _lastAsked[asked.Partition] = asked.Offset;
            }
        }

        // Each broker may exceed its request by one batch.
        Assert.InRange(_openBytes, 0, _options.FetchMaxBytes + _brokers * Partitions.Max(static partition => partition.LargestBatchBytes));
    }

    /// <summary>A broker's answer, with its half of the session.</summary>
    private BrokerAnswer<FetchResponse> Answer(PlannedFetch planned)
    {
        // Through its bytes, so that what the request says is what the wire can carry.
        using var writer = new MessageWriter();
        planned.Request(_options, Version).Encode(writer, Version);
        FetchRequest request = FetchRequest.Decode(writer.WrittenSpan.ToArray(), Version);
        var response = new FetchResponse();
        // A request without a session must leave the broker's session alone, so it gets one under another number.
        int owner = request.SessionEpoch < 0 ? -planned.Node : planned.Node;
        if (request.SessionEpoch <= 0)
        {
            _sessions[owner] = (_nextSession++, 1, []);
        }
        else if (!_sessions.TryGetValue(planned.Node, out var known) || known.Id != request.SessionId || (!_keepsSessions && _random.Next(30) == 0))
        {
            _sessions.Remove(planned.Node);
            response.ErrorCode = ErrorCode.FetchSessionIdNotFound;
            return Wrap(response);
        }
        else if (known.Epoch != request.SessionEpoch)
        {
            response.ErrorCode = ErrorCode.InvalidFetchSessionEpoch;
            return Wrap(response);
        }
        else
        {
            _sessions[planned.Node] = known with { Epoch = known.Epoch + 1 };
        }

        var session = _sessions[owner];
        foreach (var topic in request.ForgottenTopicsData)
        {
            topic.Partitions.ForEach(partition => session.Asked.Remove(new(topic.Topic, partition)));
        }

        foreach (var topic in request.Topics)
        {
            topic.Partitions.ForEach(partition => session.Asked[new(topic.Topic, partition.Partition)] = partition);
        }

        response.SessionId = HasNoSessions || owner < 0 ? 0 : session.Id;
        int left = request.MaxBytes;
        foreach (var (partition, asked) in session.Asked.ToArray())
        {
            PartitionModel model = _partitions[partition];
            var data = model.Leader == planned.Node ? model.Answer(asked, left, isFirst: left == request.MaxBytes) : new() { PartitionIndex = partition.Partition, ErrorCode = ErrorCode.NotLeaderOrFollower };
            if (data.Records is { IsNull: false, Length: > 0 })
            {
                left -= data.Records.Length;
                session.Asked.Remove(partition);
                session.Asked.Add(partition, asked);
            }

            bool isNamed = request.Topics.Exists(topic => topic.Topic == partition.Topic && topic.Partitions.Contains(asked));
            if (isNamed || data.ErrorCode != ErrorCode.None || asked.FetchOffset < model.EndOffset)
            {
                response.Responses.Add(new() { Topic = partition.Topic, Partitions = [data] });
            }
        }

        return Wrap(response, request.MaxBytes - left);
    }

    private BrokerAnswer<FetchResponse> Wrap(FetchResponse response, int bytes = 0)
    {
        _open++;
        _openBytes += bytes;
        return new(response, Version, new Frame(() =>
        {
            _open--;
            _openBytes -= bytes;
        }));
    }

    private void Deliver(bool isLost)
    {
        if (_underWay.Count == 0)
        {
            return;
        }

        int i = _random.Next(_underWay.Count);
        var (planned, answer) = _underWay[i];
        if (planned.Node == DeadBroker && !isLost)
        {
            return;
        }

        _underWay.RemoveAt(i);
        if (isLost)
        {
            answer!.Dispose();
            _machine.OnFailure(planned, null, _now);
        }
        else
        {
            _machine.OnResponse(planned, answer!, View, _now);
        }
    }

    private BatchRecords OpenBatch(ReadOnlyMemory<byte> bytes, int maxBytes) =>
        FailsToOpen && _random.Next(5) == 0 ? throw new InsufficientMemoryException() : BatchRecords.Open(bytes, maxBytes);

    /// <summary>Reads as an application does that logs an error and polls again.</summary>
    private List<ConsumerRecord<string?, string?>> Read()
    {
        List<ConsumerRecord<string?, string?>> read = [];
        try
        {
            if (!ReadsOneByOne)
            {
                read.AddRange(_reader.Read() ?? ConsumerRecords<string?, string?>.Empty);
            }

            while (ReadsOneByOne && read.Count < _options.MaxPollRecords && _reader.Next() is { } record)
            {
                read.Add(record);
            }
        }
        catch (InsufficientMemoryException)
        {
            FailedPolls++;
        }

        _reader.Settle(isDone: true);
        return read;
    }

    public List<ConsumerRecord<string?, string?>> Poll()
    {
        Assert.Null(_machine.TakeFailure());
        var read = Read();
        Assert.InRange(read.Count, 0, _options.MaxPollRecords);
        foreach (var record in read)
        {
            PartitionModel model = _partitions[record.TopicPartition];
            Assert.False(_assignment.Get(record.TopicPartition).IsPaused);
            Assert.Equal(PartitionModel.ValueOf(record.TopicPartition, record.Offset), record.Value);
            // The next that there is, no other: nothing twice, nothing passed over.
            Assert.Equal(model.Offsets.First(offset => offset >= _next[record.TopicPartition]), record.Offset);
            _next[record.TopicPartition] = record.Offset + 1;
        }

        return read;
    }

    private void Seek()
    {
        PartitionModel partition = Any();
        long to = _random.NextInt64(partition.EndOffset + 1);
        _assignment.Get(partition.Partition).Seek(new(to));
        _assignment.Get(partition.Partition).MayOvertake = true;
        _next[partition.Partition] = to;
    }

    /// <summary>Taken away and given again, with the position that was committed; what was fetched, or is under way, is from before.</summary>
    private void Reassign()
    {
        TopicPartition partition = Any().Partition;
        _assignment.Replace([.. _partitions.Keys.Where(other => other != partition)]);
        _assignment.Replace([.. _partitions.Keys]);
        long to = Math.Max(0, _next[partition] - _random.Next(2));
        _assignment.Get(partition).Seek(new(to));
        _next[partition] = to;
    }

    private void Pause(bool paused) => _assignment.Get(Any().Partition).IsPaused = paused;

    private sealed class Frame(Action onDispose) : IDisposable
    {
        private bool _disposed;

        public void Dispose()
        {
            Assert.False(_disposed);
            _disposed = true;
            onDispose();
        }
    }

    private sealed class Text : IDeserializer<string?>
    {
        public string? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Client.Records.Headers? headers) => isNull ? null : Encoding.UTF8.GetString(bytes);
    }
}
