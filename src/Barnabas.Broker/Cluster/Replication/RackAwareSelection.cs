using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Replication;

/// <summary>Chooses the replica from which a consumer should read, preferring its own rack (KIP-392, <c>RackAwareReplicaSelector</c>). Stateless.</summary>
internal static class RackAwareSelection
{
    /// <summary>The value of <c>replica.selector.class</c> that selects it.</summary>
    private const string ClassName = "RackAwareReplicaSelector";

    public static bool IsNamed(string? selectorClass) => selectorClass?.EndsWith(ClassName, StringComparison.Ordinal) == true;

    /// <summary>
    /// Returns the follower with the most records in the consumer's rack, or null if the consumer should read from the leader. <paramref name="followers"/> are
    /// those that have the requested offset, with their log end offsets.
    /// </summary>
    public static int? Choose(ClusterImage cluster, string rack, int leaderId, IEnumerable<(int BrokerId, long End)> followers)
    {
        if (cluster.Broker(leaderId)?.Rack == rack)
        {
            return null;
        }

        var near = followers.Where(follower => cluster.Broker(follower.BrokerId) is { Fenced: false } broker && broker.Rack == rack).OrderByDescending(static follower => follower.End).ToArray();
        return near.Length > 0 ? near[0].BrokerId : null;
    }
}
