using System.ComponentModel;

namespace Barnabas.Coordination.Groups;

/// <summary>The protocol that a group's members speak.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum GroupType
{
    Classic,
    Consumer,

    /// <summary>A share group (KIP-932).</summary>
    Share,

    /// <summary>A Streams group (KIP-1071).</summary>
    Streams,
}
