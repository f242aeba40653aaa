using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

public sealed class CompactionTests
{
    private const long Producer = 7;

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void Last_record_of_each_key_stays_where_it_was(CompressionCodec codec)
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        var options = new RecordBatchOptions { Codec = codec };
        log.Add(KeyedLog.BatchOf(options, Batch.Time, ("a", "1"), ("b", "1"), ("c", "1")));
        log.Add(KeyedLog.BatchOf(options, Batch.Time + 1, ("a", "2"), ("d", "1")));
        log.Add(KeyedLog.BatchOf(options, Batch.Time + 2, ("b", "2")));

        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.Equal([(2, "c", "1"), (3, "a", "2"), (4, "d", "1"), (5, "b", "2")], log.Committed());
        Assert.Equal((0, 6, 6), (log.LogStartOffset, log.LogEndOffset, log.CleanedUpTo));
        Assert.Equal((ErrorCode.None, 2, Batch.Time), log.FetchOffsetByTimestamp(Batch.Time) is var found ? (found.ErrorCode, found.Offset, found.Timestamp) : default);
        Assert.False(log.RollAndCompact(fixture.Now));
    }

    [Fact]
    public void Follower_that_copies_a_compacted_log_learns_where_each_leader_epoch_starts()
    {
        using var leader = new LogFixture(KeyedLog.Config);
        using var follower = new LogFixture(KeyedLog.Config);
        foreach ((int epoch, string key) in new[] { (0, "b"), (0, "a"), (1, "a"), (1, "a"), (2, "a"), (2, "a") })
        {
            leader.Append(KeyedLog.BatchOf(RecordBatchOptions.Default, Batch.Time, (key, "1")), epoch);
        }

        Assert.True(leader.Log.RollAndCompact(leader.Now));
        (_, var memory, int length) = leader.Log.ReadToMemory(0, int.MaxValue, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            Assert.Equal(ErrorCode.None, follower.Log.AppendAsFollower(memory!.Memory[..length]).ErrorCode);
        }

        Assert.Equal([(0, "b", "1"), (5, "a", "1")], leader.Log.Committed());
        Assert.Equal([new(0, 0), new(1, 2), new(2, 4)], follower.Log.Epochs.Entries);
    }

    [Fact]
    public void Deletion_is_told_for_as_long_as_delete_retention_says_and_then_forgotten()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Put(Batch.Time, ("a", "1"), ("b", "1"));
        log.Put(Batch.Time, ("a", null));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal([(1, "b", "1"), (2, "a", null)], log.Committed());

        fixture.Clock.Advance(TimeSpan.FromMinutes(59));
        log.Put(fixture.Now, ("c", "1"));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal([(1, "b", "1"), (2, "a", null), (3, "c", "1")], log.Committed());
        Assert.Equal(Batch.Time, log.FetchOffsetByTimestamp(Batch.Time).Timestamp);

        fixture.Clock.Advance(TimeSpan.FromMinutes(1));
        log.Put(fixture.Now, ("d", "1"));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal([(1, "b", "1"), (3, "c", "1"), (4, "d", "1")], log.Committed());
    }

    [Fact]
    public void Aborted_records_go_first_and_their_marker_when_nobody_can_need_it()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Put(Batch.Time, ("a", "1"));
        log.Add(Transactional(0, ("a", "aborted"), ("b", "aborted")));
        log.Add(Batch.Marker(commit: false, Producer, 0), AppendOrigin.Coordinator);
        log.Add(Transactional(2, ("b", "1")));
        log.Add(Batch.Marker(commit: true, Producer, 0), AppendOrigin.Coordinator);
        Assert.Equal([(0, "a", "1"), (4, "b", "1")], log.Committed());

        List<long> offsets = [];
        for (int round = 0; round < 4; round++)
        {
            Assert.True(log.RollAndCompact(fixture.Now));
            Assert.Equal([(0, "a", "1"), (4, "b", "1")], log.Committed().Where(static record => record.Key != "tick"));
            offsets.Add(BatchOffsets(log).Count(static offset => offset < 6));
            fixture.Clock.Advance(TimeSpan.FromHours(2));
            log.Put(fixture.Now, ("tick", "1"));
        }

        // The aborted batch; then, from the second compaction on, the abort marker may go, and does after delete.retention.ms.
        Assert.Equal([4, 4, 3, 3], offsets);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Producer_goes_on_with_its_sequence_although_all_its_records_are_replaced(bool killed)
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Add(Idempotent(0, ("a", "1"), ("b", "1")));
        log.Add(Idempotent(2, ("a", "2")));
        log.Put(Batch.Time, ("a", "3"), ("b", "3"));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal([(3, "a", "3"), (4, "b", "3")], log.Committed());

        log = killed ? fixture.OpenAfterKill(recoveryPoint: 0, damage: DeleteSnapshots) : fixture.ReopenAfterCleanStop();

        Assert.Equal(2, log.ActiveProducers().Single().LastSequence);
        Assert.True(log.AppendAsLeader(Idempotent(2, ("a", "2")), 0).IsDuplicate);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, log.AppendAsLeader(Idempotent(4, ("a", "4")), 0).ErrorCode);
        Assert.Equal(5, log.Add(Idempotent(3, ("a", "4"))).BaseOffset);
        log.CloseHandles();
    }

    [Fact]
    public void Small_segments_become_one_and_readers_keep_the_old_ones_for_a_while()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        for (int i = 0; i < 60; i++)
        {
            log.Put(Batch.Time + i, ($"k{i % 3}", $"{i}"));
        }

        int before = log.SegmentCount;
        using FileRecords read = log.Read(0, 1 << 20, true, long.MaxValue).Records!;
        byte[] old = new byte[read.Length];
        read.Read(0, old);
        Assert.True(log.RollAndCompact(fixture.Now));
        log.Put(Batch.Time + 60, ("k9", "60"));
        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.InRange(before, 6, 20);
        Assert.Equal(2, log.SegmentCount);
        Assert.Equal([(57, "k0", "57"), (58, "k1", "58"), (59, "k2", "59"), (60, "k9", "60")], log.Committed());
        byte[] again = new byte[read.Length];
        Assert.Equal(old.Length, read.Read(0, again));
        Assert.Equal(old, again);
        Assert.Null(log.AbortedTransactions(0, read));

        // Some versions of Windows list a deleted file until it is closed.
        read.Dispose();
        Assert.Contains(fixture.Files(), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
        log.DeleteDueFiles(fixture.Now + KeyedLog.Config.FileDeleteDelayMs);
        Assert.Equal(2, fixture.Files().Count(static name => name.Contains(".log", StringComparison.Ordinal)));
        Assert.DoesNotContain(fixture.Files(), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
    }

    [Fact]
    public void What_is_open_young_or_active_is_not_touched()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { MinCompactionLagMs = 1000 });
        PartitionLog log = fixture.Log;
        log.Put(Batch.Time, ("a", "1"), ("a", "2"));
        Assert.False(log.RollAndCompact(fixture.Now + 999));
        Assert.True(log.RollAndCompact(fixture.Now + 1000));
        Assert.Equal([(1, "a", "2")], log.Committed());

        log.Add(Transactional(0, ("b", "1"), ("b", "2")));
        Assert.False(log.RollAndCompact(fixture.Now + 5000));
        log.Add(Batch.Marker(commit: true, Producer, 0), AppendOrigin.Coordinator);
        Assert.Equal(4, log.Dirty(fixture.Now + 5000)!.Value.End);
        Assert.True(log.RollAndCompact(fixture.Now + 5000));
        Assert.Equal([(1, "a", "2"), (3, "b", "2")], log.Committed());
    }

    [Fact]
    public void Dirty_share_and_age_say_when()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { MinCleanableDirtyRatio = 0.5, MaxCompactionLagMs = 10_000 });
        PartitionLog log = fixture.Log;
        for (int i = 0; i < 10; i++)
        {
            log.Put(Batch.Time, ($"k{i}", "1"));
        }

        Assert.True(log.RollAndCompact(fixture.Now));
        log.Put(Batch.Time, ("k0", "2"));
        Assert.False(log.RollAndCompact(fixture.Now + 10_000));
        Assert.True(log.RollAndCompact(fixture.Now + 10_001));
        Assert.Equal(10, log.Committed().Count);

        log.UpdateConfig(KeyedLog.Config with { CleanupPolicy = CleanupPolicy.Delete });
        log.Put(Batch.Time, ("k0", "3"));
        Assert.False(log.RollAndCompact(fixture.Now + 20_000));
    }

    [Fact]
    public void Table_of_keys_that_is_too_small_takes_several_rounds()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { SegmentBytes = 100_000 });
        PartitionLog log = fixture.Log;
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < 3000; i += 100)
            {
                log.Put(Batch.Time, [.. Enumerable.Range(i, 100).Select(key => ($"k{key}", (string?)$"{round}"))]);
            }
        }

        var small = new CompactionOptions { KeyTableBytes = 1 };
        int runs = 0;
        while (log.RollAndCompact(fixture.Now, small))
        {
            runs++;
        }

        Assert.InRange(runs, 5, 10);
        Assert.Equal(Enumerable.Range(0, 3000).Select(static key => (3000L + key, $"k{key}", (string?)"1")), log.Committed());
    }

    [Theory]
    [InlineData(0, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.Gzip)]
    public void Messages_of_old_formats_are_compacted_too(sbyte magic, CompressionCodec codec)
    {
        byte[] old = LegacyConverter.DownConvert(
            KeyedLog.BatchOf(new RecordBatchOptions { Codec = codec }, Batch.Time, ("a", "1"), ("b", "1"), ("a", "2"), ("c", "1")), magic, 0, 1 << 20);
        using var fixture = new LogFixture(KeyedLog.Config);
        fixture.Log.CloseHandles();
        SharedFile.WriteAllBytes(Path.Combine(fixture.Path, "00000000000000000000.log"), old);
        PartitionLog log = fixture.Open(clean: false);
        log.Put(Batch.Time, ("b", "2"));

        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.Equal([(2, "a", "2"), (3, "c", "1"), (4, "b", "2")], log.Committed());
        log.CloseHandles();
    }

    [Fact]
    public void Damaged_log_is_left_as_it_is_and_named()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Put(Batch.Time, ("a", "1"));
        long position = log.Size;
        log.Put(Batch.Time, ("a", "2"));
        log.Roll();
        string file = Path.Combine(fixture.Path, "00000000000000000000.log");
        byte[] bytes = SharedFile.ReadAllBytes(file);
        bytes[^3] ^= 1;
        using (var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            stream.Write(bytes);
        }

        Assert.False(log.RollAndCompact(fixture.Now));

        Assert.Null(log.Dirty(fixture.Now));
        Assert.False(log.IsFailed);
        Assert.Equal(bytes, SharedFile.ReadAllBytes(file));
        Assert.DoesNotContain(fixture.Files(), static name => name.EndsWith(".cleaned", StringComparison.Ordinal));
        Assert.Contains(fixture.Lines.Texts, line => line.Contains($"position {position}", StringComparison.Ordinal) && line.Contains(file, StringComparison.Ordinal));
    }

    /// <summary>Each happens in the middle of a compaction, while it reads.</summary>
    [Fact]
    public void Log_that_changes_meanwhile_is_compacted_another_time()
    {
        Action<PartitionLog>[] changes =
        [
            static log => log.TruncateTo(25),
            static log => log.TruncateFullyAndStartAt(100),
            static log => log.CloseHandles(),
        ];
        foreach (Action<PartitionLog> change in changes)
        {
            using var fixture = new LogFixture(KeyedLog.Config);
            PartitionLog log = fixture.Log;
            for (int i = 0; i < 40; i++)
            {
                log.Put(Batch.Time, ($"k{i % 7}", $"{i}"));
            }

            int calls = 0;
            var options = new CompactionOptions
            {
                OnBytes = (_, stopped) =>
                {
                    if (calls++ == 10)
                    {
                        // From another thread, as in a broker. A close does not return before the compaction does, but stops it first.
                        IAsyncResult changing = Task.Run(() => change(log), CancellationToken.None);
                        WaitHandle.WaitAny([changing.AsyncWaitHandle, stopped.WaitHandle], TimeSpan.FromMinutes(1));
                    }
                },
            };

            Assert.False(log.RollAndCompact(fixture.Now, options));
            Assert.Equal(0, log.CleanedUpTo);
            Assert.DoesNotContain(fixture.Files(), static name => name.EndsWith(".cleaned", StringComparison.Ordinal) || name.EndsWith(".swap", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Manager_compacts_the_dirtiest_first_and_remembers_it()
    {
        using var directory = new TemporaryDirectory();
        LogFixture fixture = new();
        using (fixture)
        {
            LogManagerOptions options = new() { LogDirectories = [directory.Path], Context = fixture.Context, ConfigOf = static _ => KeyedLog.Config };
            using (LogManager manager = LogManager.Open(options))
            {
                foreach ((string topic, int rounds) in new[] { ("less", 1), ("more", 3) })
                {
                    PartitionLog log = manager.GetOrCreate(new TopicPartition(topic, 0), Guid.Empty, KeyedLog.Config);
                    log.Put(Batch.Time, ("a", "1"));
                    log.RollAndCompact(fixture.Now);
                    for (int i = 0; i < rounds; i++)
                    {
                        log.Put(Batch.Time, ("a", $"{i}"));
                    }

                    log.Roll();
                }

                Assert.True(manager.CompactNext(CompactionOptions.Default));
                Assert.Equal((1, 4), (manager.Get(new TopicPartition("less", 0))!.CleanedUpTo, manager.Get(new TopicPartition("more", 0))!.CleanedUpTo));
                Assert.True(manager.CompactNext(CompactionOptions.Default));
                Assert.False(manager.CompactNext(CompactionOptions.Default));
                Assert.Equal("0\n2\nless 0 2\nmore 0 4\n", string.Join('\n', File.ReadAllLines(directory.Combine("cleaner-offset-checkpoint")).Order(StringComparer.Ordinal)) + "\n");
                manager.Shutdown(1);
            }

            using LogManager next = LogManager.Open(options);
            Assert.Equal(4, next.Get(new TopicPartition("more", 0))!.CleanedUpTo);
            next.Delete(new TopicPartition("more", 0));
            Assert.Equal(0, next.GetOrCreate(new TopicPartition("more", 0), Guid.Empty, KeyedLog.Config).CleanedUpTo);
            next.Tick(fixture.Now);
            Assert.DoesNotContain("more 0 4", File.ReadAllText(directory.Combine("cleaner-offset-checkpoint")));
        }
    }

    private static byte[] Idempotent(int sequence, params (string Key, string? Value)[] records) =>
        KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = sequence }, Batch.Time, records);

    private static byte[] Transactional(int sequence, params (string Key, string? Value)[] records) => Transactional(sequence, Producer, records);

    private static byte[] Transactional(int sequence, long id, params (string Key, string? Value)[] records) =>
        KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = id, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = true }, Batch.Time, records);

    private static void DeleteSnapshots(string directory)
    {
        foreach (string file in Directory.GetFiles(directory, "*.snapshot"))
        {
            File.Delete(file);
        }
    }

    private static List<long> BatchOffsets(PartitionLog log)
    {
        var offsets = new List<long>();
        for (long offset = log.LogStartOffset; log.ReadToMemory(offset, 1 << 20, true, long.MaxValue) is { Memory: { } memory, Length: > 0 and var length };)
        {
            using (memory)
            {
                for (ReadOnlyMemory<byte> bytes = memory.Memory[..length]; !bytes.IsEmpty; bytes = bytes[new RecordBatchHeader(bytes.Span).SizeInBytes..])
                {
                    offsets.Add(new RecordBatchHeader(bytes.Span).BaseOffset);
                    offset = new RecordBatchHeader(bytes.Span).NextOffset;
                }
            }
        }

        return offsets;
    }
}
