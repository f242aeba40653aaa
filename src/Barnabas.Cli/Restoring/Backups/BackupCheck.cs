using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;
using static Barnabas.Cli.Restoring.Backups.RestoreRules;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Compares the store with its last restore point, and that with the running cluster. It changes nothing. Used once.</summary>
internal sealed class BackupCheck(RemoteSegments segments, RestoreRequest request, RestoreContext context, CancellationToken cancellation)
{
    private const int PollsPerInterval = 10;

    /// <summary>Asks the running brokers; null to check the store alone.</summary>
    public Func<Task<LiveCluster>>? DescribeClusterAsync { get; init; }

    /// <summary>After the check, the size of the backup with its history.</summary>
    public long BackupBytes { get; private set; }

    /// <summary>After the check, the size of the tiered segments of existing topics.</summary>
    public long TieredBytes { get; private set; }

    /// <summary>Returns a sentence for each way in which a restore would fail or fall short.</summary>
    /// <param name="isDeep">Also reads all records, and checks their checksums.</param>
    public async Task<(RestorePlan Plan, List<string> Shortfalls)> RunAsync(bool isDeep)
    {
        LiveCluster? live = DescribeClusterAsync is null ? null : await DescribeClusterAsync().ConfigureAwait(false);
        if (live is not null)
        {
            await UntilSavedAsync(live).ConfigureAwait(false);
        }

        long beganMs = context.NowMs;
        var takeover = new StoreTakeover(
            segments, request with { IsDryRun = true, IsForced = true, AcceptsLoss = true, UploadedByMs = beganMs }, context, cancellation);
        RestorePlan plan = await takeover.RunAsync(static _ => { }).ConfigureAwait(false);
        RestoreFacts facts = takeover.Facts!;
        BackupBytes = facts.Packs?.ListedBytes ?? 0;
        TieredBytes = facts.Stored.Values.SelectMany(static stored => stored.Segments).Sum(static segment => (long)segment.SizeInBytes);
        List<string> shortfalls = [.. takeover.Refusals, .. plan.Report.Damage ?? []];
        if (facts.Point is not { IsUsable: true } chosen)
        {
            shortfalls.Add("The backup has no consistent restore point.");
        }
        else if (beganMs - chosen.Point.TakenAtMs > BoundIntervals * chosen.List.IntervalMs)
        {
            long seconds = (beganMs - chosen.Point.TakenAtMs) / 1000;
            shortfalls.Add($"The restore point is {seconds} s old, which is more than {BoundIntervals} backup intervals.");
        }
        else
        {
            shortfalls.AddRange(RestoreWarnings.OfOffline(chosen));
            shortfalls.AddRange(await MissingStartsAsync(plan, chosen.List).ConfigureAwait(false));
        }

        if (live is not null)
        {
            shortfalls.AddRange(await CompareAsync(live, facts).ConfigureAwait(false));
        }

        if (isDeep)
        {
            await ReadAllAsync(facts).ConfigureAwait(false);
        }

        return (plan, shortfalls);
    }

    /// <summary>
    /// Clients choose the timestamps, so those do not tell a record's age. Instead, what the cluster has now gets as long to reach
    /// the store as the bound allows.
    /// </summary>
    private async Task UntilSavedAsync(LiveCluster live)
    {
        Guid? id = request.From ?? (await StoreClaims.ReadAsync(segments.Store, cancellation).ConfigureAwait(false))?.Owner.MetadataTopicId;
        for (int i = 0; id is not null && i < BoundIntervals * PollsPerInterval; i++)
        {
            PointList? list = await ReadListAsync(id.Value).ConfigureAwait(false);
            if (list is null || list.Latest.Cluster.ClusterId != live.Id || (list.Latest.Flaw is null && !live.BeyondOf(list.Latest).Any()))
            {
                return;
            }

            if (i == 0)
            {
                context.Tell($"Waiting up to {BoundIntervals} backup intervals for a restore point that contains all of the "
                    + "cluster's current records.");
            }

            await DelayAsync(list).ConfigureAwait(false);
        }
    }

    private async Task<IEnumerable<string>> CompareAsync(LiveCluster live, RestoreFacts facts)
    {
        if (live.Id != facts.Cluster.ClusterId)
        {
            return [$"The backup is of cluster {facts.Cluster.ClusterId}, but the brokers belong to cluster {live.Id}."];
        }

        // Some topics may have been deleted during the wait.
        LiveCluster now = await DescribeClusterAsync!().ConfigureAwait(false);
        live = live with { Topics = [.. live.Topics.IntersectBy(now.Topics.Select(static topic => topic.Id), static topic => topic.Id)] };
        return facts.Point is { } chosen ? live.BeyondOf(chosen.Point) : [];
    }

    private Task<PointList?> ReadListAsync(Guid backup) =>
        new BackupStore(segments.Store, backup).ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation);

    private Task DelayAsync(PointList list) =>
        context.Threads.Delay(TimeSpan.FromMilliseconds(list.IntervalMs) / PollsPerInterval, context.Time, cancellation);

    /// <summary>Only a later point tells whether the first segments of a log are lost, or have just expired.</summary>
    private async Task<IEnumerable<string>> MissingStartsAsync(RestorePlan plan, PointList list)
    {
        PlannedLog[] shorter = [.. plan.Logs.Where(static log => log.Start > log.Packed?.Start)];
        long surveyedMs = context.NowMs;
        for (int i = 0; shorter.Length > 0 && i < BoundIntervals * PollsPerInterval && !(list.LastUsable?.TakenAtMs > surveyedMs); i++)
        {
            if (i == 0)
            {
                context.Tell("Waiting for the next restore point, to find out whether the missing segments have expired or were lost.");
            }

            await DelayAsync(list).ConfigureAwait(false);
            list = await ReadListAsync(plan.Source).ConfigureAwait(false) ?? list;
        }

        return from log in shorter
               join saved in list.Latest.Logs on (log.TopicId, log.Partition) equals saved.Key
               join topic in plan.Cluster.Topics on log.TopicId equals topic.Id
               where saved.Copy.Start < log.Start
               select $"{topic.Name}-{log.Partition} has no segment for offsets {new Hole(saved.Copy.Start, log.Start)}.";
    }

    private async Task ReadAllAsync(RestoreFacts facts)
    {
        var stored = facts.Stored.Values.SelectMany(static partition => partition.Segments).ToList();
        long done = facts.Packs?.Copies.Values.Sum(static copy => copy.Bytes) ?? 0;
        long total = done + stored.Sum(static segment => (long)segment.SizeInBytes);
        if (facts.Packs is { } packs)
        {
            var reader = new PackReader(segments.Store, packs.Source, cancellation) { OnProgress = (read, _) => context.OnProgress(read, total) };
            await reader.ReadAsync(packs.Copies).LongCountAsync(cancellation).ConfigureAwait(false);
        }

        var scan = new SegmentScan(segments, cancellation);
        foreach (var segment in stored)
        {
            await scan.CheckAsync(segment).ConfigureAwait(false);
            done += segment.SizeInBytes;
            context.OnProgress(done, total);
        }
    }
}
