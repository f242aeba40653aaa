using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Quorum;

/// <summary>Compares <c>controller.quorum.voters</c> with the voters that a node had when it last ran. Addresses do not matter. Stateless.</summary>
internal static class ConfiguredVoters
{
    /// <summary>Returns whether the voters have changed. Only a node that votes, before or after, is concerned.</summary>
    /// <exception cref="RaftStorageException">The new voters could elect a leader without any member of a majority of the old ones.</exception>
    public static bool CheckChange(int nodeId, IReadOnlyList<int> last, IReadOnlyList<int> configured, string stateFile, ILogger logger)
    {
        int common = last.Intersect(configured).Count();
        if (last.Count == 0 || configured.Count == 0 || (common == last.Count && common == configured.Count) || !last.Concat(configured).Contains(nodeId))
        {
            return false;
        }

        (string before, string after) = (string.Join(", ", last.Order()), string.Join(", ", configured.Order()));
        if (NeededOfCommon(last) + NeededOfCommon(configured) <= common)
        {
            throw new RaftStorageException(
                $"controller.quorum.voters names the voters {after}, but node {nodeId} last ran with the voters {before}. The new voters could elect a second "
                + "leader, or one that lacks metadata. Restore the setting, and change the voters as docs/operate/controllers.md describes. If the other voters are "
                + $"lost for good, delete {stateFile} to go on with the metadata of this node. If all nodes have already run with the new voters under "
                + "an earlier release, put them into currentVoters in that file.");
        }

        QuorumLog.VotersChanged(logger, before, after);
        return true;

        // How many of the common voters a majority has at least.
        int NeededOfCommon(IReadOnlyList<int> voters) => Math.Max(0, (voters.Count / 2) + 1 - (voters.Count - common));
    }
}
