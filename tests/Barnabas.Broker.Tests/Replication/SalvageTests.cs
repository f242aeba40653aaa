using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 has ten batches of one record, four to a segment, and knows six to be committed.</summary>
public sealed class SalvageTests : IDisposable
{
    private const int Epoch = 5;

    private static readonly TopicPartition Id = new("t", 0);
    private static readonly int BatchBytes = Batches(0, 1).Length;

    private readonly TestDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly Queue<Action> _background = [];
    private readonly List<PartitionEvent> _events = [];
    private LogManager _logs;
    private Partition _replica;
    private bool _isHeld;

    public SalvageTests()
    {
        _logs = Open();
        _replica = Host(highWatermark: 0);
        Assign(State(leader: 3, epoch: 1, isr: [1, 2, 3]));
        Assert.Equal(ErrorCode.None, _replica.AsFollower.Append(Batches(0, 10), leaderEpoch: 1, highWatermark: 6, logStart: 0));
        RunBackground();
    }

    private string Home => _logs.Directories[0].DirectoryPath;

    private string[] Strays =>
        [.. from name in _disk.Directories(Home) where name.EndsWith("-stray", StringComparison.Ordinal) select Path.Combine(Home, name)];

    public void Dispose() => _logs.Dispose();

    [Theory]
    [InlineData(0, 0, true, "Committed")]
    [InlineData(3, 0, true, "Committed")]
    [InlineData(3, 5, false, "Committed")] // The log is emptied.
    [InlineData(6, 0, false, "Unconfirmed")]
    [InlineData(9, 0, false, "Unconfirmed")]
    public void Records_that_may_be_committed_are_copied_and_reported_before_the_cut(int shared, int leaderStart, bool isInSync, string reason)
    {
        Assign(State(leader: 1, Epoch, isInSync ? [1, 2] : [1]));

        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(shared, leaderStart), _replica.Log.LogEndOffset));
        RunBackground();

        Assert.Equal(Batches(shared, 10), Kept());
        var warning = Assert.Single(_events, static happened => happened.Level == LogLevel.Warning);
        Assert.Contains($"offsets {shared} to 9", warning.Text, StringComparison.Ordinal);
        Assert.Contains(Strays[0], warning.Text, StringComparison.Ordinal);
        Assert.Equal(1, _logs.Salvages.Of(Enum.Parse<SalvageReason>(reason)));
        Assert.Equal((ErrorCode.None, shared), (Diverge(shared, leaderStart), _replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(1, "expires")] // The replica has records from that leader.
    [InlineData(2, "unclean")]
    [InlineData(Epoch, "unclean")]
    public void Unconfirmed_records_from_before_an_unclean_election_are_kept_and_marked(int uncleanEpoch, string marker)
    {
        Assign(State(leader: 1, Epoch, isr: [1]) with { Unclean = new(uncleanEpoch, [2]) });

        Diverge(6);
        RunBackground();

        Assert.Equal(Batches(6, 10), Kept());
        Assert.Equal([marker], _disk.Files(Strays[0]).Where(static name => !Path.HasExtension(name)));
    }

    [Theory]
    [InlineData(1, 2, 0)]
    [InlineData(2, 2, 1)]
    [InlineData(2, 3, 0)] // The replica was added after the election.
    public void Outdated_compacted_log_is_kept_after_the_unclean_leader_has_recovered(int uncleanEpoch, int passedOver, int strays)
    {
        var context = StandaloneReplication.Of(2, TimeProvider.System, Threads.System);
        var state = State(leader: 1, Epoch, isr: [1]) with { Unclean = new(uncleanEpoch, [passedOver]) };

        new StrayLogs(context, _logs, _disk, retained: null).RemoveOutdated(_replica.Log, state);

        Assert.Equal(strays, Strays.Length);
        Assert.All(Strays, stray => Assert.Contains("unclean", _disk.Files(stray)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("\n")]
    [InlineData("garbage")]
    public void Lost_recovery_points_do_not_hide_a_removed_directory(string? content)
    {
        string path = Path.Combine(Home, "recovery-point-offset-checkpoint");
        _logs.CheckpointHighWatermarks();
        _logs.Shutdown(brokerEpoch: 9);
        _disk.DeleteDirectory(_replica.Log.DirectoryPath);
        _disk.DeleteFile(path);
        if (content is not null)
        {
            using var file = _disk.Open(path, create: true);
            file.Write(System.Text.Encoding.UTF8.GetBytes(content), 0);
        }

        _logs = Open();

        Assert.Equal(-1, _logs.PreviousBrokerEpoch);
    }

    [Theory]
    [InlineData(Epoch, false)]
    [InlineData(Epoch + 1, true)]
    public void Log_that_an_unclean_leader_has_continued_is_passed_over_only_by_a_later_election(int election, bool isPassedOver)
    {
        var context = StandaloneReplication.Of(2, TimeProvider.System, Threads.System);
        var state = State(leader: 1, Epoch, isr: [1]) with { Unclean = new(Epoch, [2]) };
        Assign(state);
        Assert.Equal(ErrorCode.None, _replica.AsFollower.Append(Batches(10, 11), Epoch, highWatermark: 11, logStart: 0));

        EpochAfterRestart(static () => { });

        var strays = new StrayLogs(context, _logs, _disk, retained: null);
        Assert.Equal(isPassedOver, strays.IsPassedOver(_logs.Get(Id), state with { Unclean = new(election, [2]) }));
    }

    [Fact]
    public void Held_topic_keeps_the_records_that_its_leader_has_deleted()
    {
        _isHeld = true;

        Assert.Equal(ErrorCode.None, _replica.AsFollower.Append(default, leaderEpoch: 1, highWatermark: 10, logStart: 10));
        Assert.Equal(0, _replica.Log.LogStartOffset);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, _replica.AsFollower.StartOver(20, leaderEpoch: 1));
        RunBackground();
        Assert.Equal(ErrorCode.None, _replica.AsFollower.StartOver(20, leaderEpoch: 1));
        Assert.Equal(Batches(0, 10), Kept());
    }

    [Fact]
    public void Replica_that_was_in_sync_through_the_election_cuts_uncommitted_records_at_once()
    {
        Assign(State(leader: 1, Epoch, isr: [1, 2]));

        Assert.Equal((ErrorCode.None, 6), (Diverge(6), _replica.Log.LogEndOffset));
        RunBackground();
        Assert.Empty(Strays);
    }

    [Fact]
    public void Replica_that_has_restarted_trusts_neither_the_isr_nor_its_high_watermark()
    {
        _replica = Host(highWatermark: 0);
        Assign(State(leader: 1, Epoch, isr: [1, 2]));

        Assert.Equal(ErrorCode.ReplicaNotAvailable, FollowerLog.AlignEnd(_replica, FollowerLog.Begin(_replica, Epoch), leaderEnd: 2));
        RunBackground();

        Assert.Equal(Batches(2, 10), Kept());
    }

    [Fact]
    public void Records_that_the_leader_has_deleted_need_no_copy()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(_replica, FollowerLog.Begin(_replica, Epoch), leaderStart: 20));
        RunBackground();

        Assert.Empty(Strays);
    }

    [Fact]
    public void Replica_waits_for_room_and_says_so_once()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        _disk.Room = 5 * BatchBytes;
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(3));
            RunBackground();
        }

        Assert.Single(_events.OfType<LogEvent.NoSpaceToSalvage>());
        Assert.Equal((10, 5 * BatchBytes), (_replica.Log.LogEndOffset, _disk.Room));

        _disk.MakeRoom();
        Diverge(3);
        RunBackground();
        Assert.Equal(ErrorCode.None, Diverge(3));
        Assert.Equal(Batches(3, 10), Kept());
    }

    [Fact]
    public void Expired_records_wait_for_no_room()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        _logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = 1 });
        _disk.Room = 5 * BatchBytes;

        Diverge(3);
        RunBackground();

        Assert.Equal((ErrorCode.None, 3), (Diverge(3), _replica.Log.LogEndOffset));
        Assert.Empty(Strays);
    }

    [Theory]
    [InlineData(true, false, 10)]
    [InlineData(true, true, 4)]
    [InlineData(false, false, 4)]
    public void Retention_passes_the_high_watermark_only_if_the_disk_is_full_and_commits_have_stalled(bool isFull, bool hasEnoughInSync, long start)
    {
        _replica.Configure(new LogConfig { RetentionMs = 1 }, minInSyncReplicas: 2);
        Assign(State(leader: 2, epoch: 2, isr: hasEnoughInSync ? [1, 2] : [2]));
        if (isFull)
        {
            _logs.Directories[0].Room.OnRefused(bytes: 1);
        }

        _replica.Log.DeleteOldSegments(now: 1000);

        Assert.Equal((start, Math.Max(start, 6)), (_replica.Log.LogStartOffset, _replica.HighWatermark));
    }

    [Fact]
    public void Replica_that_has_deleted_uncommitted_records_fetches_what_a_later_leader_has_in_their_place()
    {
        _replica.Configure(_replica.Log.Config, minInSyncReplicas: 2);
        Assign(State(leader: 2, epoch: 2, isr: [2]));
        _logs.Directories[0].Room.OnRefused(bytes: 1);
        Assert.Equal((ErrorCode.None, 10), _replica.DeleteRecordsBefore(-1));
        _replica.Log.DeleteOldSegments(now: 1000);
        Assert.Equal(0, _replica.Log.Size);

        EpochAfterRestart(static () => { });
        _replica = Host(highWatermark: 10);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(1, FollowerLog.Begin(_replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Diverge(8));
        Assert.Equal((6, 6), (_replica.Log.DeletedBelow, _replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(20, 2, 12, 12)]
    [InlineData(20, 2, 25, 20)] // The later leader has written nothing below the start.
    [InlineData(10, 1, 8, 8)] // The follower had the last deleted record, and knows its epoch.
    public void Follower_that_a_leader_has_emptied_fetches_what_a_later_leader_has_written_below_its_start(
        long start, int lastEpoch, long shared, long end)
    {
        Assign(State(leader: 3, epoch: 2, isr: [3]));
        Assert.Equal(ErrorCode.None, start > 10
            ? FollowerLog.AlignStart(_replica, FollowerLog.Begin(_replica, 2), start)
            : _replica.AsFollower.Append(default, leaderEpoch: 2, highWatermark: start, logStart: start));
        RunBackground();

        EpochAfterRestart(static () => { });
        _replica = Host(highWatermark: start);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(lastEpoch, FollowerLog.Begin(_replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Diverge(shared));
        var next = FollowerLog.Begin(_replica, Epoch);
        Assert.Equal((end, end, -1), (_replica.Log.LogStartOffset, next.Offset, next.LastEpoch));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(3)] // The leader's other segments were removed by hand.
    public void Follower_that_starts_over_passes_on_only_what_its_leader_has_deleted_on_purpose(long deletedBelow)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));

        FollowerLog.AlignStart(_replica, FollowerLog.Begin(_replica, Epoch), leaderStart: 20);
        _replica.AsFollower.Append(default, Epoch, highWatermark: 20, logStart: deletedBelow);

        Assert.Equal((20, deletedBelow), (_replica.Log.LogStartOffset, _replica.Log.DeletedBelow));
    }

    [Theory]
    [InlineData(1, Epoch, 0)]
    [InlineData(3, Epoch, 1)] // The successor was not in sync.
    [InlineData(1, Epoch - 1, 1)] // The replica has missed an election.
    public void Leader_that_has_handed_over_cleanly_keeps_no_copy_after_its_restart(int successor, int handoverEpoch, int strays)
    {
        Assign(State(leader: 2, handoverEpoch - 1, isr: [1, 2]));
        Assign(State(successor, handoverEpoch, isr: [successor]));
        EpochAfterRestart(static () => { });
        _replica = Host(highWatermark: 6);
        Assign(State(successor, Epoch, isr: [successor]));

        Diverge(8);
        RunBackground();

        Assert.Equal((ErrorCode.None, 8, strays), (Diverge(8), _replica.Log.LogEndOffset, Strays.Length));
    }

    [Fact]
    public void Copy_that_fills_the_disk_is_removed_and_nothing_is_cut()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        _disk.OnFlush = _disk.Fill;

        Diverge(3);
        RunBackground();

        Assert.Empty(Strays);
        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(3), _replica.Log.LogEndOffset));
    }

    [Fact]
    public void Copy_does_not_cover_later_records()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(3);
        RunBackground();

        _replica.AsFollower.Append(Batches(10, 11), Epoch, highWatermark: 11, logStart: 0);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(3));
    }

    [Theory]
    [InlineData(0)] // offset
    [InlineData(8)] // length
    [InlineData(11)]
    [InlineData(13)] // leader epoch
    [InlineData(16)] // magic
    [InlineData(66)] // record
    public void Leader_finds_a_changed_byte_in_any_field(int position)
    {
        LeadWithDamage(position);

        Assert.EndsWith("00000000000000000004.log", Assert.Single(_events.OfType<LogEvent.BadBatch>()).File, StringComparison.Ordinal);
        Assert.True(_replica.Repair.MustWithdraw);
    }

    [Theory]
    [InlineData(10, 4)]
    [InlineData(9, 10)]
    public void Damaged_replica_needs_no_room_for_records_that_its_source_has(long sharedEnd, long end)
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));
        _replica.Repair.OnSearched(Epoch, from: 4, source: 1, sharedEnd);
        _disk.Room = 5 * BatchBytes;

        Assert.Equal((end, 0), (CutDamage(), Strays.Length));
    }

    [Fact]
    public void Damaged_replica_cuts_nothing_once_its_source_has_left()
    {
        LeadWithDamage();
        Assign(State(leader: 3, Epoch, isr: [3]));
        Assert.Equal((10, false), (CutDamage(), _replica.Repair.MustWithdraw));

        _replica.Repair.OnSearched(Epoch, from: 4, source: null);

        Assert.Equal((10, 10), (CutDamage(), FollowerLog.Begin(_replica, Epoch).Offset));
        Assert.Empty(Strays);
    }

    [Theory]
    [InlineData(6, 1, 6, true)]
    [InlineData(6, 1, 8, false)]
    [InlineData(6, 30, 29, true)]
    [InlineData(6, 30, 31, false)]
    [InlineData(6, -1, 999, true)]
    [InlineData(3, 1, 999, true)] // committed
    public void Only_copies_of_unconfirmed_records_expire(int shared, int retentionDays, int days, bool isKept)
    {
        const long DayMs = 24 * 3_600_000;
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(shared);
        RunBackground();
        _logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = Math.Max(retentionDays * DayMs, -1) });

        _logs.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() + (days * DayMs));

        Assert.Equal(isKept ? 1 : 0, Strays.Length);
    }

    [Fact]
    public void Leader_with_intact_records_stays()
    {
        Assign(State(leader: 2, epoch: 2, isr: [1, 2]));
        for (int offset = 0; offset <= 10; offset++)
        {
            _replica.Repair.Verify(offset, bytes: offset * 20);
            RunBackground();
        }

        Assert.False(_replica.Repair.IsNeeded);
    }

    [Fact]
    public void Damaged_leader_stays_if_no_other_replica_is_in_sync()
    {
        LeadWithDamage();

        Assign(State(leader: 2, epoch: 2, isr: [2]));

        Assert.False(_replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Damaged_replica_cannot_be_elected_from_its_cut_until_it_has_caught_up()
    {
        LeadWithDamage();
        var eligible = State(leader: 1, Epoch, isr: [1]) with { EligibleLeaderReplicas = [2] };
        Assign(State(leader: 1, Epoch, isr: [1, 2]));
        Assert.Equal(4, FollowerLog.Begin(_replica, Epoch).Offset);
        Assert.Equal(10, CutDamage());
        Assign(eligible);
        Assert.Equal(10, CutDamage());

        var withdrawn = eligible with { Directories = [Guid.Empty, KafkaUuid.LostDirectory, Guid.Empty] };
        Assign(withdrawn);
        Assert.Equal((4, 6 * BatchBytes), (CutDamage(), Kept().Length));

        Assign(withdrawn with { Leader = -1, LeaderEpoch = Epoch + 1, Isr = [] });
        Assert.True(_replica.Repair.MustNotLead);
        Assert.True(_replica.Repair.MustWithdraw);
        Assign(withdrawn with { LeaderEpoch = Epoch + 2 });
        _replica.AsFollower.Append(Batches(4, 5), Epoch + 2, highWatermark: 5, logStart: 0);
        Assert.True(_replica.Repair.MustWithdraw);
        _replica.AsFollower.Append(Batches(5, 6), Epoch + 2, highWatermark: 5, logStart: 0);
        Assert.False(_replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Damaged_replica_returns_when_the_election_needs_its_log()
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assign(State(leader: -1, Epoch + 1, isr: [1]) with { LeaderRecoveryState = PartitionRegistration.Recovering });

        Assert.False(_replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Stop_during_a_repair_is_unclean()
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));
        CutDamage();

        Assert.Equal(-1, EpochAfterRestart(static () => { }));
    }

    [Fact]
    public void Removed_directory_makes_the_stop_unclean() =>
        Assert.Equal(-1, EpochAfterRestart(() => _disk.DeleteDirectory(_replica.Log.DirectoryPath)));

    [Theory]
    [InlineData("")]
    [InlineData(".log")]
    [InlineData("8.log")]
    public void Removed_files_make_the_stop_unclean(string ending)
    {
        string directory = _replica.Log.DirectoryPath;

        Assert.Equal(-1, EpochAfterRestart(() =>
        {
            foreach (string name in _disk.Files(directory).Where(name => name.EndsWith(ending, StringComparison.Ordinal)))
            {
                _disk.DeleteFile(Path.Combine(directory, name));
            }
        }));
    }

    [Fact]
    public void Log_that_was_moved_by_hand_is_no_loss()
    {
        string target = Path.Combine(_logs.Directories[1].DirectoryPath, "t-0");

        Assert.Equal(9, EpochAfterRestart(() => _disk.MoveDirectory(_replica.Log.DirectoryPath, target)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_log_is_no_loss(bool isCreatedAgain)
    {
        _logs.CheckpointHighWatermarks();
        _logs.CheckpointRecoveryPoints();
        _logs.Delete(Id);
        if (isCreatedAgain)
        {
            Host(highWatermark: 0);
        }

        Assert.Equal(9, EpochAfterRestart(static () => { }));
    }

    [Fact]
    public void Replica_that_has_lost_records_leads_only_if_no_other_is_in_sync()
    {
        _replica.Repair.OnLoss();

        // A stalled disk makes the broker open the replica again.
        _replica = Host(highWatermark: 6);

        _replica.Repair.OnAssigned(State(leader: 2, Epoch, isr: [1, 2]));
        Assert.Equal((true, true), (_replica.Repair.MustNotLead, _replica.Repair.MustWithdraw));
        _replica.Repair.OnAssigned(State(leader: 2, Epoch, isr: [2]));
        Assert.Equal((false, false), (_replica.Repair.MustNotLead, _replica.Repair.MustWithdraw));
    }

    private static byte[] Batches(int from, int to) => [.. Enumerable.Range(from, to - from).SelectMany(static offset =>
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, PartitionLeaderEpoch = 1 });
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    })];

    private static PartitionRegistration State(int leader, int epoch, int[] isr) => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = [.. isr],
        Leader = leader,
        LeaderEpoch = epoch,
        PartitionEpoch = epoch,
    };

    private LogManager Open() => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = ["/a", "/b"],
        Context = new(TimeProvider.System, new Random(1)) { Disk = _disk, Background = _background.Enqueue, OnEvent = _events.Add },
    });

    private Partition Host(long highWatermark)
    {
        var log = _logs.GetOrCreate(Id, Guid.AllBitsSet, new LogConfig { SegmentBytes = 4 * BatchBytes, RetentionMs = -1 });
        var context = StandaloneReplication.Of(2, TimeProvider.System, Threads.System) with { IsHeld = _ => _isHeld };
        return new(Id, log.TopicId, log, highWatermark, context);
    }

    private void Assign(PartitionRegistration state)
    {
        _replica.Repair.OnAssigned(state);
        if (state.Leader == 2)
        {
            _replica.Lead(state);
        }
        else
        {
            _replica.Follow(state);
        }
    }

    private ErrorCode Diverge(long shared, long leaderStart = 0) => FollowerLog.Take(
        _replica,
        FollowerLog.Begin(_replica, Epoch),
        new() { LogStartOffset = leaderStart, DivergingEpoch = new() { Epoch = 1, EndOffset = shared } });

    /// <summary>Changes a byte of the batch at offset 5, which broker 1 has intact.</summary>
    private void LeadWithDamage(int position = 66)
    {
        Assign(State(leader: 2, epoch: 2, isr: [1, 2]));
        using (var file = _disk.Open(Path.Combine(_replica.Log.DirectoryPath, "00000000000000000004.log"), create: false))
        {
            file.Write([0x7F], BatchBytes + position);
        }

        _replica.Repair.Verify(offset: 4, 2 * BatchBytes);
        RunBackground();
        _replica.Repair.OnSearched(leaderEpoch: 2, from: 4, source: 1);
    }

    /// <summary>Returns where the log ends after two responses.</summary>
    private long CutDamage()
    {
        for (int i = 0; i < 2; i++)
        {
            FollowerLog.CutDamage(_replica, FollowerLog.Begin(_replica, Epoch), ErrorCode.None);
            RunBackground();
        }

        return _replica.Log.LogEndOffset;
    }

    private long EpochAfterRestart(Action meanwhile)
    {
        _logs.Shutdown(brokerEpoch: 9);
        meanwhile();
        _logs = Open();
        return _logs.PreviousBrokerEpoch;
    }

    private byte[] Kept()
    {
        string stray = Assert.Single(Strays);
        return [.. _disk.Files(stray).SelectMany(name => _disk.ReadFile(Path.Combine(stray, name)))];
    }

    private void RunBackground()
    {
        while (_background.TryDequeue(out var work))
        {
            work();
        }
    }
}
