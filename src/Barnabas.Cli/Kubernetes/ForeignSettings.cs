using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Operations.Balancing;
using Barnabas.Tools.Balancing;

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
internal sealed class ForeignSettings(int id, Release started, string? podRevision, PodFiles files)
{
    private volatile bool _claimsStop;

    /// <summary>Equals no release's revision unless both the pod and its settings belong to that release.</summary>
    public string? Revision => IsForeign ? $"{podRevision}+{started.Revision}" : podRevision;

    /// <summary>The node's claim in the <see cref="StopOrder"/>.</summary>
    public bool ClaimsStop => _claimsStop;

    private bool IsForeign => podRevision is not null && podRevision != started.Revision;

    /// <summary>
    /// Claims only while every other pod is well and none is terminating, so that this restart never holds up a rollout.
    /// </summary>
    public static StopStep Next(PodStatus own, PodStatus[] others, long gapMs)
    {
        if (own.Error is not null)
        {
            // The settings may be the cause, and the others are waiting for this node.
            return StopStep.Stop;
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
        StopStep step = Next(own, others, mounted.RestartGapSeconds * 1000L);
        if (step != StopStep.Stop)
        {
            return step;
        }

        try
        {
            var client = HookRun.OptionsOf(files, mounted, options.Logging, options.Time);
            await using var work = new BalanceWork(client, options.Time, new Random(options.Seed), cancellation);
            var quorum = await work.Admin.DescribeMetadataQuorumAsync(null, cancellation);
            return StopCheck.Of(id, await work.ReadAsync(), quorum).Errors is [] ? StopStep.Stop : StopStep.Withdraw;
        }
        catch (Exception failure) when (failure is KafkaException or OperationException)
        {
            return own.Error is null ? StopStep.Withdraw : StopStep.Stop;
        }
    }
}
