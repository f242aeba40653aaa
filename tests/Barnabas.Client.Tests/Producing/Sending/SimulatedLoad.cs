namespace Barnabas.Client.Tests.Producing.Sending;

/// <summary>What the application of a <see cref="SenderSimulation"/> sends.</summary>
internal sealed record SimulatedLoad
{
    public int MaxValueBytes { get; init; } = 4;

    public int MaxBurst { get; init; } = 30;

    /// <summary>Every so many records, one is awaited; 0 for none.</summary>
    public int AwaitedEvery { get; init; }

    /// <summary>Whether timestamps jump so far that their deltas have every length.</summary>
    public bool HasWildTimestamps { get; init; }
}
