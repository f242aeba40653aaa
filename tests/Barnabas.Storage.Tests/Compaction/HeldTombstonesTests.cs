using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>Tombstones and markers that have expired, but that another replica may still need.</summary>
public sealed class HeldTombstonesTests
{
    private const long Producer = 7;

    private static readonly LogConfig s_config = KeyedLog.Config with { DeleteRetentionMs = 0 };

    [Fact]
    public void Replica_that_missed_a_tombstone_and_an_abort_marker_still_gets_them()
    {
        using var leader = new LogFixture(s_config);
        using var away = new LogFixture(s_config);
        var transactional = new RecordBatchOptions { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        leader.Log.Put(Batch.Time, ("deleted", "1"));
        leader.Log.Add(KeyedLog.BatchOf(transactional, Batch.Time, ("aborted", "1")));
        Copy(leader.Log, away.Log);
        leader.Log.Put(Batch.Time, ("deleted", null));
        leader.Log.Add(Batch.Marker(commit: false, Producer, 0), AppendOrigin.Coordinator);
        leader.Log.Add(KeyedLog.BatchOf(transactional with { BaseSequence = 1 }, Batch.Time, ("committed", "1")));
        leader.Log.Add(Batch.Marker(commit: true, Producer, 0), AppendOrigin.Coordinator);

        int reports = 0;
        var held = new CompactionOptions { MayExpire = static _ => false, OnExpiredKept = _ => reports++ };
        Compact(leader, held);
        Assert.Equal(0, reports);
        Compact(leader, held);
        Compact(leader, held);
        Assert.NotEqual(0, reports);

        Copy(leader.Log, away.Log);
        Assert.Equal(["committed", "filler"], away.Log.View().Keys);
        Compact(leader, CompactionOptions.Default);
        Assert.Equal(["committed", "filler"], leader.Log.Committed().Select(static record => record.Key));
    }

    [Fact]
    public void Tombstone_that_arrives_expired_outlasts_the_run_that_removes_its_record()
    {
        using var leader = new LogFixture(s_config);
        using var away = new LogFixture(s_config);
        leader.Log.Put(Batch.Time, ("deleted", "1"));
        Copy(leader.Log, away.Log);
        leader.Log.Put(Batch.Time, ("deleted", null));
        Compact(leader, CompactionOptions.Default);
        Copy(leader.Log, away.Log);

        Assert.True(away.Log.RollAndCompact(away.Now));

        Assert.Equal([(1, "deleted", null), (2, "filler", "x")], away.Log.Committed());
    }

    /// <summary>With a slow store, one hold follows the other.</summary>
    [Fact]
    public void Backup_keeps_only_the_tombstones_that_had_not_expired_when_its_hold_began()
    {
        using var fixture = new LogFixture(s_config);
        fixture.Log.Put(Batch.Time, ("early", "1"), ("late", "1"));
        fixture.Log.Put(Batch.Time, ("early", null));
        Compact(fixture, CompactionOptions.Default);
        fixture.Clock.Advance(TimeSpan.FromSeconds(1));

        fixture.Log.Hold.Take();
        fixture.Log.Put(Batch.Time, ("late", null));
        NextRound();
        NextRound();
        NextRound();
        Assert.Equal(["late"], Tombstones());
        Assert.False(fixture.Log.Hold.IsOverdue);

        fixture.Clock.Advance(TimeSpan.FromHours(1));
        Assert.True(fixture.Log.Hold.IsOverdue);
        fixture.Log.Hold.Release();
        NextRound();
        Assert.Empty(Tombstones());

        void NextRound()
        {
            fixture.Log.Put(Batch.Time, ("filler", "x"));
            fixture.Clock.Advance(TimeSpan.FromSeconds(1));
            fixture.Log.UpdateHighWatermark(fixture.Log.LogEndOffset);
            fixture.Log.Hold.Take();
            Assert.True(fixture.Log.RollAndCompact(fixture.Now));
        }

        IEnumerable<string> Tombstones() => from record in fixture.Log.Committed() where record.Value is null select record.Key;
    }

    private static void Compact(LogFixture fixture, CompactionOptions options)
    {
        fixture.Log.Put(Batch.Time, ("filler", "x"));
        Assert.True(fixture.Log.RollAndCompact(fixture.Now, options));
    }

    private static void Copy(PartitionLog from, PartitionLog to)
    {
        while (to.LogEndOffset < from.LogEndOffset)
        {
            (_, var memory, int length) = from.ReadToMemory(to.LogEndOffset, int.MaxValue, minOneMessage: true, long.MaxValue);
            using (memory)
            {
                Assert.Equal(ErrorCode.None, to.AppendAsFollower(memory!.Memory[..length]).ErrorCode);
            }
        }

        to.UpdateHighWatermark(to.LogEndOffset);
    }
}
