using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Tests.Support;
using Barnabas.Storage.Context;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Raft.Tests.Quorum;

public sealed class SingleVoterQuorumTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000));

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Each_start_leads_a_new_epoch_and_finds_everything_again()
    {
        using (SingleVoterQuorum first = Open())
        {
            var listener = new Listener();
            first.Start(listener);
            Assert.Equal(new LeaderAndEpoch(1, 1), Assert.Single(listener.Leaders));
            Assert.Equal(1, first.NextOffset);
            Assert.Equal(2, first.Append(Values("a", "b")));
            first.Append(Values("c"));
            Assert.Equal(1, listener.HighWatermark);
            first.Flush();
            Assert.Equal(4, listener.HighWatermark);
        }

        using SingleVoterQuorum second = Open();
        var again = new Listener();
        second.Start(again);
        Assert.Equal(new LeaderAndEpoch(1, 2), Assert.Single(again.Leaders));
        Assert.Equal(["1:a,b", "3:c"], again.Batches);
        Assert.Equal(5, again.HighWatermark);
    }

    [Fact]
    public void Snapshot_bounds_what_is_read_at_a_start()
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            first.Append(Values("a"));
            first.Append(Values("b"));
            first.Flush();
            OffsetAndEpoch id = first.WriteSnapshot(1, 1, 77, Values("A"));
            first.CompleteSnapshot(id);
            Assert.Equal(new OffsetAndEpoch(2, 1), id);
        }

        using SingleVoterQuorum second = Open();
        var listener = new Listener();
        second.Start(listener);
        Assert.Equal("A@77", listener.Snapshot);
        Assert.Equal(["2:b"], listener.Batches);
    }

    [Fact]
    public void Old_snapshots_and_the_log_below_are_deleted_beyond_retention()
    {
        using SingleVoterQuorum quorum = Open(retentionBytes: 1);
        quorum.Start(new Listener());
        for (int i = 0; i < 3; i++)
        {
            quorum.Append(Values("x"));
            quorum.Flush();
            quorum.CompleteSnapshot(quorum.WriteSnapshot(quorum.NextOffset - 1, 1, 0, Values("s" + i)));
        }

        string log = MetadataLog.PathIn(_directory.Path);
        Assert.Equal(["00000000000000000004-0000000001.checkpoint"], Directory.GetFiles(log, "*.checkpoint").Select(Path.GetFileName));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Last_readable_snapshot_outlasts_retention_until_a_newer_one_is_intact(bool isCutShort)
    {
        string log = MetadataLog.PathIn(_directory.Path);
        string damaged = Path.Combine(log, "00000000000000000003-0000000001.checkpoint");
        using (SingleVoterQuorum first = Open(retentionBytes: 1))
        {
            first.Start(new Listener());
            AppendInSegments(first, "a", "b", "c");
            first.CompleteSnapshot(first.WriteSnapshot(1, 1, 0, Values("A")));
            OffsetAndEpoch newer = first.WriteSnapshot(2, 1, 0, Values("A", "B"));
            byte[] bytes = File.ReadAllBytes(damaged);
            bytes[bytes.Length / 2] ^= (byte)(isCutShort ? 0 : 0xff);
            File.WriteAllBytes(damaged, isCutShort ? bytes[..^1] : bytes);

            first.CompleteSnapshot(newer);
            _time.Advance(TimeSpan.FromDays(1));
            first.Clean();
        }

        using SingleVoterQuorum second = Open(retentionBytes: 1);
        var listener = new Listener();
        second.Start(listener);
        Assert.Equal("A@0", listener.Snapshot);
        Assert.Equal(["2:b", "3:c"], listener.Batches);

        second.CompleteSnapshot(second.WriteSnapshot(3, 1, 0, Values("A", "B", "C")));
        Assert.Equal(["00000000000000000004-0000000001.checkpoint"], Directory.GetFiles(log, "*.checkpoint").Select(Path.GetFileName));
    }

    [Theory]
    [InlineData(1, "A@0", "2:b 3:c")]
    [InlineData(2, null, "1:a 2:b 3:c")]
    public void Start_replays_the_log_instead_of_empty_snapshots(int emptied, string? loaded, string replayed)
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            AppendInSegments(first, "a", "b", "c");
            first.CompleteSnapshot(first.WriteSnapshot(1, 1, 0, Values("A")));
            first.CompleteSnapshot(first.WriteSnapshot(3, 1, 0, Values("A", "B", "C")));
        }

        Array.ForEach(Snapshots()[^emptied..], static path => File.WriteAllBytes(path, []));
        using SingleVoterQuorum second = Open();
        var listener = new Listener();
        second.Start(listener);

        Assert.Equal((loaded, replayed), (listener.Snapshot, string.Join(' ', listener.Batches)));
        Assert.Equal(2 - emptied, Snapshots().Length);
    }

    /// <summary>A recovery of the quorum writes a snapshot of a later epoch, which the log beside it does not lead to.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(0, 2)]
    public void Damaged_snapshot_that_the_log_cannot_replace_is_kept_and_refused_by_name(long retentionBytes, int epoch)
    {
        using (SingleVoterQuorum first = Open(retentionBytes))
        {
            first.Start(new Listener());
            AppendInSegments(first, "a", "b", "c");
            first.CompleteSnapshot(first.WriteSnapshot(1, 1, 0, Values("A")));
            first.CompleteSnapshot(first.WriteSnapshot(3, epoch, 0, Values("A", "B", "C")));
            _time.Advance(TimeSpan.FromDays(1));
            first.Clean();
        }

        string path = Snapshots()[^1];
        byte[] bytes = File.ReadAllBytes(path);
        bytes[^30] ^= 1;
        File.WriteAllBytes(path, bytes);

        RaftStorageException failure = Assert.Throws<RaftStorageException>(() => Open());
        Assert.Contains(path, failure.Message);
        Assert.Contains("Restore the snapshot", failure.Message);
        Assert.True(File.Exists(path));
    }

    [Fact]
    public void Partial_snapshot_of_a_crash_is_deleted()
    {
        string log = MetadataLog.PathIn(_directory.Path);
        Directory.CreateDirectory(log);
        string partial = Path.Combine(log, "00000000000000000005-0000000001.checkpoint.part");
        File.WriteAllText(partial, "x");
        using SingleVoterQuorum quorum = Open();
        quorum.Start(new Listener());
        Assert.False(File.Exists(partial));
    }

    [Fact]
    public void Log_that_ends_before_the_snapshot_starts_again_there()
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            first.Append(Values("a", "b", "c"));
            first.Flush();
            first.CompleteSnapshot(first.WriteSnapshot(3, 1, 0, Values("A")));
        }

        foreach (string file in Directory.GetFiles(MetadataLog.PathIn(_directory.Path), "0*.log"))
        {
            File.WriteAllBytes(file, []);
        }

        // As if the records had never been flushed.
        Array.ForEach(Directory.GetFiles(MetadataLog.PathIn(_directory.Path), "*.flushed.deleted"), File.Delete);

        using SingleVoterQuorum second = Open();
        var listener = new Listener();
        second.Start(listener);
        Assert.Equal("A@0", listener.Snapshot);
        Assert.Empty(listener.Batches);
        Assert.Equal(5, second.NextOffset);
        Assert.Equal(2, second.Leader.Epoch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Torn_last_batch_is_cut_off_unless_a_voter_has_noted_its_flush(bool mayVote)
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            first.Append(Values("a"));
            first.Append(Values("torn"));
            first.Flush();
        }

        string file = Path.Combine(MetadataLog.PathIn(_directory.Path), "00000000000000000000.log");
        using (FileStream stream = File.OpenWrite(file))
        {
            stream.SetLength(stream.Length - 3);
        }

        if (mayVote)
        {
            string note = Assert.Single(Directory.GetFiles(MetadataLog.PathIn(_directory.Path), "*.flushed.deleted"));
            Assert.Contains(Path.GetFileName(note), Assert.ThrowsAny<IOException>(() => Open()).Message);
            File.Delete(note);
        }

        using SingleVoterQuorum second = Open(mayVote: mayVote);
        Assert.Single(Directory.GetDirectories(_directory.Path, "*-stray"));
        var listener = new Listener();
        second.Start(listener);
        Assert.Equal(["1:a"], listener.Batches);
    }

    [Fact]
    public void Log_of_several_voters_is_refused()
    {
        string log = MetadataLog.PathIn(_directory.Path);
        Directory.CreateDirectory(log);
        File.WriteAllText(
            Path.Combine(log, "quorum-state"),
            """{"clusterId":"","leaderId":2,"leaderEpoch":3,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}""");
        using SingleVoterQuorum quorum = Open();
        Assert.Throws<RaftStorageException>(() => quorum.Start(new Listener()));
    }

    [Fact]
    public void Description_shows_the_only_voter_caught_up()
    {
        using SingleVoterQuorum quorum = Open();
        quorum.Start(new Listener());
        QuorumDescription description = quorum.Describe();
        Assert.Equal((new LeaderAndEpoch(1, 1), 1L), (description.Leader, description.HighWatermark));
        Assert.Equal(new QuorumDescription.Replica(1, Guid.Empty, 1, 1_700_000_000_000, 1_700_000_000_000), Assert.Single(description.Voters));
    }

    [Fact]
    public void Segments_that_no_snapshot_covers_outlast_retention()
    {
        using (SingleVoterQuorum first = Open(retentionBytes: 1))
        {
            first.Start(new Listener());
            AppendInSegments(first, "a", "b", "c");
            first.CompleteSnapshot(first.WriteSnapshot(1, 1, 0, Values("A")));
        }

        using SingleVoterQuorum second = Open();
        var listener = new Listener();
        second.Start(listener);
        Assert.Equal(["2:b", "3:c"], listener.Batches);
    }

    [Fact]
    public void Log_whose_beginning_is_in_no_snapshot_is_refused()
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            AppendInSegments(first, "a", "b");
        }

        File.Delete(Path.Combine(MetadataLog.PathIn(_directory.Path), "00000000000000000000.log"));

        Assert.Contains("no snapshot", Assert.Throws<RaftStorageException>(() => Open()).Message);
    }

    [Fact]
    public void Record_that_is_damaged_after_recovery_is_not_replayed()
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            first.Append(Values("intact"));
            first.Flush();
        }

        using SingleVoterQuorum second = Open();
        string file = Path.Combine(MetadataLog.PathIn(_directory.Path), "00000000000000000000.log");
        using (var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            stream.Seek(-3, SeekOrigin.End);
            stream.WriteByte((byte)'X');
        }

        Assert.Contains("damaged at offset 1", Assert.Throws<RaftStorageException>(() => second.Start(new Listener())).Message);
    }

    private static ReadOnlyMemory<byte>[] Values(params string[] values) => [.. values.Select(v => (ReadOnlyMemory<byte>)System.Text.Encoding.UTF8.GetBytes(v))];

    [Fact]
    public void Batches_wait_in_the_log_while_the_listener_is_full_and_the_node_leads_only_after_them()
    {
        using (SingleVoterQuorum first = Open())
        {
            first.Start(new Listener());
            first.Append(Values("a", "b"));
            first.Append(Values("c"));
            first.Flush();
        }

        using SingleVoterQuorum second = Open();
        var listener = new FullListener();
        second.Start(listener);
        Assert.Equal(["1:a,b"], listener.Batches);

        listener.Resume();
        Assert.Equal(["1:a,b", "3:c"], listener.Batches);
        Assert.Equal((-1, 0), (second.Leader.LeaderId, listener.HighWatermark));

        listener.Resume();
        Assert.Equal(["1:a,b", "3:c"], listener.Batches);
        Assert.Equal((1, 5), (second.Leader.LeaderId, listener.HighWatermark));
    }

    private string[] Snapshots() => [.. Directory.GetFiles(MetadataLog.PathIn(_directory.Path), "*.checkpoint").Order(StringComparer.Ordinal)];

    /// <summary>Waits longer than metadata.log.segment.ms before each value, so that it starts a segment.</summary>
    private void AppendInSegments(SingleVoterQuorum quorum, params string[] values)
    {
        foreach (string value in values)
        {
            _time.Advance(TimeSpan.FromDays(8));
            quorum.Append(Values(value));
            quorum.Flush();
        }

        Assert.Equal(values.Length + 1, Directory.GetFiles(MetadataLog.PathIn(_directory.Path), "*.log").Length);
    }

    private SingleVoterQuorum Open(long retentionBytes = 0, bool mayVote = true)
    {
        var options = new MetadataLogOptions
        {
            LogDirectory = _directory.Path,
            Storage = new StorageContext(_time, new Random(1)),
            RetentionBytes = retentionBytes,
            RetentionMs = 0,
            MayVote = mayVote,
        };
        return new SingleVoterQuorum(1, Guid.Empty, MetadataLog.Open(options), options);
    }

    private sealed class FullListener : Listener, IPacedListener
    {
        public bool IsFull => true;

        public Action Resume { get; private set; } = static () => Assert.Fail("The delivery has not paused.");

        public void WhenDrained(Action resume) => Resume = resume;
    }

    private class Listener : IQuorumListener
    {
        public List<string> Batches { get; } = [];

        public List<LeaderAndEpoch> Leaders { get; } = [];

        public string? Snapshot { get; private set; }

        public long HighWatermark { get; private set; }

        public void OnSnapshot(Snapshot snapshot) => Snapshot = $"{Join(snapshot.Records)}@{snapshot.Timestamp}";

        public void OnCommitted(QuorumBatch batch) => Batches.Add($"{batch.BaseOffset}:{Join(batch.Records)}");

        public void OnHighWatermark(long offset) => HighWatermark = offset;

        public void OnLeaderChange(LeaderAndEpoch leader) => Leaders.Add(leader);

        private static string Join(IEnumerable<ReadOnlyMemory<byte>> records) =>
            string.Join(',', records.Select(r => System.Text.Encoding.UTF8.GetString(r.Span)));
    }
}
