namespace Barnabas.Raft.Voters;

/// <summary>A member of the voter set. Immutable.</summary>
internal sealed record Voter(ReplicaKey Key)
{
    /// <summary>The highest kraft.version that this software knows.</summary>
    public const short HighestKRaftVersion = 1;

    public IReadOnlyList<VoterEndpoint> Endpoints { get; init; } = [];

    /// <summary>The lowest kraft.version that the voter supports.</summary>
    public short MinKRaftVersion { get; init; }

    /// <summary>The highest kraft.version that the voter supports.</summary>
    public short MaxKRaftVersion { get; init; }

    public int Id => Key.Id;

    public bool Supports(short kraftVersion) => MinKRaftVersion <= kraftVersion && kraftVersion <= MaxKRaftVersion;

    /// <summary>Whether both have the same endpoints and support the same versions.</summary>
    public bool IsDescribedBy(Voter other) =>
        (MinKRaftVersion, MaxKRaftVersion) == (other.MinKRaftVersion, other.MaxKRaftVersion) && Endpoints.SequenceEqual(other.Endpoints);

    public override string ToString() => Key.ToString();
}
