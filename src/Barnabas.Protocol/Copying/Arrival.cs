namespace Barnabas.Protocol.Copying;

/// <summary>
/// Says that retention counts the age of the records from an offset on from a time, if their timestamps are earlier. A copy
/// of the records takes the arrival along, so that the copy expires with the original. Immutable.
/// </summary>
/// <param name="Offset">The base offset of the segment that got late records.</param>
/// <param name="TimeMs">When a leader last appended late records to that segment.</param>
internal readonly record struct Arrival(long Offset, long TimeMs);
