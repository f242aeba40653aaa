using System.ComponentModel;

namespace Barnabas.Storage;

/// <summary><c>cleanup.policy</c>: either, both or neither may be set.</summary>
[Flags]
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum CleanupPolicy : byte
{
    None = 0,
    Delete = 1,
    Compact = 2,
}
