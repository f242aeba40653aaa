using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Cli.Restoring;

/// <summary>One revert, from its flags to its last line: it previews, asks and appends. Used once.</summary>
internal sealed class RevertRun(Invocation run, RevertFlags flags, string topicName)
{
    private static readonly TimeSpan PointTimeout = TimeSpan.FromSeconds(20);

    private readonly bool? _nearSince = flags.NearSince.Given(run);
    private readonly bool? _nearUntil = flags.NearUntil.Given(run);
    private readonly HashSet<string> _warnings = [];
    private bool _hasAskedForPoint;

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        long sinceMs = TimeArguments.Past(flags.Since.Name, run.Require(flags.Since), run.Context.NowMs);
        long? untilMs = run.Get(flags.Until) is { } text ? TimeArguments.Past(flags.Until.Name, text, run.Context.NowMs) : null;
        if (sinceMs > untilMs)
        {
            throw new UsageException($"{flags.Since.Name} is later than {flags.Until.Name}.");
        }

        BrokerConfiguration node = flags.LoadNode(run);
        try
        {
            StoreAddress address = RestoreTool.AddressOfRunning(node);
            using IObjectStore store = RestoreTool.Open(address, run.Context.Time);
            await using AdminClient admin = await run.OpenAdminAsync(flags.Connection).ConfigureAwait(false);
            await RevertAsync(admin, new RemoteSegments(store, address.KeyPrefix), sinceMs, untilMs).ConfigureAwait(false);
            return 0;
        }
        catch (RestoreException refusal)
        {
            throw new ToolException(refusal.Lines, refusal);
        }
        catch (Exception failure) when (failure is ObjectStoreException or ConfigurationException or InvalidRecordsException)
        {
            throw new ToolException(failure.Message, failure);
        }
    }

    /// <summary>Begins again, once, if it has had to save a restore point.</summary>
    private async Task RevertAsync(AdminClient admin, RemoteSegments segments, long sinceMs, long? untilMs)
    {
        TopicDescription topic = await KnownTopic.DescribeAsync(run, admin, topicName).ConfigureAwait(false);
        TopicCopy copy = await FindCopyAsync(segments, topic, admin.Cluster.View.ClusterId, sinceMs).ConfigureAwait(false);
        await using var consumer = new KafkaConsumer<byte[]?, byte[]?>(await ConsumerOptionsAsync().ConfigureAwait(false));
        var history = new KeyedHistory(run, copy, admin, consumer, KnownTopic.PartitionsOf(topic, only: null));
        long nowMs = run.Context.NowMs;
        long[] ends = await history.EndsAsync().ConfigureAwait(false);
        if (copy.Partitions.FirstOrDefault(saved => saved.End > ends.ElementAtOrDefault(saved.Partition)) is { } ahead)
        {
            if (!await TrySavePointAsync(admin).ConfigureAwait(false))
            {
                throw new ToolException($"{topic.Name}-{ahead.Partition} has lost records since the last restore point. Wait for the next one.");
            }

            await RevertAsync(admin, segments, sinceMs, untilMs).ConfigureAwait(false);
            return;
        }

        IReadOnlyList<TopicState> states = copy.Joined!.States;
        var cuts = new TimeCuts(run, admin, states, ends);
        TimeCut since = await cuts.AtAsync(sinceMs).ConfigureAwait(false);
        TimeCut until = untilMs is null ? TimeCut.At(ends) : await cuts.AtAsync(untilMs.Value).ConfigureAwait(false);
        since.AreUncertainAfter = _nearSince;
        until.AreUncertainAfter = _nearUntil;
        var revert = new TopicRevert(run, topic.Name, history, since, until, keepsTombstones: !run.Has(flags.UndoTombstones));
        await revert.CountAsync().ConfigureAwait(false);
        bool isAfterBackup = states[^1].Kept.TakenAtMs < sinceMs || copy.Undecided.Count > 0;
        if (revert.Doubtful > 0 && isAfterBackup && await TrySavePointAsync(admin).ConfigureAwait(false))
        {
            await RevertAsync(admin, segments, sinceMs, untilMs).ConfigureAwait(false);
            return;
        }

        await DecideAsync(revert, flags.NearSince, since, revert.UndecidedAtStart).ConfigureAwait(false);
        await DecideAsync(revert, flags.NearUntil, until, revert.UndecidedAtEnd).ConfigureAwait(false);
        string end = untilMs is null ? "now" : RestoreWords.Time(untilMs.Value);
        run.Results.Tell($"Writes to {topic.Name} from {RestoreWords.Time(sinceMs)} until {end} count as wrong.");
        long count = revert.Preview();
        if (revert.Doubtful > 0)
        {
            RefuseUnlessAccepted(DoubtOf(revert.Doubtful, isAfterBackup));
        }

        // Both 2h and now would mean other times in a second run.
        string period = $"{flags.Since.Name} {sinceMs}{flags.NearSince.ArgumentsFor(since)} "
            + $"{flags.Until.Name} {untilMs ?? nowMs}{flags.NearUntil.ArgumentsFor(until)}"
            + run.Parsed.Repeat([flags.UndoTombstones]);
        await AppendAsync(revert, count, period).ConfigureAwait(false);
    }

    private async Task<bool> TrySavePointAsync(AdminClient admin)
    {
        if (_hasAskedForPoint)
        {
            return false;
        }

        _hasAskedForPoint = true;
        return (await RestorePoints.SaveAsync(admin, topicName, PointTimeout, run.Context.Time, run.Cancellation).ConfigureAwait(false)).IsSaved;
    }

    private async Task DecideAsync(TopicRevert revert, CutDecision decision, TimeCut cut, long keys)
    {
        if (keys == 0)
        {
            return;
        }

        if (!run.Context.IsInputTerminal || run.Has(flags.Confirmation.Yes) || run.Has(flags.DryRun))
        {
            decision.WarnOrRefuse(run, cut, keys, run.Has(flags.DryRun));
            return;
        }

        await decision.AskAsync(run, cut, keys).ConfigureAwait(false);
        if (cut.AreUncertainAfter == true)
        {
            await revert.CountAsync().ConfigureAwait(false);
        }
    }

    private async Task AppendAsync(TopicRevert revert, long count, string period)
    {
        if (run.Has(flags.DryRun) || count == 0)
        {
            run.Results.Tell(run.Has(flags.DryRun) ? "This was a dry run, so nothing has changed." : "There is nothing to revert.");
            return;
        }

        await flags.Confirmation.RequireAsync(run, $"overwrites {Wording.Count(count, "key")} of {topicName}").ConfigureAwait(false);
        await using var producer = new KafkaProducer<byte[]?, byte[]?>(await ProducerOptionsAsync().ConfigureAwait(false));
        try
        {
            await revert.AppendAsync(producer).ConfigureAwait(false);
        }
        catch
        {
            run.Context.Error.WriteLine($"Some keys of {topicName} may still be wrong. Run the command again with {period}.");
            throw;
        }
    }

    /// <summary>A key without an earlier value gets a tombstone, so the backup must have all that the topic had at the time.</summary>
    private async Task<TopicCopy> FindCopyAsync(RemoteSegments segments, TopicDescription topic, string? cluster, long sinceMs)
    {
        PointHistory points = await PointHistory.RequireAsync(segments.Store, id: null, run.Cancellation).ConfigureAwait(false);
        if (points.List.Latest.Cluster.ClusterId != cluster)
        {
            throw new ToolException($"{segments.Store.Location} has the backup of cluster {points.List.Latest.Cluster.ClusterId}, not of {cluster}.");
        }

        KeptPoint first = points.At(sinceMs);
        TopicHistory history = await TopicHistory.SinceAsync(points, topic.Name, sinceMs, run.Cancellation).ConfigureAwait(false);
        if (history.States[0].Kept.Round != first.Round || history.States[0].Topic.Id != topic.Id)
        {
            string reason = $"Restore point {first.Round}, the last before that time, has no records of the present topic {topic.Name}. "
                + "Choose a later time.";
            throw new ToolException([reason, .. history.Unreadable]);
        }

        if (!history.States[^1].Limits.IsCompacted || SavedTopics.HasState(topic.Name))
        {
            throw new ToolException($"{topic.Name} is not a compacted topic of an application, so later records replace no earlier ones. "
                + "To get the topic as it was, use barnabas restore with --topic, --at and --as.");
        }

        TopicCopy copy = await TopicCopy.JoinAsync(segments, history, undoesCompaction: true, run.Cancellation).ConfigureAwait(false);
        string[] damage =
        [
            .. copy.Damage,
            .. history.Superseded.Select(index => $"{topic.Name}-{index} has been saved anew since that time, after a loss or damage."),
        ];
        if (damage.Length > 0)
        {
            RefuseUnlessAccepted(damage);
        }

        return copy;
    }

    /// <summary>After the end of the backup, the markers of transactions look like removed records.</summary>
    private static string[] DoubtOf(long keys, bool isAfterBackup) =>
    [
        $"The backup may lack the last correct value of {Wording.Count(keys, "key")}.",
        isAfterBackup
            ? "The backup does not reach that time yet. Try again after the next restore point, usually in a minute."
            : "Compaction has removed records that were written around that time.",
    ];

    private void RefuseUnlessAccepted(IEnumerable<string> losses)
    {
        const string Consequence = "A key whose earlier value is missing gets an older value, or a tombstone.";
        if (!run.Has(flags.AcceptLoss))
        {
            throw new ToolException([.. losses, Consequence, $"To accept that, add {flags.AcceptLoss.Name}."]);
        }

        foreach (string line in losses.Append(Consequence).Where(_warnings.Add))
        {
            run.Context.Error.WriteLine(line);
        }
    }

    private async Task<ConsumerOptions> ConsumerOptionsAsync()
    {
        var properties = ClientProperties();
        properties["allow.auto.create.topics"] = "false";
        properties["isolation.level"] = "read_committed";
        properties["auto.offset.reset"] = "earliest";
        properties.TryAdd("fetch.max.wait.ms", "50");
        var options = await flags.Connection.ConsumerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return options with { GroupId = null, GroupInstanceId = null, EnableAutoCommit = false };
    }

    private Task<ProducerOptions> ProducerOptionsAsync()
    {
        var properties = ClientProperties();
        properties["acks"] = "all";
        properties["enable.idempotence"] = "true";
        properties.Remove("transactional.id");

        // The topic's own limit decides.
        properties.TryAdd("max.request.size", $"{16 << 20}");
        return flags.Connection.ProducerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation);
    }

    /// <summary>Keys and values stay the bytes that they are.</summary>
    private Dictionary<string, string> ClientProperties() => flags.Connection.PropertiesOf(run.Parsed)
        .Where(static pair => pair.Key is not ("key.serializer" or "value.serializer" or "key.deserializer" or "value.deserializer" or "client.id"))
        .Append(KeyValuePair.Create("client.id", flags.Connection.ClientId!))
        .ToDictionary();
}
