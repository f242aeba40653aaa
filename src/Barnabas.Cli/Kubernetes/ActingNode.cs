using Barnabas.Broker;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Chooses the node that carries out a release: the active controller, or a deputy if that reports that it cannot. Its pod may
/// be waiting to stop for just the repair that the next release brings. Stateless.
/// </summary>
internal static class ActingNode
{
    public static async Task<bool> IsAsync(KafkaBroker broker, int id, Release release, PodFiles files, CancellationToken cancellation)
    {
        int leader = broker.Quorum.Leader.LeaderId;
        if (leader < 0 || File.Exists(files.StopRequest))
        {
            return false;
        }

        int[] deputies = [.. release.NodeIds.Take(Release.SafeCount)];
        if (leader == id || !deputies.Contains(id))
        {
            return leader == id;
        }

        int[] ahead = [leader, .. deputies.Where(deputy => deputy < id && deputy != leader)];
        return NeedDeputy(await PodStatus.AskAsync(release, files, ahead, cancellation));
    }

    /// <param name="ahead">The active controller, followed by the deputies that come before this one.</param>
    public static bool NeedDeputy(PodStatus[] ahead) =>
        ahead[0].HasData is not null && !ahead.Any(static pod => pod is { FollowsRelease: true, HasQuorum: true });
}
