using System.Text.Json.Serialization.Metadata;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Finds the plan for a new cluster. Unless the claim names one, a node fences the old owner, waits until that has stopped
/// writing, puts a plan into the store, and replaces the fence with a claim that names the plan. That conditional write alone
/// decides which plan counts, so nodes may race, and be killed at any step. Used once.
/// </summary>
internal sealed class StoreTakeover(RemoteSegments segments, RestoreRequest request, RestoreContext context, CancellationToken cancellation)
{
    private const int MaxAttempts = 3;

    private readonly StoreSurvey _survey = new(segments, cancellation);
    private readonly List<string> _refusals = [];

    /// <summary>After a dry run, the reasons for which a real one would stop.</summary>
    public IReadOnlyList<string> Refusals => _refusals;

    /// <summary>What the last plan of this node was made from; null if it has made none.</summary>
    public RestoreFacts? Facts { get; private set; }

    private IObjectStore Store => segments.Store;

    private string ClusterId => request.ClusterId ?? "";

    /// <param name="check">Gets a provisional plan, and may refuse it by throwing while the store is still unchanged.</param>
    /// <exception cref="RestoreException">The restore must not go on.</exception>
    /// <exception cref="ObjectStoreException">The store fails, or holds something unreadable.</exception>
    public async Task<RestorePlan> RunAsync(Action<RestorePlan> check)
    {
        // Before the claim is read, or a faster node of this restore would pass for one of an earlier cluster.
        bool isUsed = request.ClusterId is not null && await _survey.HasNodesAsync(ClusterId).ConfigureAwait(false);
        Claim claim = await ReadClaimAsync().ConfigureAwait(false);
        if (claim.Owner?.ClusterId == ClusterId)
        {
            return await JoinAsync(claim.Owner).ConfigureAwait(false);
        }

        if (request.Original is { } original)
        {
            return await RehearseAsync(original, claim, check).ConfigureAwait(false);
        }

        Guid source = request.From ?? await FindSourceAsync(claim.Owner).ConfigureAwait(false);
        await RequireStoppedAsync(claim.Owner, source).ConfigureAwait(false);
        bool isStoreTaken = StoreFence.ClusterOf(claim.Owner) == ClusterId;
        RestorePlan provisional = (await PlanAsync(source, isStoreTaken).ConfigureAwait(false)).Plan;
        if (isUsed && provisional.OldClusterId != ClusterId)
        {
            Refuse($"An earlier cluster or restore has used the id {ClusterId}, and its nodes must never be able to join the new "
                + "cluster. Take a new id from barnabas storage random-uuid, and restore all nodes with it.");
        }

        if (request.IsDryRun)
        {
            return provisional;
        }

        check(provisional);

        // The survey may have taken minutes, in which a cluster that was only cut off can have come back.
        await RequireStoppedAsync(claim.Owner, source).ConfigureAwait(false);
        StoreOwner fence = StoreFence.For(ClusterId, claim.Owner?.MetadataTopicId ?? source);
        claim = await FenceAsync(claim, fence).ConfigureAwait(false);
        if (claim.Owner == fence)
        {
            // The plan that counts is made from the store as the old owner has left it.
            source = request.From ?? await FindSourceAsync(fence).ConfigureAwait(false);
            claim = await ProposeAsync(claim, await PlanAsync(source, isStoreTaken: true).ConfigureAwait(false)).ConfigureAwait(false);
        }

        return await JoinWinnerAsync(claim).ConfigureAwait(false);
    }

    /// <summary>Plans from the original store as a dry run does, and claims only a store that has no owner, so it needs no fence.</summary>
    private async Task<RestorePlan> RehearseAsync(RemoteSegments original, Claim claim, Action<RestorePlan> check)
    {
        var reader = new StoreTakeover(original, request with { UploadedByMs = context.NowMs }, context, cancellation);
        Claim live = await reader.ReadClaimAsync().ConfigureAwait(false);
        Guid source = request.From ?? await reader.FindSourceAsync(live.Owner).ConfigureAwait(false);
        if (claim.Owner is not null || (await _survey.ListBackupsAsync().ConfigureAwait(false)).Contains(source))
        {
            Refuse($"{Store.Location} is the store of another cluster, and a rehearsal never takes a store over. "
                + "Set barnabas.remote.storage.url in this node's configuration to an empty bucket, prefix or directory.");
        }

        Refuse(live.Owner?.ClusterId == ClusterId ? MustBeNew(ClusterId) : null);
        Restoration restoration = await reader.PlanAsync(source, isStoreTaken: false).ConfigureAwait(false);
        _refusals.AddRange(reader.Refusals);
        RestorePlan plan = restoration.Plan with { IsRehearsal = true };
        if (request.IsDryRun)
        {
            return plan;
        }

        check(plan);
        await SegmentCopies.RunAsync(original.Store, Store, reader.Facts!, plan, context.OnProgress, cancellation).ConfigureAwait(false);
        claim = await ProposeAsync(claim, restoration with { Plan = plan }).ConfigureAwait(false);
        return await JoinWinnerAsync(claim).ConfigureAwait(false);
    }

    private async Task<RestorePlan> JoinWinnerAsync(Claim claim) =>
        claim.Owner?.ClusterId == ClusterId
            ? await JoinAsync(claim.Owner).ConfigureAwait(false)
            : throw new RestoreException(
                $"{StoreClaims.Key} in {Store.Location} has changed during the restore, and now names "
                + $"{claim.Owner?.ClusterId ?? "no cluster"}. Stop all other clusters and restores that use this store.");

    private static string MustBeNew(string clusterId) =>
        $"{clusterId} is the id of the old cluster, whose nodes must never be able to join the new one. "
        + "Take a new id from barnabas storage random-uuid.";

    private async Task<Claim> ReadClaimAsync()
    {
        var found = await StoreClaims.ReadAsync(Store, cancellation).ConfigureAwait(false);
        return new Claim(found?.Owner, found?.Version);
    }

    /// <summary>Returns the claim that has replaced the given one, whoever wrote it.</summary>
    private async Task<Claim> ReplaceAsync(Claim claim, StoreOwner successor)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // Only reading tells who has won: a write's answer can be wrong after a retry, or come from a proxy.
            await StoreClaims.TryWriteAsync(Store, successor, claim.Version, cancellation).ConfigureAwait(false);
            Claim found = await ReadClaimAsync().ConfigureAwait(false);
            if (found != claim)
            {
                return found;
            }
        }

        throw new RestoreException(
            $"{StoreClaims.Key} in {Store.Location} cannot be replaced. Check that the store honours If-Match, "
            + "and run the same command again.");
    }

    /// <summary>Returns the claim after the wait. A node that finds the fence waits in full, so no clocks are compared.</summary>
    private async Task<Claim> FenceAsync(Claim claim, StoreOwner fence)
    {
        claim = claim.Owner == fence ? claim : await ReplaceAsync(claim, fence).ConfigureAwait(false);
        if (claim.Owner != fence)
        {
            return claim;
        }

        context.Tell(
            $"The old cluster no longer owns the object store. Waiting {StoreFence.Wait.TotalSeconds:0} s for its last writes. "
            + $"If this is a mistake, stop the restore on all nodes, and delete {StoreClaims.Key} from the store.");
        await context.Threads.Delay(StoreFence.Wait, context.Time, cancellation).ConfigureAwait(false);
        return await ReadClaimAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the claim that has replaced the given one.</summary>
    private async Task<Claim> ProposeAsync(Claim before, Restoration restoration)
    {
        BackupStore backup = restoration.Plan.BackupIn(Store);
        List<string> written = await WriteAsync(backup, restoration).ConfigureAwait(false);
        Claim claim = await ReplaceAsync(before, new StoreOwner(ClusterId, backup.Id)).ConfigureAwait(false);
        if (claim.Owner?.MetadataTopicId != backup.Id)
        {
            // Another node was faster. Nothing names this plan.
            foreach (string name in Enumerable.Reverse(written))
            {
                await Store.DeleteAsync(backup.KeyOf(name), cancellation).ConfigureAwait(false);
            }
        }

        return claim;
    }

    private async Task<RestorePlan> JoinAsync(StoreOwner owner)
    {
        var backup = new BackupStore(Store, owner.MetadataTopicId);
        RestorePlan plan = await backup.ReadAsync(RestorePlan.Name, PlanJson.Default.RestorePlan, cancellation).ConfigureAwait(false)
            ?? throw new RestoreException(MustBeNew(owner.ClusterId));
        if (RestoreRules.WhyUnusable(plan.Cluster) is { } reason)
        {
            throw backup.Unreadable(RestorePlan.Name, reason);
        }

        Refuse(RestoreRules.WhyTooLate(owner.ClusterId, await _survey.ReadHeartbeatsAsync(backup).ConfigureAwait(false), request.Node));
        if (request.From is { } from && from != plan.Source)
        {
            Refuse($"Cluster {owner.ClusterId} was planned from backup {KafkaUuid.ToText(plan.Source)}. "
                + "To use another, start over with a new --cluster-id, --from and --force.");
        }

        if (request.Point is not null && plan.Point is not null && request.Point != plan.Point)
        {
            Refuse($"Cluster {owner.ClusterId} was planned from restore point {plan.Point}. "
                + "To use another, start over with a new --cluster-id, --point and --force.");
        }

        if (request.AtMs is { } atMs and not PointHistory.Start && atMs < plan.BackedUpAtMs)
        {
            Refuse($"Cluster {owner.ClusterId} was planned from a later restore point, of {RestoreWords.Time(plan.BackedUpAtMs)}. "
                + "To use another, start over with a new --cluster-id, --at and --force.");
        }

        if (plan.IsRehearsal != (request.Original is not null))
        {
            Refuse($"Cluster {owner.ClusterId} was planned {(plan.IsRehearsal ? "with" : "without")} --rehearse-from. "
                + "Use the same flags on all nodes.");
        }

        bool isPlanned = (request.Brokers ?? plan.Cluster.Brokers).ToHashSet().SetEquals(plan.Cluster.Brokers);
        if (!isPlanned || RestoreRules.WhyNoMember(plan.Cluster, request.Node) is not null)
        {
            Refuse($"Cluster {owner.ClusterId} was planned for {RestoreWords.Brokers(plan.Cluster.Brokers)}. "
                + "Prepare a further broker with barnabas "
                + "storage format. To plan for other brokers, start over with a new --cluster-id, --brokers and --force.");
        }

        Refuse(RestoredRetention.WhyShorter(plan.Cluster, request.Node));
        Refuse(RestoreRules.WhyNoLogin(plan.Cluster, request, isStoreTaken: true));
        return plan;
    }

    private async Task RequireStoppedAsync(StoreOwner? owner, Guid source)
    {
        if (request.IsForced)
        {
            return;
        }

        if (StoreFence.ClusterOf(owner) is { } restoring)
        {
            Refuse(restoring == ClusterId ? null : RestoreRules.WhyNoTakeover(restoring, [], isRestored: true, context.NowMs));
            return;
        }

        foreach (Guid id in new[] { owner?.MetadataTopicId ?? source, source }.Distinct())
        {
            await RequireSilentAsync(new BackupStore(Store, id), id == owner?.MetadataTopicId ? owner : null).ConfigureAwait(false);
        }
    }

    private async Task RequireSilentAsync(BackupStore backup, StoreOwner? owner)
    {
        var heartbeats = await _survey.ReadHeartbeatsAsync(backup).ConfigureAwait(false);
        bool isRestored = owner is not null && await _survey.ExistsAsync(backup.KeyOf(RestorePlan.Name)).ConfigureAwait(false);
        string name = owner?.ClusterId ?? $"of backup {KafkaUuid.ToText(backup.Id)}";
        Refuse(RestoreRules.WhyNoTakeover(name, heartbeats, isRestored, context.NowMs));
    }

    private async Task<Restoration> PlanAsync(Guid source, bool isStoreTaken)
    {
        var target = new RestoreTarget(ClusterId, KafkaUuid.Create(context.Random), request.Brokers, context.NowMs);
        RestoreFacts facts = await _survey.ReadAsync(new BackupStore(Store, source), request.Point, request.AtMs).ConfigureAwait(false)
            ?? throw await ChooseAsync($"{Store.Location} has no backup {KafkaUuid.ToText(source)}.").ConfigureAwait(false);
        Refuse(facts.Cluster.ClusterId == target.ClusterId ? MustBeNew(target.ClusterId) : null);
        if (request is { Point: null, AcceptsOldPoint: false })
        {
            Refuse(request.AtMs is null ? RestoreRules.WhyNoDefaultPoint(facts, request.UploadedByMs) : null);
            Refuse(RestoreRules.WhyPartialTransactions(facts));
        }

        Refuse(RestoreRules.WhyNoLogin(facts.Cluster, request, isStoreTaken));
        Refuse(request.AcceptsLoss ? null : RestoreRules.WhyIncomplete(facts));
        Facts = facts;
        Restoration restoration = RestorePlanner.Plan(facts, target);
        Refuse(RestoreRules.WhyNoMember(restoration.Plan.Cluster, request.Node));
        Refuse(RestoredRetention.WhyShorter(restoration.Plan.Cluster, request.Node));
        RestorePlan plan = restoration.Plan;
        List<string> warnings =
        [
            .. RestoreWarnings.OfPoints(facts),
            .. RestoreWarnings.OfMissingStarts(plan.Cluster, plan.Logs),
            .. plan.Report.Warnings,
            .. RestoredRetention.Warnings(facts, plan, request.Node, target.NowMs),
        ];

        // After somebody has deleted the claim, the owner may be an empty cluster, and the data in another backup.
        if (facts.UnknownPrefixes.Count > 0)
        {
            List<string> others = await DescribeBackupsAsync(except: source).ConfigureAwait(false);
            warnings.AddRange(others.Select(static other => $"The store has another backup: {other}."));
        }

        return restoration with { Plan = plan with { Report = plan.Report with { Warnings = warnings } } };
    }

    /// <summary>
    /// A restored cluster that has never run knows less than the backup that it was planned from: it may have fewer replicas,
    /// and lack segments that have been put back since. So starting over begins at that backup again.
    /// </summary>
    private async Task<Guid> FindSourceAsync(StoreOwner? owner)
    {
        if (owner is null)
        {
            return await FindOnlyBackupAsync().ConfigureAwait(false);
        }

        var backup = new BackupStore(Store, owner.MetadataTopicId);
        bool hasRun = await _survey.ReadHeartbeatsAsync(backup).ConfigureAwait(false) is not [];
        if ((hasRun && !await AwaitsFirstPointAsync(backup).ConfigureAwait(false))
            || await backup.ReadAsync(RestorePlan.Name, PlanJson.Default.RestorePlan, cancellation).ConfigureAwait(false) is not { } plan
            || !await _survey.ExistsAsync(new BackupStore(Store, plan.Source).KeyOf(BackupStore.Cluster)).ConfigureAwait(false))
        {
            return backup.Id;
        }

        if (hasRun && plan.Packs is not null)
        {
            throw await ChooseAsync("The restored cluster has run, but has not yet saved all restored records to its "
                + "own backup.").ConfigureAwait(false);
        }

        return hasRun ? backup.Id : plan.Source;
    }

    private async Task<bool> AwaitsFirstPointAsync(BackupStore backup) =>
        await backup.ReadAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation).ConfigureAwait(false)
            is { Version: BackupDocument.VersionWithPoints }
        && (await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false))?.LastUsable is null;

    private async Task<Guid> FindOnlyBackupAsync() => await _survey.ListBackupsAsync().ConfigureAwait(false) is [var only]
        ? only
        : throw await ChooseAsync($"No cluster owns {Store.Location}.").ConfigureAwait(false);

    private async Task<RestoreException> ChooseAsync(string reason) =>
        await DescribeBackupsAsync(except: null).ConfigureAwait(false) is [_, ..] backups
        ? new RestoreException([$"{reason} Choose one of these backups:", .. backups.Select(static backup => $"  {backup}")])
        : new RestoreException(
            $"{reason} It has nothing to restore below {BackupStore.Root}. Check the bucket and the prefix in the configuration.");

    private async Task<List<string>> DescribeBackupsAsync(Guid? except)
    {
        List<string> lines = [];
        foreach (Guid id in (await _survey.ListBackupsAsync().ConfigureAwait(false)).Where(id => id != except))
        {
            var heartbeats = await _survey.ReadHeartbeatsAsync(new BackupStore(Store, id)).ConfigureAwait(false);
            string age = heartbeats.Count == 0
                ? "never ran"
                : $"last ran at {RestoreWords.Time(heartbeats.Max(static beat => beat.WrittenAtMs))}";
            lines.Add($"--from {KafkaUuid.ToText(id)}, whose cluster {age}");
        }

        return lines;
    }

    /// <summary>Returns the names of the objects. The metadata comes last, because a backup counts only with it.</summary>
    private async Task<List<string>> WriteAsync(BackupStore backup, Restoration restoration)
    {
        List<string> names = [];
        ClusterBackup cluster = restoration.Plan.Cluster;
        await PutAsync(RestorePlan.Name, restoration.Plan, PlanJson.Default.RestorePlan).ConfigureAwait(false);
        await PutAsync(RestorePlan.PositionsName, restoration.Positions, BackupJson.Default.PositionsBackup).ConfigureAwait(false);
        await PutShardsAsync(TopicName.ConsumerOffsets, restoration.Offsets).ConfigureAwait(false);
        await PutShardsAsync(TopicName.ShareGroupState, restoration.Queues).ConfigureAwait(false);
        if (restoration.Schemas is { } schemas)
        {
            string name = BackupStore.SchemasOf(IdOf(InternalTopicSettings.Schemas));
            await PutAsync(name, schemas, BackupJson.Default.SchemasBackup).ConfigureAwait(false);
        }

        await PutAsync(BackupStore.Cluster, cluster, BackupJson.Default.ClusterBackup).ConfigureAwait(false);
        return names;

        Guid IdOf(string topic) => cluster.Topics.First(saved => saved.Name == topic).Id;

        async Task PutShardsAsync(string topic, IReadOnlyList<OffsetsBackup> shards)
        {
            for (int i = 0; i < shards.Count; i++)
            {
                await PutAsync(BackupStore.OffsetsOf(IdOf(topic), i), shards[i], BackupJson.Default.OffsetsBackup).ConfigureAwait(false);
            }
        }

        Task PutAsync<T>(string name, T document, JsonTypeInfo<T> type)
            where T : BackupDocument
        {
            names.Add(name);
            return backup.CreateAsync(name, document, type, cancellation);
        }
    }

    private void Refuse(string? reason)
    {
        if (reason is not null)
        {
            _refusals.Add(request.IsDryRun ? reason : throw new RestoreException(reason));
        }
    }

    /// <summary>Both are null if the store has no owner.</summary>
    private sealed record Claim(StoreOwner? Owner, string? Version);
}
