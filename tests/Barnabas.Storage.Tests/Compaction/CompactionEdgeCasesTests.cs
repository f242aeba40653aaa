using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>Compaction of unusual transactions, batches and ranges.</summary>
public sealed class CompactionEdgeCasesTests : IDisposable
{
    private const long Producer = 7;

    private readonly LogFixture _fixture = new(KeyedLog.Config, new FaultyDisk { KeepsPower = true });

    private PartitionLog Log => _fixture.Log;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Marker_stays_although_a_later_record_has_the_bytes_of_its_key()
    {
        const string KeyOfCommit = "\0\0\0\u0001";
        Log.Add(Transactional(0, "a"));
        End(commit: true);
        Log.Put(Batch.Time, (KeyOfCommit, "1"));

        CompactRepeatedly();

        Assert.Equal(-1, Assert.Single(ProducersOfCopy()).CurrentTransactionStartOffset);
    }

    [Fact]
    public void Marker_stays_while_its_records_are_in_an_earlier_segment()
    {
        Log.UpdateConfig(KeyedLog.Config with { SegmentBytes = 100 });
        Log.Add(Transactional(0, "a"));
        End(commit: true);

        CompactRepeatedly();

        Assert.Equal(-1, Assert.Single(ProducersOfCopy()).CurrentTransactionStartOffset);
    }

    [Fact]
    public void Aborted_records_stay_hidden_if_the_key_table_fills_up_within_their_segment()
    {
        Log.UpdateConfig(KeyedLog.Config with { SegmentBytes = 100_000 });
        Log.Put(Batch.Time, [.. Enumerable.Range(0, 950).Select(static key => ($"k{key}", (string?)"1"))]);
        Log.Add(Transactional(0, "aborted"));
        End(commit: false);
        Log.Add(Transactional(1, "committed"));
        End(commit: true);

        Assert.True(Log.RollAndCompact(_fixture.Now, new CompactionOptions { KeyTableBytes = 1 }));

        Assert.Equal(950, Log.CleanedUpTo);
        Assert.Equal(["committed"], Log.Committed().Skip(950).Select(static record => record.Key));
    }

    [Fact]
    public void Emptied_marker_can_be_compacted_copied_and_recovered()
    {
        End(commit: true);

        CompactRepeatedly();

        Assert.Equal([(0, 0)], Batches().Take(1));
        Assert.Empty(ProducersOfCopy());
        PartitionLog recovered = _fixture.OpenAfterKill(recoveryPoint: 0);
        Assert.Equal(Log.LogEndOffset, recovered.LogEndOffset);
        recovered.CloseHandles();
    }

    [Fact]
    public void Only_the_last_empty_batch_of_a_producer_stays_although_all_have_the_same_sequence()
    {
        Log.Put(Batch.Time, ("b", "1"));
        for (short epoch = 0; epoch < 3; epoch++)
        {
            Log.Add(KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = epoch, BaseSequence = 0 }, Batch.Time, ("a", "1")));
        }

        Log.Put(Batch.Time, ("a", "2"));
        Assert.True(Log.RollAndCompact(_fixture.Now));

        Assert.Equal([(0, 1), (3, 0), (4, 1)], Batches());
    }

    [Fact]
    public void Last_committed_batch_of_a_producer_stays_while_its_next_one_may_be_lost()
    {
        var producer = new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0 };
        Log.Add(KeyedLog.BatchOf(producer, Batch.Time, ("b", "1")));
        Log.Add(KeyedLog.BatchOf(producer with { BaseSequence = 1 }, Batch.Time, ("a", "1")));
        Log.Put(Batch.Time, ("a", "2"));
        Log.Roll();
        Assert.Equal(3, Log.AppendAsLeader(KeyedLog.BatchOf(producer with { BaseSequence = 2 }, Batch.Time, ("c", "1")), 0).BaseOffset);

        Assert.True(Log.TryCompact(Log.Dirty(_fixture.Now)!.Value, CompactionOptions.Default, CancellationToken.None));

        Assert.Equal([(0, 1), (1, 0), (2, 1), (3, 1)], Batches());
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(6, true)]
    public void Last_committed_batch_of_a_producer_stays_when_the_log_remembers_only_later_ones(int uncommitted, bool keepsEarlierHeader)
    {
        var producer = new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0 };
        Log.Put(Batch.Time, ("b", "1"));
        Log.Add(KeyedLog.BatchOf(producer, Batch.Time, ("a", "1")));
        Log.Add(KeyedLog.BatchOf(producer with { BaseSequence = 1 }, Batch.Time, ("a", "2")));
        Log.Put(Batch.Time, ("a", "3"));
        Log.Roll();
        for (int i = 0; i < uncommitted; i++)
        {
            Log.AppendAsLeader(KeyedLog.BatchOf(producer with { BaseSequence = 2 + i }, Batch.Time, ("c", "1")), 0);
        }

        Assert.True(Log.TryCompact(Log.Dirty(_fixture.Now)!.Value, CompactionOptions.Default, CancellationToken.None));

        Assert.Contains((2, 0), Batches());
        Assert.Equal(keepsEarlierHeader, Batches().Contains((1, 0)));
    }

    [Fact]
    public void Segment_may_be_left_with_only_an_empty_batch()
    {
        Log.UpdateConfig(KeyedLog.Config with { SegmentBytes = 100 });
        Log.Add(Batch.Of(1, producerId: Producer, epoch: 0, sequence: 0));
        Log.Add(Batch.Of(1));

        Assert.True(Log.RollAndCompact(_fixture.Now));

        Assert.Equal([(0, 0), (1, 1)], Batches());
    }

    [Fact]
    public void Batches_larger_than_the_buffers_and_than_max_message_bytes_are_removed_or_kept()
    {
        string large = new('x', 600_000);
        Log.UpdateConfig(KeyedLog.Config with { SegmentBytes = 2_000_000 });
        Log.Put(Batch.Time, ("a", large));
        Log.Put(Batch.Time, ("a", large));
        Log.UpdateConfig(KeyedLog.Config with { MaxMessageBytes = 100 });

        Assert.True(Log.RollAndCompact(_fixture.Now, new CompactionOptions { BufferBytes = 100 }));

        Assert.Equal([(1, "a", large)], Log.Committed());
    }

    [Fact]
    public void Run_gets_past_gaps_in_the_offsets()
    {
        foreach (long offset in (long[])[0, 50, 3L * int.MaxValue])
        {
            Assert.Equal(ErrorCode.None, Log.AppendAsFollower(Batch.Of(1, baseOffset: offset, leaderEpoch: 0)).ErrorCode);
        }

        Log.UpdateHighWatermark(Log.LogEndOffset);

        Assert.Equal(Log.ActiveSegmentBaseOffset, Log.Dirty(_fixture.Now)!.Value.End);
        Assert.True(Log.TryCompact(Log.Dirty(_fixture.Now)!.Value, CompactionOptions.Default, CancellationToken.None));
        Assert.Null(Log.Dirty(_fixture.Now));
    }

    [Fact]
    public void Empty_segments_are_merged_however_far_apart_they_are()
    {
        const long Gap = 2L * int.MaxValue;
        for (int i = 0; i < 5; i++)
        {
            byte[] batch = KeyedLog.BatchOf(new RecordBatchOptions { BaseOffset = i * Gap, PartitionLeaderEpoch = 0 }, Batch.Time, ("a", $"{i}"));
            Assert.Equal(ErrorCode.None, Log.AppendAsFollower(batch).ErrorCode);
        }

        Log.UpdateHighWatermark(Log.LogEndOffset);
        Assert.True(Log.RollAndCompact(_fixture.Now));
        Log.Put(Batch.Time, ("b", "1"));
        Assert.True(Log.RollAndCompact(_fixture.Now));

        // The first, the one with the records, and the active one.
        Assert.Equal(3, _fixture.Files().Count(static name => name.EndsWith(".log", StringComparison.Ordinal)));
        PartitionLog reopened = _fixture.OpenAfterKill();
        Assert.Equal([4 * Gap, (4 * Gap) + 1], LogFixture.ReadAll(reopened, from: 2 * Gap).Select(static record => record.Offset));
        reopened.CloseHandles();
    }

    [Fact]
    public void Nothing_is_dirty_if_the_log_starts_inside_the_active_segment()
    {
        Log.Fill(3);
        Log.Roll();
        Log.Fill(3);

        Log.DeleteRecords(4);

        Assert.Null(Log.Dirty(_fixture.Now));
    }

    [Fact]
    public void Record_above_the_high_watermark_replaces_nothing()
    {
        Log.Put(Batch.Time, ("a", "1"));
        Log.Roll();
        Log.AppendAsLeader(KeyedLog.BatchOf(RecordBatchOptions.Default, Batch.Time, ("a", "2")), 0);

        Assert.True(Log.RollAndCompact(_fixture.Now));

        Assert.Equal([(0, "a", "1")], Log.Committed());
    }

    [Fact]
    public void Segments_that_retention_deletes_during_a_run_do_not_come_back()
    {
        Log.Fill(20);
        int calls = 0;
        var options = new CompactionOptions
        {
            OnBytes = (_, _) =>
            {
                // The first twenty calls are for reading the keys.
                if (++calls == 21)
                {
                    Log.DeleteRecords(20);
                    Log.DeleteOldSegments(_fixture.Now);
                    Log.DeleteDueFiles(_fixture.Now + KeyedLog.Config.FileDeleteDelayMs);
                }
            },
        };

        Assert.False(Log.RollAndCompact(_fixture.Now, options));

        Assert.Equal((20, 1, false), (Log.FirstSegmentBaseOffset, Log.SegmentCount, Log.IsFailed));
        Assert.Single(_fixture.Files(), static name => name.Contains(".log", StringComparison.Ordinal));
    }

    [Fact]
    public void Run_finishes_although_retention_deletes_a_segment_while_the_keys_are_read()
    {
        Log.Put(Batch.Time, ("old", "1"));
        Log.Roll();
        Log.Put(Batch.Time, ("a", "1"), ("a", "2"));
        var options = new CompactionOptions
        {
            OnBytes = (_, _) =>
            {
                Log.DeleteRecords(1);
                Log.DeleteOldSegments(_fixture.Now);
                Log.DeleteDueFiles(_fixture.Now + KeyedLog.Config.FileDeleteDelayMs);
            },
        };

        Assert.True(Log.RollAndCompact(_fixture.Now, options));

        Assert.Equal([(2, "a", "2")], Log.Committed());
    }

    [Fact]
    public void One_resume_ends_any_number_of_pauses()
    {
        Log.Fill(20);
        Log.Relocation.PauseCompaction();
        Log.Relocation.PauseCompaction();
        Assert.False(Log.RollAndCompact(_fixture.Now));

        Log.Relocation.ResumeCompaction();

        Assert.True(Log.RollAndCompact(_fixture.Now));
    }

    private static byte[] Transactional(int sequence, string key) => KeyedLog.BatchOf(
        new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = true }, Batch.Time, (key, "1"));

    private void End(bool commit) => Log.Add(Batch.Marker(commit, Producer, 0), AppendOrigin.Coordinator);

    /// <summary>Compacts often and slowly enough for every marker that can go to be gone.</summary>
    private void CompactRepeatedly()
    {
        for (int round = 0; round < 3; round++)
        {
            Log.Put(_fixture.Now, ("tick", "1"));
            Assert.True(Log.RollAndCompact(_fixture.Now));
            _fixture.Clock.Advance(TimeSpan.FromHours(2));
        }
    }

    /// <summary>The producers as a new replica learns them from the batches alone.</summary>
    private IReadOnlyList<ActiveProducer> ProducersOfCopy()
    {
        using var copy = new LogFixture(KeyedLog.Config, new FaultyDisk { KeepsPower = true });
        Assert.Equal(ErrorCode.None, copy.Log.AppendAsFollower(Bytes()).ErrorCode);
        return copy.Log.ActiveProducers();
    }

    private List<(long Offset, int Records)> Batches()
    {
        List<(long, int)> batches = [];
        var walk = new RecordBatchEnumerator(Bytes());
        while (walk.MoveNext())
        {
            batches.Add((walk.Current.BaseOffset, walk.Current.RecordCount));
        }

        return batches;
    }

    private byte[] Bytes() => [.. Directory.GetFiles(_fixture.Path, "*.log").Order(StringComparer.Ordinal).SelectMany(SharedFile.ReadAllBytes)];
}
