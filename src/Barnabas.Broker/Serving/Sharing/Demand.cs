namespace Barnabas.Broker.Sharing;

/// <summary>What a fetch still wants when it comes to a partition.</summary>
/// <param name="MaxRecords">How many records it may still acquire.</param>
/// <param name="RoundsUp">Whether the last batch is acquired whole.</param>
/// <param name="HasCompany">Whether the response has records already, which rules out a last delivery.</param>
internal readonly record struct Demand(int MaxRecords, bool RoundsUp, bool HasCompany);
