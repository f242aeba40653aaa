namespace Barnabas.Cli.Kubernetes;

/// <summary>How far the pods have followed a release. Pure.</summary>
internal static class Rollout
{
    /// <summary>The release's nodes, and the controllers that it may have removed.</summary>
    public static IEnumerable<int> IdsOf(Release release) => release.NodeIds.Union(Enumerable.Range(0, Release.MaxControllers));

    /// <summary>Whether a pod waits to stop although all nodes of the release are well.</summary>
    public static bool MayAwaitDeparted(Release release, PodStatus[] pods) =>
        pods.Any(static pod => pod.ClaimsStop) && pods.All(pod => pod.Error is null || !release.NodeIds.Contains(pod.Id));

    /// <summary>Each kubelet updates its files in its own time. An outdated release must not undo a newer one.</summary>
    public static string? WhyDisputed(Release release, string hash, PodStatus[] pods) =>
        Array.Find(pods, pod => pod.FollowsRelease && pod.ReleaseHash != hash) is { } other
            ? $"{release.PodOf(other.Id)} has different Helm values from this pod"
            : null;

    /// <summary>Whether a pod may still run with the settings of another release. A timeout does not rule that out.</summary>
    public static bool MayHaveOldDefaults(Release release, PodStatus[] pods) =>
        pods.Any(pod => pod.Revision != release.Revision && !pod.IsGone);

    /// <summary>Null if the release's pods have restarted and caught up, and no others run.</summary>
    public static string? WhyUnfinished(Release release, PodStatus[] pods)
    {
        // Kubernetes replaces no further pod before the first is ready, and an empty volume waits for all others.
        string[] silent = [.. pods.Where(pod => release.NodeIds.Contains(pod.Id) && pod.HasData is null).Select(pod => release.PodOf(pod.Id))];
        if (silent.Length > 0 && pods.Any(static pod => pod.HasData == false) && !pods.Any(static pod => pod.HasData == true))
        {
            return "No cluster can be created until all pods are running. If some pods keep the image or the settings of an "
                + "earlier attempt, run "
                + $"kubectl delete pod --namespace {release.Namespace} {string.Join(' ', silent)}";
        }

        foreach (PodStatus pod in pods.OrderBy(static pod => pod.Error is null))
        {
            string? reason = pod switch
            {
                _ when !release.NodeIds.Contains(pod.Id) => pod.HasData is null ? null : "it has not stopped yet",
                { Error: null } when ForeignSettings.AwaitsRestart(release, pod) =>
                    "it has the settings of another Helm release, and restarts by itself. Its log says what it is waiting for",
                _ when pod.IsTerminating || pod.Revision != release.Revision => pod.Error ?? "it has not restarted yet",
                _ => pod.Error,
            };
            if (reason is not null)
            {
                return $"{release.PodOf(pod.Id)}: {reason}";
            }
        }

        return null;
    }
}
