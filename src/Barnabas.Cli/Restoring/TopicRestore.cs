using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Restoring;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;
using static Barnabas.Broker.Restoring.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore --topic</c>: copies one topic from the backup into a new topic of a running cluster, at its old offsets.</summary>
internal sealed class TopicRestore(Connection connection)
{
    private const string CopyDisable = "remote.log.copy.disable";
    private const string FollowsTotal = "-2";

    /// <summary>While the records are copied, none may expire. A topic that is only compacted would not let its start be moved.</summary>
    private static readonly Dictionary<string, string> WhileCopying = new()
    {
        [Retention.Policy] = "delete",
        [Retention.Size] = "-1",
        [Retention.Time] = "-1",
    };

    private readonly Confirmation _confirmation = new(connection);

    public Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Brings back only this topic, into the running cluster.");

    public Option<string?> Since { get; } = Flags.Text(
        "--since", "time", "With --topic, all records that the topic has had since this time. Without --as, they replace the topic.");

    public IEnumerable<Option> Options => [Topic, As, Since, _confirmation.Yes];

    private Option<string?> As { get; } = Flags.Text("--as", "topic", "With --topic, the topic to create (default: the same name).");

    public async Task<int> RunAsync(Invocation run, RemoteSegments segments, RestoreRequest request)
    {
        string saved = run.Require(Topic);
        string name = run.Get(As) ?? saved;
        long? sinceMs = SinceOf(run);
        await using AdminClient? admin = request.IsDryRun ? null : await run.OpenAdminAsync(connection).ConfigureAwait(false);
        Guid? liveId = admin is null ? null : await IdOfAsync(admin, saved, run.Cancellation).ConfigureAwait(false);
        TopicCopy copy = await FindAsync().ConfigureAwait(false);
        RestoreText.Show(run.Results, copy);
        RestoredLimits limits = await LimitsOfAsync(copy, segments, request, run.Cancellation).ConfigureAwait(false);
        run.Results.Tell(limits.Describe(name));
        TopicGroups groups = await copy.ReadGroupsAsync().ConfigureAwait(false);
        if (admin is null)
        {
            GroupRestore.Preview(run, groups);
            run.Results.Tell("This was a dry run, so nothing has changed.");
            return 0;
        }

        if (copy.Damage.Any() && !request.AcceptsLoss)
        {
            throw new ToolException("The store has lost some of the records. Put the objects back, "
                + "or add --accept-loss to restore the topic without those records.");
        }

        if ((await new CopyWriter(admin.Cluster).CheckAsync(run.Cancellation).ConfigureAwait(false)).Lacking is [var broker, ..])
        {
            throw new ToolException($"Broker {broker} cannot take records at their old offsets. Upgrade that broker, "
                + "and run the command again.");
        }

        string again = sinceMs switch
        {
            null => $"--point {copy.Point.Round}",
            PointHistory.Start => $"{Since.Name} start",
            _ => $"{Since.Name} {sinceMs}",
        };
        bool replaces = sinceMs is not null && name == saved && liveId == copy.Topic.Id;
        if (replaces)
        {
            var replacement = new TopicReplacement(run, admin, copy, FindAsync) { AcceptsLoss = request.AcceptsLoss };
            await replacement.CheckAsync(groups).ConfigureAwait(false);
            await _confirmation.RequireAsync(run, $"deletes {name}, and creates it again with its deleted and present records")
                .ConfigureAwait(false);
            (copy, groups) = await replacement.DeleteAsync().ConfigureAwait(false);
            limits = await LimitsOfAsync(copy, segments, request, run.Cancellation).ConfigureAwait(false);
            run.Context.Error.WriteLine($"The backup has all of {name}, which is now deleted. If this command fails, repeat it with {again}.");
        }

        await FillAsync(run, admin, copy, groups, new Target(name, limits.Policy, again)).ConfigureAwait(false);
        if (!replaces)
        {
            run.Results.Tell("The offsets after the restore point will be used again, so reset any later ones that applications store elsewhere.");
        }

        return 0;

        Task<TopicCopy> FindAsync() => sinceMs is { } time
            ? JoinAsync(segments, request, saved, time, run.Cancellation)
            : TopicCopy.FindAsync(segments, request, saved, liveId, run.Cancellation);
    }

    private static async Task<TopicCopy> JoinAsync(
        RemoteSegments segments, RestoreRequest request, string name, long sinceMs, CancellationToken cancellation)
    {
        PointHistory points = await PointHistory.RequireAsync(segments.Store, request.From, cancellation).ConfigureAwait(false);
        TopicHistory history = await TopicHistory.SinceAsync(points, name, sinceMs, cancellation).ConfigureAwait(false);
        return await TopicCopy.JoinAsync(segments, history, history.BecameCompacted, cancellation).ConfigureAwait(false);
    }

    /// <summary>The restore of one point does not depend on the others, so it does without those that cannot be read.</summary>
    private static async Task<RestoredLimits> LimitsOfAsync(
        TopicCopy copy, RemoteSegments segments, RestoreRequest request, CancellationToken cancellation)
    {
        TopicHistory? history = copy.Joined;
        if (history is null)
        {
            PointHistory points = await PointHistory.RequireAsync(segments.Store, request.From, cancellation).ConfigureAwait(false);
            history = await TopicHistory.UntilAsync(points, copy.Topic, copy.Point.Round, cancellation).ConfigureAwait(false);
        }

        return new RestoredLimits(history, copy.Topic, copy.Point.Cluster.DefaultRetention);
    }

    private static async Task FillAsync(Invocation run, AdminClient admin, TopicCopy copy, TopicGroups groups, Target target)
    {
        string name = target.Name;
        var setting = new MirrorSetting(MirrorSetting.Backup, admin.Cluster.View.ClusterId ?? "", copy.Topic.Id);
        SavedTopic topic = WithAcceptableSettings(run, copy.Topic) with { Name = name };
        Guid id = await CreateAsync(run, admin, topic, target, setting).ConfigureAwait(false);
        using var appender = new TopicAppender(run, new CopyWriter(admin.Cluster), name, id, setting, copy.Topic.Partitions.Count);
        try
        {
            await CopyAsync(run, admin, appender, copy, name).ConfigureAwait(false);
            await new GroupRestore(run, admin, name).RunAsync(groups).ConfigureAwait(false);
            await ReleaseAsync(admin, target, run.Cancellation).ConfigureAwait(false);
        }
        catch
        {
            run.Context.Error.WriteLine(target.Incomplete);
            throw;
        }

        await appender.WaitUntilReleasedAsync().ConfigureAwait(false);
        RestoreText.Show(run.Results, copy.Undecided);
        run.Results.Tell($"Copied {Count(appender.Records, "record")} into {name}, at their old offsets.");
    }

    private static async Task<Guid> IdOfAsync(AdminClient admin, string name, CancellationToken cancellation)
    {
        var topics = await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false);
        return topics.FirstOrDefault(topic => topic.Name == name)?.Id ?? Guid.Empty;
    }

    /// <summary>Replaces the settings that the controller would refuse by others with the same effect.</summary>
    private static SavedTopic WithAcceptableSettings(Invocation run, SavedTopic saved)
    {
        var settings = saved.Settings.ToImmutableDictionary();
        foreach (var (key, value) in saved.Settings)
        {
            // Apache Kafka 3.9 may have accepted it.
            if (TopicConfigurationRules.Validate(new Dictionary<string, string?> { [key] = value }, allowsTiering: true) is { } error)
            {
                run.Results.Tell($"The topic comes back without {key}, which the brokers have ignored. {error}");
                settings = settings.Remove(key);
            }
        }

        // Without uploads, the local limits must equal the total ones, which the copy lifts.
        if (RestorePlanner.IsTiered(saved) && bool.TryParse(settings.GetValueOrDefault(CopyDisable), out bool isDisabled) && isDisabled)
        {
            settings = settings.SetItem("local.retention.bytes", FollowsTotal).SetItem("local.retention.ms", FollowsTotal);
        }

        return saved with { Settings = settings };
    }

    private static async Task<Guid> CreateAsync(Invocation run, AdminClient admin, SavedTopic saved, Target target, MirrorSetting setting)
    {
        string name = saved.Name;
        var cluster = await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false);
        int wanted = saved.Partitions[0].Replicas.Count;
        int replicas = Math.Min(wanted, cluster.Nodes.Length);
        var topic = new NewTopic(name, saved.Partitions.Count, (short)replicas)
        {
            Configs = saved.Settings.ToImmutableDictionary().SetItems(WhileCopying).SetItem(MirrorSetting.Key, $"{setting}"),
        };
        Guid id;
        try
        {
            id = (await admin.CreateTopicsAsync([topic], null, run.Cancellation).ConfigureAwait(false))[name].EnsureSuccess().Id;
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.TopicAlreadyExists)
        {
            var resource = ConfigResource.Topic(name);
            var settings = (await admin.DescribeConfigsAsync([resource], null, run.Cancellation).ConfigureAwait(false))[resource];
            string? mirror = settings.IsSuccess ? settings.Value.Find(MirrorSetting.Key)?.Value : null;
            string message = MirrorSetting.Parse(mirror) is { SourceCluster: MirrorSetting.Backup, IsOriginal: false }
                ? $"Another restore is filling {name}, or was killed. In that case {target.Incomplete}"
                : $"The cluster has a topic {name}, and a restore never overwrites a topic. Choose another name with --as.";
            throw new ToolException(message, failure);
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.InvalidConfig
            && failure.Message.Contains("Unknown topic config name: barnabas.", StringComparison.Ordinal))
        {
            throw new ToolException(
                $"{name} was not created, because the active controller does not know Barnabas's settings ({failure.Message}). "
                + "Run this version of Barnabas on the controllers, or restore the topic into another Barnabas cluster.",
                failure);
        }

        if (replicas < wanted)
        {
            run.Results.Tell($"{name} gets {Count(replicas, "replica")} instead of {wanted}, because no more brokers are running.");
        }

        return id;
    }

    /// <summary>The limits of time and size stay lifted.</summary>
    private static async Task ReleaseAsync(AdminClient admin, Target target, CancellationToken cancellation)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [ConfigResource.Topic(target.Name)] =
            [
                target.Policy is { } policy ? ConfigAlteration.Set(Retention.Policy, policy) : ConfigAlteration.Delete(Retention.Policy),
                ConfigAlteration.Delete(MirrorSetting.Key),
            ],
        };
        (await admin.IncrementalAlterConfigsAsync(changes, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private static async Task CopyAsync(Invocation run, AdminClient admin, TopicAppender appender, TopicCopy copy, string name)
    {
        List<PartitionReport> partitions = [.. copy.Partitions];
        partitions.ForEach(partition => appender.SkipTo(partition.Partition, partition.Start));
        await appender.FlushAsync().ConfigureAwait(false);
        var starts = partitions.Where(static partition => partition.Start > 0)
            .ToDictionary(partition => new TopicPartition(name, partition.Partition), static partition => partition.Start);
        (await admin.DeleteRecordsAsync(starts, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();

        using var progress = new RestoreProgress(run, static offsets => Count(offsets, "offset"));
        await foreach (var (partition, batch) in copy.ReadCommittedAsync(progress.Show).ConfigureAwait(false))
        {
            await appender.AppendAsync(partition, batch).ConfigureAwait(false);
        }

        // The last offsets may be those of markers, or of aborted or lost records, and must not be used again.
        foreach (PartitionReport partition in partitions)
        {
            appender.SkipTo(partition.Partition, partition.Holes.Select(static hole => hole.End).Append(partition.End).Max());
        }

        await appender.FlushAsync().ConfigureAwait(false);
    }

    private long? SinceOf(Invocation run) => run.Get(Since) switch
    {
        null => null,
        "start" => PointHistory.Start,
        var text => TimeArguments.Past(Since.Name, text, run.Context.NowMs, "start"),
    };

    /// <summary>The topic to create. <paramref name="Again"/> has the flags that repeat the restore.</summary>
    private sealed record Target(string Name, string? Policy, string Again)
    {
        public string Incomplete => $"{Name} is incomplete. Delete it, and run the command again with {Again}.";
    }
}
