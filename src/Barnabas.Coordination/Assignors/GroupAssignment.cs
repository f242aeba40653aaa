using System.ComponentModel;

namespace Barnabas.Coordination.Assignors;

/// <summary>The partitions of every member, by member id. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupAssignment(IReadOnlyDictionary<string, Assignment> Members)
{
    public Assignment Of(string memberId) => Members.GetValueOrDefault(memberId, Assignment.Empty);
}
