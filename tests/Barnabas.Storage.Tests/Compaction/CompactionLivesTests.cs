using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>
/// Lives of a compacted topic with plain, idempotent and transactional producers, in which compactions, stops and power cuts come at any moment: whoever reads it
/// from its start knows the last value of each key.
/// </summary>
public sealed class CompactionLivesTests
{
    private static int Lives => Tier.Choose(15, 60, 10_000);

    [Fact]
    public void Readers_know_the_last_value_of_each_key_whatever_happens()
    {
        Parallel.For(0, Lives, new ParallelOptions { MaxDegreeOfParallelism = 2 }, static seed =>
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

    private sealed class Life(int seed)
    {
        private const int Steps = 150;
        private const int Keys = 9;

        private readonly Random _random = new(seed);
        private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        private readonly SortedDictionary<string, string> _expected = new(StringComparer.Ordinal);
        private readonly Dictionary<long, (string Key, string? Value)> _written = [];
        private readonly Writer[] _writers = [new(1), new(2), new(3)];
        private readonly LogConfig _config = KeyedLog.Config with { SegmentBytes = 400 + (seed % 5 * 300), FileDeleteDelayMs = seed % 2 * 60_000 };
        private int _serial;

        private long Now => _clock.GetUtcNow().ToUnixTimeMilliseconds();

        public void Run()
        {
            var disk = new PowerCutDisk(_clock);
            PartitionLog log = KeyedLog.Open(disk, _clock, _config);
            for (int step = 0; step < Steps; step++)
            {
                switch (_random.Next(100))
                {
                    case < 40:
                        Write(log, RecordBatchOptions.Default, writer: null);
                        break;
                    case < 65:
                        Write(log, _writers[_random.Next(_writers.Length)]);
                        break;
                    case < 75:
                        End(log, _writers[_random.Next(_writers.Length)]);
                        break;
                    case < 82:
                        _clock.Advance(TimeSpan.FromMinutes(_random.Next(100)));
                        log.DeleteDueFiles(Now);
                        break;
                    case < 84:
                        Assert.Equal(ErrorCode.None, log.Close());
                        log = Reopen(disk, log, cleanedUpTo: log.CleanedUpTo);
                        break;
                    case < 94:
                        log.RollAndCompact(Now);
                        Check(log);
                        break;
                    case < 97:
                        (disk, log) = CutPower(disk, log);
                        Check(log);
                        break;
                    default:
                        (disk, log) = LoseTheEnd(disk, log);
                        Check(log);
                        break;
                }
            }

            Check(log);
        }

        /// <summary>Within a compaction. What was appended is flushed, so all of it must be there.</summary>
        private (PowerCutDisk Disk, PartitionLog Log) CutPower(PowerCutDisk disk, PartitionLog log)
        {
            log.Roll();
            Assert.Equal(ErrorCode.None, log.Flush());
            long cleanedUpTo = log.CleanedUpTo;
            disk.ChangesLeft = 1 + _random.Next(60);
            log.RollAndCompact(Now);
            PowerCutDisk after = disk.AfterPowerCut(_random);
            return (after, Reopen(after, log, _random.Next(2) == 0 ? cleanedUpTo : 0));
        }

        /// <summary>Nothing is flushed but what the log flushes by itself: the records of the active segment may be lost. The producers are known as of what is left.</summary>
        private (PowerCutDisk Disk, PartitionLog Log) LoseTheEnd(PowerCutDisk disk, PartitionLog log)
        {
            log.Roll();
            for (int i = _random.Next(3); i > 0; i--)
            {
                Write(log, _writers[_random.Next(_writers.Length)]);
            }

            long cleanedUpTo = log.CleanedUpTo;
            disk.ChangesLeft = 1 + _random.Next(60);
            if (log.Dirty(Now) is { } dirty)
            {
                log.TryCompact(dirty, CompactionOptions.Default, CancellationToken.None);
            }

            PowerCutDisk after = disk.AfterPowerCut(_random);
            PartitionLog next = KeyedLog.Open(after, _clock, _config, _random.Next(2) == 0 ? log.Flusher.RecoveryStart : 0, cleanedUpTo);
            next.UpdateHighWatermark(next.LogEndOffset);
            foreach (long offset in _written.Keys.Where(offset => offset >= next.LogEndOffset).ToArray())
            {
                _written.Remove(offset);
            }

            foreach (Writer writer in _writers)
            {
                writer.Return(next.LogEndOffset);
                Assert.Equal(writer.Sequence - 1, next.ActiveProducers().SingleOrDefault(producer => producer.ProducerId == writer.Id)?.LastSequence ?? -1);
            }

            return (after, next);
        }

        private PartitionLog Reopen(PowerCutDisk disk, PartitionLog log, long cleanedUpTo)
        {
            PartitionLog next = KeyedLog.Open(disk, _clock, _config, _random.Next(2) == 0 ? log.RecoveryPoint : 0, cleanedUpTo);
            Assert.Equal(log.LogEndOffset, next.LogEndOffset);
            next.UpdateHighWatermark(next.LogEndOffset);
            return next;
        }

        private void Write(PartitionLog log, Writer writer)
        {
            bool transactional = writer.Open.Count > 0 || (writer.Id != 1 && _random.Next(2) == 0);
            Write(log, new RecordBatchOptions { ProducerId = writer.Id, ProducerEpoch = 0, BaseSequence = writer.Sequence, IsTransactional = transactional }, writer);
        }

        private void Write(PartitionLog log, RecordBatchOptions options, Writer? writer)
        {
            (string Key, string? Value)[] records =
            [
                .. Enumerable.Range(0, 1 + _random.Next(4)).Select(_ => ($"k{_random.Next(Keys)}", _random.Next(5) == 0 ? null : $"{_serial++}")),
            ];
            AppendResult result = log.Add(KeyedLog.BatchOf(options with { Codec = _random.Next(3) == 0 ? CompressionCodec.Lz4 : CompressionCodec.None }, Now, records));
            Assert.False(result.IsDuplicate);
            for (int i = 0; i < records.Length; i++)
            {
                _written[result.BaseOffset + i] = records[i];
                (options.IsTransactional ? writer!.Open : null)?.Add(result.BaseOffset + i);
            }

            if (writer is not null)
            {
                writer.Sequence += records.Length;
                writer.Batches.Add((result.LastOffset, writer.Sequence));
            }
        }

        private void End(PartitionLog log, Writer writer)
        {
            if (writer.Open.Count > 0)
            {
                bool commit = _random.Next(2) == 0;
                long marker = log.Add(Batch.Marker(commit, writer.Id, 0, timestamp: Now), AppendOrigin.Coordinator).BaseOffset;
                writer.Ended.Add((marker, [.. writer.Open]));
                writer.Aborted.UnionWith(commit ? [] : writer.Open);
                writer.Open.Clear();
            }
        }

        private void Check(PartitionLog log)
        {
            _expected.Clear();
            HashSet<long> aborted = [.. _writers.SelectMany(static writer => writer.Aborted)];
            foreach ((long offset, (string key, string? value)) in _written.OrderBy(static record => record.Key))
            {
                if (offset >= log.LastStableOffset || aborted.Contains(offset))
                {
                    continue;
                }

                if (value is null)
                {
                    _expected.Remove(key);
                }
                else
                {
                    _expected[key] = value;
                }
            }

            int maxBytes = 1 + _random.Next(1000);
            Assert.Equal(_expected, log.View(maxBytes));
            Assert.All(log.Committed(maxBytes), record => Assert.Equal(_written[record.Offset], (record.Key, record.Value)));
        }

        private sealed class Writer(long id)
        {
            public long Id { get; } = id;

            public int Sequence { get; set; }

            /// <summary>Offsets of the open transaction.</summary>
            public List<long> Open { get; } = [];

            public HashSet<long> Aborted { get; } = [];

            /// <summary>Last offset of each batch, and the sequence after it.</summary>
            public List<(long Offset, int Sequence)> Batches { get; } = [];

            /// <summary>Transactions by the offset of their marker.</summary>
            public List<(long Marker, long[] Records)> Ended { get; } = [];

            /// <summary>To what he had done when the log ended at an offset.</summary>
            public void Return(long end)
            {
                Batches.RemoveAll(batch => batch.Offset >= end);
                Sequence = Batches.Count == 0 ? 0 : Batches[^1].Sequence;
                foreach ((_, long[] records) in Ended.Where(ended => ended.Marker >= end))
                {
                    Open.AddRange(records);
                    Aborted.ExceptWith(records);
                }

                Ended.RemoveAll(ended => ended.Marker >= end);
                Open.RemoveAll(offset => offset >= end);
                Open.Sort();
            }
        }
    }
}
