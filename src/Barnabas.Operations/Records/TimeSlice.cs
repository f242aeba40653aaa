namespace Barnabas.Operations.Records;

/// <summary>
/// The timestamps of the records that a user asks for, in milliseconds since 1970. The end is excluded, so that a record
/// is in only one of two consecutive slices.
/// </summary>
/// <param name="Since">The first time within the slice; null for no limit.</param>
/// <param name="Until">The first time after the slice; null for no limit.</param>
internal readonly record struct TimeSlice(long? Since, long? Until)
{
    public bool IsTooOld(long timestamp) => timestamp < Since;

    public bool IsTooNew(long timestamp) => timestamp >= Until;

    public bool Covers(long timestamp) => !IsTooOld(timestamp) && !IsTooNew(timestamp);
}
