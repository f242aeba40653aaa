using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Simulation.Replication;

/// <summary>The real partitions, logs and handlers of a broker, around which everything else is simulated.</summary>
internal sealed class SimulatedBroker(int id, SimulatedCluster cluster, Random random) : SimulatedProcess(id, cluster.Events), IMetadataPublisher
{
    private const int CheckpointInterval = 1500;
    private const int CleanerBackoff = 2000, LongestFlush = 3000, OpenRetry = 1000;

    private readonly SimulatedCluster _cluster = cluster;
    private readonly SortedDictionary<int, Partition> _partitions = [];
    private readonly SortedDictionary<int, Fetcher> _fetchers = [];
    private readonly Dictionary<int, long> _epochStarts = [];
    private BrokerLogs _logs = null!;
    private ReplicationContext _context = null!;
    private PartitionTable _table = null!;
    private Membership _membership = null!;
    private OwnRegistration _registration = null!;
    private MetadataReader _metadata = null!;
    private long _previousEpoch;

    public BrokerDisk Disk { get; private set; } = new(new SimulatedClock(cluster.Events, static _ => { }));

    public IReadOnlyDictionary<int, Partition> Partitions => _partitions;

    public RequestHandlers Requests { get; private set; } = null!;

    public SicknessWatch Sickness { get; private set; } = null!;

    public MetadataImage Image => _metadata.Image;

    /// <summary>The broker epoch that it sends in Fetch and AlterPartition.</summary>
    public long RegisteredEpoch => _cluster.Mistake == Mistake.BorrowBrokerEpoch ? Image.Cluster.Broker(Id)?.Epoch ?? -1 : _registration.Epoch;

    public bool HasJoined => IsRunning && _membership.HasJoined;

    /// <summary>If not, the controller may have registered it anyway, and would then take even a clean stop for a crash.</summary>
    public bool KnowsItsEpoch => _registration.EpochAtStop(_membership.BrokerEpoch, OwnRegistration.NoEpoch) != OwnRegistration.NoEpoch;

    public Guid Incarnation => _membership.Incarnation;

    /// <summary>Whether a newer process has the same broker id.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>A replaced process appears in the trace with a negative number.</summary>
    public void Trace(string what, long one = 0, long two = 0) => _cluster.Trace.Add(IsReplaced ? -Id : Id, what, one, two);

    /// <summary>Where the log ended when this incarnation last became the leader of a partition, or -1.</summary>
    public long LastLedFrom(int partition) => _epochStarts.GetValueOrDefault(partition, -1);

    public long? ActiveEpochOf(int broker) => Image.Cluster.IsActive(broker) ? Image.Cluster.Broker(broker)!.Epoch : null;

    public void Start()
    {
        Begin();
        Trace("starts", Life);
        int life = Life;
        var clock = new SimulatedClock(Events, action => Do(life, action));
        var storage = new StorageContext(clock, new Random(random.Next()))
        {
            Disk = Disk.Files,
            Background = InBackground,
            Threads = new(new OneThread(Post), "disk", static () => 1),
            NewSyncThreads = _ => new SyncThreads(new DiskThreads(new OneThread(Flush), "disk flush", static () => 1), InBackground),
        };
        _logs = new(this, _cluster, storage);
        _table = new();
        Requests = new(this, _cluster, _table, storage, new Random(random.Next()));
        _previousEpoch = Disk.CleanEpoch;
        _membership = new(this, _cluster, new Random(random.Next()), _previousEpoch);
        _registration = new(Id, _membership.Incarnation, _ => Post(Exit));
        var gate = new RegistrationGate(_registration, waits: true).Before(this);
        _metadata = new(this, _cluster, new Random(random.Next()), change =>
        {
            if (_cluster.Mistake != Mistake.BorrowBrokerEpoch || _registration.Epoch == OwnRegistration.NoEpoch)
            {
                _registration.OnMetadataChange(change);
            }

            gate.OnMetadataChange(change);
        });
        var proposals = new IsrReporter(this, _cluster);
        var checks = new FollowerChecks();
        Sickness = new(this, _cluster, _table, checks);
        _context = StandaloneReplication.Of(Id, clock, new OneThread(Post)) with
        {
            MaxLagMs = _cluster.Settings.MaxLag,
            ActiveEpochOf = ActiveEpochOf,
            Checks = checks,
            Sickness = new(Id, Sickness.Links, static _ => null),
            Propose = (partition, change) =>
            {
                Requests.Witness.OnProposal(partition, change);
                proposals.Add(partition, change);
            },
        };
        Do(() =>
        {
            if (!_logs.TryLoad())
            {
                Crash(losesPower: false);
                return;
            }

            // As the log manager does, because recovery may have cut logs off below their recovery points.
            _logs.WriteCheckpoints(_partitions);
            _metadata.Start(Disk.MetadataRead);
            Disk.CleanEpoch = -1;
            _membership.Start();
        });
        In(CheckpointInterval, WriteCheckpoints);
        In(CheckpointInterval, CheckFollowers);
        if (_cluster.Settings.Has(Situations.SickBrokers))
        {
            Sickness.Start();
        }

        if (_cluster.Settings.Has(Situations.Compaction))
        {
            In(random.Next(CleanerBackoff), Compact);
        }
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

    /// <summary>Shuts down, which is clean unless the disk is full.</summary>
    public void Stop()
    {
        Trace("stops");
        if (!_cluster.MayCrash(Id))
        {
            Disk.Files.MakeRoom();
        }

        bool isClean = _logs.Close();
        WriteCheckpoints();
        Disk.CleanEpoch = isClean ? _registration.EpochAtStop(_membership.BrokerEpoch, _previousEpoch) : -1;
        Forget();
    }

    /// <summary>The process is killed. If the power fails too, any part of what was not flushed is gone.</summary>
    public void Crash(bool losesPower)
    {
        Trace(losesPower ? "loses power" : "crashes");
        if (losesPower)
        {
            _logs.LosePower(random);
        }

        _logs.CloseHandles();
        Forget();
    }

    /// <summary>A process that has not started yet gets a copy of the disk of another.</summary>
    public void CopyDiskOf(SimulatedBroker original)
    {
        Trace("gets a copy of the disk");
        Disk = original.Disk.Copy();
        foreach (var ledger in _cluster.Ledgers)
        {
            ledger.OnCopiedDisk(original, this);
        }
    }

    /// <summary>The disk of a broker that does not run is replaced by an empty one.</summary>
    public void ReplaceDisk()
    {
        Trace("gets an empty disk");
        Disk = new(new SimulatedClock(Events, static _ => { }));
        foreach (var ledger in _cluster.Ledgers)
        {
            ledger.OnEmptyDisk(this);
        }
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
        Requests.Witness.CheckPolls();
        foreach (var partition in _partitions.Values)
        {
            if (_cluster.Mistake == Mistake.MissWakeUp)
            {
                WatchSabotage.Unsubscribe(partition);
            }
            else if (_cluster.Mistake == Mistake.KeepStaleFollower)
            {
                WatchSabotage.KeepStanding(partition);
            }
            else if (_cluster.Mistake == Mistake.CommitBeforeFlush && partition.Role.IsLeader)
            {
                FetchWitness.LeadershipOf(partition).OnFlushed(partition.Log.LogEndOffset, partition.LeaderEpoch);
            }
        }
    }

    /// <summary>The metadata shows that another process has taken the id.</summary>
    private void Exit()
    {
        Trace("exits");
        _logs.CloseHandles();
        Forget();
    }

    private void Forget()
    {
        End();
        _epochStarts.Clear();
        _partitions.Clear();
        _fetchers.Clear();
    }

    /// <summary>Some flushes outlast a follower's copy and flush. Beside sick brokers, such a delay would be one more symptom.</summary>
    private void Flush(Action work)
    {
        if (_cluster.SlowFlushes is { } slow)
        {
            In(slow.NextFlushMs(), work);
        }
        else if (_cluster.Settings.FlushesEveryRecord && !_cluster.Settings.Has(Situations.SickBrokers) && random.Next(4) == 0)
        {
            In(random.Next(8 * _cluster.Settings.MeanDelay), work);
        }
        else
        {
            Post(work);
        }
    }

    private void InBackground(Action work)
    {
        if (_cluster.Settings.Has(Situations.TornWrites))
        {
            In(random.Next(LongestFlush), work);
        }
        else
        {
            Post(work);
        }
    }

    /// <summary>Does what the broker's publisher does: opens and deletes logs, leads and follows.</summary>
    void IMetadataPublisher.OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Topics?.LocalChanges(Id) is not { } changes)
        {
            return;
        }

        foreach (int index in _logs.Indexes.Where(index => !change.Image.Topics.Partition(SimulatedCluster.Topic, index)!.Replicas.Contains(Id)).ToArray())
        {
            Delete(index);
        }

        foreach (var replica in changes.Followers.Concat(changes.Leaders))
        {
            Host(replica.Partition, change.Image, _partitions.ContainsKey(replica.Partition) ? replica.Old : null);
        }
    }

    private void Host(int index, MetadataImage image, PartitionRegistration? before = null)
    {
        var assigned = image.Topics.Partition(SimulatedCluster.Topic, index)!;
        if (_cluster.Settings.TombstonesExpire && _logs.Indexes.Contains(index)
            && _partitions.GetValueOrDefault(index)?.LeaderEpoch != assigned.LeaderEpoch && TombstoneHolds.MayBeOutdated(Id, assigned, before))
        {
            Delete(index);
        }

        if ((_partitions.GetValueOrDefault(index) ?? TryOpen(index, image.Topics.Find(SimulatedCluster.Topic)!.Id)) is not { } partition)
        {
            In(OpenRetry, () =>
            {
                if (!_partitions.ContainsKey(index) && Image.Topics.Partition(SimulatedCluster.Topic, index)!.Replicas.Contains(Id))
                {
                    Host(index, Image);
                }
            });
            return;
        }

        if (partition.Role.IsLeader)
        {
            // The change of another partition may have woken a fetch, which has committed records here in this very step.
            _cluster.Ledgers[index].Observe(this, partition);
        }

        Trace(assigned.Leader == Id ? "leads" : $"follows {assigned.Leader}", index, assigned.LeaderEpoch);
        if (assigned.Leader == Id)
        {
            Unfollow(partition);
            partition.Lead(assigned);
            _epochStarts[index] = partition.Role.EpochStart;
        }
        else if (partition.Follow(assigned))
        {
            Unfollow(partition);
            if (image.Cluster.Broker(assigned.Leader) is not null)
            {
                FetcherOf(assigned.Leader).Follow(partition, assigned.LeaderEpoch);
            }
        }
    }

    private void Delete(int index)
    {
        Trace("deletes its log", index);
        if (_partitions.Remove(index, out var partition))
        {
            _table.Remove(partition.TopicId, [index]);
            Unfollow(partition);
            partition.OnRemoved(isDeleted: false);
        }

        _logs.Delete(index);
    }

    private Partition? TryOpen(int index, Guid topicId)
    {
        if (_logs.TryOpen(index) is not { } log)
        {
            return null;
        }

        long highWatermark = _cluster.Mistake == Mistake.HighWatermarkFromLogEnd ? log.LogEndOffset : Disk.Checkpoints.GetValueOrDefault(index).HighWatermark;
        var partition = _partitions[index] = new Partition(log.TopicPartition, topicId, log, highWatermark, _context);
        partition.ReplicatesBeforeAck = _cluster.Settings.ReplicatesBeforeAck;
        partition.Configure(log.Config, _cluster.Settings.MinInSync);
        _table.Put(SimulatedCluster.Topic, topicId, [partition], []);
        return partition;
    }

    private Fetcher FetcherOf(int leader)
    {
        if (!_fetchers.TryGetValue(leader, out var fetcher))
        {
            _fetchers[leader] = fetcher = new(this, leader, _cluster, _context.Tasks, new()
            {
                BrokerId = Id,
                BrokerEpoch = () => RegisteredEpoch,
                MaxWaitMs = _cluster.Settings.MaxWait,
                MinBytes = _cluster.Settings.MinBytesOf(random.Next),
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
        _logs.WriteCheckpoints(_partitions);
        In(CheckpointInterval, WriteCheckpoints);
    }

    private void Compact()
    {
        _logs.Compact(MayExpire);
        In(random.Next(2 * CleanerBackoff), Compact);
    }

    /// <summary>
    /// The rule of <see cref="TombstoneHolds"/>, within what it assumes: delete.retention.ms is longer than a follower's metadata lags, and than one in-sync
    /// replica's cleaner lags behind another's. A second is too short for both, so the simulation sees to them.
    /// </summary>
    private bool MayExpire(PartitionLog log)
    {
        int index = log.TopicPartition.Partition;
        if (!_partitions.TryGetValue(index, out var partition) || !_cluster.Ledgers[index].IsCompactedInIsr(log.CleanedUpTo))
        {
            return false;
        }

        return _cluster.Mistake == Mistake.ExpireWithoutReplicas
            || (_metadata.HasReadAll && TombstoneHolds.OutOfSync(partition, Image.Topics.Partition(SimulatedCluster.Topic, index)!).Length == 0);
    }

    private void CheckFollowers()
    {
        _context.Checks!.Run((_, failure) => _cluster.Fail(failure));
        Requests.Witness.CheckSilentFollowers();
        Requests.Witness.CheckStuckFollowers();
        In(Math.Min(_cluster.Settings.MaxLag / 2, 1000), CheckFollowers);
    }
}
