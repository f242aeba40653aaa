using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>
/// A life of two logs (appends, rolls, retention, deleted records, checkpoints, a topic deleted and made anew, a move to the other disk and back, a clean stop) that ends after each
/// change of a file in turn: whatever was acknowledged before is there at the next start.
/// </summary>
public sealed class KillPointTests
{
    private const int MoreThanALife = 100_000;

    private static readonly LogConfig Config = new() { SegmentBytes = 400, IndexIntervalBytes = 0, RetentionBytes = 1500, FileDeleteDelayMs = 0 };
    private static readonly TopicPartition Stable = new("stable", 0);
    private static readonly TopicPartition Reborn = new("reborn", 0);

    [Fact]
    public void Killed_between_any_two_changes_of_files_nothing_acknowledged_is_lost()
    {
        int changes = MoreThanALife - new Life(MoreThanALife).ChangesLeft;
        Assert.InRange(changes, 100, 2000);
        int step = Tier.Choose(11, 1, 1);
        Parallel.For(0, changes / step, new ParallelOptions { MaxDegreeOfParallelism = 4 }, kill => new Life(kill * step).Dispose());
    }

    /// <summary>Lived and checked when it is made.</summary>
    private sealed class Life : IDisposable
    {
        private readonly TemporaryDirectory _root = new();
        private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        private readonly Dictionary<TopicPartition, Acknowledged> _acknowledged = [];
        private readonly FaultyDisk _disk;

        public Life(int killAfter)
        {
            _disk = new FaultyDisk { ChangesLeft = killAfter, KeepsPower = true };
            try
            {
                using LogManager manager = Open();
                Live(manager);
            }
            catch (IOException) when (_disk.ChangesLeft <= 0)
            {
                // Killed within the start, or in the making of a log.
            }

            ChangesLeft = _disk.ChangesLeft;
            _disk.ChangesLeft = int.MaxValue;
            using LogManager next = Open();
            foreach ((TopicPartition partition, Acknowledged acknowledged) in _acknowledged)
            {
                Check(next.Get(partition), acknowledged, $"{partition}, killed after {killAfter} changes");
            }
        }

        public int ChangesLeft { get; }

        public void Dispose() => _root.Dispose();

        private LogManager Open() => LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [_root.Combine("a"), _root.Combine("b")],
            Context = new StorageContext(_clock, new Random(7)) { Disk = _disk, Background = static work => work() },
            ConfigOf = static _ => Config,
        });

        private void Live(LogManager manager)
        {
            for (int round = 0; round < 4; round++)
            {
                Append(manager, Stable, 4);
                Append(manager, Reborn, 2);
                if (round == 1)
                {
                    Append(manager, Reborn, 8);
                    Move(manager, Reborn, static log => log.DeleteRecords(log.LogEndOffset - 1));
                }

                if (round % 2 == 1)
                {
                    ToOtherDirectory(manager, Stable);
                }

                _clock.Advance(TimeSpan.FromMinutes(6));
                Move(manager, Stable, _ => manager.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds()));
                if (round == 2)
                {
                    _acknowledged.Remove(Reborn);
                    manager.Delete(Reborn);
                }
            }

            manager.Shutdown(1);
        }

        private void Append(LogManager manager, TopicPartition partition, int batches)
        {
            PartitionLog log = manager.GetOrCreate(partition, Guid.Empty, Config);
            if (!_acknowledged.TryGetValue(partition, out Acknowledged? acknowledged))
            {
                _acknowledged.Add(partition, acknowledged = new Acknowledged());
            }

            for (int i = 0; i < batches; i++)
            {
                AppendResult result = log.AppendAsLeader(BatchOf(acknowledged.Count), 0);
                if (result.ErrorCode == ErrorCode.None)
                {
                    Assert.Equal(acknowledged.Count, result.BaseOffset);
                    acknowledged.Count++;
                    log.UpdateHighWatermark(log.LogEndOffset);
                }
            }
        }

        private void ToOtherDirectory(LogManager manager, TopicPartition partition)
        {
            PartitionLog original = manager.Get(partition)!;
            PartitionLog copy = manager.Moving.Begin(original, manager.Directories.First(directory => directory != manager.DirectoryOf(original)));
            LogCopy.Next(original, copy, 200);
            Append(manager, partition, 1);
            (_, bool isDone) = manager.Moving.TryFinish(original, copy, static () => { });
            Assert.True(isDone || _disk.ChangesLeft <= 0);
        }

        /// <summary>Does what may move the start of logs: what they have before it may be lost from then on.</summary>
        private void Move(LogManager manager, TopicPartition partition, Action<PartitionLog> action)
        {
            if (manager.Get(partition) is { } log)
            {
                action(log);
            }

            foreach ((TopicPartition known, Acknowledged acknowledged) in _acknowledged)
            {
                acknowledged.Start = Math.Max(acknowledged.Start, manager.Get(known)?.LogStartOffset ?? acknowledged.Count);
            }
        }

        private static void Check(PartitionLog? log, Acknowledged acknowledged, string when)
        {
            if (log is null)
            {
                Assert.True(acknowledged.Count == 0, $"There is no log of {when}.");
                return;
            }

            Assert.True(log.LogEndOffset >= acknowledged.Count, $"{log.LogEndOffset} records of {acknowledged.Count} of {when}.");
            Assert.True(log.LogStartOffset <= acknowledged.Start, $"The log starts at {log.LogStartOffset}, not {acknowledged.Start}, of {when}.");
            List<(long Offset, string Value)> records = LogFixture.ReadAll(log);
            Assert.Equal(Enumerable.Range((int)log.LogStartOffset, (int)(log.LogEndOffset - log.LogStartOffset)).Select(static offset => ((long)offset, $"r{offset}-0")), records);

            // The producer goes on where it was, and is not taken for another when it repeats itself.
            if (acknowledged.Count > 0)
            {
                Assert.True(log.AppendAsLeader(BatchOf((int)log.LogEndOffset - 1), 0).IsDuplicate, $"The producer is forgotten, of {when}.");
            }

            Assert.Equal((ErrorCode.None, log.LogEndOffset), (log.AppendAsLeader(BatchOf((int)log.LogEndOffset), 0) is var next ? next.ErrorCode : default, next.BaseOffset));
        }

        private static byte[] BatchOf(int sequence) => Batch.Of(1, Batch.Time + sequence, producerId: 5, epoch: 0, sequence: sequence, valueSize: 20, prefix: $"r{sequence}-");

        private sealed class Acknowledged
        {
            public int Count { get; set; }

            /// <summary>Where the log started last, as far as anybody was told.</summary>
            public long Start { get; set; }
        }
    }
}
