using Barnabas.Coordination.Sharing;

namespace Barnabas.Coordination.Tests.Sharing;

/// <summary>Each test makes one mistake. A member holds the offsets 10 to 14, 15 to 19 are settled, and 20 to 24 are available.</summary>
public sealed class SharePartitionInvariantsTests
{
    private const int Held = 0;
    private const int Settled = 1;
    private const int Available = 2;

    private readonly SharePartition _partition = new(10, [new(15, 19, 2, 1), new(20, 24, 0, 0)], new SharePartitionSettings());
    private readonly LockHolder _member = new("a");

    public SharePartitionInvariantsTests() => _partition.Acquire(_member, 10, [new LogBatch(10, 14)], 5, roundsUp: false, 0);

    private Span<RecordRange> Ranges => PrivateState.Get<RecordRanges>(_partition, "_ranges").All;

    [Fact]
    public void A_start_offset_that_falls()
    {
        PrivateState.Set(_partition, "_ranges.Start", 9L);
        AssertBroken("went back from 10..25 to 9..25");
    }

    [Fact]
    public void A_hole()
    {
        Ranges[Available].First++;
        AssertBroken("hole or an overlap at offset 20");
    }

    [Fact]
    public void An_end_without_a_range()
    {
        Ranges[Available].Last--;
        AssertBroken("end at 24, not at 25");
    }

    [Fact]
    public void A_lock_that_never_expires()
    {
        Ranges[Held].DueMs = RecordRange.Never;
        AssertBroken("no lock that expires");
    }

    [Fact]
    public void A_lock_without_a_holder()
    {
        Ranges[Held].Holder = null;
        AssertBroken("no holder");
    }

    [Fact]
    public void A_write_that_has_not_begun()
    {
        Ranges[Held].IsWriting = true;
        AssertBroken("a write that does not contain them");
    }

    [Fact]
    public void Settled_records_that_are_available_again()
    {
        Ranges[Settled].State = RecordState.Available;
        AssertBroken("have come back");
    }

    [Theory]
    [InlineData(Held)]
    [InlineData(Available)]
    public void Records_that_are_settled_without_a_write(int index)
    {
        Ranges[index] = RecordRange.Settled(Ranges[index].First, Ranges[index].Last);
        AssertBroken("without a write");
    }

    [Fact]
    public void A_delivery_that_is_not_counted()
    {
        Ranges[Available] = Ranges[Available] with { State = RecordState.Acquired, Holder = _member, DueMs = 1000 };
        AssertBroken("does not count the deliveries");
    }

    [Fact]
    public void Records_that_a_second_member_gets()
    {
        Ranges[Held].Holder = new LockHolder("b");
        AssertBroken("were not deliverable");
    }

    /// <summary>The end of a session that holds nothing is an event that changes nothing.</summary>
    private void AssertBroken(string violation) =>
        InvariantWatch.AssertBreaks(violation, () => _partition.ReleaseAll(new LockHolder("idle"), 0));
}
