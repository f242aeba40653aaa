namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>The size limits for batches of dead letters.</summary>
/// <param name="BatchBytes">The limit for a batch with several dead letters.</param>
/// <param name="CopyBytes">The limit for a batch with a single copy. A larger record is left out of its dead letter.</param>
internal readonly record struct DeadLetterLimits(int BatchBytes, int CopyBytes);
