namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>How an attempt at a record has ended.</summary>
internal enum AttemptResult
{
    /// <summary>The record was handled or moved, and may be committed.</summary>
    Finished,

    /// <summary>The record needs another attempt, after a backoff.</summary>
    Retry,

    /// <summary>The record is left to the partition's next owner.</summary>
    Interrupted,
}
