using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Operations.Balancing;
using Barnabas.Tools.Balancing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// A container takes its settings from the release that is mounted when it starts, and during a rollout that may not be the
/// release of its pod. Kubernetes does not replace a pod whose template is current, so such a node has to restart by itself.
/// Owned by one loop, except for the properties.
/// </summary>
/// <param name="id">This node.</param>
/// <param name="started">The release with which the node has started.</param>
/// <param name="podRevision">The <see cref="Release.Revision"/> of the pod's template.</param>
/// <param name="files">The pod's files.</param>
internal sealed partial class ForeignSettings(int id, Release started, string? podRevision, PodFiles files)
{
    private volatile bool _claimsStop;
    private string? _lastWait;

    /// <summary>Equals no release's revision unless both the pod and its settings belong to that release.</summary>
    public string? Revision => IsForeign ? $"{podRevision}+{started.Revision}" : podRevision;

    /// <summary>The node's claim in the <see cref="StopOrder"/>.</summary>
    public bool ClaimsStop => _claimsStop;

    private bool IsForeign => podRevision is not null && podRevision != started.Revision;

    /// <summary>Whether the pod belongs to the release, but its settings do not.</summary>
    public static bool AwaitsRestart(Release release, PodStatus pod) =>
        !pod.IsTerminating && pod.Revision?.StartsWith($"{release.Revision}+", StringComparison.Ordinal) == true;

    /// <summary>
    /// A node that is well claims only while all others are too and none is terminating, so that it never holds up a rollout.
    /// </summary>
    public static StopStep Next(PodStatus own, PodStatus[] others, long gapMs)
    {
        if (own.Error is not null)
        {
            // The settings may be the cause, and the others are waiting for this node. So it takes turns only with those
            // that restart by themselves too: nodes that start together are all unready, and would all stop together.
            PodStatus[] rivals = Array.FindAll(others, static other => other.ClaimsStop && !other.IsTerminating);
            return StopOrder.Next(own.Id, own.ClaimsStop, rivals, gapMs);
        }

        return others.Any(other => other.IsTerminating || other.Error is not null || other.UptimeMs < gapMs)
            ? StopStep.Withdraw
            : StopOrder.Next(own.Id, own.ClaimsStop, others, gapMs);
    }

    /// <summary>Whether a restart would give the node the settings of its pod, and the cluster can spare the node now.</summary>
    public async Task<bool> IsRestartDueAsync(BrokerOptions options, CancellationToken cancellation)
    {
        StopStep step = StopStep.Withdraw;
        try
        {
            if (IsForeign && !File.Exists(files.StopRequest) && files.ReadRelease() is var mounted && mounted.Revision == podRevision)
            {
                step = await DecideAsync(mounted, options, cancellation);
            }

            return step == StopStep.Stop;
        }
        finally
        {
            _claimsStop = step != StopStep.Withdraw;
        }
    }

    private async Task<StopStep> DecideAsync(Release mounted, BrokerOptions options, CancellationToken cancellation)
    {
        PodStatus own = await PodStatus.AskOwnAsync(started, files, id, cancellation);
        PodStatus[] others = await PodStatus.AskAsync(mounted, files, mounted.NodeIds.Except([id]), cancellation);
        long gapMs = mounted.RestartGapSeconds * 1000L;
        StopStep step = Next(own, others, gapMs);
        if (step == StopStep.Withdraw)
        {
            var reasons = from other in others
                          let reason = other.IsTerminating ? "it is terminating" : StopOrder.WhyAwaited(other, gapMs)
                          where reason is not null
                          select $"{mounted.PodOf(other.Id)}: {reason}";
            return Wait(string.Join("; ", reasons), options);
        }

        // An unready node checks before it claims too. Otherwise it could take the turns of the very node that it needs.
        bool needsCheck = step == StopStep.Stop || own.Error is not null;
        return needsCheck && await FindHarmAsync(mounted, options, cancellation) is { } harm ? Wait(harm, options) : step;
    }

    private async Task<string?> FindHarmAsync(Release mounted, BrokerOptions options, CancellationToken cancellation)
    {
        try
        {
            var client = HookRun.OptionsOf(files, mounted, options.Logging, options.Time);
            await using var work = new BalanceWork(client, options.Time, new Random(options.Seed), cancellation);
            var quorum = await work.Admin.DescribeMetadataQuorumAsync(null, cancellation);
            return StopCheck.Of(id, await work.ReadAsync(), quorum).Errors is [var first, ..] ? $"{first}" : null;
        }
        catch (Exception failure) when (failure is KafkaException or OperationException)
        {
            // The node may have become ready while the request was waiting.
            PodStatus own = await PodStatus.AskOwnAsync(started, files, id, cancellation);
            return own.Error is null ? failure.Message : null;
        }
    }

    private StopStep Wait(string reason, BrokerOptions options)
    {
        if (reason != _lastWait)
        {
            LogWaiting(options.Logging.CreateLogger<ForeignSettings>(), reason);
            _lastWait = reason;
        }

        return StopStep.Withdraw;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node has started with the settings of another Helm release, but cannot restart yet: {Reason}")]
    private static partial void LogWaiting(ILogger logger, string reason);
}
