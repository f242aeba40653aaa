namespace Barnabas.Coordination.Sharing;

/// <summary>Consecutive offsets, both ends included, that a member has just acquired.</summary>
internal readonly record struct Delivery(long First, long Last, short DeliveryCount);
