using System.ComponentModel;

namespace Barnabas.Coordination.Runtime;

/// <summary>Sets a timer to a time in milliseconds since the epoch, or cancels it if the time is null.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TimerChange(TimerKey Timer, long? DeadlineMs);
