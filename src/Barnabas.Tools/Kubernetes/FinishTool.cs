using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Kubernetes;

/// <summary>The hook after an installation, an upgrade or a rollback.</summary>
internal sealed class FinishTool : Tool
{
    internal override string Name => "finish";

    internal override string Summary => "Waits for all pods, unregisters removed nodes, and reports the declarations that were refused.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [];

    internal override async Task<int> RunAsync(Invocation run)
    {
        var files = new PodFiles();
        string text = files.ReadReleaseText();
        var release = Release.Parse(text);
        Declarations.Check(release);
        var hook = new HookRun(run) { Check = RequireSameRelease };
        await AwaitPodsAsync(hook, release).ConfigureAwait(false);

        await using var work = new BalanceRun(run, hook.OptionsOf(release));
        var resizing = new Resizing(hook, work, release);
        await hook.RetryAsync(resizing.FinishAsync).ConfigureAwait(false);
        string? mistakes = await AwaitDeclarationsAsync(hook, release, Release.HashOf(text)).ConfigureAwait(false);
        await hook.RetryAsync(resizing.SpreadAsync).ConfigureAwait(false);
        if (mistakes is not null)
        {
            throw new ToolException($"All other declarations are applied, but the cluster has refused these. {mistakes}");
        }

        hook.Tell("The cluster is as the values describe it.");
        return 0;

        // The Job goes on after Helm has timed out.
        void RequireSameRelease()
        {
            if (files.ReadReleaseText() != text)
            {
                throw new ToolException("Stopped, because a later upgrade has changed the release.");
            }
        }
    }

    /// <returns>The mistakes in the declarations, or null.</returns>
    private static async Task<string?> AwaitDeclarationsAsync(HookRun hook, Release release, string hash)
    {
        while (true)
        {
            PodStatus[] pods = await hook.AskAsync(release, release.NodeIds).ConfigureAwait(false);
            if (pods.All(pod => pod.AppliedHash == hash))
            {
                return pods[0].Mistakes;
            }

            await hook.WaitAsync("The declarations are not applied yet. The log of the active controller says why").ConfigureAwait(false);
        }
    }

    private static async Task AwaitPodsAsync(HookRun hook, Release release)
    {
        var ids = release.NodeIds.Union(Enumerable.Range(0, Release.MaxControllers));
        while (true)
        {
            PodStatus[] pods = await hook.AskAsync(release, ids).ConfigureAwait(false);
            if (WhyUnfinished(release, pods) is not { } reason)
            {
                return;
            }

            bool areAllUp = pods.All(pod => pod.Error is null || !release.NodeIds.Contains(pod.Id));
            if (areAllUp && pods.Any(static pod => pod.ClaimsStop))
            {
                try
                {
                    await using var work = new BalanceRun(hook.Run, hook.OptionsOf(release));
                    await new Resizing(hook, work, release).ReplaceDepartedAsync(pods).ConfigureAwait(false);
                }
                catch (Exception failure) when (failure is KafkaException or OperationException)
                {
                    reason = failure.Message;
                }
            }

            await hook.WaitAsync(reason).ConfigureAwait(false);
        }
    }

    private static string? WhyUnfinished(Release release, PodStatus[] pods)
    {
        // Kubernetes replaces no further pod before the first is ready, and an empty volume waits for all others.
        string[] silent = [.. pods.Where(pod => release.NodeIds.Contains(pod.Id) && pod.HasData is null).Select(pod => release.PodOf(pod.Id))];
        if (silent.Length > 0 && pods.Any(static pod => pod.HasData == false) && !pods.Any(static pod => pod.HasData == true))
        {
            return "No cluster can be created before all pods run. If some keep the image or the settings of an earlier attempt, run "
                + $"kubectl delete pod --namespace {release.Namespace} {string.Join(' ', silent)}";
        }

        foreach (PodStatus pod in pods.OrderBy(static pod => pod.Error is null))
        {
            string? reason = pod switch
            {
                _ when !release.NodeIds.Contains(pod.Id) => pod.HasData is null ? null : "it has not stopped yet",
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
