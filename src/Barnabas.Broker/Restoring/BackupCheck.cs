using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Broker.Restoring;

/// <summary>Compares the store with what the cluster had at its last restore point. It changes nothing. Used once.</summary>
internal sealed class BackupCheck(RemoteSegments segments, RestoreRequest request, RestoreContext context, CancellationToken cancellation)
{
    private const int BoundIntervals = 2;
    private const int PollsPerInterval = 10;

    /// <summary>Returns a sentence for each way in which a restore would fail or fall short.</summary>
    /// <param name="isDeep">Also reads all records, and checks their checksums.</param>
    public async Task<(RestorePlan Plan, List<string> Shortfalls)> RunAsync(bool isDeep)
    {
        long beganMs = context.NowMs;
        var takeover = new StoreTakeover(
            segments, request with { IsDryRun = true, IsForced = true, AcceptsLoss = true }, context, cancellation);
        RestorePlan plan = await takeover.RunAsync(static _ => { }).ConfigureAwait(false);
        RestoreFacts facts = takeover.Facts!;
        List<string> shortfalls = [.. takeover.Refusals, .. plan.Report.Damage ?? []];
        if (facts.Point is not { IsConsistent: true } chosen)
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
            shortfalls.AddRange(await MissingStartsAsync(plan, chosen.List).ConfigureAwait(false));
        }

        if (isDeep)
        {
            await ReadAllAsync(facts).ConfigureAwait(false);
        }

        return (plan, shortfalls);
    }

    /// <summary>Only a later point tells whether the first segments of a log are lost, or have just expired.</summary>
    private async Task<IEnumerable<string>> MissingStartsAsync(RestorePlan plan, PointList list)
    {
        PlannedLog[] shorter = [.. plan.Logs.Where(static log => log.Start > log.Packed?.Start)];
        var backup = new BackupStore(segments.Store, plan.Source);
        long surveyedMs = context.NowMs;
        for (int i = 0; shorter.Length > 0 && i < BoundIntervals * PollsPerInterval && !(list.ConsistentAtMs > surveyedMs); i++)
        {
            if (i == 0)
            {
                context.Tell("Waiting for the next restore point, which tells whether some segments have only expired.");
            }

            await context.Threads.Delay(TimeSpan.FromMilliseconds(list.IntervalMs) / PollsPerInterval, context.Time, cancellation).ConfigureAwait(false);
            list = await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false) ?? list;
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
