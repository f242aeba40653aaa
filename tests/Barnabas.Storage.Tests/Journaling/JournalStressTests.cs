using System.Collections.Immutable;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.CrashStates;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>Real threads append, roll and cut while rounds run and files are reused, and the power fails at any moment.</summary>
public sealed class JournalStressTests
{
    private const int Logs = 4;

    private static readonly LogConfig Small = new() { SegmentBytes = 2000, RetentionMs = -1 };

    private readonly SerializedDisk _disk = new(new CrashDisk(DiskState.Empty));
    private readonly LogLines _lines = new();

    /// <summary>For each log, the records that are durable and will never be cut.</summary>
    private readonly ImmutableList<(long, string)>[] _kept = [.. Enumerable.Repeat(ImmutableList<(long, string)>.Empty, Logs)];
    private int _journaled;

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [Slow]
    public async Task No_power_cut_loses_or_replaces_a_durable_record(int overlap)
    {
        using LogManager manager = Open(_disk, overlap);
        PartitionLog[] logs = [.. Enumerable.Range(0, Logs).Select(index => LogOf(manager, index))];
        var random = new Random(1);
        Task writers = Task.WhenAll(logs.Select(log => Task.Run(() => WriteAsync(manager, log))));
        do
        {
            ImmutableList<(long, string)>[] kept = [.. _kept];
            using LogManager next = Open(new SerializedDisk(new CrashDisk(
                _disk.State.AfterPowerCut(keepsNames: random.Next(2) == 0, file => file.Extremes[random.Next(3)]))));
            Assert.All(kept, (records, index) => Assert.Equal(records, LogFixture.ReadAll(LogOf(next, index)).Take(records.Count)));
        }
        while (!writers.IsCompleted);

        await writers;
        Assert.All(_lines.Lines, static line => Assert.True(line.Exception is null && !line.Text.Contains("damaged") && !line.Text.Contains("is kept"), $"{line}"));
        Assert.NotEqual(0, _journaled);
    }

    private static PartitionLog LogOf(LogManager manager, int index) =>
        manager.GetOrCreate(new TopicPartition("t", index), StorageProcess.TopicIdOf(1), Small);

    private static (long, string) Append(PartitionLog log, int epoch)
    {
        long offset = log.LogEndOffset;
        string prefix = $"{offset} of epoch {epoch} ";
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(prefix: prefix, valueSize: 1), epoch).ErrorCode);
        return (offset, $"{prefix}0");
    }

    private async Task WriteAsync(LogManager manager, PartitionLog log)
    {
        int index = log.TopicPartition.Partition;
        for (int epoch = 0; epoch < Tier.Choose(20, 60, 300); epoch++)
        {
            for (int i = 0; i < 5; i++)
            {
                (long, string) record = Append(log, epoch);
                Assert.Equal(ErrorCode.None, await log.Flusher.FlushAsync());
                Interlocked.Add(ref _journaled, log.DurableEnd > log.RecoveryPoint ? 1 : 0);
                Volatile.Write(ref _kept[index], _kept[index].Add(record));
            }

            long doomed = Append(log, epoch).Item1;
            Task<ErrorCode> flush = log.Flusher.FlushAsync();
            Assert.Equal(ErrorCode.None, log.TruncateTo(doomed));
            Assert.Equal(ErrorCode.None, await flush);
            Assert.Equal(doomed, log.DurableEnd);
            manager.Directories[0].Journal.Tend();
        }
    }

    private LogManager Open(IDisk disk, int overlap = 1) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = ["/data"],
        Context = new StorageContext(TimeProvider.System, new Random(1))
        {
            Disk = disk,
            Logger = _lines,
            Journal = new JournalOptions { MinFileBytes = 1024, MaxFileBytes = 4096, BlockBytes = 64, MaxEntryBytes = 256, MinOverlap = overlap },
        },
    });
}
