namespace Barnabas.Metadata.Control.Recovery;

/// <summary>The answer to a <see cref="LogQuestion"/>.</summary>
internal readonly record struct LogReport(LogQuestion Question, ReplicaLog Log);
