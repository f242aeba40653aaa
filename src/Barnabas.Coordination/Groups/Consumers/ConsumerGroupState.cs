using System.ComponentModel;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>The states of a consumer group (KIP-848), named as in <c>ListGroups</c>.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum ConsumerGroupState
{
    Empty,
    Assigning,
    Reconciling,
    Stable,
    Dead,
}
