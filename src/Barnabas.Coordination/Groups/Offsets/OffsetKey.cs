using System.ComponentModel;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>Identifies a committed offset.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OffsetKey(string Group, string Topic, int Partition);
