namespace Barnabas.Coordination.Assignors;

/// <summary>The partitions of every member, by member id. Immutable.</summary>
internal sealed record GroupAssignment(IReadOnlyDictionary<string, Assignment> Members)
{
    public Assignment Of(string memberId) => Members.GetValueOrDefault(memberId, Assignment.Empty);
}
