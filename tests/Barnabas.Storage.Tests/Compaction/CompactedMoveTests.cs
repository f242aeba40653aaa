using Barnabas.Protocol.Errors;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>Moves a log that is compacted while its copy is incomplete.</summary>
public sealed class CompactedMoveTests : MoveBench
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleted_key_does_not_return_from_a_copy_that_missed_its_tombstone(bool restarts)
    {
        using LogManager before = Open();
        PartitionLog original = before.GetOrCreate(Partition, TopicId, KeyedLog.Config, before.Directories[0]);
        original.Put(Batch.Time, ("deleted", "1"));
        CopyAll(original, before.Moving.Begin(original, Other(before)));
        original.Put(Batch.Time, ("deleted", null));
        for (int run = 0; run < 3; run++)
        {
            original.Put(Batch.Time, ("kept", $"{run}"));
            Clock.Advance(TimeSpan.FromDays(1));
            Assert.True(original.RollAndCompact(Clock.GetUtcNow().ToUnixTimeMilliseconds()));
        }

        Assert.Equal([(4, "kept", "2")], original.Committed());
        if (restarts)
        {
            before.Shutdown(1);
        }

        using LogManager? after = restarts ? Open() : null;
        LogManager manager = after ?? before;
        original = manager.Get(Partition)!;
        original.UpdateConfig(KeyedLog.Config);
        original.UpdateHighWatermark(original.LogEndOffset);
        PartitionLog copy = manager.Moving.Find(Partition)!;

        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        Assert.Equal([(4, "kept", "2")], copy.Committed());
    }

    [Fact]
    public void Copy_of_a_log_that_is_not_compacted_continues_after_a_restart()
    {
        using (LogManager before = Open())
        {
            PartitionLog original = Fill(before, 20);
            CopyAll(original, before.Moving.Begin(original, Other(before)));
            before.Shutdown(1);
        }

        using LogManager manager = Open();

        Assert.Equal((ErrorCode.None, 0), LogCopy.Next(manager.Get(Partition)!, manager.Moving.Find(Partition)!, 1000));
    }
}
