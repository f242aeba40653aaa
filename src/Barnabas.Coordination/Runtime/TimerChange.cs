namespace Barnabas.Coordination.Runtime;

/// <summary>Sets a timer to a time in milliseconds since the epoch, or cancels it if the time is null.</summary>
internal readonly record struct TimerChange(TimerKey Timer, long? DeadlineMs);
