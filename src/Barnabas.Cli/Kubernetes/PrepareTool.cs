using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Operations;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>The hook before an upgrade or a rollback. The mounted ConfigMap still describes the present release.</summary>
internal sealed class PrepareTool(Func<Release, PodFiles, Task<string?>> findError) : Tool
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

        if (await findError(next, hook.Files).ConfigureAwait(false) is { } invalid)
        {
            throw new ToolException($"The nodes would not start, so nothing was changed: {invalid}");
        }

        // The pods' own numbers, because an upgrade that Kubernetes has refused leaves another in the release.
        PodStatus[] pods = await hook.AskAsync(present, present.NodeIds).ConfigureAwait(false);
        if (Array.Find(pods, pod => pod.Volumes > next.Volumes) is { } larger)
        {
            throw new ToolException(
                $"{present.PodOf(larger.Id)} has {larger.Volumes} volumes, and a lower storage.volumes would drop replicas, so nothing was changed.");
        }

        if (present.NodeIds.Except(next.NodeIds).Any())
        {
            await ShrinkAsync(hook, present, next, pods).ConfigureAwait(false);
        }
        else if (await TryReachAsync(hook, present).ConfigureAwait(false) is { } error)
        {
            // The upgrade may be the repair.
            hook.Tell($"No node is removed, so the upgrade goes on although the cluster does not respond: {error}");
            return 0;
        }

        hook.Tell("The cluster is ready for the upgrade.");
        return 0;
    }

    private static async Task ShrinkAsync(HookRun hook, Release present, Release next, PodStatus[] pods)
    {
        // After two upgrades in quick succession, the nodes may still have the release before the present one.
        string[] mounted = [Release.HashOf(hook.Files.ReadReleaseText()), .. pods.Select(static pod => pod.ReleaseHash).OfType<string>()];
        await using var work = new BalanceRun(hook.Run, hook.OptionsOf(present));
        var resizing = new Resizing(work, next) { Tell = hook.Tell };
        await hook.RetryAsync(() => resizing.PrepareAsync(mounted)).ConfigureAwait(false);
    }

    /// <summary>Tries the Secrets, and lets the nodes undo what an abandoned upgrade has left.</summary>
    /// <returns>Why the cluster does not respond, or null.</returns>
    private static async Task<string?> TryReachAsync(HookRun hook, Release present)
    {
        try
        {
            await using var work = new BalanceRun(hook.Run, hook.OptionsOf(present));
            await work.Admin.DescribeMetadataQuorumAsync(null, hook.Run.Cancellation).ConfigureAwait(false);
            ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
            await work.ChangeAsync(new SettingChanges().Unmark(ReleaseMarks.Superseded, cluster)).ConfigureAwait(false);
            return null;
        }
        catch (KafkaAuthenticationException failure) when (present.NodeIds.Length > 1)
        {
            throw new ToolException(
                $"A restarted node could not reach the others with these Secrets, so nothing was changed: {failure.Message} "
                + $"Restore the authority and the password of '{PodFiles.NodeUser}', or uninstall and install again: the volumes are kept.");
        }
        catch (Exception failure) when (failure is KafkaException or OperationException)
        {
            return failure.Message;
        }
    }
}
