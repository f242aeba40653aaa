using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Threading;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>An unverified snapshot replaces a log of 300 kB, in three segments.</summary>
public sealed class ReplacedLogTests
{
    private const int Records = 3;

    private static readonly OffsetAndEpoch Own = new(1, 1);
    private static readonly OffsetAndEpoch Offered = new(50, 2);

    [Fact]
    public void The_log_is_kept_without_room_for_a_copy()
    {
        using var home = new TemporaryDirectory();
        var disk = new FaultyDisk { KeepsPower = true };
        using (MetadataLog log = Create(home, disk))
        {
            disk.Free = 2000;
            log.RestartAfter(Receive(log, disk));

            // The node may hear only now that its own snapshot is written.
            log.AddSnapshot(Own);
            Assert.InRange(log.Size, 1, 2000);
            disk.Free = long.MaxValue;
            Append(log, Offered.Epoch);
        }

        Assert.Equal(Offered.Offset + 1, EndAfterRestart(home));
        GoBack(home);
        AssertWhole(home);
    }

    [Fact]
    [Slow]
    public void A_kill_at_any_step_leaves_the_whole_log_in_one_place()
    {
        HashSet<long> ends = [];
        bool isKilled = true;
        for (int steps = 0; isKilled; steps++)
        {
            using var home = new TemporaryDirectory();
            var disk = new FaultyDisk { KeepsPower = true };
            using (MetadataLog log = Create(home, disk))
            {
                disk.ChangesLeft = steps;
                isKilled = Xunit.Record.Exception(() => log.RestartAfter(Receive(log, disk))) is not null;
                Assert.True(!isKilled || disk.ChangesLeft <= 0);
                disk.ChangesLeft = 0;
            }

            long end = EndAfterRestart(home);
            ends.Add(end);
            if (end == Offered.Offset)
            {
                GoBack(home);
            }

            AssertWhole(home);
        }

        Assert.Equal([Records, Offered.Offset], ends.Order());
    }

    [Fact]
    public void A_plan_moves_nothing_that_an_earlier_release_has_written_since()
    {
        using var home = new TemporaryDirectory();
        var disk = new FaultyDisk { KeepsPower = true };
        using (MetadataLog log = Create(home, disk))
        {
            Receive(log, disk);
        }

        string plan = Directory.GetDirectories(MetadataLog.PathIn(home.Path)).Single();
        Directory.Move(plan, home.Combine("ignored"));
        using (MetadataLog log = Open(home, disk))
        {
            Append(log, Offered.Epoch);
        }

        Directory.Move(home.Combine("ignored"), plan);

        Assert.Equal(Offered.Offset + 1, EndAfterRestart(home));
    }

    [Fact]
    public void A_snapshot_with_the_id_of_the_own_one_does_not_overwrite_the_last_copy()
    {
        using var home = new TemporaryDirectory();
        var disk = new FaultyDisk { KeepsPower = true };
        using (MetadataLog log = Create(home, disk))
        {
            File.Move(Directory.GetFiles(log.Directory, "*.part").Single(), Path.Combine(log.Directory, SnapshotFileName.OfDownload(Own)));
            log.RestartAfter(Receive(log, disk, Own));
        }

        GoBack(home);
        AssertWhole(home);
    }

    [Fact]
    public void A_new_download_frees_the_space_of_an_abandoned_one()
    {
        using var home = new TemporaryDirectory();
        var transfer = new SnapshotTransfer(FileDisk.Instance, home.Path);

        transfer.Write(Own, 0, "abandoned"u8);
        transfer.Write(Offered, 0, "new"u8);

        Assert.Equal("new", File.ReadAllText(Assert.Single(Directory.GetFiles(home.Path))));
    }

    private static Snapshot Receive(MetadataLog log, IDisk disk, OffsetAndEpoch? id = null)
    {
        var options = new ReplicatedQuorumOptions
        {
            Node = new(VoterSet.Of([1]).Voters[0]),
            Network = null,
            Threads = Threads.System,
            Random = new Random(1),
        };
        var guard = new LogGuard(options, log, StorageOf(disk));
        return new SnapshotTransfer(disk, log.Directory).Complete(id ?? Offered, () => guard.KeepCopy(leaderId: 1, id ?? Offered));
    }

    private static long EndAfterRestart(TemporaryDirectory home)
    {
        using MetadataLog log = Open(home, new FaultyDisk { KeepsPower = true });
        Assert.Empty(Directory.GetDirectories(log.Directory));
        Assert.Equal("vote", File.ReadAllText(Path.Combine(log.Directory, "quorum-state")));
        return log.EndOffset;
    }

    private static void GoBack(TemporaryDirectory home)
    {
        string stray = Assert.Single(MetadataStrays.In(FileDisk.Instance, home.Path));
        Directory.Delete(MetadataLog.PathIn(home.Path), recursive: true);
        Directory.Move(stray, MetadataLog.PathIn(home.Path));
    }

    private static void AssertWhole(TemporaryDirectory home)
    {
        Assert.Equal(Records, EndAfterRestart(home));
        Assert.Empty(MetadataStrays.In(FileDisk.Instance, home.Path));
        using MetadataLog log = Open(home, new FaultyDisk { KeepsPower = true });
        Assert.Equal(Records, log.Read(0, VoterSetState.Static, static _ => { }).Count());
        Assert.Equal(Records, log.Outline().KnownCommit);
        Assert.Equal(Own, log.LatestSnapshot);
    }

    private static StorageContext StorageOf(IDisk disk) => new(TimeProvider.System, new Random(1)) { Disk = disk };

    private static MetadataLog Open(TemporaryDirectory home, IDisk disk) =>
        MetadataLog.Open(new() { LogDirectory = home.Path, Storage = StorageOf(disk), SegmentBytes = 150_000, MayVote = true });

    private static MetadataLog Create(TemporaryDirectory home, IDisk disk)
    {
        MetadataLog log = Open(home, disk);
        while (log.EndOffset < Records)
        {
            Append(log, Own.Epoch);
        }

        log.UpdateHighWatermark(Records);
        log.WriteSnapshot(Own, 0, VoterSetState.Static, []);
        log.AddSnapshot(Own);
        log.WriteSnapshot(Offered, 0, VoterSetState.Static, []);
        disk.MoveFile(Path.Combine(log.Directory, SnapshotFileName.Of(Offered)), Path.Combine(log.Directory, SnapshotFileName.OfDownload(Offered)));
        disk.ReplaceFile(Path.Combine(log.Directory, "quorum-state"), "vote");
        return log;
    }

    private static void Append(MetadataLog log, int epoch)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = log.EndOffset, PartitionLeaderEpoch = epoch });
        batch.Append(1, default(ReadOnlyMemory<byte>?), (ReadOnlyMemory<byte>)new byte[100_000]);
        log.Append(batch.ToArray());
        log.Flush();
    }
}
