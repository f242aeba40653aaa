using Barnabas.Metadata.Features;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Restores one node: finds the plan of the new cluster, and fills the node's directories by it. Used once.</summary>
internal sealed class NodeRestore(RemoteSegments segments, RestoreRequest request, RestoreContext context, CancellationToken cancellation)
{
    private readonly NodeDirectories _directories = new(request.Node, context.Storage, context.Random);

    /// <summary>Changes nothing. Also returns the reasons for which a real restore would stop.</summary>
    public async Task<(RestorePlan Plan, IReadOnlyList<string> Refusals)> DryRunAsync()
    {
        var takeover = new StoreTakeover(segments, request with { IsDryRun = true }, context, cancellation);
        RestorePlan plan = await takeover.RunAsync(static _ => { }).ConfigureAwait(false);
        return (plan, _directories.FindError(request.ClusterId) is { } occupied ? [.. takeover.Refusals, occupied] : takeover.Refusals);
    }

    /// <param name="quorumFor">May throw, as for credentials that the cluster's version does not support.</param>
    /// <exception cref="RestoreException">The restore must not go on.</exception>
    public async Task<RestorePlan> RunAsync(Func<MetadataVersion, FirstQuorum> quorumFor)
    {
        // Mistakes in the flags and the directories must show before the store changes its owner.
        _ = quorumFor(MetadataVersion.Latest);
        if (_directories.FindError(request.ClusterId) is { } occupied)
        {
            throw new RestoreException(occupied);
        }

        RestorePlan plan = await new StoreTakeover(segments, request, context, cancellation).RunAsync(check: provisional =>
        {
            _ = quorumFor(RestoredMetadata.VersionOf(provisional.Cluster));
            _ = _directories.Token();
            var starts = RestoreWarnings.OfMissingStarts(provisional.Cluster, provisional.Logs);
            foreach (string damage in starts.Concat(provisional.Report.Damage ?? []))
            {
                context.Tell(damage);
            }
        }).ConfigureAwait(false);
        FirstQuorum quorum = quorumFor(RestoredMetadata.VersionOf(plan.Cluster));
        var registration = new NodeRegistration(plan.BackupIn(segments.Store), request.Node, cancellation);
        if (quorum.HasMetadata)
        {
            await registration.RequireSameQuorumAsync(plan, quorum).ConfigureAwait(false);
        }

        await registration.RequireOnlyCopyAsync(plan, _directories.Token()).ConfigureAwait(false);
        var filling = new LogFilling(plan, (request.Original ?? segments).Store, context.OnProgress, cancellation);
        await _directories.FillAsync(plan, quorum, filling).ConfigureAwait(false);
        return plan;
    }
}
