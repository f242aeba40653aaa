using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>
/// Reads restore points as a restore does, beside the running cluster. A restore must bring exactly the point's records. It may
/// fail instead only if the store fails, or the point has left the list.
/// </summary>
internal sealed class PointAuditor(
    World world, Client client, RemoteSegments segments, RestoreRequest request, RecordWriter[] writers, Func<PointList> list)
{
    private bool _isFinishing;

    public int Restored { get; private set; }

    public int Expired { get; private set; }

    /// <summary>Restores a topic from the oldest point again and again, so slowly that the point often expires meanwhile.</summary>
    public void Start() => client.Start(async () =>
    {
        while (!_isFinishing)
        {
            KeptPoint oldest = list().Points.First(static point => point.IsWhole);
            RecordWriter writer = writers[client.Random.Next(writers.Length)];
            await TryAsync(oldest, async () => await CheckTopicAsync(await ReadAsync(oldest), writer, TimeSpan.FromSeconds(20)));
            await client.PauseAsync(TimeSpan.FromSeconds(2));
        }
    });

    /// <summary>Checks every listed point. The store must be healthy.</summary>
    public void Finish(TimeSpan limit)
    {
        _isFinishing = true;
        int left = 0;
        foreach (KeptPoint kept in list().Points)
        {
            left++;
            client.Start(async () =>
            {
                await TryAsync(kept, () => CheckPointAsync(kept));
                left--;
            });
        }

        KeptPoint oldest = list().Points.First(static point => point.IsWhole);
        foreach (RecordWriter writer in writers.Where(static one => one.Topic is { IsUnclean: false, IsRecreated: false }))
        {
            left++;
            client.Start(async () =>
            {
                await TryAsync(oldest, () => CheckJoinedAsync(writer));
                left--;
            });
        }

        if (!world.RunFor(limit, () => left == 0))
        {
            world.Fail("Reading the restore points does not end.");
        }
    }

    private Task<PointHistory> HistoryAsync() => PointHistory.RequireAsync(segments.Store, request.From, CancellationToken.None);

    private async Task<RestorePoint> ReadAsync(KeptPoint kept)
    {
        PointHistory history = await HistoryAsync();
        return await history.ReadAsync(
            history.List.Points.FirstOrDefault(point => point.Round == kept.Round) ?? throw new RestoreException("It is not listed."));
    }

    private async Task TryAsync(KeptPoint kept, Func<Task> restore)
    {
        try
        {
            await restore();
            Restored++;
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unavailable)
        {
            client.Log($"cannot read point {kept.Round}: {failure.Message}");
        }
        catch (Exception failure) when (failure is RestoreException or ObjectStoreException)
        {
            Expired++;
            client.Log($"gives up point {kept.Round}: {failure.Message}");
            if (list().Points.Any(point => point.Round == kept.Round && point.IsWhole == kept.IsWhole))
            {
                world.Fail($"Point {kept.Round} is listed, but cannot be restored. {failure.Message}");
            }
        }
    }

    private async Task CheckPointAsync(KeptPoint kept)
    {
        if (kept.IsWhole)
        {
            var survey = new StoreSurvey(segments, CancellationToken.None);
            RestoreFacts facts = (await survey.ReadAsync((await HistoryAsync()).Backup, $"{kept.Round}"))!;
            RestorePlan plan = RestorePlanner.Plan(facts, new RestoreTarget("audit", Guid.AllBitsSet, null, client.NowMs)).Plan;
            RequireNone([.. plan.Report.Damage!, .. RestoreWarnings.OfMissingStarts(plan.Cluster, plan.Logs)]);
        }

        RestorePoint point = await ReadAsync(kept);
        foreach (RecordWriter writer in writers)
        {
            await CheckTopicAsync(point, writer, TimeSpan.Zero);
        }
    }

    private static void RequireNone(string[] damage)
    {
        if (damage.Length > 0)
        {
            throw new RestoreException(damage);
        }
    }

    private async Task CheckTopicAsync(RestorePoint point, RecordWriter writer, TimeSpan maxPause)
    {
        TopicPlan topic = writer.Topic;
        Guid? id = point.Cluster.Topics.FirstOrDefault(saved => saved.Name == topic.Name)?.Id;
        if (point.Logs.Where(log => log.TopicId == id).ToArray() is not [_, ..] logs)
        {
            return;
        }

        var copy = await TopicCopy.FindAsync(segments, request with { Point = $"{point.Round}" }, topic.Name, null, CancellationToken.None);
        RequireNone([.. copy.Damage]);
        await client.PauseAsync(maxPause);
        await CheckRecordsAsync(copy, logs, writer);
    }

    /// <summary>The restore across all points must have the records of each.</summary>
    private async Task CheckJoinedAsync(RecordWriter writer)
    {
        TopicHistory history = await TopicHistory.SinceAsync(await HistoryAsync(), writer.Topic.Name, PointHistory.Start, CancellationToken.None);
        TopicCopy copy = await TopicCopy.JoinAsync(segments, history, undoesCompaction: writer.Topic.IsCompacted, CancellationToken.None);
        RequireNone([.. copy.Damage]);
        var logs = from state in history.States from saved in state.Copies select new SavedLog(state.Topic.Id, saved.Key, saved.Value);
        await CheckRecordsAsync(copy, logs, writer);
    }

    private async Task CheckRecordsAsync(TopicCopy copy, IEnumerable<SavedLog> logs, RecordWriter writer)
    {
        TopicPlan topic = writer.Topic;
        SortedDictionary<long, int>[] records = [.. copy.Partitions.Select(static _ => new SortedDictionary<long, int>())];
        await foreach (var (partition, batch) in copy.ReadCommittedAsync(static (_, _) => { }))
        {
            RecordReader.Add(batch, records[partition]);
        }

        var wrong = from log in logs
                    where topic is { IsUnclean: false, IsRecreated: false }
                    from record in writer.AcknowledgedRecords(log.Partition)
                    where record.Key >= log.Copy.Start && record.Key < log.Copy.End
                    let mayBeCompacted = topic.IsCompacted && (topic.HasTombstones || !RecordWriter.HasOwnKey(record.Value))
                    where records[log.Partition].TryGetValue(record.Key, out int found) ? found != record.Value : !mayBeCompacted
                    select $"Point {copy.Point.Round} lacks record {record.Value} at offset {record.Key} of {topic.Name}-{log.Partition}.";
        if (wrong.FirstOrDefault() is { } first)
        {
            world.Fail(first);
        }
    }
}
