using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>The hook after an installation, an upgrade or a rollback. It passes on a sick cluster.</summary>
internal sealed class FinishTool : Tool
{
    /// <summary>Longer than a kubelet takes to update a ConfigMap, and shorter than Helm's timeout.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    internal override string Name => "finish";

    internal override string Summary => "Waits up to two minutes for the declarations, and reports those that were refused.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [];

    internal override async Task<int> RunAsync(Invocation run)
    {
        var hook = new HookRun(run);
        string text = hook.Files.ReadReleaseText();
        var release = Release.Parse(text);
        string hash = Release.HashOf(text);
        Declarations.Check(release);
        long began = run.Context.Time.GetTimestamp();
        while (run.Context.Time.GetElapsedTime(began) < MaxWait && hook.Files.ReadReleaseText() == text)
        {
            PodStatus[] pods = await hook.AskAsync(release, Rollout.IdsOf(release)).ConfigureAwait(false);
            if (Array.Find(pods, pod => pod.AppliedHash == hash) is { } witness)
            {
                WaitTool.RequireNoMistakes(witness);
                hook.Tell("The declarations are applied.");
                return 0;
            }

            if (Rollout.MayAwaitDeparted(release, pods) && !pods.Any(static pod => pod.FollowsRelease))
            {
                await ReplaceDepartedAsync(hook, release, pods).ConfigureAwait(false);
            }

            await hook.WaitAsync(Rollout.WhyUnfinished(release, pods) ?? "The declarations are not applied yet").ConfigureAwait(false);
        }

        hook.Tell("The nodes apply the declarations as soon as they can. The nodes' logs say what they are waiting for.");
        return 0;
    }

    /// <summary>If all pods are to stop at once, none of them learns which nodes the release has removed.</summary>
    private static async Task ReplaceDepartedAsync(HookRun hook, Release release, PodStatus[] pods)
    {
        try
        {
            await using var work = new BalanceRun(hook.Run, hook.OptionsOf(release));
            await new Resizing(work, release) { Tell = hook.Tell }.ReplaceDepartedAsync(pods).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException or OperationException)
        {
            hook.Tell(failure.Message);
        }
    }
}
