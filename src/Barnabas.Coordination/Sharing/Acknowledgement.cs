namespace Barnabas.Coordination.Sharing;

/// <summary>Consecutive offsets, both ends included, that are acknowledged with the same type.</summary>
internal readonly record struct Acknowledgement(long First, long Last, AcknowledgeType Type);
