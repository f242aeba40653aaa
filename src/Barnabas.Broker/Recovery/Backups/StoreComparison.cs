using Barnabas.Broker.Background;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Stops a broker that was started with another store than its peers. That needs two facts: its own store responds without
/// the cluster's id, and a peer's has that id at the same time. So a store that is down or was emptied stops nobody, and
/// nothing stops a broker that has once found the id. Owned by one task.
/// </summary>
internal sealed partial class StoreComparison(
    NodeContext node, RemoteTier tier, RoundLinks peers, Func<MetadataImage> image, NodeTasks tasks, ILogger logger)
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    public async Task RunAsync()
    {
        Guid? recorded;
        while ((recorded = StoreIdentity.RecordedIn(tier.Metadata)) is null)
        {
            await tasks.DelayAsync(FirstBackoff).ConfigureAwait(false);
        }

        for (int failures = 1; !await TryDecideAsync(recorded.Value).ConfigureAwait(false); failures++)
        {
            await tasks.DelayAsync(ExponentialBackoff.After(failures, FirstBackoff, MaxBackoff)).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryDecideAsync(Guid id)
    {
        try
        {
            if (await HasAsync(id).ConfigureAwait(false))
            {
                return true;
            }

            if (await FindPeerWithAsync(id).ConfigureAwait(false) is not { } peer)
            {
                return false;
            }

            // The operator may have put the id back between the two readings.
            if (!await HasAsync(id).ConfigureAwait(false))
            {
                Refuse(id, peer);
            }

            return true;
        }
        catch (ObjectStoreException)
        {
            // The check of the claim reports a store that fails.
            return false;
        }
    }

    private async Task<bool> HasAsync(Guid id) => await StoreIdentity.ReadAsync(tier.Store, tasks.Stopping).ConfigureAwait(false) == id;

    private async Task<int?> FindPeerWithAsync(Guid id)
    {
        var query = new RoundQuery(RoundStep.IdentifyStore, Token: 0);
        foreach (int peer in image().Cluster.Brokers.Where(one => one.Key != node.Id && !one.Value.Fenced).Select(static one => one.Key).Order())
        {
            if ((await peers.AskAsync(peer, query).ConfigureAwait(false)).StoreId == id)
            {
                return peer;
            }
        }

        return null;
    }

    private void Refuse(Guid id, int peer)
    {
        string reason = $"{tier.Store.Location} is not the store that this cluster uses, and that broker {peer} sees. {StoreIdentity.AdviceFor(id)}";
        LogRefused(reason);
        node.Fail(new ObjectStoreException(StoreFault.WrongStore, reason));
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "This broker stops. {Reason}")]
    private partial void LogRefused(string reason);
}
