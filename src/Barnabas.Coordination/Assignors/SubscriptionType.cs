using System.ComponentModel;

namespace Barnabas.Coordination.Assignors;

/// <summary>Whether all members of a group subscribe to the same topics.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum SubscriptionType
{
    Homogeneous,
    Heterogeneous,
}
