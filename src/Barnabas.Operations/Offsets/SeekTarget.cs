namespace Barnabas.Operations.Offsets;

/// <summary>Where a group's offset is to go.</summary>
/// <param name="To">The kind of target.</param>
/// <param name="Value">Milliseconds since 1970, an offset, or the number of offsets to shift by.</param>
internal readonly record struct SeekTarget(SeekTarget.Kind To, long Value = 0)
{
    internal enum Kind
    {
        Earliest,
        Latest,
        Time,
        Offset,
        Shift,
    }
}
