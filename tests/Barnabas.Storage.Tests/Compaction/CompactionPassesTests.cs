using Barnabas.Storage.Compaction;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

public sealed class CompactionPassesTests : IDisposable
{
    private const int Partitions = 4;

    private readonly TemporaryDirectory _directory = new();
    private readonly LogFixture _fixture = new();
    private readonly LogManager _manager;
    private readonly PartitionLog[] _logs = new PartitionLog[Partitions];

    public CompactionPassesTests()
    {
        _manager = LogManager.Open(
            new LogManagerOptions { LogDirectories = [_directory.Path], Context = _fixture.Context, ConfigOf = static _ => KeyedLog.Config });
        for (int i = 0; i < Partitions; i++)
        {
            _logs[i] = _manager.GetOrCreate(new TopicPartition("t", i), Guid.Empty, KeyedLog.Config);
            MakeDirty(_logs[i]);
        }
    }

    public void Dispose()
    {
        _manager.Dispose();
        _fixture.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void Checkpoints_are_written_after_the_last_log_of_a_pass()
    {
        for (int i = 0; i < Partitions; i++)
        {
            Assert.Empty(Saved("cleaner-offset-checkpoint"));
            Assert.True(CompactNext());
        }

        Assert.Equal(["t 0 2", "t 1 2", "t 2 2", "t 3 2"], Saved("cleaner-offset-checkpoint"));
        Assert.False(CompactNext());
    }

    [Fact]
    public void Log_is_in_the_checkpoints_before_it_is_compacted_again()
    {
        Assert.True(CompactNext());
        MakeDirty(_logs[0]);
        Array.ForEach(_logs[1..], log => _manager.Delete(log.TopicPartition));
        string[] recoveryPoints = [];
        var options = new CompactionOptions { OnBytes = (_, _) => recoveryPoints = Saved("recovery-point-offset-checkpoint") };

        Assert.True(_manager.CompactNext(options, TestContext.Current.CancellationToken));

        Assert.InRange(long.Parse(Assert.Single(recoveryPoints)["t 0 ".Length..]), 2, 4);
        Assert.Equal(4, _logs[0].CleanedUpTo);
    }

    [Fact]
    public void Long_pass_saves_its_progress_and_notices_a_dirtier_log()
    {
        Assert.True(CompactNext());
        PartitionLog late = _manager.GetOrCreate(new TopicPartition("a", 0), Guid.Empty, KeyedLog.Config);
        MakeDirty(late);
        _fixture.Clock.Advance(TimeSpan.FromMilliseconds(CompactionPasses.MaxPassMs));

        Assert.True(CompactNext());

        Assert.Equal(["t 0 2"], Saved("cleaner-offset-checkpoint"));
        Assert.Equal((2, 0), (late.CleanedUpTo, _logs[1].CleanedUpTo));
    }

    private static void MakeDirty(PartitionLog log)
    {
        log.Put(Batch.Time, ("a", "1"), ("a", "2"));
        log.Roll();
    }

    private bool CompactNext() => _manager.CompactNext(CompactionOptions.Default, TestContext.Current.CancellationToken);

    private string[] Saved(string name) =>
        File.Exists(_directory.Combine(name)) ? [.. File.ReadLines(_directory.Combine(name)).Skip(2).Order(StringComparer.Ordinal)] : [];
}
