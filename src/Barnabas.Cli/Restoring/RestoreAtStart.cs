using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.LogDirs;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Cli.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Restores the empty volume of a container or a pod before its node starts. The request may stay in place for good: it names
/// the new cluster, so the store shows when it has been carried out, and it never forces a running cluster out. Used once.
/// </summary>
/// <param name="options">Those of the node.</param>
/// <param name="wish">Names the new cluster.</param>
/// <param name="cancellation">Leaves a restore that the next start repeats.</param>
internal sealed partial class RestoreAtStart(BrokerOptions options, RestoreAs wish, CancellationToken cancellation)
{
    private readonly BrokerConfiguration _node = options.Configuration;
    private readonly ILogger _logger = options.Logging.CreateLogger<RestoreAtStart>();

    /// <summary>Whether the node's directories are empty, or hold a restore that has not finished.</summary>
    public static bool LacksData(BrokerConfiguration node) =>
        IsUnfinished(node) || !NodeConfiguration.DirectoriesOf(node).Any(path => Has(path, MetaProperties.FileName));

    /// <summary>Returns the options with which the node starts.</summary>
    /// <exception cref="BrokerStartException">The restore has failed, or was refused.</exception>
    public async Task<BrokerOptions> InContainerAsync()
    {
        if (LacksData(_node))
        {
            bool isOnlyVoter = _node is { IsController: true, QuorumVoters.Count: <= 1, QuorumBootstrapServers.Count: 0 };
            await TryAsync(mayJoin: !isOnlyVoter);
        }

        return wish.ApplyTo(options);
    }

    /// <summary>Returns false if the node has to start empty instead, and copy from the restored cluster.</summary>
    /// <param name="mayJoin">False if the node would create an empty cluster instead.</param>
    /// <param name="flags">For <c>barnabas restore</c>.</param>
    /// <exception cref="BrokerStartException">The restore has failed, or was refused.</exception>
    public async Task<bool> TryAsync(bool mayJoin, params string[] flags)
    {
        if (mayJoin && !IsUnfinished(_node) && await IsOverAsync())
        {
            LogOver(wish.ClusterId);
            return false;
        }

        LogRestoring(wish.ClusterId);
        var context = new ToolContext(Stream.Null, Console.OpenStandardError(), Console.Error)
        {
            Time = options.Time,
            Random = new Random(~options.Seed),
        };
        string[] arguments = [$"--cluster-id={wish.ClusterId}", .. wish.Flags, .. flags];
        int code = await ToolRunner.RunAsync(new RestoreTool { Node = _node }, arguments, context, cancellation);
        cancellation.ThrowIfCancellationRequested();
        return code == 0 ? true : throw new BrokerStartException(
            $"This node was not restored as part of cluster {wish.ClusterId}, for the reason above. The next start tries again. If the reason "
            + "asks for a new id, or for --point, --from or --accept-loss, change restoreAs or its variable on all nodes. "
            + "Write the flags after the cluster id.");
    }

    private static bool Has(string directory, string file) => File.Exists(Path.Combine(directory, file));

    private static bool IsUnfinished(BrokerConfiguration node) => Has(node.MetadataLogDir, DirectoryContents.RestoreFile);

    /// <summary>Whether the restored cluster owns the store, and has run with this node or was planned without it.</summary>
    private async Task<bool> IsOverAsync()
    {
        if (RemoteStoreSettings.Read(_node).Address is not { } address)
        {
            return false;
        }

        try
        {
            using IObjectStore store = RestoreTool.Open(address, options.Time);
            if (await StoreClaims.ReadAsync(store, cancellation) is not var (owner, _) || owner.ClusterId != wish.ClusterId)
            {
                return false;
            }

            var backup = new BackupStore(store, owner.MetadataTopicId);
            var survey = new StoreSurvey(new RemoteSegments(store, address.KeyPrefix), cancellation);
            return await backup.ReadAsync(RestorePlan.Name, PlanJson.Default.RestorePlan, cancellation) is { } plan
                && (RestoreRules.WhyNoMember(plan.Cluster, _node)
                    ?? RestoreRules.WhyTooLate(owner.ClusterId, await survey.ReadHeartbeatsAsync(backup), _node)) is not null;
        }
        catch (ObjectStoreException failure)
        {
            throw new BrokerStartException("This node cannot start, because it must ask the object store whether it still has "
                + $"to be restored. {failure.Message}", failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Restoring this node from the remote store, as part of cluster {ClusterId}")]
    private partial void LogRestoring(string clusterId);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Cluster {ClusterId} has been restored already, so this empty node copies its data from the other nodes. "
            + "If all volumes are lost again, empty them and restore with a new cluster id")]
    private partial void LogOver(string clusterId);
}
