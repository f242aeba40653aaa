using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using static Barnabas.Metadata.Balancing.SettingChanges;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Cluster-wide settings that tell the nodes not to fit the cluster to a release. Its hash is in the name, because the values
/// of unknown settings are hidden. Pure.
/// </summary>
internal static class ReleaseMarks
{
    /// <summary>The cluster has been fitted to the release.</summary>
    public const string Finished = "barnabas.kubernetes.finished.";

    /// <summary>A hook is draining nodes that the release still has. Fitting the cluster to it would undo that.</summary>
    public const string Superseded = "barnabas.kubernetes.superseded.";

    /// <summary>What follows <see cref="Superseded"/> while a hook shrinks the cluster to <paramref name="next"/>.</summary>
    public static string Shrinking(string hash, Release next) => $"{hash}.to.{next.Controllers}.{next.Brokers}";

    /// <summary>A pod may still have the very release to which a rollback returns. That has the next size, so its mark is void.</summary>
    public static bool IsSuperseded(Release release, string hash, IEnumerable<string> keys) =>
        HashesOf(Superseded, keys).Any(mark => mark.StartsWith(hash, StringComparison.Ordinal) && mark != Shrinking(hash, release));

    public static IEnumerable<string> HashesOf(string kind, IEnumerable<string> keys) =>
        from key in keys where key.StartsWith(kind, StringComparison.Ordinal) select key[kind.Length..];

    /// <summary>Deletes all marks of a kind.</summary>
    public static SettingChanges Unmark(this SettingChanges changes, string kind, ClusterSnapshot cluster)
    {
        foreach (string hash in HashesOf(kind, cluster.Settings.Keys))
        {
            changes.Add(ConfigResource.ClusterDefault, kind + hash, Operation.Delete);
        }

        return changes;
    }

    /// <summary>Replaces the marks of both kinds.</summary>
    public static SettingChanges Replace(ClusterSnapshot cluster, string kind, params IEnumerable<string> hashes)
    {
        SettingChanges changes = new SettingChanges().Unmark(Finished, cluster).Unmark(Superseded, cluster);
        foreach (string hash in hashes)
        {
            changes.Add(ConfigResource.ClusterDefault, kind + hash, Operation.Set, "1");
        }

        return changes;
    }
}
