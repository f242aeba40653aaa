using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Operations;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>A node's <c>preStop</c> hook. Kubernetes stops the node when it exits, whatever its exit code.</summary>
internal sealed class PreStopTool : Tool
{
    /// <summary>Longer than an election, and than a request to a machine that has died.</summary>
    private const int MaxUnknownMs = 45_000;

    /// <summary>How long a pod that has stopped may take to return, before the others conclude that all are to stop.</summary>
    private static readonly TimeSpan MaxReturn = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);

    internal override string Name => "pre-stop";

    internal override string Summary => "Waits until all other nodes have caught up, and none of them is stopping.";

    internal override string[] Examples => ["--wait 15m"];

    internal override IEnumerable<Option> Options => [Wait];

    private Option<string?> Wait { get; } = Flags.Text("--wait", "time", "The longest wait, such as 120s or 15m.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.Require(Wait);
        var limit = TimeSpan.FromMilliseconds(Units.Milliseconds(run, Wait)!.Value);
        var hook = new HookRun(run);
        Release release = hook.Files.ReadRelease();
        int id = release.IdOf(PodFiles.PodName);
        File.WriteAllBytes(hook.Files.StopRequest, []);
        try
        {
            // The wait that loses ends with the process.
            await Task.WhenAny(AwaitTurnAsync(hook, release, id), AwaitEndOfAllAsync(hook, release, id)).Unwrap()
                .WaitAsync(limit, run.Context.Time, run.Cancellation).ConfigureAwait(false);
            return 0;
        }
        catch (TimeoutException)
        {
            throw new ToolException($"Node {id} stops without waiting for the other nodes any longer, "
                + "because stopTimeoutSeconds have passed. Some partitions may be unavailable until the node is back.");
        }
    }

    private static async Task AwaitTurnAsync(HookRun hook, Release release, int id)
    {
        var options = hook.OptionsOf(release);
        if (await BrokerProbe.FindErrorAsync(options, hook.Run.Cancellation).ConfigureAwait(false) is { } error
            && (!release.IsBroker(id) || await AskOwnAsync(hook, release, id).ConfigureAwait(false) is { Error: not null }))
        {
            hook.Tell($"No broker is running ({error}), so there is nothing to wait for.");
            return;
        }

        await using var work = new BalanceRun(hook.Run, options);
        long knownMs = 0;
        while (true)
        {
            string? reason;
            try
            {
                reason = await WhyNotNowAsync(hook, work, release, id).ConfigureAwait(false);
                knownMs = work.ElapsedMs;
            }
            catch (Exception failure) when (failure is KafkaException or OperationException)
            {
                // Not only those that will pass: any exit stops the node.
                if (work.ElapsedMs - knownMs >= MaxUnknownMs && await MayBeTheCauseAsync(hook, release, id).ConfigureAwait(false))
                {
                    throw;
                }

                reason = failure.Message;
            }

            if (reason is null)
            {
                return;
            }

            await hook.WaitAsync(reason).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Only the node can tell its cluster's failure from the hook's own. A healthy broker serves its partitions even without a
    /// quorum, and its restart would repair nothing.
    /// </summary>
    private static async Task<bool> MayBeTheCauseAsync(HookRun hook, Release release, int id)
    {
        PodStatus own = await AskOwnAsync(hook, release, id).ConfigureAwait(false);
        return own.Error is not null || (Release.IsController(id) && own.HasQuorum == false);
    }

    private static Task<PodStatus> AskOwnAsync(HookRun hook, Release release, int id) =>
        PodStatus.AskOwnAsync(release, hook.Files, id, hook.Run.Cancellation);

    private static async Task<string?> WhyNotNowAsync(HookRun hook, BalanceRun work, Release release, int id)
    {
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        var quorum = await work.Admin.DescribeMetadataQuorumAsync(null, hook.Run.Cancellation).ConfigureAwait(false);

        // Not the nodes of the release: the mounted ConfigMap may be outdated.
        int[] needed = [.. cluster.Partitions.Values.SelectMany(static p => p.Replicas).Union(quorum.Voters.Select(static v => v.Id))];
        if (!needed.Contains(id))
        {
            return null;
        }

        string? harm = StopCheck.Of(id, cluster, quorum).Errors is [var first, ..] ? $"{first}" : null;
        PodStatus[] pods = await hook.AskAsync(release, needed.Union(Enumerable.Range(0, release.Controllers))).ConfigureAwait(false);
        PodStatus own = await AskOwnAsync(hook, release, id).ConfigureAwait(false);
        if (own.Error is not null)
        {
            // The others are waiting for this node, so it must not wait for them.
            return harm;
        }

        // A controller that replaces its lost volume has no vote for a moment, but counts all the same.
        PodStatus[] others = Array.FindAll(
            pods, pod => pod.Id != id && (needed.Contains(pod.Id) || (pod.HasData is not null && !pod.IsEarlierThan(own))));
        var second = quorum.Voters.OrderBy(static voter => voter.Id).ToArray() is [{ Id: 0 }, var last] ? last : null;
        if (id == 0 && others.Any(pod => pod.Id == second?.Id && pod.IsTerminating))
        {
            File.Delete(hook.Files.StopClaim);
            return "the only other voter is stopping, and needs this node to remove its vote first";
        }

        long gapMs = release.RestartGapSeconds * 1000L;
        switch (StopOrder.Next(id, File.Exists(hook.Files.StopClaim), others, gapMs))
        {
            case StopStep.Stop when harm is null && second?.Id == id:
                // Two voters cannot spare one, and this pod may be going for good. If it returns, it joins again.
                await work.Admin.RemoveRaftVoterAsync(id, second.DirectoryId, null, hook.Run.Cancellation).ConfigureAwait(false);
                return null;
            case StopStep.Stop:
                return harm;
            case StopStep.Claim:
                File.WriteAllBytes(hook.Files.StopClaim, []);
                break;
            case StopStep.Withdraw:
                File.Delete(hook.Files.StopClaim);
                break;
        }

        return Array.Find(others, pod => StopOrder.WhyAwaited(pod, gapMs) is not null) is { } other
            ? $"{release.PodOf(other.Id)}: {StopOrder.WhyAwaited(other, gapMs)}"
            : "another node may be about to stop too";
    }

    /// <summary>After an uninstallation, or scaling to zero, no pod returns to take over.</summary>
    private static async Task AwaitEndOfAllAsync(HookRun hook, Release release, int id)
    {
        TimeProvider time = hook.Run.Context.Time;
        long lastStaying = time.GetTimestamp();
        while (time.GetElapsedTime(lastStaying) < MaxReturn)
        {
            PodStatus[] others = await hook.AskAsync(release, release.NodeIds.Except([id])).ConfigureAwait(false);
            if (others.Any(static pod => !pod.IsGone && !pod.IsTerminating))
            {
                lastStaying = time.GetTimestamp();
            }

            await Task.Delay(AskInterval, time, hook.Run.Cancellation).ConfigureAwait(false);
        }

        hook.Tell("This node stops, because all other pods are terminating or gone, as after an uninstallation.");
    }
}
