namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>Identifies a committed offset.</summary>
internal readonly record struct OffsetKey(string Group, string Topic, int Partition);
