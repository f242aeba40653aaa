using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Context;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// The quorum's log as a sequence of committed commands, with snapshots. A single server is a quorum of one. Any failure of the disk is thrown on the loop, and stops
/// the server. Owned by the loop.
/// </summary>
internal sealed class CommandLog : IQuorumListener, IDisposable
{
    /// <summary>A snapshot is due after this much log, unless the tree is larger. It is also the size of a segment.</summary>
    private const int SnapshotBytes = 32 << 20;

    private readonly ZooKeeperServerOptions _options;
    private readonly Mailbox _loop;

    /// <summary>The batches that this server appended as leader. The quorum does not deliver them back.</summary>
    private readonly Queue<QuorumBatch> _uncommitted = new();
    private QuorumBatch? _applied;
    private (long Records, long Bytes) _sinceSnapshot;

    public CommandLog(string directory, ZooKeeperServerOptions options, IQuorumNetwork network, Mailbox loop, Entropy entropy)
    {
        (_options, _loop) = (options, loop);
        Threading.Threads threads = options.Serving.Sockets.Threads;
        var storage = new StorageContext(options.Time, entropy.NewRandom())
        {
            Disk = options.Disk,
            Logger = options.Logger,
            Background = threads.Pool("zookeeper files", static () => 1),
            Threads = new(threads, "zookeeper disk", static () => 1),
        };
        var log = new MetadataLogOptions { LogDirectory = directory, Storage = storage, SegmentBytes = SnapshotBytes };
        var quorum = new ReplicatedQuorumOptions
        {
            Node = new(new Raft.Voters.Voter(new Raft.Voters.ReplicaKey(options.Ensemble.Id, Guid.Empty))),
            Voters = options.Ensemble.Voters,

            // The log records the ensemble's members, and a standalone server has another id than its first member.
            ChecksVoters = false,
            RecoveryAdvice = "Stop all ZooKeeper servers, and copy a survivor's data to the others.",
            RecoveryPage = "docs/operate/zookeeper-server.md",
            Network = network,
            Threads = threads,
            Random = entropy.NewRandom(),
            Times = new QuorumTimes { FetchTimeout = options.Ensemble.SilenceMs, RequestTimeout = options.Ensemble.SilenceMs },
        };
        Quorum = new(quorum, MetadataLog.Open(log), log, loop.Post);
    }

    public required Action<KeeperMachine> Restored { private get; init; }

    public required Action<Command> Committed { private get; init; }

    public required Action LeaderChanged { private get; init; }

    public ReplicatedQuorum Quorum { get; }

    public bool IsLeader => Quorum.Leader.IsLeader(_options.Ensemble.Id);

    /// <summary>The snapshot that is being written. It never fails.</summary>
    public Task Snapshotting { get; private set; } = Task.CompletedTask;

    public void Append(IReadOnlyList<byte[]> records)
    {
        var batch = new QuorumBatch(
            Quorum.NextOffset, Quorum.Leader.Epoch, _options.Time.GetUtcNow().ToUnixTimeMilliseconds(), records.Sum(record => record.Length), [.. records]);
        _uncommitted.Enqueue(batch);
        Quorum.Append(batch.Records);
    }

    public void SnapshotIfDue(KeeperMachine machine)
    {
        if (Snapshotting.IsCompleted && (_sinceSnapshot.Records >= _options.SnapshotRecords || _sinceSnapshot.Bytes >= Math.Max(SnapshotBytes, machine.Tree.Size)))
        {
            _sinceSnapshot = default;
            Snapshotting = WriteSnapshotAsync(_applied!, machine.Snapshot());
        }
    }

    /// <summary>Deletes old snapshots and segments. After a start, the log allows that only once it knows what is committed.</summary>
    public void Clean()
    {
        if (Quorum.Describe().HighWatermark > 0)
        {
            Quorum.Clean();
        }
    }

    public void OnSnapshot(Snapshot snapshot)
    {
        _sinceSnapshot = default;
        Restored(KeeperMachine.Restore(snapshot.Records));
    }

    public void OnCommitted(QuorumBatch batch)
    {
        foreach (ReadOnlyMemory<byte> record in batch.Records)
        {
            Committed(Command.Read(record));
        }

        _applied = batch;
        _sinceSnapshot = (_sinceSnapshot.Records + batch.Records.Count, _sinceSnapshot.Bytes + batch.SizeInBytes);
    }

    public void OnHighWatermark(long offset)
    {
        while (_uncommitted.TryPeek(out QuorumBatch? batch) && batch.LastOffset < offset)
        {
            OnCommitted(_uncommitted.Dequeue());
        }
    }

    public void OnLeaderChange(LeaderAndEpoch leader)
    {
        _uncommitted.Clear();
        LeaderChanged();
    }

    public void Dispose() => Quorum.Dispose();

    private async Task WriteSnapshotAsync(QuorumBatch last, IEnumerable<ReadOnlyMemory<byte>> records)
    {
        OffsetAndEpoch id = default;
        Task written = _options.Serving.Sockets.Threads.Run("zookeeper snapshot", () => id = Quorum.WriteSnapshot(last.LastOffset, last.Epoch, last.Timestamp, records));
        await written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _loop.Post(() =>
        {
            written.GetAwaiter().GetResult();
            Quorum.CompleteSnapshot(id);
        });
    }
}
