using System.Runtime.CompilerServices;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchPartitionResultTests
{
    private static readonly FetchPartitionResult Plain = FetchPartitionResult.Failed(ErrorCode.None);

    [Fact]
    public void A_result_stays_small_because_a_fetch_copies_it_for_every_partition() =>
        Assert.InRange(Unsafe.SizeOf<FetchPartitionResult>(), 1, 80);

    [Fact]
    public void Rare_values_that_are_null_need_no_object() => Assert.Equal(Plain, Plain with { Holes = null, Arrival = null });

    [Fact]
    public void A_rare_value_leaves_the_others_and_the_original_alone()
    {
        FetchPartitionResult diverged = Plain with { DivergingEpoch = (3, 40), DeletedBelow = 7 };
        FetchPartitionResult changed = diverged with { DeletedBelow = null, Arrival = new Arrival(1, 2) };

        Assert.Equal(((3, 40), 7, null), (diverged.DivergingEpoch, diverged.DeletedBelow, diverged.Arrival));
        Assert.Equal(((3, 40), null, new Arrival(1, 2)), (changed.DivergingEpoch, changed.DeletedBelow, changed.Arrival));
        Assert.Null(Plain.DivergingEpoch);
    }
}
