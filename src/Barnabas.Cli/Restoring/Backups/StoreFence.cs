using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// The claim between the old owner's and the new one's. It names a cluster that does not exist, so brokers of every
/// release stop writing. It keeps the id of the old owner's backup, so any restore can go on from it. Pure.
/// </summary>
internal static class StoreFence
{
    /// <summary>A restore accepts no cluster id with a space.</summary>
    private const string Suffix = " (being restored)";

    public static StoreOwner For(string clusterId, Guid oldBackup) => new(clusterId + Suffix, oldBackup);

    /// <summary>Returns the cluster that is being restored, or null if the claim is no fence.</summary>
    public static string? ClusterOf(StoreOwner? owner) =>
        owner is not null && owner.ClusterId.EndsWith(Suffix, StringComparison.Ordinal) ? owner.ClusterId[..^Suffix.Length] : null;

    /// <summary>
    /// How long the old owner may still change the store: it begins calls until its lease ends, and retries them until
    /// their deadline. That goes for a silent cluster too, which may just have started or reached the store again.
    /// </summary>
    public static TimeSpan Wait => StoreClaims.Lease + TimedStore.FirstAttemptTimeout + TimedStore.CallTimeout;
}
