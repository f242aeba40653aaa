using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Kubernetes;

/// <summary>The hook before an upgrade or a rollback. The mounted ConfigMap still describes the present release.</summary>
internal sealed class PrepareTool(Func<Release, PodFiles, string?> findError) : Tool
{
    internal override string Name => "prepare";

    internal override string Summary => "Checks an upgrade, and takes replicas and votes from the nodes that it removes.";

    internal override string[] Examples => ["--next \"$(cat release.json)\""];

    internal override IEnumerable<Option> Options => [Next];

    private Option<string?> Next { get; } = Flags.Text("--next", "json", "The release after the upgrade.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var next = Release.Parse(run.Require(Next));
        Declarations.Check(next);
        var hook = new HookRun(run);
        if (!File.Exists(hook.Files.ReleaseFile))
        {
            // Before an installation, the hook only shows that the image runs.
            hook.Tell("There is no earlier release.");
            return 0;
        }

        Release present = hook.Files.ReadRelease();
        if (present.FixedValuesChangedBy(next) is [_, ..] values)
        {
            throw new ToolException(
                $"An upgrade cannot change {string.Join(" or ", values)}, so nothing was changed. "
                + "To turn tls or auth on or off, uninstall the release and install it again: the volumes are kept.");
        }

        if (next.Tls)
        {
            // The Secrets are optional for this pod, because an installation may create them after it.
            hook.Files.ReadAuthority();
        }

        if (findError(next, hook.Files) is { } invalid)
        {
            throw new ToolException($"The nodes would not start, so nothing was changed: {invalid}");
        }

        bool shrinks = present.NodeIds.Except(next.NodeIds).Any();
        if (!shrinks && await WhySilentAsync(hook, present).ConfigureAwait(false) is { } error)
        {
            // The upgrade may be the repair.
            hook.Tell($"No node is removed, so the upgrade goes on although the cluster does not respond: {error}");
            return 0;
        }

        await using var work = new BalanceRun(run, hook.OptionsOf(present));
        var resizing = new Resizing(hook, work, next);
        await hook.RetryAsync(shrinks ? resizing.PrepareAsync : () => PrepareIfHealthyAsync(hook, present, resizing)).ConfigureAwait(false);
        hook.Tell("The cluster is ready for the upgrade.");
        return 0;
    }

    /// <summary>Undoes what an abandoned upgrade has left. That must not hold up one that repairs the cluster.</summary>
    private static async Task PrepareIfHealthyAsync(HookRun hook, Release present, Resizing resizing)
    {
        if (Array.Find(await hook.AskAsync(present, present.NodeIds).ConfigureAwait(false), static pod => pod.Error is not null) is { } sick)
        {
            hook.Tell($"No node is removed, so the upgrade goes on although {present.PodOf(sick.Id)} is not ready: {sick.Error}");
            return;
        }

        await resizing.PrepareAsync().ConfigureAwait(false);
    }

    private static async Task<string?> WhySilentAsync(HookRun hook, Release present)
    {
        try
        {
            await using var work = new BalanceRun(hook.Run, hook.OptionsOf(present));
            await work.Admin.DescribeMetadataQuorumAsync(null, hook.Run.Cancellation).ConfigureAwait(false);
            return null;
        }
        catch (KafkaAuthenticationException failure) when (present.NodeIds.Length > 1)
        {
            throw new ToolException(
                $"A restarted node could not reach the others with these Secrets, so nothing was changed: {failure.Message} "
                + $"Restore the authority and the password of '{PodFiles.NodeUser}', or uninstall and install again: the volumes are kept.");
        }
        catch (KafkaException failure)
        {
            return failure.Message;
        }
    }
}
