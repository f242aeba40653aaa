using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads epoch 5 and has stored 200 records. Broker 2 has stored 100, and fetches ahead of its flushes.</summary>
public sealed class ConfirmationTests
{
    private const int Epoch = 5;
    private const long BrokerEpoch = 20;
    private const long Run = 7;
    private const long MaxLagMs = 30_000;

    private readonly LeaderState _leader = new(brokerId: 1, Epoch, epochStart: 100);
    private long _now = 1_000_000;

    public ConfirmationTests()
    {
        _leader.OnAppended(200);
        Assign(isr: [1, 2], partitionEpoch: 1);
    }

    private long Committed => _leader.CommittedEnd(_now, MaxLagMs, ActiveEpochOf);

    [Fact]
    public void Only_stored_records_are_committed()
    {
        Fetch(offset: 150, stored: 100);
        Assert.Equal(100, Committed);

        Confirm(120);
        Assert.Equal(120, Committed);
    }

    [Fact]
    public void A_repeated_or_overtaken_report_takes_nothing_back()
    {
        Fetch(offset: 150, stored: 100);
        Confirm(140);

        Confirm(120);
        Fetch(offset: 150, stored: 100);

        Assert.Equal(140, Committed);
    }

    [Fact]
    public void A_confirmation_that_overtakes_its_fetch_counts_when_that_fetch_is_read()
    {
        Fetch(offset: 100, stored: null);
        Confirm(150);
        Assert.Equal(100, Committed);

        Fetch(offset: 150, stored: 100);

        Assert.Equal(150, Committed);
    }

    [Fact]
    public void A_confirmation_counts_only_up_to_the_offset_that_the_leader_has_checked()
    {
        Fetch(offset: 150, stored: 100);

        Confirm(180);

        Assert.Equal(150, Committed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_confirmation_from_before_a_truncation_does_not_count(bool arrivesFirst)
    {
        Fetch(offset: 150, stored: 100);
        if (arrivesFirst)
        {
            Confirm(150);
        }

        Fetch(offset: 110, stored: null);
        Fetch(offset: 150, stored: 110, run: Run + 1);
        Confirm(150);

        Assert.Equal(110, Committed);
    }

    [Theory]
    [InlineData(Epoch - 1, BrokerEpoch)]
    [InlineData(Epoch + 1, BrokerEpoch)]
    [InlineData(Epoch, BrokerEpoch - 1)]
    [InlineData(Epoch, BrokerEpoch + 1)]
    public void A_confirmation_for_another_leader_or_from_another_process_does_not_count(int leaderEpoch, long brokerEpoch)
    {
        Fetch(offset: 150, stored: 100);

        _leader.OnConfirmation(new FollowerConfirmation(2, brokerEpoch, leaderEpoch, new StoredEnd(Run, 150)), _now);

        Assert.Equal(100, Committed);
    }

    [Fact]
    public void A_follower_joins_the_isr_only_when_it_has_stored_what_is_committed()
    {
        Assign(isr: [1], partitionEpoch: 2);
        Fetch(offset: 200, stored: 100);
        Assert.Empty(Propose(highWatermark: 200));

        Confirm(200);

        Assert.Equal([1, 2], Propose(highWatermark: 200));
    }

    [Fact]
    public void A_follower_that_has_left_the_isr_needs_a_fetch_to_return()
    {
        Fetch(offset: 200, stored: 100);
        Assign(isr: [1], partitionEpoch: 2);

        Confirm(200);
        Assert.Empty(Propose(highWatermark: 200));

        Fetch(offset: 200, stored: 100);
        Assert.Equal([1, 2], Propose(highWatermark: 200));
    }

    [Fact]
    public void A_follower_whose_flush_hangs_leaves_the_isr_although_it_goes_on_fetching()
    {
        var standing = new RepeatedFetch(() => _now);
        Fetch(offset: 200, stored: 100, standing: standing);
        _now += MaxLagMs;
        Fetch(offset: 200, stored: 100, standing: standing);
        Assert.Empty(Propose(highWatermark: 100));

        _now++;

        Assert.Equal([1], Propose(highWatermark: 100));
    }

    [Fact]
    public void A_follower_whose_flush_hangs_stays_outside_the_isr_although_it_has_all_that_is_committed()
    {
        Fetch(offset: 200, stored: 100);
        Assign(isr: [1], partitionEpoch: 2);

        Fetch(offset: 200, stored: 100);
        Assert.Empty(Propose(highWatermark: 100));

        Confirm(200);
        Assert.Equal([1, 2], Propose(highWatermark: 100));
    }

    [Fact]
    public void A_follower_that_is_always_three_flushes_behind_stays_in_the_isr()
    {
        for (long end = 210; end < 5000; end += 10)
        {
            _now += 1000;
            _leader.OnAppended(end);
            Fetch(offset: end - 10, stored: end - 40);

            Assert.Empty(Propose(highWatermark: end - 40));
        }
    }

    private static long? ActiveEpochOf(int brokerId) => brokerId * 10;

    private void Fetch(long offset, long? stored, long run = Run, IStandingFetch? standing = null)
    {
        var fetch = new FollowerFetch(2, BrokerEpoch, offset, LogStart: 0)
        {
            Stored = stored is { } end ? new StoredEnd(run, end) : null,
            Standing = standing,
        };
        Assert.True(_leader.OnFetch(fetch, _leader.End, _now));
    }

    private void Confirm(long stored) =>
        _leader.OnConfirmation(new FollowerConfirmation(2, BrokerEpoch, Epoch, new StoredEnd(Run, stored)), _now);

    /// <summary>Returns the members of the proposed ISR, or none if nothing has to change.</summary>
    private int[] Propose(long highWatermark) =>
        _leader.Propose(highWatermark, _now, MaxLagMs, ActiveEpochOf, selfEpoch: 10)?.Isr.Select(static member => member.Item1).ToArray() ?? [];

    private void Assign(int[] isr, int partitionEpoch)
    {
        var partition = new PartitionRegistration
        {
            Replicas = [1, 2],
            Directories = [Guid.Empty, Guid.Empty],
            Isr = [.. isr],
            Leader = 1,
            LeaderEpoch = Epoch,
            PartitionEpoch = partitionEpoch,
        };
        _leader.Apply(partition, _now);
    }

    /// <summary>The fetch of a session that sends requests all the time.</summary>
    private sealed class RepeatedFetch(Func<long> nowMs) : IStandingFetch
    {
        public long RepeatedAtMs => nowMs();

        public void MakeDue()
        {
        }
    }
}
