using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 has ten batches of one record, four to a segment, and knows six to be committed.</summary>
public abstract class ReplicaBench : IDisposable
{
    private protected const int Epoch = 5;

    private readonly Queue<Action> _background = [];

    private protected ReplicaBench()
    {
        Logs = Open();
        Replica = Host(highWatermark: 0);
        Assign(State(leader: 3, epoch: 1, isr: [1, 2, 3]));
        Assert.Equal(ErrorCode.None, Replica.AsFollower.Append(Batches(0, 10), leaderEpoch: 1, highWatermark: 6, logStart: 0));
        RunBackground();
    }

    private protected static TopicPartition Id { get; } = new("t", 0);

    private protected static int BatchBytes { get; } = Batches(0, 1).Length;

    private protected TestDisk Disk { get; } = new(new MemoryDisk(TimeProvider.System));

    private protected List<PartitionEvent> Events { get; } = [];

    private protected LogManager Logs { get; set; }

    private protected Partition Replica { get; set; }

    private protected bool IsMetadataUnverified { get; set; }

    private protected string Home => Logs.Directories[0].DirectoryPath;

    private protected string[] Strays =>
    [
        .. from directory in Logs.Directories
           from name in Disk.Directories(directory.DirectoryPath)
           where name.EndsWith("-stray", StringComparison.Ordinal)
           select Path.Combine(directory.DirectoryPath, name),
    ];

    public void Dispose()
    {
        Logs.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static byte[] Batches(int from, int to) => [.. Enumerable.Range(from, to - from).SelectMany(static offset =>
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, PartitionLeaderEpoch = 1 });
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    })];

    private protected static PartitionRegistration State(int leader, int epoch, int[] isr) => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = [.. isr],
        Leader = leader,
        LeaderEpoch = epoch,
        PartitionEpoch = epoch,
    };

    private protected LogManager Open() => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = ["/a", "/b"],
        Context = new(TimeProvider.System, new Random(1)) { Disk = Disk, Background = _background.Enqueue, OnEvent = Events.Add },
    });

    private protected Partition Host(long highWatermark)
    {
        var log = Logs.GetOrCreate(Id, Guid.AllBitsSet, new LogConfig { SegmentBytes = 4 * BatchBytes, RetentionMs = -1 });
        var context = StandaloneReplication.Of(2, TimeProvider.System, Threads.System) with { IsMetadataUnverified = () => IsMetadataUnverified };
        return new(Id, log.TopicId, log, highWatermark, context);
    }

    private protected void Assign(PartitionRegistration state)
    {
        Replica.Repair.OnAssigned(state);
        if (state.Leader == 2)
        {
            Replica.Lead(state);
        }
        else
        {
            Replica.Follow(state);
        }
    }

    private protected ErrorCode Diverge(long shared, long leaderStart = 0) => FollowerLog.Take(
        Replica,
        FetchAtEnd(),
        new() { LogStartOffset = leaderStart, DivergingEpoch = new() { Epoch = 1, EndOffset = shared } });

    /// <summary>The first response begins the stray, and the second one cuts the log.</summary>
    private protected ErrorCode DivergeTwice(long shared, long leaderStart = 0)
    {
        Diverge(shared, leaderStart);
        RunBackground();
        return Diverge(shared, leaderStart);
    }

    /// <summary>Leaves room for so many batches, and makes the log directory refuse records.</summary>
    private protected void FillDisk(int batches)
    {
        Disk.Room = batches * BatchBytes;
        Logs.Directories[0].Room.OnRefused(bytes: 1 << 20);
    }

    /// <summary>Applies a response of the present leader that has found no divergence.</summary>
    private protected ErrorCode Respond(long leaderStart, List<(long From, long End)>? holes = null, byte[]? records = null)
    {
        var data = new FetchResponse.PartitionData
        {
            LogStartOffset = leaderStart,
            HighWatermark = Math.Max(leaderStart, 10),
            Records = new RecordData(records ?? []),
            UnknownTaggedFields = HolesField.Of(holes, version: 12),
        };
        return FollowerLog.Take(Replica, FetchAtEnd(), data);
    }

    /// <summary>The fetch position after any probe.</summary>
    private protected FollowedPartition FetchAtEnd()
    {
        FollowedPartition followed = FollowerLog.Begin(Replica, Replica.LeaderEpoch);
        followed.Offset = Math.Min(followed.Offset, Replica.Log.LogEndOffset);
        return followed;
    }

    private protected StrayLogs NewStrayLogs(IDisk? disk = null) =>
        new(StandaloneReplication.Of(2, TimeProvider.System, Threads.System), Logs, disk ?? Disk, retained: null);

    private protected long EpochAfterRestart(Action meanwhile)
    {
        Logs.Shutdown(brokerEpoch: 9);
        meanwhile();
        Logs = Open();
        return Logs.PreviousBrokerEpoch;
    }

    private protected byte[] Kept()
    {
        string stray = Assert.Single(Strays);
        return [.. Disk.Files(stray).SelectMany(name => Disk.ReadFile(Path.Combine(stray, name)))];
    }

    private protected void RunBackground()
    {
        while (_background.TryDequeue(out var work))
        {
            work();
        }
    }
}
