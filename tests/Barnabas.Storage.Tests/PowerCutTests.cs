using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>
/// Lives of a log (producers, flushes, rolls, retention, deleted records, new leaders, checkpoints, clean stops) in which the power fails again and again: what
/// was flushed is there at the next start, and of the rest a beginning without holes.
/// </summary>
public sealed class PowerCutTests
{
    private const int Producers = 3;
    private const int CutsInALife = 6;

    private static readonly LogConfig Config = new() { SegmentBytes = 700, IndexIntervalBytes = 100, RetentionBytes = 2500, FileDeleteDelayMs = 60_000 };

    /// <summary>They found what only one life in thousands finds.</summary>
    private static readonly int[] RareSeeds = [797, 1686, 2549];

    /// <summary>The same for lives in which the log learns its cleanup policy after the load.</summary>
    private static readonly int[] RareSeedsWithLatePolicy = [212, 2976, 5652, 7410, 8496, 14250, 16408];

    private static int Lives => Tier.Choose(25, 100, 20_000);

    [Fact]
    public void Power_cut_at_any_moment_keeps_what_was_flushed_and_a_beginning_of_the_rest()
    {
        Parallel.ForEach(Enumerable.Range(0, Lives).Union(RareSeeds).Union(RareSeedsWithLatePolicy), new ParallelOptions { MaxDegreeOfParallelism = 2 }, static seed =>
        {
            try
            {
                new Life(seed).Run();
            }
            catch (Exception exception)
            {
                Assert.Fail($"Life {seed}: {exception}");
            }
        });
    }

    [Fact]
    public void Flushed_segment_is_recovered_until_its_indexes_are_durable_too()
    {
        var background = new Queue<Action>();
        PartitionLog log = PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new TopicPartition("topic", 0),
            Directory = "/data/topic-0",
            Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = new PowerCutDisk(TimeProvider.System), Background = background.Enqueue },
        });
        for (int segment = 0; segment < 2; segment++)
        {
            log.AppendAsLeader(Batch.Of(2), 0);
            Assert.Equal((ErrorCode.None, ErrorCode.None), (log.Flush(), log.Roll()));
        }

        Assert.Equal((4, 3), (log.RecoveryPoint, log.Flusher.RecoveryStart));
        background.Dequeue()();
        Assert.Equal((4, 4), (log.RecoveryPoint, log.Flusher.RecoveryStart));
    }

    [Fact]
    public void Recovery_point_from_before_a_truncation_does_not_vouch_for_the_records_after_it()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            PartitionLog log = Open(disk, recoveryPoint: 0);
            log.AppendAsLeader(Batch.Of(2), 0);
            log.AppendAsLeader(Batch.Of(8), 0);
            Assert.Equal(ErrorCode.None, log.Flush());
            long checkpoint = log.Flusher.RecoveryStart;
            Assert.Equal(ErrorCode.None, log.TruncateTo(2));
            log.AppendAsLeader(Batch.Of(3), 1);
            Assert.Equal(ErrorCode.None, log.Roll());
            log.AppendAsLeader(Batch.Of(1), 1);

            log = Open(disk.AfterPowerCut(new Random(seed)), checkpoint);

            Assert.Equal(Enumerable.Range(0, (int)log.LogEndOffset), LogFixture.ReadAll(log).Select(static record => (int)record.Offset));
        }

        static PartitionLog Open(PowerCutDisk disk, long recoveryPoint) => PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new TopicPartition("topic", 0),
            Directory = "/data/topic-0",
            Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static _ => { } },
            RecoveryPoint = recoveryPoint,
        });
    }

    [Fact]
    public void Flush_keeps_the_producers_of_a_log_that_retention_has_emptied()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            log.AppendAsLeader(Batch.Of(2, producerId: 7, epoch: 0, sequence: 0), 0);
            log.Flush();
            log.UpdateHighWatermark(2);
            Assert.Equal(1, log.DeleteOldSegments(long.MaxValue / 2));
            Assert.Equal(ErrorCode.None, log.Flush());

            Assert.Single(Open(disk.AfterPowerCut(new Random(seed))).ActiveProducers());
        }

        static PartitionLog Open(PowerCutDisk disk) => PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new TopicPartition("topic", 0),
            Directory = "/topic-0",
            Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static _ => { } },
        });
    }

    [Fact]
    public void Compacted_log_gets_no_hole_that_would_pass_for_compaction()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            for (int segment = 0; segment < 3; segment++)
            {
                log.AppendAsLeader(Batch.Of(2), 0);
                Assert.Equal(ErrorCode.None, log.Roll());
            }

            log = Open(disk.AfterPowerCut(new Random(seed)));

            Assert.Equal(Enumerable.Range(0, (int)log.LogEndOffset), LogFixture.ReadAll(log).Select(static record => (int)record.Offset));
            Assert.Equal(0, log.LogStartOffset);
        }

        static PartitionLog Open(PowerCutDisk disk) => PartitionLog.Open(new PartitionLogOptions
        {
            TopicPartition = new TopicPartition("topic", 0),
            Directory = "/topic-0",
            Config = new LogConfig { CleanupPolicy = CleanupPolicy.Compact },
            Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static _ => { } },
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_log_gets_no_hole(bool isCheckpointRefused)
    {
        var partition = new TopicPartition("topic", 0);
        var topicId = Guid.NewGuid();
        for (int seed = 0; seed < 40; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            using LogManager manager = OpenManager(new FaultyDisk(disk) { Using = isCheckpointRefused ? FaultyDisk.RefuseCheckpoints : null });
            PartitionLog log = manager.GetOrCreate(partition, topicId, Config);
            for (int segment = 0; segment < 3; segment++)
            {
                log.AppendAsLeader(Batch.Of(2), 0);
                Assert.Equal(ErrorCode.None, log.Roll());
            }

            using LogManager next = OpenManager(disk.AfterPowerCut(new Random(seed)));
            log = next.GetOrCreate(partition, topicId, Config);

            Assert.Equal(Enumerable.Range(0, (int)log.LogEndOffset), LogFixture.ReadAll(log).Select(static record => (int)record.Offset));
        }
    }

    [Fact]
    public void Truncated_records_do_not_return()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            log.AppendAsLeader(Batch.Of(2), 0);
            log.AppendAsLeader(Batch.Of(8), 0);
            Assert.Equal((ErrorCode.None, ErrorCode.None), (log.Flush(), log.TruncateTo(2)));

            Assert.Equal(2, Open(disk.AfterPowerCut(new Random(seed))).LogEndOffset);
        }
    }

    [Fact]
    public void Zeros_that_recovery_has_cut_from_an_empty_log_do_not_return_after_a_clean_stop()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            // The last power loss has kept the length of the segment, but none of its pages.
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            using (var segment = disk.Open("/topic-0/00000000000000000000.log", create: true))
            {
                segment.SetLength(400);
                segment.Flush();
            }

            disk.Open("/topic-0/00000000000000000000.index", create: true).Dispose();
            disk.SyncDirectory("/topic-0");
            disk.SyncDirectory("/");
            Open(disk).Close();

            Assert.Equal(0, disk.AfterPowerCut(new Random(seed)).FileLength("/topic-0/00000000000000000000.log"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Truncation_without_room_for_its_note_changes_nothing(bool startsOver)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            log.AppendAsLeader(Batch.Of(2), 0);
            log.Roll();
            log.AppendAsLeader(Batch.Of(4), 1);
            log.Roll();
            log.AppendAsLeader(Batch.Of(4), 1);
            Assert.Equal(ErrorCode.None, log.Flush());

            disk.IsFull = true;
            Assert.Equal(ErrorCode.KafkaStorageError, startsOver ? log.TruncateFullyAndStartAt(20) : log.TruncateTo(2));

            Assert.Equal((10, 10), (log.LogEndOffset, Open(disk.AfterPowerCut(new Random(seed))).LogEndOffset));
        }
    }

    [Fact]
    public void Power_cut_during_a_truncation_leaves_no_hole()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            for (int batch = 0; batch < 6; batch++)
            {
                log.AppendAsLeader(Batch.Of(1), 0);
                Assert.Equal(ErrorCode.None, batch % 2 == 1 ? log.Roll() : ErrorCode.None);
            }

            Assert.Equal(ErrorCode.None, log.Flush());
            disk.ChangesLeft = 1 + (seed % 20);
            log.TruncateTo(1);

            log = Open(disk.AfterPowerCut(new Random(seed)));
            Assert.Equal(Enumerable.Range(0, (int)log.LogEndOffset), LogFixture.ReadAll(log).Select(static record => (int)record.Offset));
        }
    }

    [Fact]
    public void Deleted_records_do_not_return_with_their_segment()
    {
        var partition = new TopicPartition("topic", 0);
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            using LogManager manager = OpenManager(disk);
            PartitionLog log = manager.GetOrCreate(partition, Guid.NewGuid(), Config);
            log.AppendAsLeader(Batch.Of(2), 0);
            log.Roll();
            log.AppendAsLeader(Batch.Of(2), 0);
            log.UpdateHighWatermark(4);
            Assert.Equal((ErrorCode.None, ErrorCode.None, 1), (log.Flush(), log.DeleteRecords(2), log.DeleteOldSegments(Batch.Time)));
            manager.CheckpointLogStartOffsets();

            using LogManager next = OpenManager(disk.AfterPowerCut(new Random(seed)));

            Assert.Equal(2, next.Get(partition)!.LogStartOffset);
        }
    }

    [Fact]
    public void Records_that_were_never_flushed_do_not_outlive_their_topic_id()
    {
        var topicId = new Guid("c0ffee00-0000-0000-0000-000000000002");
        int survivals = 0;
        for (int seed = 0; seed < 100; seed++)
        {
            var disk = new PowerCutDisk(TimeProvider.System);
            disk.CreateDirectory("/topic-0");
            disk.SyncDirectory("/");
            PartitionLog log = Open(disk);
            log.AssignTopicId(topicId);
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(2), 0).ErrorCode);

            log = Open(disk.AfterPowerCut(new Random(seed)));

            if (log.LogEndOffset > 0)
            {
                Assert.Equal(topicId, log.TopicId);
                survivals++;
            }
        }

        Assert.NotEqual(0, survivals);
    }

    private static LogManager OpenManager(IDisk disk) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = ["/data/logs"],
        Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static _ => { } },
        RecoveryThreadsPerDirectory = 1,
    });

    private static PartitionLog Open(PowerCutDisk disk) => PartitionLog.Open(new PartitionLogOptions
    {
        TopicPartition = new TopicPartition("topic", 0),
        Directory = "/topic-0",
        Context = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static _ => { } },
    });

    private sealed class Life(int seed)
    {
        private static readonly TopicPartition Partition = new("topic", 0);
        private static readonly Guid TopicId = new("c0ffee00-0000-0000-0000-000000000001");

        private readonly Random _random = new(seed);
        private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        private readonly Queue<Action> _background = new();

        /// <summary>What was appended, by offset; null where the log has skipped offsets.</summary>
        private readonly List<Entry?> _appended = [];

        private long _flushed;
        private long _start;
        private int _epoch;
        private int _serial;

        public void Run()
        {
            var disk = new PowerCutDisk(_clock);

            using (LogManager first = Open(disk))
            {
                PartitionLog log = first.GetOrCreate(Partition, TopicId, Config);
                Append(log, disk);
                Append(log, disk);

                // The other lives begin with a log that is in no checkpoint yet.
                if (seed % 7 != 2)
                {
                    log.Flush();
                    first.CheckpointRecoveryPoints();
                }
            }

            for (int cut = 0; cut < CutsInALife; cut++)
            {
                disk.ChangesLeft = 1 + _random.Next(_random.Next(2) == 0 ? 30 : 400);
                try
                {
                    while (!disk.IsOff)
                    {
                        using LogManager manager = Open(disk);
                        PartitionLog log = manager.GetOrCreate(Partition, TopicId, Config);
                        Check(log, disk);
                        Live(manager, log, disk);
                    }
                }
                catch (IOException) when (disk.IsOff)
                {
                    // Within the start, or in the making of the log.
                }

                disk = disk.AfterPowerCut(_random);
            }

            using LogManager last = Open(disk);
            Check(last.GetOrCreate(Partition, TopicId, Config), disk);
        }

        private LogManager Open(PowerCutDisk disk)
        {
            _background.Clear();
            var manager = LogManager.Open(new LogManagerOptions
            {
                LogDirectories = ["/data/logs"],
                Context = new StorageContext(_clock, new Random(seed))
                {
                    Disk = seed % 5 == 3 ? new WindowsDisk(disk) { Scanner = new(seed), Time = _clock } : disk,
                    Background = _background.Enqueue,
                },

                // A broker learns only after the load that the topic is not compacted.
                ConfigOf = _ => seed % 2 == 0 && !RareSeeds.Contains(seed) ? Config with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete } : Config,
                RecoveryThreadsPerDirectory = 1,
            });

            // Records must not be taken for those of another topic that has the name now.
            Assert.True(_flushed == 0 || disk.IsOff || manager.Get(Partition)?.TopicId == TopicId, "The log has lost its topic id.");
            return manager;
        }

        /// <summary>Until the power fails, the process is killed, or it stops.</summary>
        private void Live(LogManager manager, PartitionLog log, PowerCutDisk disk)
        {
            log.UpdateHighWatermark(log.LogEndOffset);
            for (bool runs = true; runs && !disk.IsOff;)
            {
                switch (_random.Next(100))
                {
                    case < 70:
                        Append(log, disk);
                        break;
                    case < 80:
                        _background.TryDequeue(out Action? work);
                        work?.Invoke();
                        break;
                    case < 84:
                        log.Flush();
                        break;
                    case < 89:
                        _clock.Advance(TimeSpan.FromMinutes(_random.Next(1, 7)));
                        manager.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds());
                        break;
                    case < 92:
                        // The deletion may count although the power fails before the call returns.
                        long before = _random.NextInt64(log.LogStartOffset, log.LogEndOffset + 1);
                        _start = Math.Max(_start, before);
                        log.DeleteRecords(before);
                        break;
                    case < 95:
                        log.BeginLeaderEpoch(++_epoch);
                        break;
                    case < 97:
                        log.Roll();
                        break;
                    case 97:
                        runs = false;
                        break;
                    default:
                        manager.Shutdown(1);
                        runs = false;
                        break;
                }

                _flushed = Math.Max(_flushed, log.RecoveryPoint);
                _start = Math.Max(_start, log.LogStartOffset);
            }
        }

        private void Append(PartitionLog log, PowerCutDisk disk)
        {
            int producer = _random.Next(Producers);
            int sequence = SequenceOf(producer) + 1;
            int records = _random.Next(1, 4);
            long offset = log.LogEndOffset;
            byte[] batch = Batch.Of(records, TimeOf(_serial), producerId: producer, epoch: 0, sequence: sequence, valueSize: _random.Next(60), prefix: $"{_serial}-");
            for (int i = 0; i < records; i++)
            {
                _appended.Add(new Entry($"{_serial}-{i}", TimeOf(_serial) + i, _epoch, producer, sequence + i));
            }

            _serial++;
            AppendResult result = log.AppendAsLeader(batch, _epoch);
            Assert.True(result.ErrorCode == ErrorCode.None || disk.IsOff, $"{result.ErrorCode} {result.ErrorMessage}");
            if (result.ErrorCode == ErrorCode.None)
            {
                Assert.Equal(offset, result.BaseOffset);
                log.UpdateHighWatermark(log.LogEndOffset);
            }
        }

        private static long TimeOf(int serial) => Batch.Time + (serial * 10L);

        private void Check(PartitionLog log, PowerCutDisk disk)
        {
            int changesLeft = disk.ChangesLeft;
            disk.ChangesLeft = int.MaxValue;
            CheckRecords(log);
            CheckProducers(log);
            disk.ChangesLeft = changesLeft;
        }

        private void CheckRecords(PartitionLog log)
        {
            (long start, long end) = (log.LogStartOffset, log.LogEndOffset);
            Assert.True(end >= _flushed, $"The log ends at {end}, but {_flushed} was flushed.");
            Assert.True(start <= _start, $"The log starts at {start}, but was never told to start behind {_start}.");
            _appended.AddRange(Enumerable.Repeat<Entry?>(null, (int)Math.Max(end - _appended.Count, 0)));
            _appended.RemoveRange((int)end, _appended.Count - (int)end);
            Assert.Equal(_appended.Index().Skip((int)start).Select(static entry => ((long)entry.Index, entry.Item!.Value)), LogFixture.ReadAll(log));
            for (long offset = start; offset < end; offset++)
            {
                Entry entry = _appended[(int)offset]!;
                (_, var memory, int length) = log.ReadToMemory(offset, 1, minOneMessage: true, end);
                using (memory!)
                {
                    var header = new RecordBatchHeader(memory!.Memory.Span[..length]);
                    Assert.InRange(offset, header.BaseOffset, header.LastOffset);
                }

                Assert.Equal(offset, log.FetchOffsetByTimestamp(entry.Timestamp).Offset);

                // Where records that were deleted are back, their epochs need not be.
                Assert.True(offset < _start || log.Epochs.EpochOf(offset) == entry.Epoch, $"Offset {offset} has epoch {log.Epochs.EpochOf(offset)}, not {entry.Epoch}.");
            }
        }

        private void CheckProducers(PartitionLog log)
        {
            Dictionary<long, int> known = log.ActiveProducers().ToDictionary(static producer => producer.ProducerId, static producer => producer.LastSequence);
            foreach ((long producer, int sequence) in known)
            {
                Assert.Equal((producer, SequenceOf(producer)), (producer, sequence));
            }

            Assert.All(_appended.Skip((int)log.LogStartOffset), entry => Assert.Contains(entry!.Producer, known.Keys));
        }

        /// <summary>The last one of a producer; -1 where there is none.</summary>
        private int SequenceOf(long producer) => _appended.FindLast(entry => entry?.Producer == producer)?.Sequence ?? -1;

        private sealed record Entry(string Value, long Timestamp, int Epoch, long Producer, int Sequence);
    }
}
