namespace Barnabas.Raft.Voters;

/// <summary>What one of several voters has to know about its quorum, even if it loses its metadata log. Pure.</summary>
/// <param name="Partner">The only other voter of a dynamic quorum. That voter has every committed record.</param>
internal sealed record Membership(int? Partner)
{
    /// <summary>Returns what a node has to save before it confirms further records.</summary>
    /// <param name="saved">Null if the node has never been one of several voters.</param>
    /// <param name="voters">The voters at the end of the node's log.</param>
    /// <param name="self">The node.</param>
    /// <param name="isCurrentVoter">Whether these voters include the node, and are committed in this epoch.</param>
    public static Membership? Next(Membership? saved, VoterState voters, ReplicaKey self, bool isCurrentVoter)
    {
        if (saved is null && (voters.Voters.Ids.Count < 2 || !voters.Voters.Contains(self)))
        {
            return null;
        }

        int? other = voters.IsDynamic ? voters.PartnerOf(self) : null;
        int? partner = isCurrentVoter || other == saved?.Partner ? other : null;
        return saved is not null && saved.Partner == partner ? saved : new Membership(partner);
    }
}
