namespace Barnabas.Raft.Voters;

/// <summary>The nodes whose majority elects the leader and commits records, in the order of their ids. Immutable.</summary>
internal sealed class VoterSet
{
    private readonly Voter[] _voters;

    public VoterSet(IEnumerable<Voter> voters)
    {
        _voters = [.. voters.OrderBy(static voter => voter.Id)];
        Ids = [.. _voters.Select(static voter => voter.Id)];
    }

    public static VoterSet Empty { get; } = new([]);

    public IReadOnlyList<Voter> Voters => _voters;

    public IReadOnlyList<int> Ids { get; }

    /// <summary>Creates a voter set from ids alone.</summary>
    public static VoterSet Of(IEnumerable<int> ids) => new(ids.Select(static id => new Voter(new ReplicaKey(id, Guid.Empty))));

    public Voter? Find(int id) => Array.Find(_voters, voter => voter.Id == id);

    public bool Contains(ReplicaKey key) => Find(key.Id)?.Key.Matches(key) == true;

    /// <summary>Returns a copy with the voter added, replacing any voter with the same id.</summary>
    public VoterSet With(Voter voter) => new(_voters.Where(other => other.Id != voter.Id).Append(voter));

    public VoterSet Without(int id) => new(_voters.Where(voter => voter.Id != id));

    public override string ToString() => $"[{string.Join(", ", _voters.AsEnumerable())}]";
}
