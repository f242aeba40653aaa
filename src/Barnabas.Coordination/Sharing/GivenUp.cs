namespace Barnabas.Coordination.Sharing;

/// <summary>Consecutive offsets, both ends included, that a share group gives up on.</summary>
internal readonly record struct GivenUp(long First, long Last, GiveUpReason Reason)
{
    public long Count => Last - First + 1;

    public static GivenUp Of(in RecordRange range) => new(range.First, range.Last, range.Reason);
}
