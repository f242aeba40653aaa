using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;

namespace Barnabas.Coordination.Tests.Sharing;

/// <summary>Records that keep failing stay in the queue, and hold up no others. Each delivery takes a millisecond.</summary>
public sealed class WaitingRecordTests
{
    private static readonly LockHolder Member = new("a");
    private static readonly SharePartitionSettings Defaults = new() { Backoff = new(2000, 60_000) };

    private SharePartition _partition = new(0, [], Defaults);
    private StateBatch[] _stored = [];
    private ShareStateWrite? _write;
    private long _now;

    [Fact]
    public void New_records_pass_the_waiting_ones_until_too_many_wait()
    {
        while (Work(50_000, static _ => AcknowledgeType.Release) > 0)
        {
            Assert.Equal(0, _partition.StartOffset);
        }

        Assert.Equal((SharePartition.MaxWaiting, true), (_partition.EndOffset, _partition.IsCrowded));

        _now += 2000;
        while (Work(50_000, static _ => AcknowledgeType.Accept) > 0)
        {
            Assert.Null(_partition.TakeDropped());
        }

        Assert.Equal(50_000, _partition.StartOffset);
    }

    [Fact]
    public void A_retry_out_of_turn_does_not_take_the_place_of_records_that_wait_for_a_write()
    {
        const long End = 50_000;
        _partition = new SharePartition(0, [new(0, 0, 0, 1)], new SharePartitionSettings { MaxInFlight = 100 });
        Work(1, static _ => AcknowledgeType.Release, jobMs: 100);
        _partition.Acquire(Member, 1, [new(1, 100)], 100, roundsUp: false, _now);
        Assert.Null(_partition.Acknowledge(Member, [new(51, 100, AcknowledgeType.Accept)], _now, out _));
        _partition.BeginWrite(1, 1);
        _partition.EndWrite(isCommitted: true, _now);
        Assert.Equal(0, _partition.Plan(End, 100)?.First);

        Assert.Null(_partition.Acknowledge(Member, [new(1, 50, AcknowledgeType.Accept)], _now, out _));
        _partition.BeginWrite(1, 1);
        Assert.Equal((false, null), (_partition.CanDeliver(End), _partition.Plan(End, 100)));

        _partition.EndWrite(isCommitted: true, _now);
        Assert.Equal(101, _partition.Plan(End, 100)?.First);
    }

    [Fact]
    public void What_is_settled_behind_a_waiting_record_needs_no_more_stored_state()
    {
        // In a topic of small transactions, every other offset is a marker.
        while (_partition.EndOffset < 50_000)
        {
            Work(50_000, static offset => offset == 0 ? AcknowledgeType.Release : (AcknowledgeType)(offset % 2));
        }

        Assert.InRange(_stored.Length, 2, Defaults.MaxInFlight + 1);
        Assert.Equal((0L, 49_999), (_write!.StartOffset, _write.DeliveryCompleteCount));

        _partition = new SharePartition(0, _stored, Defaults, _now);
        Assert.Equal(1, Work(50_000, static _ => AcknowledgeType.Accept));
        Assert.Equal(50_000, _partition.StartOffset);
    }

    [Theory]
    [InlineData(1, 0.9)]
    [InlineData(5000, 0.5)]
    public void Records_that_always_fail_leave_most_deliveries_to_new_ones(int jobMs, double share)
    {
        const int Deliveries = 2000;
        const int Failing = 200;
        _partition = new SharePartition(0, [new(0, Failing - 1, 0, 9)], new SharePartitionSettings());
        HashSet<long> retried = [];
        for (int i = 0; i < Deliveries; i++)
        {
            Work(long.MaxValue, offset => offset < Failing ? Retry(offset) : AcknowledgeType.Accept, maxRecords: 1, jobMs);
        }

        Assert.InRange(_partition.EndOffset - Failing, share * Deliveries, Deliveries);
        Assert.Equal(Math.Min(Deliveries - (_partition.EndOffset - Failing), Failing), retried.Count);
        Assert.InRange(retried.Count, Deliveries / 20, Failing);

        AcknowledgeType Retry(long offset)
        {
            retried.Add(offset);
            return AcknowledgeType.Release;
        }
    }

    [Fact]
    public void After_an_outage_deliveries_double_until_one_fails()
    {
        _partition = new SharePartition(0, [new(0, 999, 0, 14)], Defaults);

        int[] sizes = [.. Enumerable.Range(0, 8)
            .Select(_ => Work(1000, static offset => offset == 20 ? AcknowledgeType.Release : AcknowledgeType.Accept))];

        Assert.Equal([1, 1, 2, 4, 8, 16, 1, 1], sizes);
    }

    [Theory]
    [InlineData(SharePartition.MaxDeliveryCount)]
    [InlineData(short.MaxValue)]
    public void A_count_never_overflows_and_the_record_can_still_be_settled(short count)
    {
        _stored = [new(0, 0, 0, count)];
        _partition = new SharePartition(0, _stored, new SharePartitionSettings());

        Work(1, static _ => AcknowledgeType.Release);
        Assert.Equal([new(0, 0, 0, count)], _stored);
        Work(1, static _ => AcknowledgeType.Accept);
        Assert.Equal([new(0, 0, 2, count)], _stored);
    }

    [Fact]
    public void Retention_ends_waiting_records_and_reports_only_those()
    {
        Work(10, static offset => offset % 4 == 0 ? AcknowledgeType.Release : AcknowledgeType.Accept);

        _partition.FollowLogStart(6);

        Assert.Equal([new(0, 0, GiveUpReason.Expired), new(4, 4, GiveUpReason.Expired)], _partition.TakeDropped()!);
        Assert.Equal(8, _partition.StartOffset);
    }

    [Fact]
    public void A_waiting_record_that_compaction_has_removed_is_archived()
    {
        _partition = new SharePartition(0, [new(0, 0, 0, 9), new(1, 9999, 2, 1)], Defaults);

        Assert.Empty(_partition.Acquire(Member, 0, [new(5000, 5000)], 500, roundsUp: true, 0));

        Assert.Equal([new StateBatch(0, 0, 4, 9)], _partition.BeginWrite(1, 1).Batches);
    }

    [Fact]
    public void A_retry_that_cannot_be_read_lets_new_records_pass()
    {
        _partition = new SharePartition(0, [new(0, 0, 0, 1), new(1, 9999, 2, 1)], Defaults);
        Assert.Equal(new(0, 0, null), _partition.Plan(10_010, 500));
        Assert.False(_partition.PutOffRetry(10_000));

        Assert.True(_partition.PutOffRetry(10_010));

        Assert.Equal(new(10_000, 10_009, null), _partition.Plan(10_010, 500));
        Assert.False(_partition.PutOffRetry(10_010));
    }

    [Theory]
    [InlineData(false, RecordState.Archived)]
    [InlineData(true, RecordState.Archiving)]
    public void An_operator_gives_up_only_chosen_records_that_keep_failing_even_if_one_is_held(bool hasDeadLetters, object state)
    {
        _partition = new SharePartition(0, [new(0, 5, 0, 4), new(6, 7, 0, 2), new(9, 9, 0, 3)], Defaults with { HasDeadLetters = hasDeadLetters });
        Assert.Equal([new(0, 0, 5)], _partition.Acquire(Member, 0, [new(0, 9)], 500, roundsUp: true, 0));

        _partition.Abandon(FailingRecords.Among(_partition, [(long.MinValue, 1), (1, 2), (2, 2), (4, 3), (5, long.MaxValue)]));

        sbyte stored = (sbyte)(RecordState)state;
        Assert.Equal([new(0, 0, stored, 5), new(1, 2, stored, 4), new(5, 5, stored, 4), new(9, 9, stored, 3)], _partition.BeginWrite(1, 1).Batches);
        _partition.EndWrite(isCommitted: true, 0);
        Assert.False(_partition.HasLocksOf(Member));
        Assert.Equal([(3L, 4L)], FailingRecords.Among(_partition, [(0, 9)]).Select(static range => (range.First, range.Last)));
    }

    /// <summary>Takes one delivery, settles it and stores that. Returns the number of its records.</summary>
    private int Work(long end, Func<long, AcknowledgeType> verdict, int maxRecords = 500, int jobMs = 1)
    {
        _partition.Advance(_now);
        if (_partition.Plan(end, maxRecords) is not { } plan)
        {
            return 0;
        }

        Acknowledgement[] verdicts =
        [
            .. _partition.Acquire(Member, plan.First, [new(plan.First, plan.Last)], maxRecords, roundsUp: true, _now)
                .SelectMany(static delivery => PerRecordModel.Offsets(delivery.First, delivery.Last))
                .Select(offset => new Acknowledgement(offset, offset, verdict(offset))),
        ];
        _now += jobMs;
        Assert.Null(_partition.Acknowledge(Member, verdicts, _now, out _));
        _write = _partition.BeginWrite(1, 1);
        _stored = StateBatches.Merge(_stored, [.. _write.Batches], _write.StartOffset);
        _partition.EndWrite(isCommitted: true, _now);
        return verdicts.Length;
    }
}
