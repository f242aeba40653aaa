using Barnabas.Broker.Fetching;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Offsets;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Simulation.Replication;

/// <summary>The real partitions, logs and handlers of a broker, around which everything else is simulated.</summary>
internal sealed class SimulatedBroker(int id, SimulatedCluster cluster, Random random) : SimulatedProcess(id, cluster.Events), IMetadataPublisher
{
    private const int CheckpointInterval = 1500;
    private const int SessionSlots = 3;
    private const string Directory = "/logs";

    private readonly SimulatedCluster _cluster = cluster;
    private readonly SortedDictionary<int, PartitionLog> _logs = [];
    private readonly SortedDictionary<int, Partition> _partitions = [];
    private readonly SortedDictionary<int, Fetcher> _fetchers = [];
    private StorageContext _storage = null!;
    private ReplicationContext _context = null!;
    private PartitionTable _table = null!;
    private FetchHandler _fetch = null!;
    private ProduceHandler _produce = null!;
    private ListOffsetsHandler _offsets = null!;
    private Membership _membership = null!;
    private MetadataReader _metadata = null!;

    public BrokerDisk Disk { get; private set; } = new(new SimulatedClock(cluster.Events, static _ => { }));

    public IReadOnlyDictionary<int, Partition> Partitions => _partitions;

    public MetadataImage Image => _metadata.Image;

    /// <summary>The epoch of its registration, as far as it knows it.</summary>
    public long RegisteredEpoch => Image.Cluster.Broker(Id)?.Epoch ?? -1;

    public bool HasJoined => IsRunning && _membership.HasJoined;

    public void Start()
    {
        Begin();
        _cluster.Trace.Add(Id, "starts", Life);
        int life = Life;
        var clock = new SimulatedClock(Events, action => Do(life, action));
        _storage = new(clock, new Random(random.Next())) { Disk = Disk.Files, Background = Post, Threads = new(new OneThread(Post), "disk", static () => 1) };
        _table = new();
        _fetch = new(new(_table), new(SessionSlots, clock, new Random(random.Next())), new(NullLogger<FetchDownConverter>.Instance), int.MaxValue, clock);
        _produce = new(_table);
        _offsets = new(_table);
        _membership = new(this, _cluster, new Random(random.Next()), Disk.CleanEpoch);
        var own = new OwnRegistration(Id, _membership.Incarnation, static failure => throw failure);
        var gate = new RegistrationGate(own, waits: true, this);
        _metadata = new(this, _cluster, new Random(random.Next()), (Action<MetadataChange>)own.OnMetadataChange + gate.OnMetadataChange);
        var proposals = new IsrReporter(this, _cluster);
        _context = new()
        {
            BrokerId = Id,
            Time = clock,
            MaxLagMs = _cluster.Settings.MaxLag,
            ActiveEpochOf = broker => Image.Cluster.IsActive(broker) ? Image.Cluster.Broker(broker)!.Epoch : null,
            Propose = proposals.Add,
        };
        Do(() =>
        {
            foreach (int index in Enumerable.Range(0, _cluster.Ledgers.Count).Where(index => Disk.Files.DirectoryExists(PathOf(index))))
            {
                OpenLog(index);
            }

            _metadata.Start(Disk.MetadataRead);
            Disk.CleanEpoch = -1;
            _membership.Start();
        });
        In(CheckpointInterval, WriteCheckpoints);
        In(CheckpointInterval, CheckFollowers);
    }

    public void OnMetadata()
    {
        if (IsRunning)
        {
            _metadata.Continue();
        }
    }

    /// <summary>Begins a controlled shutdown.</summary>
    public void Leave() => Do(_membership.Leave);

    /// <summary>Ends properly.</summary>
    public void Stop()
    {
        _cluster.Trace.Add(Id, "stops");
        foreach (var log in _logs.Values)
        {
            log.Close();
        }

        WriteCheckpoints();
        Disk.CleanEpoch = _membership.BrokerEpoch;
        Forget();
    }

    /// <summary>The process is killed. If the power fails too, any part of what was not flushed is gone.</summary>
    public void Crash(bool losesPower)
    {
        _cluster.Trace.Add(Id, losesPower ? "loses power" : "crashes");
        foreach (var (index, log) in _logs)
        {
            if (losesPower)
            {
                log.TruncateTo(_cluster.Ledgers[index].EndAfterPowerCut(Id, random));
                _cluster.Ledgers[index].OnLoss(this, log);
            }

            log.CloseHandles();
        }

        Forget();
    }

    /// <summary>The disk of a broker that does not run is replaced by an empty one.</summary>
    public void ReplaceDisk()
    {
        _cluster.Trace.Add(Id, "gets an empty disk");
        Disk = new(new SimulatedClock(Events, static _ => { }));
        foreach (var ledger in _cluster.Ledgers)
        {
            ledger.OnEmptyDisk(this);
        }
    }

    public void Serve(FetchRequest request, Action<FetchResponse> reply)
    {
        if (_cluster.Mistake == Mistake.ServeUncommitted && request.ReplicaState.ReplicaId < 0)
        {
            request.ReplicaState.ReplicaId = -2;
        }

        _ = AnswerAsync<FetchResponse>(_fetch, request, response =>
        {
            foreach (var data in response.Responses.SelectMany(static topic => topic.Partitions))
            {
                data.Records = new(BytesOf(data.Records));
            }

            reply(response);
        });
    }

    public void Serve(ListOffsetsRequest request, Action<ListOffsetsResponse> reply) => _ = AnswerAsync(_offsets, request, reply);

    public void Serve(ProduceRequest request, Action<ProduceResponse> reply)
    {
        if (_cluster.Mistake == Mistake.AcknowledgeEarly)
        {
            request.Acks = 1;
        }

        _ = AnswerAsync(_produce, request, reply);
    }

    /// <summary>Compares the partitions with what was committed.</summary>
    public void Observe()
    {
        foreach (var (index, partition) in _partitions)
        {
            _cluster.Ledgers[index].Observe(this, partition);
        }
    }

    protected override void Check()
    {
        Observe();
        _cluster.Check();
    }

    private static string PathOf(int partition) => $"{Directory}/{SimulatedCluster.Topic}-{partition}";

    private static byte[] BytesOf(RecordData records)
    {
        if (records.Source is not FileRegionSource file)
        {
            return records.IsNull ? [] : records.Memory.ToArray();
        }

        using (file)
        {
            byte[] bytes = new byte[file.Length];
            return file.Read(0, bytes) == bytes.Length ? bytes : throw new InvariantException("a log file ends within its records");
        }
    }

    private void Forget()
    {
        End();
        _logs.Clear();
        _partitions.Clear();
        _fetchers.Clear();
    }

    /// <summary>Requests go through their bytes, as in a connection. Before a broker has joined, it does not listen.</summary>
    private async Task AnswerAsync<TResponse>(IApiHandler handler, IRequest request, Action<TResponse> reply)
        where TResponse : class
    {
        if (!_membership.HasJoined)
        {
            return;
        }

        try
        {
            using var body = new MessageWriter();
            request.Encode(body, handler.HighestVersion);
            var context = new RequestContext(handler.Key, handler.HighestVersion, 1, "simulation", new("PLAINTEXT", null)) { Threads = _storage.Threads };
            if (await handler.HandleAsync(context, body.WrittenMemory.ToArray()).ConfigureAwait(false) is TResponse response)
            {
                reply(response);
            }
        }
        catch (Exception failure)
        {
            _cluster.Fail(failure);
        }
    }

    /// <summary>Does what the broker's publisher does: opens and deletes logs, leads and follows.</summary>
    void IMetadataPublisher.OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Topics?.LocalChanges(Id) is not { } changes)
        {
            return;
        }

        foreach (int index in _logs.Keys.Where(index => !change.Image.Topics.Partition(SimulatedCluster.Topic, index)!.Replicas.Contains(Id)).ToArray())
        {
            Delete(index);
        }

        foreach (var replica in changes.Followers.Concat(changes.Leaders))
        {
            if (!_partitions.TryGetValue(replica.Partition, out var partition))
            {
                _partitions[replica.Partition] = partition = Open(replica);
                _table.Put(replica.Topic, replica.TopicId, [partition], []);
            }

            _cluster.Trace.Add(Id, replica.New.Leader == Id ? "leads" : $"follows {replica.New.Leader}", replica.Partition, replica.New.LeaderEpoch);
            if (replica.New.Leader == Id)
            {
                Unfollow(partition);
                partition.Lead(replica.New);
            }
            else if (partition.Follow(replica.New))
            {
                Unfollow(partition);
                if (change.Image.Cluster.Broker(replica.New.Leader) is not null)
                {
                    FetcherOf(replica.New.Leader).Follow(partition, replica.New.LeaderEpoch);
                }
            }
        }
    }

    private void Delete(int index)
    {
        _cluster.Trace.Add(Id, "deletes its log", index);
        if (_partitions.Remove(index, out var partition))
        {
            _table.Remove(partition.TopicId, [index]);
            Unfollow(partition);
            partition.OnRemoved(isDeleted: false);
        }

        _logs[index].CloseHandles();
        _logs.Remove(index);
        Disk.Files.DeleteDirectory(PathOf(index));
        Disk.Checkpoints.Remove(index);
        _cluster.Ledgers[index].OnDeleted(this);
    }

    private Partition Open(LocalReplicaChanges.ChangedReplica replica)
    {
        var log = _logs.GetValueOrDefault(replica.Partition) ?? OpenLog(replica.Partition);
        long highWatermark = _cluster.Mistake == Mistake.HighWatermarkFromLogEnd ? log.LogEndOffset : Disk.Checkpoints.GetValueOrDefault(replica.Partition).HighWatermark;
        var partition = new Partition(log.TopicPartition, replica.TopicId, log, highWatermark, _context);
        partition.Configure(log.Config, _cluster.Settings.MinInSync);
        return partition;
    }

    private PartitionLog OpenLog(int index)
    {
        var checkpoint = Disk.Checkpoints.GetValueOrDefault(index);
        Disk.Files.CreateDirectory(Directory);
        return _logs[index] = PartitionLog.Open(new()
        {
            TopicPartition = new(SimulatedCluster.Topic, index),
            Directory = PathOf(index),
            Context = _storage,
            Config = new()
            {
                SegmentBytes = _cluster.Settings.SegmentBytes,
                SegmentMs = long.MaxValue / 2,
                FlushMessages = _cluster.Settings.FlushesEveryRecord ? 1 : long.MaxValue,
            },
            RecoveryPoint = checkpoint.RecoveryPoint,
            LogStartOffset = checkpoint.LogStart,
            HadCleanShutdown = Disk.CleanEpoch >= 0,
        });
    }

    private Fetcher FetcherOf(int leader)
    {
        if (!_fetchers.TryGetValue(leader, out var fetcher))
        {
            _fetchers[leader] = fetcher = new(this, _cluster.Brokers[leader - 1], _cluster, new()
            {
                BrokerId = Id,
                BrokerEpoch = () => RegisteredEpoch,
                MaxWaitMs = _cluster.Settings.MaxWait,
                MaxBytes = _cluster.Settings.FetchBytes,
                PartitionMaxBytes = _cluster.Settings.FetchBytes,
            });
        }

        return fetcher;
    }

    private void Unfollow(Partition partition)
    {
        foreach (var fetcher in _fetchers.Values)
        {
            fetcher.Unfollow(partition);
        }
    }

    private void WriteCheckpoints()
    {
        foreach (var (index, log) in _logs)
        {
            // The checkpoint stands until the partition is opened.
            long highWatermark = _partitions.GetValueOrDefault(index)?.HighWatermark ?? Disk.Checkpoints.GetValueOrDefault(index).HighWatermark;
            Disk.Checkpoints[index] = new(log.RecoveryStart, log.LogStartOffset, highWatermark);
        }

        In(CheckpointInterval, WriteCheckpoints);
    }

    private void CheckFollowers()
    {
        foreach (var partition in _partitions.Values)
        {
            partition.CheckFollowers();
        }

        In(Math.Min(_cluster.Settings.MaxLag / 2, 1000), CheckFollowers);
    }
}
